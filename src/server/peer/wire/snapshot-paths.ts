import type { SnapshotFormat } from '../../../base/ports/peer-transport.ts';

/**
 * The POST path for each snapshot format. A member that accepts the row stream responds to a GET of
 * that path with 204. A change to the format needs a new path.
 */
export const SNAPSHOT_PATH: Readonly<Record<SnapshotFormat, string>> = {
  bbolt: '/raft/snapshot',
  rows: '/etcd-ts/snapshot-rows',
};
