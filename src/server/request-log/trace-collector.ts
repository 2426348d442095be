/** Exports traces to an OpenTelemetry collector over OTLP/gRPC without TLS, as etcd does. */
import { ClusterClient } from '../client/cluster-client.ts';
import { realClock, realScheduler } from '../platform/real-ports.ts';

const PATH = '/opentelemetry.proto.collector.trace.v1.TraceService/Export';
/** How long the collector may take for one export; the default of OpenTelemetry. */
const EXPORT_TIMEOUT_MS = 10_000;

/**
 * Sends an encoded `ExportTraceServiceRequest` to `address` (`host:port`; the default port is 80).
 * Exports are infrequent, so each opens its own channel. Rejects with `RpcError` or CLIENT_ENDPOINT.
 */
export async function sendTraces(
  address: string,
  request: Uint8Array,
  timeoutMs: number = EXPORT_TIMEOUT_MS,
): Promise<void> {
  const endpoint = /^[^:]+$|]$/.test(address) ? `${address}:80` : address;
  const channel = new ClusterClient(
    { endpoints: [endpoint], dialTimeoutMs: timeoutMs },
    { clock: realClock, scheduler: realScheduler },
  );
  try {
    await channel.call(PATH, request, { timeoutMs });
  } finally {
    channel.close();
  }
}
