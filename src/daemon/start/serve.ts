/** Phase 6: serves peers and metrics at once, and clients when the member is ready for them. */
import type { PortHandlers } from '../../server/net/member-listeners.ts';
import { awaitPeers } from './await-peers.ts';
import { ClientServices } from './client-services.ts';
import { type Features, openFeatures } from './features.ts';
import type { Joined } from './member.ts';
import { portHandlers } from './port-handlers.ts';
import { warnOfCluster } from './preconditions.ts';

/** How long calls in flight may continue when the member stops. */
const SHUTDOWN_GRACE_MS = 2000;

/** What `Server` needs of a running member. The other results of the phases can then be freed. */
export interface Served {
  readonly attempt: Joined['attempt'];
  readonly listeners: Joined['listeners'];
  readonly member: Joined['member'];
  readonly transport: Joined['transport'];
  readonly services: ClientServices;
}

export async function serve(joined: Joined): Promise<Served> {
  const { attempt, listeners, member, transport } = joined;
  let isStarting = true;
  const services = new ClientServices(joined.settings, joined);
  const features = openFeatures(joined, services);
  const handlers = portHandlers(joined, { services, features, isStarting: () => isStarting });
  pushShutdown(joined, services, features);

  listeners.servePeers(handlers);
  listeners.serveMetrics(handlers);
  await prepareForClients(joined, { services, features, handlers });
  await listeners.serveClients(handlers);
  attempt.throwIfFailed();
  isStarting = false;
  return { attempt, listeners, member, transport, services };
}

async function prepareForClients(
  joined: Joined,
  opened: { services: ClientServices; features: Features; handlers: PortHandlers },
): Promise<void> {
  const { config, member, logger } = joined;
  const { services, features, handlers } = opened;
  const wait = (step: Promise<unknown>): Promise<unknown> =>
    awaitPeers(joined, step, handlers.metricsHttp);
  // The console starts early, to show why a member has no quorum, unless that would bypass auth.
  const awaitsAuth = config.rootPasswordFile !== '' && !member.auth.isEnabled;
  if (!awaitsAuth) features.serveConsole();
  await wait(member.published);
  for (const feature of features.all) {
    const starting = feature.start?.();
    if (starting !== undefined) await wait(starting);
  }
  warnOfCluster(config, member, { remote: joined.peerClients.remoteCluster, logger });
  if (config.rootPasswordFile !== '') await wait(services.enableAuth());
  if (awaitsAuth) features.serveConsole();
}

/** Adds the first steps of a stop. The earlier phases have added the rest: peers, raft and files. */
function pushShutdown(
  { attempt, listeners, member }: Joined,
  services: ClientServices,
  { all }: Features,
): void {
  const inOrder = [
    // While peers and clients are still served, so that the cluster needs no election.
    () => member.handOver(),
    // Watches never complete. Ending them makes their clients fail over.
    () => {
      listeners.stopAccepting();
      services.leaderWatch.stop();
      for (const feature of all) feature.endCalls?.();
      services.calls.endAll();
    },
    () => listeners.close(SHUTDOWN_GRACE_MS),
    // No call is left, so the backup gets the last write, and the request logs the last line.
    () => Promise.all([...all.map((one) => one.close?.(attempt.isCrash)), services.close()]),
  ];
  // The stack closes in reverse.
  for (const step of inOrder.reverse()) attempt.stack.push(step);
}
