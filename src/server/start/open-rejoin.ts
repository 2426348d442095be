import type { Scheduler } from '../../base/ports/scheduler.ts';
import { ExtensionRpcClient } from '../peer/rpc/extension-rpc-client.ts';
import { startingMemberHandler } from '../peer/serve/starting-member.ts';
import { DataVolumes } from '../platform/data-volumes.ts';
import { realClock, realRandom, realScheduler } from '../platform/real-ports.ts';
import { Rejoin } from '../self-healing/rejoin.ts';
import type { Listening } from './listen.ts';
import type { Prepared } from './prepare.ts';

/** Without `listening`, the result can plan only a replacement, which takes a bounded time. */
export function openRejoin(
  { config, logger, dialTls, bootstrapPorts }: Prepared,
  listening?: Pick<Listening, 'attempt' | 'listeners'>,
): Rejoin {
  // An empty member retries without limit, which has to end with its start.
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
    ...bootstrapPorts,
    disks: new DataVolumes(config),
    // Not the peer port, which accepts a certificate only from the hosts that it names.
    onBootstrapNeeded: () =>
      listening?.listeners.serveClientsWhileStarting(
        startingMemberHandler('bootstrap', permitBootstrap),
      ),
    clock: realClock,
    random: realRandom,
    scheduler,
    logger: logger.named('care'),
    askIn: (cluster, networkMs) => (member, name, text) => {
      const extensionRpc = new ExtensionRpcClient(cluster, networkMs, dialTls);
      return extensionRpc.askText(member, name, text).finally(() => extensionRpc.close());
    },
  });
  return rejoin;
}
