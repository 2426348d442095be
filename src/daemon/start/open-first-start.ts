/** Gives `FirstStart` the real network and disks. A start, the replacement of corrupt data and the dry run share this. */
import { existsSync, rmdirSync } from 'node:fs';
import type { RequestListener } from 'node:http';
import { join, resolve } from 'node:path';
import type { ClusterId, MemberId } from '../../base/ids.ts';
import type { Scheduler } from '../../base/ports/scheduler.ts';
import { shellQuote } from '../../base/shell-quote.ts';
import { hexId } from '../../member/cluster/member.ts';
import type { Config } from '../../member/config/config.ts';
import {
  type FirstStartPorts,
  type LocalDisks,
  peerTimeoutMs,
} from '../../member/first-start/first-start.ts';
import {
  dataBeside,
  findMisplaced,
  type Location,
  mayBeOwn,
} from '../../member/first-start/location.ts';
import type { RaftSenders } from '../../member/first-start/raft-senders.ts';
import { ExtensionRpcClient } from '../../server/peer/rpc/extension-rpc-client.ts';
import { HttpRemoteCluster } from '../../server/peer/rpc/http-remote-cluster.ts';
import { afterReplay } from '../../server/peer/rpc/replayed-members.ts';
import { headerValue } from '../../server/peer/serve/request-checks.ts';
import { startingMemberHandler } from '../../server/peer/serve/starting-member.ts';
import { DataVolumes } from '../../server/platform/files/data-volumes.ts';
import { NodeFileSystem } from '../../server/platform/files/node-file-system.ts';
import { realClock, realRandom, realScheduler } from '../../server/platform/real-ports.ts';
import type { Prepared } from './prepare.ts';

/** Disposing of them aborts the requests in flight, and ends the retries of a wait, which then never settles. */
export function firstStartPorts({
  config,
  logger,
  dialTls,
  discoveryPorts,
}: Prepared): FirstStartPorts & Disposable {
  const remote = new HttpRemoteCluster(dialTls);
  const clients = new Map<ClusterId, ExtensionRpcClient>();
  let isClosed = false;
  const scheduler: Scheduler = {
    ...realScheduler,
    after: (delayMs, task) => realScheduler.after(delayMs, () => (isClosed ? undefined : task())),
  };
  return {
    ...discoveryPorts,
    remote: afterReplay(remote),
    peerCallerFor: (cluster) =>
      clients.getOrInsertComputed(
        cluster,
        () => new ExtensionRpcClient(cluster, peerTimeoutMs(config), dialTls),
      ).callText,
    disks: localDisks(config),
    senders: undefined,
    onBootstrapNeeded: () => undefined,
    clock: realClock,
    random: realRandom,
    scheduler,
    logger,
    [Symbol.dispose]() {
      isClosed = true;
      remote.close();
      for (const client of clients.values()) client.close();
    },
  };
}

/** Serves the peer port of a member that takes no part in raft yet. */
export function startingPeerHandler(
  senders: RaftSenders,
  report: () => string | undefined,
): RequestListener {
  const respond = startingMemberHandler('report', report);
  return (request, response) => {
    senders.note((name) => headerValue(request, name));
    respond(request, response);
  };
}

/** To be called when this member creates a cluster. */
export function warnOfDataBeside({
  config,
  logger,
}: Pick<Prepared, 'config'> & Pick<FirstStartPorts, 'logger'>): void {
  const dataDir = resolve(config.dataDir);
  if (existsSync(join(dataDir, 'member'))) return;
  for (const beside of dataBeside(dataDir, new NodeFileSystem()).filter((path) =>
    mayBeOwn(path, config),
  ))
    logger.warn(
      `this member starts with a NEW, EMPTY database, although ${beside} has a member's data`,
      {
        'data-dir': dataDir,
        advice: `to serve that data, set --data-dir=${beside}`,
      },
    );
}

function localDisks(config: Config): LocalDisks {
  const volumes = new DataVolumes(config);
  const dataDir = resolve(config.dataDir);
  const pathOf = (id: MemberId): string => join(dataDir, `first-start-${hexId(id)}`);
  return {
    hasWal: () => volumes.hasWal(),
    unmounted: (remembered) => volumes.unmounted(remembered),
    rehearse: () => volumes.rehearse(),
    findMisplaced: () => findMisplaced(locationOf(config), new NodeFileSystem()),
    confirmations: {
      has: (id) => existsSync(`${pathOf(id)}/.`),
      remove: (id) => (existsSync(`${pathOf(id)}/.`) ? rmdirSync(pathOf(id)) : undefined),
      command: (id) => `mkdir -p ${shellQuote(pathOf(id))}`,
    },
  };
}

function locationOf(config: Config): Location {
  return {
    ...config,
    dataDir: resolve(config.dataDir),
    ignored: config.ignored.dataDirs.map((one) => ({ ...one, path: resolve(one.path) })),
    unmounted: new DataVolumes(config).unmounted([]),
  };
}
