/** Where a connection comes from: its client's address and name, and whether it has TLS. */
import { isIPv6, type Socket } from 'node:net';
import type { Duplex } from 'node:stream';
import type { ConnectionMeter } from './connection-meter.ts';

export interface ConnectionOrigin {
  /** The client's address as `host:port` or `[host]:port`, or `@` on a unix socket. */
  readonly peer: string;
  /** The common name of the client's verified certificate; only with `--client-cert-auth`. */
  readonly clientCommonName: string | undefined;
  readonly isTls: boolean;
  /** The IP address that a TLS client has connected to. */
  readonly localAddress?: string | undefined;
  /** Set for the connections of clients. */
  readonly meter?: ConnectionMeter | undefined;
}

const origins = new WeakMap<Duplex, ConnectionOrigin>();

/** Records a connection's origin for HTTP handlers, which see only the socket. */
export function setOrigin(connection: Duplex, origin: ConnectionOrigin): void {
  origins.set(connection, origin);
}

/** The origin recorded by `setOrigin`. Without one, the connection is treated as plaintext. */
export function originOf(connection: Socket): ConnectionOrigin {
  const plain = { peer: remoteAddress(connection), clientCommonName: undefined, isTls: false };
  return origins.get(connection) ?? plain;
}

/**
 * The address of a client as Go writes it: `host:port` or `[host]:port`; `@` on a unix socket,
 * where clients have no address; empty when the connection is closed.
 */
export function remoteAddress(socket: Socket): string {
  const { remoteAddress: address, remotePort: port } = socket;
  if (address === undefined || port === undefined) return socket.destroyed ? '' : '@';
  return hostPort(address, port);
}

/** Address and port as Go writes them, with `::ffff:10.0.0.1` (IPv4 over IPv6) as `10.0.0.1`. */
export function hostPort(address: string, port: number): string {
  const host = address.replace(/^::ffff:(?=[\d.]+$)/, '');
  return isIPv6(host) ? `[${host}]:${port}` : `${host}:${port}`;
}
