import type { Scheduler } from '../../base/ports/scheduler.ts';
import { ExtensionRpcClient } from '../peer/rpc/extension-rpc-client.ts';
import { startingMemberHandler } from '../peer/serve/starting-member.ts';
import { DataVolumes } from '../platform/data-volumes.ts';
import { realClock, realRandom, realScheduler } from '../platform/real-ports.ts';
import { Rejoin } from '../self-healing/rejoin.ts';
import type { Listening } from './listen.ts';
import type { Prepared } from './prepare.ts';

/** Without `listening`, only `planReplacement` may be used: the other plans can wait forever. */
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
    remote: bootstrapPorts.remote,
    discover: bootstrapPorts.discover,
    disks: new DataVolumes(config),
    // Uses the client port: the peer port accepts a certificate only from the hosts in its SANs.
    onBootstrapNeeded: () =>
      listening?.listeners.serveClientsWhileStarting(
        startingMemberHandler('bootstrap', permitBootstrap),
      ),
    clock: realClock,
    random: realRandom,
    scheduler,
    logger: logger.named('care'),
    peerCallerFor: (cluster, networkMs) => (member, name, text) => {
      const extensionRpc = new ExtensionRpcClient(cluster, networkMs, dialTls);
      return extensionRpc.callText(member, name, text).finally(() => extensionRpc.close());
    },
  });
  return rejoin;
}
