/**
 * Stops a member that once started on its own, and now has the flags of a cluster (STORAGE-I21). Since its
 * data overrides those flags, it would stay a healthy cluster of one, which clients take for a part of the other.
 */
import { resolve } from 'node:path';
import type { FileSystem } from '../../base/ports/file-system.ts';
import type { Logger } from '../../base/ports/logger.ts';
import { shellQuote } from '../../base/shell-quote.ts';
import { EntryType } from '../../pb/index.ts';
import { validSnapshots } from '../../wal/index.ts';
import { clusterId } from '../cluster/ids.ts';
import { type ClusterMember, hexId } from '../cluster/member.ts';
import { startRefused } from '../cluster/server-error.ts';
import type { Config } from '../config/config.ts';
import { ConfigError } from '../config/errors.ts';
import { parseInitialCluster } from '../config/initial-cluster.ts';
import { urlTexts } from '../config/member-url.ts';
import { freePath } from './free-path.ts';
import { MembershipReplay } from './membership-replay.ts';
import { walIdentity } from './wal-checks.ts';
import type { ReadLog } from './wal-owner.ts';

type Settings = Pick<
  Config,
  'initialCluster' | 'initialClusterState' | 'forceNewCluster' | 'dataDir' | 'walDir'
>;

/** Throws SERVER_START_REFUSED. It only warns if the operator may mean to grow this cluster. */
export function checkNotSeparate(
  config: Settings,
  log: ReadLog,
  { files, logger }: { readonly files: FileSystem; readonly logger: Logger },
): void {
  if (config.initialClusterState !== 'new' || config.forceNewCluster) return;
  const listed = listedUrls(config.initialCluster);
  const own = listed.length > 1 ? alwaysAlone(log) : undefined;
  if (own === undefined) return;
  const cause = `this member's data is that of a separate cluster of one member, at ${own.peerURLs.join()}, but --initial-cluster names ${listed.length} members`;
  const paths = [
    resolve(config.dataDir, 'member'),
    ...(config.walDir === '' ? [] : [log.directory]),
  ];
  const moves = paths
    .toReversed()
    .map((path) => `mv ${shellQuote(path)} ${shellQuote(freePath(files, `${path}.alone`))}`);
  const hint =
    `To form that cluster without this data, run ${moves.join(' && ')}, and start again. ` +
    'To keep this data, on one machine only: start it with --initial-cluster-state existing, ' +
    `set its URL with etcdctl member update ${hexId(own.id)} --peer-urls, and add the others with etcdctl member add`;
  const isListed = listed.flat().some((url) => own.peerURLs.includes(url));
  if (!isListed && wasBootstrapped(log, files)) throw startRefused(cause, hint);
  logger.warn(cause, { hint });
}

/** The peer URLs of each member. A member with data starts even if this flag is invalid. */
function listedUrls(initialCluster: string): string[][] {
  try {
    return [...parseInitialCluster(initialCluster).values()].map(urlTexts);
  } catch (error) {
    if (error instanceof ConfigError) return [];
    throw error;
  }
}

/** This member, if its cluster was created with it alone, and has never had another. */
function alwaysAlone({ metadata, snapshot, entries }: ReadLog): ClusterMember | undefined {
  const { nodeID: local, clusterID: cluster } = walIdentity(metadata);
  // With auto-rejoin, the upper half is random.
  if (BigInt.asUintN(32, cluster) !== BigInt.asUintN(32, clusterId([local]))) return undefined;
  if (snapshot !== undefined && (snapshot.data?.length ?? 0) === 0) return undefined;
  const replay = new MembershipReplay({ cluster, local, dropsV2Content: true }, snapshot);
  for (const entry of entries)
    replay.apply(entry.type === EntryType.EntryNormal ? { ...entry, data: undefined } : entry);
  const { members, removed } = replay.membership;
  return members.length === 1 && removed.length === 0 ? members[0] : undefined;
}

/**
 * Whether the WAL shows that no restore has created the cluster. A purged one does not, or a restored member
 * would start for months, and then no longer.
 */
function wasBootstrapped({ directory }: ReadLog, files: FileSystem): boolean {
  const recorded = validSnapshots(files, directory);
  return recorded[0]?.index === 0 && recorded.every(({ term }) => term !== 1);
}
