import type { Scheduler } from '../../base/ports/scheduler.ts';
import { MAINTENANCE_LOGGER } from '../../features/feature.ts';
import { Rejoin } from '../../features/self-healing/rejoin.ts';
import { ExtensionRpcClient } from '../../server/peer/rpc/extension-rpc-client.ts';
import { afterReplay } from '../../server/peer/rpc/replayed-members.ts';
import { startingMemberHandler } from '../../server/peer/serve/starting-member.ts';
import { DataVolumes } from '../../server/platform/files/data-volumes.ts';
import { realClock, realRandom, realScheduler } from '../../server/platform/real-ports.ts';
import type { Listening } from './listen.ts';
import type { Prepared } from './prepare.ts';

/**
 * Creates the planner for a member whose data is missing or corrupt. Without `listening`, only
 * `planReplacement` may be called: the other plans can wait forever, and nothing could abort them.
 */
export function openRejoin(
  { config, logger, dialTls, bootstrapPorts }: Prepared,
  listening?: Pick<Listening, 'attempt' | 'listeners'>,
): Rejoin {
  // An empty member retries forever, so its timers must stop once the start has failed.
  const scheduler: Scheduler = {
    ...realScheduler,
    after: (delayMs, task) =>
      realScheduler.after(delayMs, () => {
        if (listening?.attempt.hasFailed !== true) task();
      }),
  };
  const permitBootstrap = (): string => {
    rejoin.permitBootstrap();
    return '';
  };
  const rejoin: Rejoin = new Rejoin(config, {
    names: bootstrapPorts.names,
    remote: afterReplay(bootstrapPorts.remote),
    discover: bootstrapPorts.discover,
    disks: new DataVolumes(config),
    // The operator's `bootstrap` request goes to the client port, because the peer port accepts a
    // certificate only from the hosts in its SANs.
    onBootstrapNeeded: () =>
      listening?.listeners.serveClientsWhileStarting(
        startingMemberHandler('bootstrap', permitBootstrap),
      ),
    clock: realClock,
    random: realRandom,
    scheduler,
    logger: logger.named(MAINTENANCE_LOGGER),
    peerCallerFor: (cluster, networkMs) => (member, name, text) => {
      const extensionRpc = new ExtensionRpcClient(cluster, networkMs, dialTls);
      return extensionRpc.callText(member, name, text).finally(() => extensionRpc.close());
    },
  });
  return rejoin;
}
