/**
 * Reports corruption that a snapshot finds. Its consumers (the peer transport, a backup store, a
 * repair) cannot tell a local read error from their own failures, and would retry for ever.
 */
import { BackendError, isCorruption } from '../../../base/ports/backend.ts';
import { SnapshotError } from '../../snapshot/snapshot-error.ts';
import type { StateSnapshot } from '../../snapshot/state-snapshot.ts';

/** Resolves to the snapshot of `opening`. Any error of opening or reading it is still thrown. */
export async function checkSnapshot(
  opening: Promise<StateSnapshot>,
  onCorruption: (error: unknown) => void,
): Promise<StateSnapshot> {
  const fail = (error: unknown): never => {
    if (isCorruption(error)) onCorruption(error);
    // Such as EMFILE. As a BackendError it would be fatal, though a snapshot writes nothing.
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
