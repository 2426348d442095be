/** Defragments the backend, and logs the sizes before and after as etcd does. */
import { humanBytes } from '../../../base/human-bytes.ts';
import { type GarbageScope, isNoSpace } from '../../../base/ports/backend.ts';
import type { Clock } from '../../../base/ports/clock.ts';
import type { Logger } from '../../../base/ports/logger.ts';
import type { Store } from '../../../mvcc/index.ts';
import { leavesStoreIntact } from '../../../mvcc/index.ts';
import { type StateSize, sizeFields } from './state-size.ts';

export interface DefragmentationPorts {
  readonly store: Pick<Store, 'defragment'>;
  readonly size: StateSize;
  readonly clock: Clock;
  readonly logger: Logger;
}

/**
 * Defragments at startup, before the member serves, if that frees at least `thresholdBytes`. 0 or
 * undefined disables it.
 */
export async function defragmentAtStart(
  thresholdBytes: number | undefined,
  ports: DefragmentationPorts,
): Promise<void> {
  if (thresholdBytes === undefined || thresholdBytes === 0) return;
  const { totalBytes, inUseBytes } = ports.size;
  if (totalBytes - inUseBytes >= thresholdBytes) {
    // The failure is logged, and the member can serve without the space.
    return defragmentBackend(ports, 'worthwhile').catch((error: unknown) => {
      if (!leavesStoreIntact(error)) throw error;
    });
  }
  ports.logger.info('Skipping defragmentation', {
    ...sizeFields(ports.size),
    'bootstrap-defrag-threshold-bytes': thresholdBytes,
    'bootstrap-defrag-threshold': humanBytes(thresholdBytes),
  });
}

/** Reclaims the disk space of removed rows, then measures the new size. */
export async function defragmentBackend(
  ports: DefragmentationPorts,
  scope?: GarbageScope,
): Promise<void> {
  const { store, size, clock, logger } = ports;
  const startMs = clock.monotonicMs();
  const before = size.totalBytes;
  logger.info('defragmenting', sizeFields(size));
  try {
    await store.defragment(scope);
  } catch (error) {
    logger.warn('failed to defragment', { error });
    // The quota check must see the space that was freed before the failure.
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
