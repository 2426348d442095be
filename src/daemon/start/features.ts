/** Opens the features. Apart from the hooks that the README lists, only this file knows them. */
import type { RequestListener } from 'node:http';
import { openConsole } from '../../features/console/wiring/console-feature.ts';
import type { Feature, FeatureHost } from '../../features/feature.ts';
import { openSelfHealing } from '../../features/self-healing/wiring/self-healing-feature.ts';
import type { ClientServices } from './client-services.ts';
import type { Joined } from './member.ts';

export interface Features {
  /** In the order in which they start. */
  readonly all: readonly Feature[];
  /** Undefined without `--enable-v2`. */
  readonly v2: { readonly serve: RequestListener } | undefined;
  /** Serves the console's port, if it has one. */
  readonly serveConsole: () => void;
}

export function openFeatures(joined: Joined, services: ClientServices): Features {
  const { config, member, transport, logger, code, storage, listeners, peerClients } = joined;
  const { extensionRpc, remoteHashes } = peerClients;
  const { passwords, threads } = services;
  const host: FeatureHost = { config, member, transport, extensionRpc, logger };

  const v2 = code.v2?.openV2Api(host, { passwords, pendingV2Rows: storage.pendingV2Rows });
  const selfHealing = openSelfHealing(host, {
    provenance: joined.provenance,
    hasSnapshot: storage.snapshot.index > 0,
    remoteHashes,
  });
  const backup = code.backup?.openBackup(host, {
    // `splice` frees the entries, which closures would otherwise keep alive through `joined`.
    walEntries: joined.walEntries.splice(0),
    repair: selfHealing.repair,
  });
  const webConsole = openConsole(host, {
    WebConsole: code.console?.WebConsole,
    serveConsole: (http) => listeners.serveConsole(http),
    disk: joined.disk,
    certificates: listeners.certificates,
    restoreWindow: backup?.restoreWindow,
    table: services.table,
    counters: services.counters,
    callers: services.callers,
    calls: services.calls,
    record: services.requestLog.record,
    onHandlerError: services.onHandlerError,
    connections: () => listeners.connections + threads.connections,
    collect: () => threads.collect(),
  });

  // Self-healing starts before the backup, which must not save data that has not been compared.
  const all = [v2, webConsole, selfHealing, backup].filter((feature) => feature !== undefined);
  return { all, v2, serveConsole: () => webConsole.listen() };
}
