/** Builds the request handlers of the client, metrics and peer ports. */
import { peerServerVersion } from '../../member/cluster/versions.ts';
import type { Member } from '../../member/runtime/member.ts';
import { clientHttpServer } from '../../server/http/client-http.ts';
import { HttpAccess } from '../../server/http/http-access.ts';
import { JsonGateway } from '../../server/http/json/json-gateway.ts';
import { monitoringHandler } from '../../server/http/monitoring-routes.ts';
import type { VersionView } from '../../server/http/responses.ts';
import { V2DisabledHandler } from '../../server/http/v2-paths.ts';
import type { PortHandlers } from '../../server/net/member-listeners.ts';
import { peerHttpHandler } from '../../server/peer/serve/peer-http-handler.ts';
import { memberServices } from '../../server/peer/serve/peer-services.ts';
import { realClock, realScheduler } from '../../server/platform/real-ports.ts';
import type { Joined } from './member.ts';
import { type OpenedServices, openMonitoring } from './open-monitoring.ts';

export function portHandlers(joined: Joined, opened: OpenedServices): PortHandlers {
  const { config, member, transport, profiler, logger } = joined;
  const { all: features, v2 } = opened.features;
  const peerRequests = new Map(features.flatMap((one) => Object.entries(one.peerRequests ?? {})));
  const { table, counters, threads, requestLog, onHandlerError } = opened.services;
  const version = versionView(member);
  const { health, metrics, trialReport } = openMonitoring(joined, opened);
  const calls = config.logLevel === 'debug' ? { table, counters } : undefined;
  return {
    table,
    counters,
    threads,
    connections: opened.services.connections,
    onHandlerError,
    record: requestLog.record,
    http: (grpc) =>
      clientHttpServer({
        access: new HttpAccess(config, () => member.auth),
        v2: v2 ?? new V2DisabledHandler(logger.named('http')),
        gateway: config.enableGrpcGateway ? new JsonGateway(config, grpc) : undefined,
        health,
        metrics,
        trialReport,
        version,
        debug: { raft: member.raft.status, profiler, calls },
      }),
    metricsHttp: monitoringHandler({ health, metrics, trialReport }),
    peerHttp: peerHttpHandler({
      transport,
      handleExtensionRpc: async (name, body) => peerRequests.get(name)?.(body),
      snapshots: member.snapshots,
      services: memberServices(member, versionView(member, config.maxClusterVersion)),
      clock: realClock,
      scheduler: realScheduler,
      logger: logger.named('peers'),
      onHandlerError,
    }),
  };
}

function versionView(member: Member, maxClusterVersion?: string): VersionView {
  return {
    get serverVersion() {
      return peerServerVersion(maxClusterVersion, member.cluster.version);
    },
    get clusterVersion() {
      return member.cluster.version;
    },
    get storageVersion() {
      return member.cluster.storageVersion;
    },
  };
}
