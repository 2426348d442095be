/** Parses and compares server and cluster versions, and decides the next cluster version. */
import { ETCD_VERSION } from './release.ts';

export interface Version {
  readonly major: number;
  readonly minor: number;
}

/** The versions that a member reports to the others. */
export interface MemberVersions {
  /** Release of its server, such as `3.7.1`. */
  readonly server: string;
  /** Version of its cluster, such as `3.7.0`, or `not_decided`. */
  readonly cluster: string;
}

const VERSION_TEXT =
  /^(?<major>\d{1,18})\.(?<minor>\d{1,18})\.\d{1,18}(?:-(?:[0-9A-Za-z-]+(?:\.[0-9A-Za-z-]+)*)?)?(?:\+(?:[0-9A-Za-z-]+(?:\.[0-9A-Za-z-]+)*)?)?$/;

/** Parses `major.minor.patch` with an optional semver suffix; undefined for any other text. */
export function parseVersion(text: string): Version | undefined {
  const parts = VERSION_TEXT.exec(text)?.groups;
  if (parts === undefined) return undefined;
  return { major: Number(parts['major']), minor: Number(parts['minor']) };
}

/** Negative if `a` is older than `b`, zero if equal, positive if newer. */
export function compareVersions(a: Version, b: Version): number {
  return a.major - b.major || a.minor - b.minor;
}

/** Whether `a` is older than `b` by major and minor version. False if either is invalid. */
export function isLower(a: string | undefined, b: string | undefined): boolean {
  const [first, second] = [parseVersion(a ?? ''), parseVersion(b ?? '')];
  return first !== undefined && second !== undefined && compareVersions(first, second) < 0;
}

/** Whether both are valid and have the same major and minor version. */
export function isSameMinor(a: string | undefined, b: string | undefined): boolean {
  const [first, second] = [parseVersion(a ?? ''), parseVersion(b ?? '')];
  return first !== undefined && second !== undefined && compareVersions(first, second) === 0;
}

/** The text of a cluster version: `3.7.0`. */
export function versionText({ major, minor }: Version): string {
  return `${major}.${minor}.0`;
}

/** Formats a cluster version as etcd's logs and metrics do: `3.6` for `3.6.0`. */
export function minorText(version: string): string {
  return version.split('.').slice(0, 2).join('.');
}

/** The placeholder cluster version until all members have reported their server versions. */
export const CLUSTER_VERSION_UNDECIDED: Version = { major: 3, minor: 0 };

export function isDecided(version: string | undefined): version is string {
  return isLower(versionText(CLUSTER_VERSION_UNDECIDED), version);
}

/** The inputs for deciding the next cluster version. */
export interface VersionFacts {
  /** The cluster version; undefined until it is decided. */
  readonly current: string | undefined;
  /** Each member's server version; undefined for a member that has not reported it. */
  readonly servers: readonly (string | undefined)[];
  /** The version that the cluster is being downgraded to, if it is. */
  readonly downgradeTarget?: string | undefined;
}

/**
 * The cluster version that the leader should propose, or undefined for no change. It is the lowest
 * server version, and decreases only through a downgrade by one minor version. Successive
 * downgrades need no server of the intermediate version: etcd-ts runs at every supported one.
 */
export function nextClusterVersion(facts: VersionFacts): string | undefined {
  const lowest = lowestOf(facts.servers);
  const current = parseVersion(facts.current ?? '');
  if (current === undefined) return versionText(lowest ?? CLUSTER_VERSION_UNDECIDED);
  if (lowest === undefined) return undefined;
  if (facts.downgradeTarget !== undefined) {
    const target = parseVersion(facts.downgradeTarget);
    const isNext =
      target !== undefined && isOneBelow(target, current) && compareVersions(target, lowest) < 0;
    return isNext ? versionText(target) : undefined;
  }
  const isHigher = current.major === lowest.major && compareVersions(current, lowest) < 0;
  return isHigher ? versionText(lowest) : undefined;
}

/**
 * The server version that this member reports to the leader. With `--max-cluster-version` it poses
 * as an older server, so that every leader respects the limit, also one of etcd. It never reports
 * less than the cluster version, which would block a downgrade.
 */
export function peerServerVersion(limit: string | undefined, cluster: string | undefined): string {
  const reported = isLower(limit, cluster) ? cluster : limit;
  return reported !== undefined && isLower(reported, ETCD_VERSION) ? reported : ETCD_VERSION;
}

/** The oldest etcd that the data can be converted for. */
const ROLLBACK_VERSION_MIN = '3.5.0';

/** How to keep or regain a way back to etcd, for a cluster that is about to rise from `version` to `limit`. */
export function rollbackAdvice(version: string, limit: string): string {
  const old = minorText(version);
  if (isLower(version, ROLLBACK_VERSION_MIN)) {
    const oldest = minorText(ROLLBACK_VERSION_MIN);
    const snapshot = `only a snapshot that etcd ${old} has saved leads back to it`;
    if (isSameMinor(limit, ROLLBACK_VERSION_MIN)) return snapshot;
    return `${snapshot}; --max-cluster-version=${oldest} keeps a way back to etcd ${oldest}`;
  }
  return (
    `set --max-cluster-version=${old} for a trial period; to go back after the rise, run ` +
    `"etcdutl-ts downgrade ${old}", and then "etcdutl-ts migrate --target-version ${old}" on each stopped member`
  );
}

function lowestOf(servers: readonly (string | undefined)[]): Version | undefined {
  let lowest: Version | undefined;
  for (const server of servers) {
    const version = parseVersion(server ?? '');
    if (version === undefined) return undefined;
    if (lowest === undefined || compareVersions(version, lowest) < 0) lowest = version;
  }
  return lowest;
}

/** Whether a cluster may be downgraded from `other` to `version`. */
export function isOneBelow(version: Version, other: Version): boolean {
  return version.major === other.major && version.minor === other.minor - 1;
}
