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
import { decoded, type ServiceEntry, unary } from './decoded-request.ts';

/** The service name that stands for the whole server, the only one that etcd reports on. */
const WHOLE_SERVER = '';

/** The status is always SERVING, since the client listeners open only when the member can serve. */
export function healthService(): ServiceEntry[] {
  const path = (method: string): string => `/grpc.health.v1.Health/${method}`;
  return [
    unary(path('Check'), HealthCheckRequest, (call, { service }) => {
      if (service === WHOLE_SERVER) call.reply(encodeStatus(ServingStatus.SERVING));
      else call.fail({ code: 'NotFound', message: 'unknown service' });
    }),
    unary(path('List'), HealthListRequest, (call) => {
      const value = HealthCheckResponse.create({ status: ServingStatus.SERVING });
      const statuses = [HealthListEntry.create({ key: WHOLE_SERVER, value })];
      call.reply(HealthListResponse.encode({ statuses }));
    }),
    [path('Watch'), { kind: 'server-stream', handler: watch }],
  ];
}

/** Sends the status once and keeps the stream open; the status never changes. */
function watch(call: ServerStreamCall, bytes: Uint8Array): void {
  const request = decoded(HealthCheckRequest, bytes, 'stream');
  if (request instanceof RpcError) {
    call.fail(request);
    return;
  }
  const isKnown = request.service === WHOLE_SERVER;
  call.send(encodeStatus(isKnown ? ServingStatus.SERVING : ServingStatus.SERVICE_UNKNOWN));
}

function encodeStatus(status: ServingStatus): Uint8Array {
  return HealthCheckResponse.encode({ status });
}
