/** Reads the bodies of requests to the v2 API. */
import type { IncomingMessage } from 'node:http';

const FORM_TYPE = /^application\/x-www-form-urlencoded\s*(?:;|$)/i;
/** As in etcd; the limit for requests of the current API does not count here. */
export const BODY_BYTES_MAX: number = 10 * 1024 * 1024;

/** Whether the body has parameters: any other is left unread. */
export function hasForm({ method, headers }: IncomingMessage): boolean {
  return (method === 'PUT' || method === 'POST') && FORM_TYPE.test(headers['content-type'] ?? '');
}

/**
 * Calls `done` with the body, one character a byte, or with undefined when it is too long. Never
 * calls it for a client that has gone.
 */
export function readBody(request: IncomingMessage, done: (body: string | undefined) => void): void {
  const pieces: Buffer[] = [];
  let length = 0;
  request.on('data', (piece: Buffer) => {
    length += piece.length;
    if (length <= BODY_BYTES_MAX) pieces.push(piece);
    else pieces.length = 0;
  });
  request.on('end', () =>
    done(length > BODY_BYTES_MAX ? undefined : Buffer.concat(pieces).toString('latin1')),
  );
}
