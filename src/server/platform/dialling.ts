/** Opens outgoing connections, all with the same socket options. */
import { connect, type Socket } from 'node:net';
import { CodedError } from '../../base/coded-error.ts';
import { messageOf } from '../../base/error-text.ts';
import { sharedLookup } from './dns/shared-lookup.ts';

/**
 * Idle time before the first TCP keepalive probe, as on etcd's listeners. The probes keep idle
 * connections in the tables of NATs and load balancers, and detect dead hosts.
 */
export const TCP_KEEPALIVE_MS = 30_000;

/**
 * Connect timeout for one address of a host, after which the next is tried (Happy Eyeballs). It
 * exceeds any round trip on earth; Node's default of 250 ms is too short for distant servers. Some
 * peer requests time out after one second, which still leaves time for a second address.
 */
export const ADDRESS_TIMEOUT_MS = 600;

/** Longer Unix socket paths are silently truncated. */
export const SOCKET_PATH_BYTES_MAX: number = process.platform === 'linux' ? 107 : 103;

/** Options for `connect` of `node:net` and `node:tls`, and for agents. */
export const DIALLING = {
  lookup: sharedLookup,
  noDelay: true,
  autoSelectFamilyAttemptTimeout: ADDRESS_TIMEOUT_MS,
} as const;

/** Node.js has rejected an address or a request without trying it, such as for a port of 88777. */
export class DialError extends CodedError<'DIAL_INVALID'> {
  override readonly name = 'DialError';

  constructor(cause: unknown) {
    super('DIAL_INVALID', `failed to dial: ${messageOf(cause)}`, { cause });
  }
}

/**
 * The socket that `open` creates with {@link DIALLING}, with TCP keepalive and readable errors. Never
 * throws: an address that cannot be dialled fails through the `error` event, like one that is down.
 */
export function dial(open: () => Socket): Socket {
  try {
    return prepared(open());
  } catch (error) {
    return failingSocket(error);
  }
}

/** A socket that is connecting, and then fails because of `cause`. It reaches no network. */
export function failingSocket(cause: unknown): Socket {
  const error = cause instanceof CodedError ? cause : new DialError(cause);
  return connect({
    host: 'invalid',
    port: 1,
    lookup: (_name, _options, done) => setImmediate(done, error, ''),
  });
}

function prepared(socket: Socket): Socket {
  // Not the option `keepAlive`, which makes an agent pool its connections.
  socket.once('connect', () => socket.setKeepAlive(true, TCP_KEEPALIVE_MS));
  // If all addresses fail, Node emits an AggregateError with an empty message.
  socket.once('error', (error) => {
    error.message = messageOf(error);
  });
  return socket;
}
