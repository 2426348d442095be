/** Parses endpoints in the forms that etcd's clients accept: `host:port`, URL or Unix socket. */
import type { NetConnectOpts } from 'node:net';
import { SOCKET_PATH_BYTES_MAX } from '../platform/dialling.ts';
import { ClientError } from './errors.ts';

export interface Endpoint {
  /** The endpoint as it was given, without spaces around it. */
  readonly text: string;
  /** The value of `:authority` in requests: `host:port`, or `localhost` for a unix socket. */
  readonly authority: string;
  /** Whether to use TLS; undefined when the text has no scheme. */
  readonly isSecure: boolean | undefined;
  readonly address: NetConnectOpts;
}

const SOCKET = /^unix(?<secure>s?):(?:\/\/)?(?<path>.*[^/])$/s;
const HOST_PORT =
  /^(?:http(?<secure>s?):\/\/)?(?<authority>(?:\[(?<ip6>[\da-f:.%\w]+)\]|(?<host>[^:/[\]@\s]+)):(?<port>\d{1,5}))\/?$/i;
const PORT_MAX = 0xffff;

/** Throws CLIENT_ENDPOINT if the endpoint is invalid. */
export function parseEndpoint(given: string): Endpoint {
  const text = given.trim();
  const socket = SOCKET.exec(text)?.groups;
  if (socket !== undefined) {
    const address = { path: socket['path'] ?? '' };
    if (Buffer.byteLength(address.path) > SOCKET_PATH_BYTES_MAX) {
      const why = `a unix socket path is limited to ${SOCKET_PATH_BYTES_MAX} bytes`;
      throw new ClientError('CLIENT_ENDPOINT', `invalid endpoint ${JSON.stringify(text)}: ${why}`);
    }
    return { text, isSecure: socket['secure'] === 's', authority: 'localhost', address };
  }
  const parts = HOST_PORT.exec(text)?.groups;
  const port = Number(parts?.['port']);
  if (parts === undefined || port > PORT_MAX) {
    throw new ClientError('CLIENT_ENDPOINT', `invalid endpoint ${JSON.stringify(text)}`);
  }
  const { secure, authority = '', ip6, host = '' } = parts;
  return {
    text,
    isSecure: secure === undefined ? undefined : secure !== '',
    authority,
    address: { host: ip6 ?? host, port },
  };
}
