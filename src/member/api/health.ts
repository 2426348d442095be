/** The standard gRPC health service, for load balancers and probes. */
import { RpcError, type ServerStreamCall } from '../../grpc/index.ts';
import {
  HealthCheckRequest,
  HealthCheckResponse,
  HealthListEntry,
  HealthListRequest,
  HealthListResponse,
  ServingStatus,
} from '../../pb/index.ts';
import { activeConditions } from '../runtime/health/conditions.ts';
import type { Member } from '../runtime/member.ts';
import { decoded, type ServiceEntry, unary } from './decoded-request.ts';

/** The service name that stands for the whole server, the only one that etcd reports on. */
const WHOLE_SERVER = '';

/**
 * The client listeners open only when the member can serve. It is NOT_SERVING only while it
 * redirects and a peer has confirmed that it serves, or while a quorum has another state, so a load
 * balancer always keeps some member.
 */
export function healthService({
  redirection,
  verdict,
  conditions,
  events,
}: Pick<Member, 'redirection' | 'verdict' | 'conditions' | 'events'>): ServiceEntry[] {
  const watches = new Set<ServerStreamCall>();
  let status: ServingStatus = ServingStatus.SERVING;
  const update = (): void => {
    const previous = status;
    const doOthersServe = redirection.cause?.verdict === 'confirmed' || verdict.defersToPeers;
    const isSick = activeConditions(conditions, ({ grpc }) => grpc).length > 0;
    status = isSick && doOthersServe ? ServingStatus.NOT_SERVING : ServingStatus.SERVING;
    if (status !== previous) for (const call of watches) call.send(encodeStatus(status));
  };
  // A member can start with a verdict.
  update();
  events.redirectionChanged.on(update);
  events.servingChanged.on(update);
  const watch = (call: ServerStreamCall, bytes: Uint8Array): void => {
    const request = decoded(HealthCheckRequest, bytes, 'stream');
    if (request instanceof RpcError) return call.fail(request);
    const isKnown = request.service === WHOLE_SERVER;
    call.send(encodeStatus(isKnown ? status : ServingStatus.SERVICE_UNKNOWN));
    if (isKnown) watches.add(call);
    call.onCancel(() => watches.delete(call));
  };
  const path = (method: string): string => `/grpc.health.v1.Health/${method}`;
  return [
    unary(path('Check'), HealthCheckRequest, (call, { service }) => {
      if (service === WHOLE_SERVER) call.reply(encodeStatus(status));
      else call.fail({ code: 'NotFound', message: 'unknown service' });
    }),
    unary(path('List'), HealthListRequest, (call) => {
      const value = HealthCheckResponse.create({ status });
      const statuses = [HealthListEntry.create({ key: WHOLE_SERVER, value })];
      call.reply(HealthListResponse.encode({ statuses }));
    }),
    [path('Watch'), { kind: 'server-stream', handler: watch }],
  ];
}

function encodeStatus(status: ServingStatus): Uint8Array {
  return HealthCheckResponse.encode({ status });
}
