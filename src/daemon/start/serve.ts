/** Phase 6: serves peers and metrics at once, and clients when the member is ready for them. */

import { askPeersOver } from '../../member/runtime/corruption/peer-hashes.ts';
import { DataVolumes } from '../../server/platform/files/data-volumes.ts';
import { awaitPeers } from './await-peers.ts';
import type { Joined } from './member.ts';
import { warnOfCluster } from './preconditions.ts';
import { Serving } from './services.ts';

/** How long calls in flight may continue when the member stops. */
const SHUTDOWN_GRACE_MS = 2000;

export interface Served extends Pick<Joined, 'attempt' | 'listeners' | 'member' | 'transport'> {
  readonly serving: Serving;
}

export async function serve(joined: Joined): Promise<Served> {
  const { config, attempt, listeners, member } = joined;
  let isStarting = true;
  const serving = openServing(joined, () => isStarting);
  attempt.stack.push(() => serving.close());
  attempt.stack.push(() => listeners.close(SHUTDOWN_GRACE_MS));
  attempt.stack.push(() => {
    listeners.stopAccepting();
    serving.endCalls();
  });
  attempt.stack.push(() => member.handOver());

  const { handlers, selfHealing, backups } = serving;
  // `splice` frees the entries, which closures would otherwise keep alive through `joined`.
  backups?.log.remember(joined.walEntries.splice(0));
  listeners.servePeers(handlers);
  listeners.serveMetrics(handlers);
  // The console starts early, to show why a member has no quorum, unless that would bypass auth.
  const awaitsAuth = config.rootPasswordFile !== '' && !member.auth.isEnabled;
  if (!awaitsAuth) serving.openConsole(listeners);
  const wait = (step: Promise<unknown>): Promise<unknown> =>
    awaitPeers(joined, step, handlers.metricsHttp);
  await wait(member.published);
  await wait(selfHealing.start());
  warnOfCluster(config, member, {
    remote: joined.peerClients.remoteCluster,
    logger: joined.logger,
  });
  backups?.start();
  if (config.rootPasswordFile !== '') await wait(serving.services.enableAuth());
  if (awaitsAuth) serving.openConsole(listeners);
  await listeners.serveClients(handlers);
  attempt.throwIfFailed();
  isStarting = false;
  return { attempt, listeners, member, transport: joined.transport, serving };
}

function openServing(joined: Joined, isStarting: () => boolean): Serving {
  const { config, storage, logger, peerClients } = joined;
  return new Serving(joined.settings, {
    isStarting,
    code: joined.code,
    logger,
    member: joined.member,
    transport: joined.transport,
    disk: joined.disk,
    certificates: joined.listeners.certificates,
    profiler: joined.profiler,
    askPeers: askPeersOver(peerClients.remoteHashes, logger.named('care')),
    extensionRpc: peerClients.extensionRpc,
    provenance: joined.provenance,
    mountPoints: new DataVolumes(config).mountPoints,
    hasSnapshot: storage.snapshot.index > 0,
    pendingV2Rows: storage.pendingV2Rows,
  });
}
