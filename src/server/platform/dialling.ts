/** Socket options for all outgoing TCP connections. */
import type { Socket } from 'node:net';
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

/** Adds TCP keepalive and readable errors to a socket created with {@link DIALLING}; returns it. */
export function prepared<S extends Socket>(socket: S): S {
  // Not the option `keepAlive`, which makes an agent pool its connections.
  socket.once('connect', () => socket.setKeepAlive(true, TCP_KEEPALIVE_MS));
  // If all addresses fail, Node emits an AggregateError with an empty message.
  socket.once('error', (error) => {
    error.message = messageOf(error);
  });
  return socket;
}
