/**
 * Version compatibility between peers. Each request carries the sender's version and the minimum
 * cluster version that it supports. Only major and minor are compared.
 */
import { ETCD_VERSION } from '../../member/cluster/release.ts';
import { compareVersions, parseVersion, type Version } from '../../member/cluster/versions.ts';

/** The minimum cluster version that this release supports. */
export const PEER_CLUSTER_VERSION_MIN = '3.0.0';
/** The version assumed for a member that sends no version header. */
const DEFAULT_VERSION = '2.0.0';
/** The first version that supports both the `msgapp` and the `message` stream. */
const STREAMS_SINCE: Version = { major: 2, minor: 1 };

/**
 * Parses a version header. A missing header means {@link DEFAULT_VERSION}; an invalid one returns
 * undefined. A pre-release or build suffix, as in `3.7.0-rc.1`, is ignored.
 */
export function headerVersion(text: string | undefined): Version | undefined {
  const numbers = /^\d{1,9}\.\d{1,9}\.\d{1,9}(?=[-+]|$)/.exec(text ?? DEFAULT_VERSION);
  return numbers === null ? undefined : parseVersion(numbers[0]);
}

const LOCAL = parseVersion(ETCD_VERSION) as Version;
const LOCAL_MIN_CLUSTER = parseVersion(PEER_CLUSTER_VERSION_MIN) as Version;

/** Whether a peer with this server version and minimum cluster version is compatible. */
export function isCompatible(server: Version, minCluster: Version): boolean {
  return compareVersions(server, LOCAL_MIN_CLUSTER) >= 0 && compareVersions(minCluster, LOCAL) <= 0;
}

/** Whether a version supports both streams. Unknown newer versions are assumed to support them. */
export function hasStreams(server: Version): boolean {
  return compareVersions(server, STREAMS_SINCE) >= 0;
}
