/** Defragmentation of a member, with etcd's lines in the log: sizes before and after. */
import { humanBytes } from '../../../base/human-bytes.ts';
import { isNoSpace } from '../../../base/ports/backend.ts';
import type { Clock } from '../../../base/ports/clock.ts';
import type { Logger } from '../../../base/ports/logger.ts';
import type { Store } from '../../../mvcc/index.ts';
import { isFatal } from '../fatal-errors.ts';
import { type StateSize, sizeFields } from './state-size.ts';

export interface DefragmentationPorts {
  readonly store: Pick<Store, 'defragment'>;
  readonly size: StateSize;
  readonly clock: Clock;
  readonly logger: Logger;
}

/**
 * Defragments the state of a member that starts, if that frees at least `thresholdBytes`; 0 or undefined
 * asks for none. The member serves when this has resolved.
 */
export async function defragmentStarting(
  thresholdBytes: number | undefined,
  ports: DefragmentationPorts,
): Promise<void> {
  if (thresholdBytes === undefined || thresholdBytes === 0) return;
  const { totalBytes, inUseBytes } = ports.size;
  if (totalBytes - inUseBytes >= thresholdBytes) {
    // The failure is logged, and the member can serve without the space.
    return defragmentServing(ports).catch((error: unknown) => {
      if (isFatal(error)) throw error;
    });
  }
  ports.logger.info('Skipping defragmentation', {
    ...sizeFields(ports.size),
    'bootstrap-defrag-threshold-bytes': thresholdBytes,
    'bootstrap-defrag-threshold': humanBytes(thresholdBytes),
  });
}

/** Gives the space of removed rows back to the disk; resolves when that is done and measured. */
export async function defragmentServing(ports: DefragmentationPorts): Promise<void> {
  const { store, size, clock, logger } = ports;
  const startMs = clock.monotonicMs();
  const before = size.totalBytes;
  logger.info('defragmenting', sizeFields(size));
  try {
    await store.defragment();
  } catch (error) {
    logger.warn('failed to defragment', { error });
    // What was freed before the failure counts for the quota.
    if (isNoSpace(error)) await size.measure();
    throw error;
  }
  await size.measure();
  logger.info('finished defragmenting', {
    ...sizeFields(size),
    'current-db-size-bytes-diff': size.totalBytes - before,
    took: `${Math.round(clock.monotonicMs() - startMs)}ms`,
  });
}
