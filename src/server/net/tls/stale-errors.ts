/**
 * Keeps OpenSSL's own check of a client's chain from ending the handshake.
 *
 * That check cannot be switched off, although its result is ignored. Of several CAs with one name it
 * tries the first, from the CA bundle or from the client's chain. The failed signature check stays in
 * OpenSSL's error queue, and Node takes it for a failure as soon as the handshake has to wait for the
 * next packet. The handshake itself is intact and continues when that packet arrives.
 */
import type { Socket } from 'node:net';
import { type Server, TLSSocket } from 'node:tls';

/** The undocumented parts of a TLSSocket that are used here. */
interface Internals extends TLSSocket {
  _init: (this: Internals, ...parameters: unknown[]) => void;
  readonly _handle: { onerror: (error: Error) => void };
}

/** Starts the handshake on `socket`, ignoring stale OpenSSL errors until it completes. */
export function acceptIgnoringStaleErrors(server: Server, socket: Socket): void {
  // Patch `_init`, since tls.Server exposes its TLSSocket only after the handshake.
  const prototype = TLSSocket.prototype as Internals;
  const init = prototype._init;
  prototype._init = function (...parameters) {
    init.apply(this, parameters);
    filterErrors(this);
  };
  try {
    server.emit('connection', socket);
  } finally {
    prototype._init = init;
  }
}

function filterErrors(connection: Internals): void {
  const handle = connection._handle;
  const report = handle.onerror;
  handle.onerror = (error) => {
    if (!isStale(error)) report.call(handle, error);
  };
  connection.once('secure', () => {
    handle.onerror = report;
  });
}

/**
 * A real handshake failure always includes an "SSL routines" error. Ignoring one by mistake would
 * be safe, since OpenSSL never completes a handshake after a failure.
 */
function isStale({ message }: Error): boolean {
  return message.includes(':error:') && !message.includes(':SSL routines:');
}
