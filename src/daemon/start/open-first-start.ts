import type { Scheduler } from '../../base/ports/scheduler.ts';
import { requestTimeoutMs } from '../../member/config/config.ts';
import type { BootstrapPlan } from '../../member/data-dir/bootstrap-plan.ts';
import { FirstStart } from '../../member/data-dir/first-start.ts';
import { ExtensionRpcClient } from '../../server/peer/rpc/extension-rpc-client.ts';
import { HttpRemoteCluster } from '../../server/peer/rpc/http-remote-cluster.ts';
import { afterReplay } from '../../server/peer/rpc/replayed-members.ts';
import { realScheduler } from '../../server/platform/real-ports.ts';
import type { Prepared } from './prepare.ts';

/** `close` aborts the requests in flight, and ends the retries of a wait, which then never settles. */
export function openFirstStart(
  plan: BootstrapPlan,
  { config, dialTls, logger }: Pick<Prepared, 'config' | 'dialTls' | 'logger'>,
): { readonly firstStart: FirstStart; readonly close: () => void } {
  const timeoutMs = requestTimeoutMs(config);
  const remote = new HttpRemoteCluster(dialTls);
  const extensionRpc = new ExtensionRpcClient(plan.cluster, timeoutMs, dialTls);
  let isClosed = false;
  const scheduler: Scheduler = {
    ...realScheduler,
    after: (delayMs, task) => realScheduler.after(delayMs, () => (isClosed ? undefined : task())),
  };
  const firstStart = new FirstStart(plan, timeoutMs, {
    remote: afterReplay(remote),
    requestReport: (peer) => extensionRpc.callText(peer, 'report', ''),
    scheduler,
    logger,
  });
  const close = (): void => {
    isClosed = true;
    remote.close();
    extensionRpc.close();
  };
  return { firstStart, close };
}
