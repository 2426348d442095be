/** `/metrics`: sends the page of metrics, compressed if the client accepts gzip. */
import type { IncomingMessage, ServerResponse } from 'node:http';
import { constants, gzipSync } from 'node:zlib';
import { sendText } from './responses.ts';

/** As in etcd. `escaping=underscores` means that names have only letters, digits, underscores. */
const CONTENT_TYPE = 'text/plain; version=0.0.4; charset=utf-8; escaping=underscores';

export interface MetricsSource {
  text(): Promise<string>;
}

export function serveMetrics(
  request: IncomingMessage,
  response: ServerResponse,
  source: MetricsSource,
): void {
  source
    .text()
    .then((text) => {
      response.setHeader('Content-Type', CONTENT_TYPE);
      if (acceptsGzip(request)) sendGzipped(text, response);
      else response.end(text);
    })
    .catch((error: unknown) => sendError(response, error));
}

/** Compresses synchronously (about 1 ms), because a hung disk can exhaust the thread pool. */
function sendGzipped(text: string, response: ServerResponse): void {
  const bytes = gzipSync(text, { level: constants.Z_BEST_SPEED });
  response.setHeader('Content-Encoding', 'gzip');
  response.end(bytes);
}

function sendError(response: ServerResponse, error: unknown): void {
  sendText(response, 500, `An error has occurred while serving metrics:\n\n${String(error)}\n`);
}

function acceptsGzip({ headers }: IncomingMessage): boolean {
  const encodings = String(headers['accept-encoding'] ?? '').split(',');
  return encodings.some((encoding) => {
    const [name, ...parameters] = encoding.split(';').map((part) => part.trim());
    return name === 'gzip' && !parameters.includes('q=0');
  });
}
