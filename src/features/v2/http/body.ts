/** Reads the bodies of requests to the v2 API. */
import type { IncomingMessage } from 'node:http';

const FORM_TYPE = /^application\/x-www-form-urlencoded\s*(?:;|$)/i;
/** etcd's limit for v2 bodies. `--max-request-bytes` applies only to the v3 API. */
export const BODY_BYTES_MAX: number = 10 * 1024 * 1024;

/** Whether the body is a URL-encoded form. Other bodies are not read for parameters. */
export function hasForm({ method, headers }: IncomingMessage): boolean {
  return (method === 'PUT' || method === 'POST') && FORM_TYPE.test(headers['content-type'] ?? '');
}

/**
 * Calls `done` with the body as a latin1 string, or with undefined if it is too large. Never calls
 * it if the client disconnects first.
 */
export function readBody(request: IncomingMessage, done: (body: string | undefined) => void): void {
  const chunks: Buffer[] = [];
  let length = 0;
  request.on('data', (chunk: Buffer) => {
    length += chunk.length;
    if (length <= BODY_BYTES_MAX) chunks.push(chunk);
    else chunks.length = 0;
  });
  request.on('end', () =>
    done(length > BODY_BYTES_MAX ? undefined : Buffer.concat(chunks).toString('latin1')),
  );
}
