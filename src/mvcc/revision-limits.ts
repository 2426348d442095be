/**
 * etcd's revisions have 63 bits, but those of etcd-ts are exact only below 2^53. No workload gets there;
 * only `--bump-revision` does.
 */
import type { Revision } from '../base/ids.ts';

/** The highest revision of a database that is migrated or restored. It leaves a trillion writes. */
const IMPORTED_REVISION_MAX: Revision = 2 ** 53 - 2 ** 40;
/** Writes are rejected at this revision. The next one must still be exact, as watchers wait for it. */
export const REVISION_MAX: Revision = Number.MAX_SAFE_INTEGER - 1;

/** The largest bump of `revision`. One mistake leaves room for the bumps of later restores. */
export function bumpMax(revision: Revision): number {
  return Math.min(2 ** 52, IMPORTED_REVISION_MAX - revision);
}

/** For the revision that begins `key`, a key of bucket `key`. Undefined if it can be imported. */
export function revisionTooHigh(key: Uint8Array): string | undefined {
  if (key.length < 8) return undefined;
  const revision = new DataView(key.buffer, key.byteOffset, 8).getBigUint64(0);
  if (revision <= IMPORTED_REVISION_MAX) return undefined;
  return (
    `revision ${revision} is too high for etcd-ts, which accepts up to ${IMPORTED_REVISION_MAX}; ` +
    'if --bump-revision has caused it, restore the original snapshot with a smaller bump, ' +
    'or run etcd on this data and copy its keys with etcdctl make-mirror'
  );
}
