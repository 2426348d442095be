/**
 * Finishes a snapshot install that a crash interrupted. A received snapshot is synced before the
 * WAL records it, so it can be imported again at startup.
 */
import type { Backend } from '../../base/ports/backend.ts';
import type { Logger } from '../../base/ports/logger.ts';
import type { BackendMeta } from '../../mvcc/index.ts';
import type { Snapshot } from '../../pb/index.ts';
import type { StageState } from '../state-transfer/ports.ts';
import type { ReceivedSnapshots } from '../state-transfer/received-snapshots.ts';
import { type StagedSnapshot, stageSnapshot } from '../state-transfer/stage-snapshot.ts';

/** An open backend and its metadata. */
export interface OpenState {
  readonly backend: Backend;
  readonly meta: BackendMeta;
}

export interface RecoverStatePorts {
  readonly received: ReceivedSnapshots;
  readonly stage: StageState;
  readonly logger: Logger;
  readonly yieldTurn: () => Promise<void>;
}

/**
 * Returns the backend to start with. That is `current`, unless the WAL starts after its consistent
 * index and the snapshot at that index has been received. In that case the snapshot is imported,
 * and `current` is closed. On BboltError, SnapshotError, BackendError or FileError, `current` stays
 * open.
 */
export async function recoverState(
  current: OpenState,
  snapshot: Snapshot | undefined,
  { received, stage, logger, yieldTurn }: RecoverStatePorts,
): Promise<OpenState> {
  if (snapshot === undefined) return current;
  const { index } = snapshot.metadata;
  if (index <= current.meta.consistentIndex || !(await received.isOnDisk(index))) return current;
  logger.info('installing a received snapshot', { 'snapshot-index': index });
  const staged = await stageSnapshot(snapshot, { received, stage, yieldTurn });
  return replaceBackend(current, staged, yieldTurn);
}

/**
 * Switches to the staged backend, which must be durable, then closes and removes the current one.
 */
export async function replaceBackend(
  current: OpenState,
  staged: StagedSnapshot,
  yieldTurn: () => Promise<void>,
): Promise<OpenState> {
  try {
    await staged.adopt();
    await current.backend.close();
    await staged.removePrevious(yieldTurn);
  } catch (error) {
    await staged.backend.close();
    throw error;
  }
  return staged;
}
