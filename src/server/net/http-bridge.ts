/**
 * Proxies non-gRPC HTTP/2 requests to a `node:http` server, whose handlers speak only HTTP/1.1.
 * Each request gets an in-process connection, and the response is relayed to its HTTP/2 stream.
 */
import { type ClientRequest, type Server as HttpServer, type IncomingMessage } from 'node:http';
import { copyBytes } from '../../base/bytes.ts';
import { encodeHeaderBlock } from '../../http2/hpack/index.ts';
import {
  ErrorCode,
  type Http2Stream,
  type RequestHead,
  type StreamUser,
} from '../../http2/index.ts';
import { startRequest } from '../platform/http-request.ts';
import { type ConnectionOrigin, setOrigin } from './connection-origin.ts';
import { encodeNonAscii } from './request-target.ts';
import { SocketEnd, type SocketPair } from './socket-pair.ts';

/**
 * Limit on in-flight bridged requests per HTTP/2 connection, as in Go's HTTP/2 server. Further
 * requests are reset with REFUSED_STREAM, so that the client can retry them.
 */
export const BRIDGED_REQUESTS_MAX = 250;

/** The stream methods needed to send the response to a bridged request. */
export type ResponseStream = Pick<
  Http2Stream,
  'sendHeaders' | 'send' | 'endWithData' | 'reset' | 'credit'
>;

/** Ignores all further events of a rejected request. */
const IGNORE_EVENTS: StreamUser = {
  onData: () => undefined,
  onEnd: () => undefined,
  onCancel: () => undefined,
  onDrain: () => undefined,
};

/** The bridge of one HTTP/2 connection. */
export class HttpBridge {
  readonly #server: HttpServer;
  readonly #origin: ConnectionOrigin;
  #inFlight = 0;

  /**
   * `server` need not listen, since the bridge injects connections. Its handlers see `origin` as
   * the origin of each request.
   */
  constructor(server: HttpServer, origin: ConnectionOrigin) {
    this.#server = server;
    this.#origin = origin;
  }

  /** Forwards a request to the server. `endStream` means that it has no body. */
  accept(stream: ResponseStream, head: RequestHead, endStream: boolean): StreamUser {
    if (this.#inFlight >= BRIDGED_REQUESTS_MAX) {
      stream.reset(ErrorCode.REFUSED_STREAM);
      return IGNORE_EVENTS;
    }
    const pair = SocketEnd.connect(new SocketEnd(), new SocketEnd());
    setOrigin(pair.server, this.#origin);
    this.#inFlight += 1;
    pair.client.once('close', () => {
      this.#inFlight -= 1;
    });
    this.#server.emit('connection', pair.server);
    return new BridgedRequest(stream, head, !endStream, pair);
  }
}

/** Relays one request to the HTTP/1.1 server, and its response back. */
class BridgedRequest implements StreamUser {
  readonly #stream: ResponseStream;
  readonly #connection: SocketPair;
  readonly #request: ClientRequest;
  #response: IncomingMessage | undefined;
  /** Set when the stream has closed or the whole response is queued on it. */
  #isFinished = false;

  /** Starts the request on `connection`, which is closed when the response is complete. */
  constructor(stream: ResponseStream, head: RequestHead, hasBody: boolean, connection: SocketPair) {
    this.#stream = stream;
    this.#connection = connection;
    this.#request = startRequest({
      method: head.method,
      path: encodeNonAscii(head.path),
      headers: requestFields(head, hasBody),
      createConnection: () => connection.client,
    });
    this.#request.on('response', (response) => this.#onResponse(response));
    this.#request.on('error', () => this.#onError());
    // The server ends the connection after its response, even if it has not read the whole body.
    connection.client.once('end', () => connection.client.destroy());
    if (hasBody) this.#request.flushHeaders();
  }

  onData(bytes: Uint8Array): void {
    if (this.#isFinished) return;
    // Copy, since the handler may be slow and a view would pin the socket's whole read buffer.
    this.#request.write(copyBytes(bytes), () => this.#stream.credit(bytes.length));
  }

  onEnd(): void {
    this.#request.end();
  }

  onCancel(): void {
    this.#isFinished = true;
    this.#destroyConnection();
  }

  onDrain(): void {
    this.#response?.resume();
  }

  #onResponse(response: IncomingMessage): void {
    this.#response = response;
    this.#stream.sendHeaders(encodeHeaderBlock(responseFields(response)));
    response.on('data', (chunk: Buffer) => {
      const bytes = new Uint8Array(chunk.buffer, chunk.byteOffset, chunk.length);
      if (!this.#stream.send(bytes)) response.pause();
    });
    response.on('end', () => {
      if (this.#isFinished) return;
      this.#isFinished = true;
      this.#stream.endWithData();
    });
    response.on('error', () => this.#onError());
  }

  /** Resets the stream when the HTTP/1.1 server aborts, before or during its response. */
  #onError(): void {
    if (this.#isFinished) return;
    this.#isFinished = true;
    this.#destroyConnection();
    this.#stream.reset(ErrorCode.INTERNAL_ERROR);
  }

  /** Destroys both sides, since the server's side would not notice EOF while it is not reading. */
  #destroyConnection(): void {
    this.#connection.server.destroy();
    this.#connection.client.destroy();
  }
}

/** Hop-by-hop headers, which the bridge strips in both directions. */
const CONNECTION_FIELDS: ReadonlySet<string> = new Set([
  'connection',
  'http2-settings',
  'keep-alive',
  'proxy-connection',
  'te',
  'trailer',
  'transfer-encoding',
  'upgrade',
]);

/** Request fields that the bridge rewrites (`host`, `cookie`) or leaves out (`expect`). */
const REPLACED_FIELDS: ReadonlySet<string> = new Set(['cookie', 'expect', 'host']);

/** Methods whose requests need no `content-length: 0` to say that they have no body. */
const METHODS_WITHOUT_BODY: ReadonlySet<string> = new Set([
  'GET',
  'HEAD',
  'OPTIONS',
  'TRACE',
  'DELETE',
]);

/**
 * Converts HTTP/2 request headers to HTTP/1.1 (RFC 9113 section 8), as alternating names and
 * values. Drops `expect`: clients wait only briefly for `100 Continue` before they send the body.
 */
function requestFields(head: RequestHead, hasBody: boolean): string[] {
  const host = head.authority === '' ? valuesOf(head, 'host').join() : head.authority;
  const fields = ['host', host, 'connection', 'close'];
  for (const { name, value } of head.fields) {
    if (CONNECTION_FIELDS.has(name) || REPLACED_FIELDS.has(name)) continue;
    fields.push(name, value);
  }
  const cookies = valuesOf(head, 'cookie');
  if (cookies.length > 0) fields.push('cookie', cookies.join('; '));
  // Set the framing explicitly: `node:http` would write the body of a GET without any.
  if (valuesOf(head, 'content-length').length > 0) return fields;
  if (hasBody) fields.push('transfer-encoding', 'chunked');
  else if (!METHODS_WITHOUT_BODY.has(head.method)) fields.push('content-length', '0');
  return fields;
}

/** Converts HTTP/1.1 response headers to HTTP/2. Repeated headers stay separate. */
function responseFields({ statusCode, rawHeaders }: IncomingMessage): [string, string][] {
  const fields: [string, string][] = [[':status', String(statusCode)]];
  for (let at = 0; at + 1 < rawHeaders.length; at += 2) {
    const name = rawHeaders[at]?.toLowerCase() ?? '';
    if (!CONNECTION_FIELDS.has(name)) fields.push([name, rawHeaders[at + 1] ?? '']);
  }
  return fields;
}

function valuesOf({ fields }: RequestHead, name: string): string[] {
  return fields.filter((field) => field.name === name).map((field) => field.value);
}
