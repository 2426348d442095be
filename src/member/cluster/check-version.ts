import type { Cluster } from './cluster.ts';
import { CLUSTER_VERSION } from './release.ts';
import { ServerError } from './server-error.ts';
import { isDecided, isLower } from './versions.ts';

/** The lowest supported cluster version. Older members cannot apply this server's proposals. */
export const CLUSTER_VERSION_MIN = '3.5.0';
/** The minimum for a single-member cluster, where no older member has to apply the proposals. */
const CLUSTER_VERSION_MIN_ALONE = '3.4.0';

/** Throws SERVER_START_REFUSED if the cluster version is too new or too old for this server. */
export function checkServerVersion(clusterVersion: string | undefined, isAlone = false): void {
  if (isLower(CLUSTER_VERSION, clusterVersion)) {
    throw startError('invalid downgrade; server version is lower than determined cluster version');
  }
  if (isTooOld(clusterVersion, isAlone)) {
    const versions = `cluster version ${clusterVersion} is lower than ${versionMin(isAlone)}`;
    throw startError(`${versions}: upgrade the older members first`);
  }
}

/**
 * Like {@link checkServerVersion}, for a member's own state. One that has not joined yet replays the
 * past versions of its cluster, so a low one is checked only once it has caught up.
 */
export function checkOwnVersion({ version, isAlone, hasJoined }: Cluster): void {
  if (hasJoined || !isTooOld(version, isAlone)) checkServerVersion(version, isAlone);
}

/** Whether the cluster version is decided and too low for this server. */
export function isTooOld(clusterVersion: string | undefined, isAlone: boolean): boolean {
  return isDecided(clusterVersion) && isLower(clusterVersion, versionMin(isAlone));
}

function versionMin(isAlone: boolean): string {
  return isAlone ? CLUSTER_VERSION_MIN_ALONE : CLUSTER_VERSION_MIN;
}

/** Throws SERVER_START_REFUSED if the storage schema is newer than this server supports. */
export function checkStorageVersion(storageVersion: string | undefined): void {
  if (isLower(CLUSTER_VERSION, storageVersion)) {
    throw startError(`cannot read the storage: version "${storageVersion}" is not supported`);
  }
}

function startError(message: string): ServerError {
  return new ServerError('SERVER_START_REFUSED', message);
}
