/** Phase 6: serves peers and metrics at once, and clients when the member is ready for them. */

import { AlarmType } from '../../pb/index.ts';
import type { PortHandlers } from '../../server/net/member-listeners.ts';
import { awaitPeers } from './await-peers.ts';
import { ClientServices } from './client-services.ts';
import { type Features, openFeatures } from './features.ts';
import type { Joined } from './member.ts';
import { portHandlers } from './port-handlers.ts';
import { warnOfAlarms } from './preconditions.ts';

/** How long calls in flight may continue when the member stops. */
const SHUTDOWN_GRACE_MS = 2000;

/**
 * The parts of a running member that `Server` uses. It keeps only these, so that the other results
 * of the start phases can be garbage collected.
 */
export interface Served {
  readonly attempt: Joined['attempt'];
  readonly listeners: Joined['listeners'];
  readonly member: Joined['member'];
  readonly transport: Joined['transport'];
  readonly services: ClientServices;
}

/** `joined` is the result of phase 5 (`member.ts`). Resolves once the client port is served. */
export async function serve(joined: Joined): Promise<Served> {
  const { attempt, listeners, member, transport } = joined;
  let isStarting = true;
  const services = new ClientServices(joined.settings, joined);
  const disownServices = attempt.stack.push(() => services.close());
  const features = openFeatures(joined, services);
  const handlers = portHandlers(joined, { services, features, isStarting: () => isStarting });
  disownServices();
  pushShutdown(joined, services, features);

  listeners.servePeers(handlers);
  listeners.serveMetrics(handlers);
  await prepareForClients(joined, { services, features, handlers });
  await listeners.serveClients(handlers);
  attempt.throwIfFailed();
  isStarting = false;
  return { attempt, listeners, member, transport, services };
}

/**
 * Waits until the member may serve clients: it is published, the features have started, and auth is
 * enabled if the flags ask for that. HTTP probes are served meanwhile.
 */
async function prepareForClients(
  joined: Joined,
  opened: { services: ClientServices; features: Features; handlers: PortHandlers },
): Promise<void> {
  const { config, member, logger } = joined;
  const { services, features, handlers } = opened;
  const wait = (step: Promise<unknown>): Promise<unknown> =>
    awaitPeers(joined, step, handlers.metricsHttp);
  // The console is served before the member has a quorum, so that it can show why there is none.
  // But if `rootPasswordFile` is about to enable auth, the console waits for that, or it would be
  // open to callers without a login.
  const awaitsAuth = config.rootPasswordFile !== '' && !member.auth.isEnabled;
  if (!awaitsAuth) features.serveConsole();
  await wait(member.published);
  for (const feature of features.all) {
    const starting = feature.start?.();
    if (starting !== undefined) await wait(starting);
  }
  warnOfAlarms(member.alarms.list(AlarmType.NONE), logger);
  if (config.rootPasswordFile !== '') await wait(services.enableAuth());
  if (awaitsAuth) features.serveConsole();
}

/**
 * Pushes the first steps of a graceful shutdown onto the close stack. The steps that the earlier
 * phases have pushed run afterwards, and stop the peer transport, stop raft and close the files.
 */
function pushShutdown(
  { attempt, listeners, member }: Joined,
  services: ClientServices,
  { all }: Features,
): void {
  const inOrder = [
    // 1. Transfer leadership while peers and clients are still served, so that the cluster does not
    // have to wait for an election timeout.
    () => member.handOver(),
    // 2. Stop accepting connections, and close long-lived streams such as watches. They would never
    // complete by themselves, and closing them makes their clients fail over.
    () => {
      listeners.stopAccepting();
      services.leaderWatch.stop();
      for (const feature of all) feature.endCalls?.();
      services.calls.endAll();
    },
    // 3. Let the calls in flight complete, then close all connections.
    () => listeners.close(SHUTDOWN_GRACE_MS),
    // 4. Close the features and the services. No call is in flight now, so the backup includes the
    // last write, and the request and audit logs include the last call.
    // The services come last, since closing the console completes its calls.
    () => Promise.all(all.map(async (one) => one.close?.(attempt.isCrash))),
    () => services.close(),
  ];
  // The stack runs its steps in reverse order, so the first step is pushed last.
  for (const step of inOrder.reverse()) attempt.stack.push(step);
}
