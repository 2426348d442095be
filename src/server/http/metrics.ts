/** `/metrics`: sends the page of metrics, compressed if the client accepts gzip. */
import type { IncomingMessage, ServerResponse } from 'node:http';
import { constants, gzipSync } from 'node:zlib';
import { sendText } from './answers.ts';

/**
 * The type that etcd sends; `escaping=underscores`: names have only letters, digits, underscores.
 */
const CONTENT_TYPE = 'text/plain; version=0.0.4; charset=utf-8; escaping=underscores';

export interface MetricsSource {
  text(): Promise<string>;
}

export function answerMetrics(
  request: IncomingMessage,
  response: ServerResponse,
  source: MetricsSource,
): void {
  source
    .text()
    .then((text) => {
      response.setHeader('Content-Type', CONTENT_TYPE);
      if (acceptsGzip(request)) zipped(text, response);
      else response.end(text);
    })
    .catch((error: unknown) => failed(response, error));
}

/** Not in the thread pool, which a hung disk can occupy. It takes about a millisecond. */
function zipped(text: string, response: ServerResponse): void {
  const bytes = gzipSync(text, { level: constants.Z_BEST_SPEED });
  response.setHeader('Content-Encoding', 'gzip');
  response.end(bytes);
}

function failed(response: ServerResponse, error: unknown): void {
  sendText(response, 500, `An error has occurred while serving metrics:\n\n${String(error)}\n`);
}

function acceptsGzip({ headers }: IncomingMessage): boolean {
  const encodings = String(headers['accept-encoding'] ?? '').split(',');
  return encodings.some((encoding) => {
    const [name, ...parameters] = encoding.split(';').map((part) => part.trim());
    return name === 'gzip' && !parameters.includes('q=0');
  });
}
