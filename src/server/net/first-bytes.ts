/** Finds out by its first bytes whether a connection speaks TLS, HTTP/1 or HTTP/2. */
import type { Socket } from 'node:net';

/** The first bytes of every HTTP/2 client (RFC 9113 section 3.4), and of no HTTP/1 request. */
const HTTP2_PREFACE = Buffer.from('PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n', 'latin1');

/** The type of the TLS record that a handshake begins with (RFC 8446 section 5.1). */
const TLS_HANDSHAKE = 0x16;

export type HttpVersion = 'http1' | 'http2';

export function isTlsHandshake(first: Buffer): boolean {
  return first[0] === TLS_HANDSHAKE;
}

/** The version of HTTP that begins with these bytes; undefined as long as it could be either. */
export function httpVersion(first: Buffer): HttpVersion | undefined {
  const compared = Math.min(first.length, HTTP2_PREFACE.length);
  if (first.compare(HTTP2_PREFACE, 0, compared, 0, compared) !== 0) return 'http1';
  return compared === HTTP2_PREFACE.length ? 'http2' : undefined;
}

const PROBE_STARTS = ['GET /livez', 'GET /metrics'];

/** Whether these bytes begin a request for `/livez` or `/metrics`; undefined while they still may. */
export function isProbe(first: Buffer): boolean | undefined {
  const text = first.toString('latin1', 0, HTTP2_PREFACE.length);
  if (PROBE_STARTS.some((start) => text.startsWith(start))) return true;
  return PROBE_STARTS.some((start) => start.startsWith(text)) ? undefined : false;
}

/**
 * Peeks at a connection's first bytes. After each chunk, `decide` gets all bytes read so far. Once
 * it returns a callback, the bytes are unshifted back into the socket and the callback runs. A
 * connection that ends before that is destroyed.
 */
export function readFirst(
  socket: Socket,
  decide: (first: Buffer) => (() => void) | undefined,
): void {
  let first: Buffer = Buffer.alloc(0);
  const onEnd = (): void => void socket.destroy();
  const onReadable = (): void => {
    const chunk = socket.read() as Buffer | null;
    if (chunk === null) return;
    first = first.length === 0 ? chunk : Buffer.concat([first, chunk]);
    const act = decide(first);
    if (act === undefined) return;
    socket.off('readable', onReadable).off('end', onEnd);
    socket.unshift(first);
    act();
  };
  socket.on('readable', onReadable).once('end', onEnd);
}
