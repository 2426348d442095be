/** Exports traces to an OpenTelemetry collector over OTLP/gRPC without TLS, as etcd does. */
import { type ClientHttp2Session, connect, type IncomingHttpHeaders } from 'node:http2';
import { CodedError } from '../../base/coded-error.ts';
import { messageOf } from '../../base/error-text.ts';
import { framedMessage } from '../../grpc/index.ts';
import { DIALLING } from './dialling.ts';

const PATH = '/opentelemetry.proto.collector.trace.v1.TraceService/Export';
/** How long the collector may take for one export; the default of OpenTelemetry. */
export const EXPORT_TIMEOUT_MS = 10_000;

/** Thrown when an export fails or the collector rejects it. */
export class TraceExportError extends CodedError<'TRACE_EXPORT'> {
  override readonly name = 'TraceExportError';

  constructor(message: string, cause?: unknown) {
    super('TRACE_EXPORT', message, { cause });
  }
}

/**
 * Sends an encoded `ExportTraceServiceRequest` to `address` (`host:port`). Exports are infrequent,
 * so each opens its own connection. Rejects with {@link TraceExportError}.
 */
export async function sendTraces(
  address: string,
  request: Uint8Array,
  timeoutMs: number = EXPORT_TIMEOUT_MS,
): Promise<void> {
  const session = connectTo(address);
  const timer = setTimeout(() => session.destroy(new TraceExportError('timed out')), timeoutMs);
  try {
    await new Promise<void>((resolve, reject) => {
      const fail = (error: Error): void => reject(new TraceExportError(messageOf(error), error));
      session.on('error', fail);
      const stream = session.request({
        ':method': 'POST',
        ':path': PATH,
        'content-type': 'application/grpc',
        te: 'trailers',
      });
      let status: IncomingHttpHeaders = {};
      stream.on('error', fail);
      stream.on('response', (headers) => {
        status = headers;
      });
      stream.on('trailers', (headers) => {
        status = headers;
      });
      stream.on('close', () => {
        const detail = [status['grpc-status'] ?? 'nothing', status['grpc-message'] ?? ''].join(' ');
        if (status['grpc-status'] === '0') resolve();
        else reject(new TraceExportError(`the collector responded with gRPC status ${detail}`));
      });
      stream.resume();
      stream.end(framedMessage(0, request));
    });
  } finally {
    clearTimeout(timer);
    session.destroy();
  }
}

function connectTo(address: string): ClientHttp2Session {
  try {
    return connect(`http://${address}`, { ...DIALLING });
  } catch (error) {
    throw new TraceExportError(`invalid collector address ${address}`, error);
  }
}
