/**
 * Opens the optional features: the v2 API, the console, activity, self-healing and the backup. The rest of
 * the start sees them only as `Feature`s, apart from the early hooks that `README.md` lists.
 */
import type { RequestListener } from 'node:http';
import { openActivity } from '../../features/activity/wiring/activity-feature.ts';
import { openConsole } from '../../features/console/wiring/console-feature.ts';
import type { Feature, FeatureHost } from '../../features/feature.ts';
import { openSelfHealing } from '../../features/self-healing/wiring/self-healing-feature.ts';
import type { ClientServices } from './client-services.ts';
import type { Joined } from './member.ts';

export interface Features {
  /** The opened features, in the order in which `serve.ts` starts them. */
  readonly all: readonly Feature[];
  /** The v2 API's HTTP handler for the client port; undefined without `--enable-v2`. */
  readonly v2: { readonly serve: RequestListener } | undefined;
  /**
   * Starts serving the console's port, if one is configured. Separate from `Feature.start`, because
   * the console is usually served before the member has a quorum.
   */
  readonly serveConsole: () => void;
}

export function openFeatures(joined: Joined, services: ClientServices): Features {
  const { config, member, transport, logger, code, storage, listeners, peerClients } = joined;
  const { extensionRpc } = peerClients;
  const { passwords, threads } = services;
  const host: FeatureHost = { config, member, transport, extensionRpc, logger };

  const v2 = code.v2?.openV2Api(host, { passwords, pendingV2Rows: storage.pendingV2Rows });
  const selfHealing = openSelfHealing(host, {
    provenance: joined.provenance,
    hasSnapshot: storage.snapshot.index > 0,
  });
  const backup = code.backup?.openBackup(host, {
    // `splice` empties `joined.walEntries`. Closures keep `joined` alive, and would otherwise keep
    // these entries in memory for as long as the member runs.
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

  const activity = openActivity(host, {
    calls: services.calls,
    renewers: services.renewers,
    callers: services.callers,
    limits: services.limits,
    connections: () => threads.list(),
    closeConnection: (id) => threads.disconnect(id),
    beginAuditFile: (line) => services.beginAuditFile(line),
    auditLog: () => services.settings.config.auditLog,
  });

  // Self-healing starts before the backup, so that the backup saves no data that self-healing has
  // not yet compared with the peers'.
  const all = [v2, webConsole, activity, selfHealing, backup].filter(
    (feature) => feature !== undefined,
  );
  for (const entry of all.flatMap(({ methods = [] }) => methods))
    services.featureMethods.set(...entry);
  return { all, v2, serveConsole: () => webConsole.listen() };
}
