/** Finds the peer URLs that a starting proxy queries for the member list. */
import { messageOf } from '../../base/error-text.ts';
import type { Logger } from '../../base/ports/logger.ts';
import type { Config } from '../../member/config/config.ts';
import type { DiscoveryConfig } from '../../member/config/discovery-config.ts';
import { ConfigError } from '../../member/config/errors.ts';
import { parseInitialCluster } from '../../member/config/initial-cluster.ts';
import { urlTexts } from '../../member/config/member-url.ts';
import type { NameResolver } from '../../member/config/name-resolver.ts';
import { discoveredPairs } from '../../member/config/srv-discovery.ts';
import type { ClusterFile } from './cluster-file.ts';

export interface FirstPeersPorts {
  readonly file: Pick<ClusterFile, 'path' | 'read'>;
  readonly names: NameResolver;
  /** Waits for the member list from a discovery service. */
  readonly discover: (config: DiscoveryConfig) => Promise<readonly string[]>;
  readonly logger: Logger;
}

/** Peer URLs of the members. Rejects with ConfigError, V2ProxyError or DiscoveryError. */
export async function firstPeers(
  config: Config,
  ports: FirstPeersPorts,
): Promise<readonly string[]> {
  const { file, logger } = ports;
  const saved = file.read();
  if (saved !== undefined) {
    const fields = { 'peer-urls': saved, 'cluster-file': file.path };
    if (config.discovery !== undefined || config.discoverySrv !== '') {
      logger.warn('discovery is ignored since the proxy has already been initialized', fields);
    }
    logger.info('proxy using peer URLs from cluster file', fields);
    return saved;
  }
  const pairs = await namedMembers(config, ports);
  const urls = [...peersIn(pairs).values()].flatMap((own) => urlTexts(own)).sort();
  logger.info('proxy using peer URLs', { 'peer-urls': urls });
  return urls;
}

async function namedMembers(
  config: Config,
  { names, discover }: FirstPeersPorts,
): Promise<readonly string[]> {
  if (config.discovery !== undefined) return discover(config.discovery);
  return config.discoverySrv === '' ? [config.initialCluster] : discoveredPairs(config, names);
}

function peersIn(pairs: readonly string[]): ReturnType<typeof parseInitialCluster> {
  try {
    return parseInitialCluster(pairs.join(','));
  } catch (error) {
    const message = `error setting up initial cluster: ${messageOf(error)}`;
    throw new ConfigError('CONFIG_INVALID', message, error);
  }
}
