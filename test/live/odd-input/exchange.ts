/** Sends requests. Texts are byte strings, and are sent as they are. */
import {
  type ClientHttp2Session,
  connect as connectHttp2,
  type IncomingHttpHeaders,
} from 'node:http2';
import { connect, type Socket } from 'node:net';
import { connect as connectTls, type SecureContext } from 'node:tls';
import { TIMEOUT_MS } from '../../support/until.ts';
import { bytesOf } from './odd-values.ts';

/** A port on 127.0.0.1. */
export interface Listener {
  readonly name: string;
  readonly port: number;
  /** Trusts its certificate; undefined without TLS. */
  readonly tls?: SecureContext | undefined;
  readonly lacksHttp2?: boolean;
}

export type Header = readonly [name: string, value: string];

export interface Request {
  readonly to: Listener;
  readonly protocol: 'HTTP/1.0' | 'HTTP/1.1' | 'HTTP/2';
  readonly method: string;
  readonly target: string;
  /** With `host`, which HTTP/2 sends as `:authority`. */
  readonly headers: readonly Header[];
  readonly body: Buffer;
  /** A correct server may keep it open, like a watch. The client then leaves after a moment. */
  readonly mayWait: boolean;
}

export interface Outcome {
  /** `hung`: the response did not complete, although the request may not wait. */
  ending: 'closed' | 'left' | 'hung' | 'not sent';
  status?: number;
  grpcStatus?: number;
  /** The start of the response's body, or gRPC's error message. */
  text: string;
}

/** How long a request that may wait stays open after the start of its response. */
const LINGER_MS = 15;
const TEXT_BYTES_MAX = 1 << 20;

/** One request, until its outcome is known. */
class Exchange {
  readonly outcome: Outcome = { ending: 'closed', text: '' };
  readonly ended = Promise.withResolvers<Outcome>();
  readonly #request: Request;
  readonly #timers = [setTimeout(() => this.end('hung'), TIMEOUT_MS)];

  constructor(request: Request, patienceMs: number) {
    this.#request = request;
    this.#leaveAfter(patienceMs);
  }

  addText(text: string): void {
    if (this.outcome.text === '') this.#leaveAfter(LINGER_MS);
    if (this.outcome.text.length < TEXT_BYTES_MAX) this.outcome.text += text;
  }

  end(ending: Outcome['ending']): void {
    for (const timer of this.#timers) clearTimeout(timer);
    this.ended.resolve({ ...this.outcome, ending });
  }

  #leaveAfter(ms: number): void {
    if (this.#request.mayWait) this.#timers.push(setTimeout(() => this.end('left'), ms));
  }
}

/** Each HTTP/1 request has its own connection. HTTP/2 requests share one, while it lasts. */
export class Sender {
  readonly #sessions = new Map<Listener, ClientHttp2Session>();

  /** `patienceMs`: how long a request that may wait stays open without a response. */
  async send(request: Request, patienceMs = TIMEOUT_MS): Promise<Outcome> {
    const exchange = new Exchange(request, patienceMs);
    const connection =
      request.protocol === 'HTTP/2'
        ? sendHttp2(this.#sessionAt(request.to), request, exchange)
        : sendHttp1(request, exchange);
    return exchange.ended.promise.finally(() => connection?.destroy());
  }

  /** Later requests open new connections. */
  disconnect(): void {
    for (const session of this.#sessions.values()) session.destroy();
  }

  #sessionAt(to: Listener): ClientHttp2Session {
    const open = this.#sessions.get(to);
    if (open !== undefined && !open.closed && !open.destroyed) return open;
    const options = {
      createConnection: () => dial(to, 'h2'),
      maxSendHeaderBlockLength: 1 << 23,
      strictSingleValueFields: false,
    };
    const session = connectHttp2(originOf(to), options).on('error', () => undefined);
    this.#sessions.set(to, session);
    return session;
  }
}

export function originOf({ tls, port }: Listener): string {
  return `${tls === undefined ? 'http' : 'https'}://127.0.0.1:${port}`;
}

function dial({ port, tls }: Listener, protocol: string): Socket {
  const address = { host: '127.0.0.1', port, noDelay: true };
  if (tls === undefined) return connect(address);
  return connectTls({ ...address, secureContext: tls, ALPNProtocols: [protocol] });
}

/** Node's client would reject what this test has to send. */
function sendHttp1(request: Request, exchange: Exchange): Socket {
  const { to, method, target, protocol, headers, body } = request;
  const { outcome } = exchange;
  const lines = headers.map(([name, value]) => `${name}: ${value}\r\n`).join('');
  const socket = dial(to, 'http/1.1');
  socket.write(Buffer.concat([bytesOf(`${method} ${target} ${protocol}\r\n${lines}\r\n`), body]));
  socket.on('data', (bytes: Buffer) => {
    const isHead = outcome.status === undefined;
    outcome.status ??= Number(bytes.toString('latin1', 9, 12));
    const content = isHead ? bytes.subarray(bytes.indexOf('\r\n\r\n') + 4) : bytes;
    if (content.length > 0) exchange.addText(content.toString('latin1'));
  });
  return socket.on('error', () => undefined).once('close', () => exchange.end('closed'));
}

function sendHttp2(
  session: ClientHttp2Session,
  { to, method, target, headers, body, mayWait }: Request,
  exchange: Exchange,
): { destroy(): void } | undefined {
  const { outcome } = exchange;
  const host = headers.find(([name]) => name === 'host');
  const scheme = to.tls === undefined ? 'http' : 'https';
  const pseudo = {
    ':method': method,
    ':scheme': scheme,
    ':path': target,
    ':authority': host?.[1] ?? '',
  };
  const fields = [...Object.entries(pseudo), ...headers.filter((one) => one !== host)].flat();
  const note = (received: IncomingHttpHeaders): void => {
    if (received[':status'] !== undefined) outcome.status = Number(received[':status']);
    if (received['grpc-status'] !== undefined) outcome.grpcStatus = Number(received['grpc-status']);
    outcome.text = String(received['grpc-message'] ?? outcome.text);
  };
  try {
    const stream = session.request(fields, { endStream: body.length === 0 && !mayWait });
    stream.on('response', note).on('trailers', note);
    stream.on('data', (bytes: Buffer) => exchange.addText(bytes.toString('latin1')));
    stream.on('error', () => undefined).once('close', () => exchange.end('closed'));
    // A server may respond without reading the whole body.
    stream.once('end', () => setImmediate(() => exchange.end('closed')));
    return stream.writable ? stream.end(body) : stream;
  } catch (error) {
    // Node rejects the header fields that HTTP/2 forbids. `test/fuzz` sends those.
    outcome.text = String(error);
    exchange.end('not sent');
    return undefined;
  }
}
