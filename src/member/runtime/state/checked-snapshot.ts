/**
 * Reports corruption that a snapshot finds. Its consumers (the peer transport, a backup store, a
 * repair) cannot tell a local read error from their own failures, and would retry for ever.
 */
import { BackendError, isCorruption } from '../../../base/ports/backend.ts';
import { SnapshotError } from '../../state-transfer/snapshot-error.ts';
import type { StateSnapshot } from '../../state-transfer/state-snapshot.ts';

/** Wraps the snapshot so that corruption is reported to `onCorruption`. Errors are still thrown. */
export async function checkSnapshot(
  opening: Promise<StateSnapshot>,
  onCorruption: (error: unknown) => void,
): Promise<StateSnapshot> {
  const fail = (error: unknown): never => {
    if (isCorruption(error)) onCorruption(error);
    // For example EMFILE. A BackendError would be fatal, but only this snapshot needs to fail.
    else if (error instanceof BackendError && error.code === 'BACKEND_IO')
      throw new SnapshotError(
        'SNAPSHOT_READ_FAILED',
        `failed to make a snapshot: ${error.message}`,
      );
    throw error;
  };
  const snapshot = await opening.catch(fail);
  const { facts, sizeBytes, membership } = snapshot;
  return {
    facts,
    sizeBytes,
    membership,
    async *chunks() {
      try {
        yield* snapshot.chunks();
      } catch (error) {
        fail(error);
      }
    },
    digest: () => snapshot.digest(),
    close: () => snapshot.close(),
  };
}
