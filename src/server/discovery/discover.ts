/** Finds the members of a new cluster through the discovery service that is configured. */

import { setTimeout as delay } from 'node:timers/promises';
import type { Logger } from '../../base/ports/logger.ts';
import type { DiscoveryConfig, V3DiscoveryConfig } from '../../member/config/discovery-config.ts';
import type { Registration } from '../../member/first-start/initial-plan.ts';
import { ClusterClient } from '../client/cluster-client.ts';
import { clientDialTls } from '../client/dial-tls.ts';
import { realClock, realScheduler } from '../platform/real-ports.ts';
import { DiscoveryError } from './errors.ts';
import { EtcdRegistry } from './etcd-registry.ts';
import { type JoinPorts, joinRegistry, readRegistry } from './join-registry.ts';
import type { Registry } from './registry.ts';
import { V2Registry } from './v2-registry.ts';

/**
 * Registers `own` with the discovery service and waits until all members have registered. Resolves
 * to each member's `name=URL` list. Rejects with DiscoveryError, ClientError or TlsError.
 */
export function discover(
  config: DiscoveryConfig,
  own: Registration,
  logger: Logger,
): Promise<readonly string[]> {
  return withRegistry(config, logger, async (registry, ports) => {
    const cluster = await joinRegistry(registry, own, ports);
    logger.info('discovery joined cluster successfully', { cluster });
    return cluster;
  });
}

/** Like {@link discover}, but for a proxy: it does not register, so a full cluster is no error. */
export function discoverMembers(
  config: DiscoveryConfig,
  logger: Logger,
): Promise<readonly string[]> {
  return withRegistry(config, logger, readRegistry);
}

async function withRegistry<T>(
  config: DiscoveryConfig,
  logger: Logger,
  use: (registry: Registry, ports: JoinPorts) => Promise<T>,
): Promise<T> {
  if (config.api === 'v2' && config.needsProxy) {
    throw new DiscoveryError(
      'DISCOVERY_NEEDS_PROXY',
      'discovery: --discovery-proxy is not implemented; unset it to connect directly, or use --initial-cluster',
    );
  }
  const registry =
    config.api === 'v2'
      ? new V2Registry(new URL(config.token))
      : await etcdRegistry(config, logger);
  const pause = (ms: number): Promise<void> => delay(ms);
  try {
    return await use(registry, { logger, pause });
  } finally {
    registry.close();
  }
}

async function etcdRegistry(config: V3DiscoveryConfig, logger: Logger): Promise<EtcdRegistry> {
  const { endpoints, dialTimeoutMs, keepAliveTimeMs: timeMs, keepAliveTimeoutMs } = config;
  const client = new ClusterClient(
    {
      endpoints,
      dialTimeoutMs,
      waitForReady: 'once-connected',
      tls: config.tls && (await clientDialTls(config.tls, logger)),
      keepAlive: timeMs === 0 ? undefined : { timeMs, timeoutMs: keepAliveTimeoutMs },
    },
    { clock: realClock, scheduler: realScheduler },
  );
  return new EtcdRegistry(client, config);
}
