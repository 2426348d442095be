/** The row edits and compatibility checks for migrating to a given etcd version. */
import { utf8Bytes } from '../../../base/utf8.ts';
import { decodeEntry, decodeRequest } from '../../../member/apply/entry-data.ts';
import { downgradeJson } from '../../../member/cluster/downgrade.ts';
import { CLUSTER_VERSION } from '../../../member/cluster/release.ts';
import { CLUSTER_VERSION_KEY, DOWNGRADE_KEY } from '../../../member/cluster/stored-membership.ts';
import {
  compareVersions,
  parseVersion,
  type Version,
  versionText,
} from '../../../member/cluster/versions.ts';
import type { DatabaseEdits } from '../../../member/state-transfer/write-database.ts';
import { MetaKey } from '../../../mvcc/index.ts';
import { type Entry, EntryType } from '../../../pb/index.ts';
import { OfflineError } from '../errors.ts';

/** The first version of etcd that stores its own version in the database. */
const STORAGE_VERSION_SINCE: Version = { major: 3, minor: 6 };
/** The version of a database that has a `term` row but no `storageVersion` row. */
export const IMPLICIT_STORAGE_VERSION: Version = { major: 3, minor: 5 };

/** Stores `target` as the schema's version, or removes the row if that etcd stores none. */
export function schemaEdits(target: Version): DatabaseEdits {
  const key = MetaKey.storageVersion;
  const isNamed = compareVersions(target, STORAGE_VERSION_SINCE) >= 0;
  const edit = isNamed
    ? { put: [{ key, value: utf8Bytes(versionText(target)) }] }
    : { without: [key] };
  return new Map([['meta', edit]]);
}

/** Sets the cluster version to `target`, and clears any downgrade in progress. */
export function clusterEdits(target: Version): DatabaseEdits {
  const put = [
    { key: CLUSTER_VERSION_KEY, value: utf8Bytes(versionText(target)) },
    { key: DOWNGRADE_KEY, value: utf8Bytes(downgradeJson(undefined)) },
  ];
  return new Map([['cluster', { put }]]);
}

/** Throws OFFLINE_REFUSED, with etcd's text, unless both schema versions are supported. */
export function checkMigrationPath(current: Version, target: Version): void {
  if (current.major !== target.major)
    throw offlineError(
      'cannot create migration plan: changing major storage version is not supported',
    );
  const newest = parseVersion(CLUSTER_VERSION)?.minor ?? 0;
  if (Math.max(current.minor, target.minor) <= newest) return;
  // Report the first unsupported version on the migration path.
  const isUpgrade = current.minor < target.minor;
  const minor = isUpgrade ? Math.max(current.minor, newest) + 1 : current.minor;
  const version = versionText({ ...target, minor });
  throw offlineError(`cannot create migration plan: version "${version}" is not supported`);
}

/** Each minor version after `current`, up or down to and including `target`. */
export function minorsTo(current: Version, target: Version): Version[] {
  const step = Math.sign(target.minor - current.minor);
  const count = Math.abs(target.minor - current.minor);
  return Array.from({ length: count }, (_, at) => ({
    ...target,
    minor: current.minor + step * (at + 1),
  }));
}

/**
 * The lowest version that can apply all the entries; undefined if any can. `marked` considers only
 * entries that etcd marks as newer than 3.5. `set` also considers entries that set the cluster
 * version, since a server exits on one above its own.
 */
function versionNeeded(entries: readonly Entry[], by: 'marked' | 'set'): Version | undefined {
  let needed: Version | undefined;
  for (const { type, data } of entries) {
    if (type !== EntryType.EntryNormal || data === undefined || data.length === 0) continue;
    const request = decodeEntry(data);
    const isNamed =
      request?.kind === 'downgradeVersionTest' ||
      (by === 'set' && request?.kind === 'clusterVersionSet');
    const version = isNamed ? parseVersion(request.request.ver) : undefined;
    if (version === undefined) continue;
    if (needed === undefined || compareVersions(version, needed) > 0) needed = version;
  }
  return needed;
}

/** The first version that cannot read v2 requests in the WAL. */
const V2_UNSUPPORTED_SINCE: Version = { major: 3, minor: 7 };

/** Whether `target` would fail on a v2 request, such as those by which 3.5 publishes its URLs. */
export function hasUnreadable(entries: readonly Entry[], target: Version): boolean {
  if (compareVersions(target, V2_UNSUPPORTED_SINCE) < 0) return false;
  return entries.some(
    ({ type, data }) =>
      type === EntryType.EntryNormal &&
      data !== undefined &&
      data.length > 0 &&
      'path' in decodeRequest(data),
  );
}

/** Throws OFFLINE_REFUSED, with etcd's text, if version `target` cannot apply an entry. */
export function checkEntries(
  entries: readonly Entry[],
  target: Version,
  by: 'marked' | 'set',
): void {
  const needed = versionNeeded(entries, by);
  if (needed === undefined || compareVersions(target, needed) >= 0) return;
  const versions = `the target version (${versionText(target)}) is lower than the version (${versionText(needed)})`;
  throw offlineError(
    `cannot downgrade storage, WAL contains newer entries, as ${versions} detected from WAL logs`,
  );
}

export function shortText({ major, minor }: Version): string {
  return `${major}.${minor}`;
}

function offlineError(message: string): OfflineError {
  return new OfflineError('OFFLINE_REFUSED', message);
}
