import type { SnapshotFormat } from '../../../base/ports/peer-transport.ts';

/**
 * Where a snapshot of each format is posted. A member that accepts the row stream responds to a GET
 * of its path with 204. A change of that format needs a new path.
 */
export const SNAPSHOT_PATH: Readonly<Record<SnapshotFormat, string>> = {
  bbolt: '/raft/snapshot',
  rows: '/etcd-ts/snapshot-rows',
};
