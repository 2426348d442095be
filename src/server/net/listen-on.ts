/** Listens on the address of a URL, as Go's `net.Listen` would. */
import { lookup } from 'node:dns/promises';
import { rmSync, statSync } from 'node:fs';
import { createServer, type ListenOptions, type Server, type Socket } from 'node:net';
import { CodedError } from '../../base/coded-error.ts';
import type { Logger } from '../../base/ports/logger.ts';
import type { MemberUrl, UnixUrl } from '../../member/config/member-url.ts';
import { SOCKET_PATH_BYTES_MAX, TCP_KEEPALIVE_MS } from '../platform/dialling.ts';
import { readProcessFacts } from '../platform/process-facts.ts';
import { realClock } from '../platform/real-ports.ts';
import { type CallerKind, FileReserve } from './file-reserve.ts';

export type ListenErrorCode =
  | 'LISTEN_ADDRESS_IN_USE'
  /** The address belongs to no interface of this machine, or its name resolves to nothing. */
  | 'LISTEN_ADDRESS_UNAVAILABLE'
  | 'LISTEN_NO_PERMISSION'
  | 'LISTEN_FAILED';

/** Thrown when a listen URL cannot be served; the text names the URL. */
export class ListenError extends CodedError<ListenErrorCode> {
  override readonly name = 'ListenError';

  constructor(code: ListenErrorCode, message: string, cause?: unknown) {
    super(code, message, { cause });
  }
}

/** The options and connection handler of one listen address. */
export interface Acceptor {
  readonly callers: CallerKind;
  /** Whether to set SO_REUSEPORT. */
  readonly reusesPort?: boolean;
  /** Logs accept failures. */
  readonly logger: Logger;
  /** Whether new sockets start paused (Node's `pauseOnConnect`). */
  readonly pauses?: boolean;
  readonly onConnection: (socket: Socket) => void;
}

/** HTTP/1 clients may half-close after their request, as node:http's own listener allows. */
const SERVER_OPTIONS = {
  allowHalfOpen: true,
  noDelay: true,
  keepAlive: true,
  keepAliveInitialDelay: TCP_KEEPALIVE_MS,
};

/** Resolves when the server listens on `url`; rejects with {@link ListenError}. */
export async function listenOn(
  url: MemberUrl,
  { callers, logger, onConnection, reusesPort = false, pauses = false }: Acceptor,
): Promise<Server> {
  if ('path' in url) prepareSocketPath(url);
  const { openFilesLimit } = readProcessFacts();
  const reserve = new FileReserve(openFilesLimit, callers, { logger, clock: realClock });
  const server = createServer({ ...SERVER_OPTIONS, pauseOnConnect: pauses }, (socket) => {
    if (reserve.admits(socket)) onConnection(socket);
  });
  const address: ListenOptions = { ...(await addressOf(url)), reusePort: reusesPort };
  await new Promise<void>((resolve, reject) => {
    server.once('error', (error) => reject(listenError(url.text, error)));
    server.listen(address, resolve);
  });
  server.removeAllListeners('error').on('error', (error) => reserve.logFailure(error));
  return server;
}

/** Converts a system error from listening on `url` to a ListenError. */
export function listenError(url: string, cause: NodeJS.ErrnoException): ListenError {
  switch (cause.code) {
    case 'EADDRINUSE':
      return new ListenError('LISTEN_ADDRESS_IN_USE', `${url}: address already in use`, cause);
    case 'EADDRNOTAVAIL':
    case 'ENOTFOUND':
    case 'EAI_AGAIN':
      return new ListenError(
        'LISTEN_ADDRESS_UNAVAILABLE',
        `${url}: no such address on this machine`,
        cause,
      );
    case 'EACCES':
    case 'EPERM':
      return new ListenError('LISTEN_NO_PERMISSION', `${url}: permission denied`, cause);
    default:
      return new ListenError('LISTEN_FAILED', `${url}: ${cause.message}`, cause);
  }
}

/** Wildcard hosts. Either one binds all IPv4 and IPv6 addresses. */
const ALL_ADDRESSES: ReadonlySet<string> = new Set(['0.0.0.0', '::']);

async function addressOf(url: MemberUrl): Promise<ListenOptions> {
  if ('path' in url) return { path: url.path };
  const { host, port } = url;
  // Without a host, Node listens dual-stack where the machine supports it.
  if (ALL_ADDRESSES.has(host)) return { port };
  if (host !== 'localhost') return { host, port };
  // If `localhost` has several addresses, Go uses the first IPv4 address.
  const { address } = await lookup(host, { verbatim: false });
  return { host: address, port };
}

/** Throws {@link ListenError} for a path that the OS would truncate. */
export function checkSocketPath({ path, text }: UnixUrl): void {
  const bytes = Buffer.byteLength(path);
  if (bytes > SOCKET_PATH_BYTES_MAX) {
    const reason = `a unix socket path is limited to ${SOCKET_PATH_BYTES_MAX} bytes, but this one has ${bytes}`;
    throw new ListenError('LISTEN_FAILED', `${text}: ${reason}`);
  }
}

/** Removes a killed process's stale socket. */
function prepareSocketPath(url: UnixUrl): void {
  checkSocketPath(url);
  const { path } = url;
  if (statSync(path, { throwIfNoEntry: false })?.isSocket() === true) rmSync(path, { force: true });
}
