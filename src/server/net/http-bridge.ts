/**
 * Carries HTTP/2 requests that are not gRPC to the handlers of a `node:http` server, which know
 * HTTP/1.1 alone: each request goes to the server over a connection within the process, and the
 * answer goes back on the request's HTTP/2 stream.
 */
import {
  type ClientRequest,
  type Server as HttpServer,
  request as httpRequest,
  type IncomingMessage,
} from 'node:http';
import { copyBytes } from '../../base/bytes.ts';
import { encodeHeaderBlock } from '../../http2/hpack/index.ts';
import {
  ErrorCode,
  type Http2Stream,
  type RequestHead,
  type StreamUser,
} from '../../http2/index.ts';
import { type ConnectionOrigin, setOrigin } from './connection-origin.ts';
import { SocketEnd, type SocketPair } from './socket-pair.ts';

/**
 * How many bridged requests one HTTP/2 connection may have under way; Go's HTTP/2 server takes as
 * many. Further ones are refused with REFUSED_STREAM, so that the client may send them again.
 */
export const BRIDGED_REQUESTS_MAX = 250;

/** The part of an HTTP/2 stream that the answer to a bridged request is sent with. */
export type AnswerStream = Pick<
  Http2Stream,
  'sendHeaders' | 'send' | 'endWithData' | 'reset' | 'credit'
>;

/** Ignores whatever else comes on the stream of a request that was refused. */
const DEAF: StreamUser = {
  onData: () => undefined,
  onEnd: () => undefined,
  onCancel: () => undefined,
  onDrain: () => undefined,
};

/** The bridge of one HTTP/2 connection. */
export class HttpBridge {
  readonly #server: HttpServer;
  readonly #origin: ConnectionOrigin;
  #underWay = 0;

  /**
   * `server` need not listen, as the bridge hands it connections. Its handlers see `origin` as the
   * place where they come from.
   */
  constructor(server: HttpServer, origin: ConnectionOrigin) {
    this.#server = server;
    this.#origin = origin;
  }

  /** Sends a request on to the server; `endStream` says that it has no body. */
  accept(stream: AnswerStream, head: RequestHead, endStream: boolean): StreamUser {
    if (this.#underWay >= BRIDGED_REQUESTS_MAX) {
      stream.reset(ErrorCode.REFUSED_STREAM);
      return DEAF;
    }
    const pair = SocketEnd.connect(new SocketEnd(), new SocketEnd());
    setOrigin(pair.server, this.#origin);
    this.#underWay += 1;
    pair.client.once('close', () => {
      this.#underWay -= 1;
    });
    this.#server.emit('connection', pair.server);
    return new BridgedRequest(stream, head, !endStream, pair);
  }
}

/** One request on its way to the HTTP/1.1 server, and the answer on its way back. */
class BridgedRequest implements StreamUser {
  readonly #stream: AnswerStream;
  readonly #connection: SocketPair;
  readonly #request: ClientRequest;
  #answer: IncomingMessage | undefined;
  /** Set when the stream has ended, or when all of the answer is queued on it. */
  #isOver = false;

  /**
   * Begins the request on `connection`, which is closed when the answer is complete. HTTP/1.1 can
   * carry every request that our HTTP/2 server lets pass, so that this does not throw.
   */
  constructor(stream: AnswerStream, head: RequestHead, hasBody: boolean, connection: SocketPair) {
    this.#stream = stream;
    this.#connection = connection;
    this.#request = httpRequest({
      method: head.method,
      path: head.path,
      headers: requestFields(head, hasBody),
      createConnection: () => connection.client,
    });
    this.#request.on('response', (answer) => this.#begin(answer));
    this.#request.on('error', () => this.#failed());
    // The server ends the connection behind its answer, whether or not it took all of the body.
    connection.client.once('end', () => connection.client.destroy());
    if (hasBody) this.#request.flushHeaders();
  }

  onData(bytes: Uint8Array): void {
    if (this.#isOver) return;
    // Copied, as handlers may be slow to take bytes: a view would pin all that was read with them.
    this.#request.write(copyBytes(bytes), () => this.#stream.credit(bytes.length));
  }

  onEnd(): void {
    this.#request.end();
  }

  onCancel(): void {
    this.#isOver = true;
    this.#cut();
  }

  onDrain(): void {
    this.#answer?.resume();
  }

  #begin(answer: IncomingMessage): void {
    this.#answer = answer;
    this.#stream.sendHeaders(encodeHeaderBlock(answerFields(answer)));
    answer.on('data', (chunk: Buffer) => {
      const bytes = new Uint8Array(chunk.buffer, chunk.byteOffset, chunk.length);
      if (!this.#stream.send(bytes)) answer.pause();
    });
    answer.on('end', () => {
      if (this.#isOver) return;
      this.#isOver = true;
      this.#stream.endWithData();
    });
    answer.on('error', () => this.#failed());
  }

  /** Ends a request that the HTTP/1.1 server gave up, before its answer or in the middle of it. */
  #failed(): void {
    if (this.#isOver) return;
    this.#isOver = true;
    this.#cut();
    this.#stream.reset(ErrorCode.INTERNAL_ERROR);
  }

  /** Destroys both ends of the connection: the server's notices nothing while it does not read. */
  #cut(): void {
    this.#connection.server.destroy();
    this.#connection.client.destroy();
  }
}

/** Header fields that speak of one connection only: they end at the bridge, in both directions. */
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
 * The header fields of an HTTP/2 request for HTTP/1.1 (RFC 9113 section 8), names and values in
 * turn. Leaves out `expect`: clients wait a moment only for the `100 (Continue)` that never comes.
 */
function requestFields(head: RequestHead, hasBody: boolean): string[] {
  const host = head.authority === '' ? valuesOf(head, 'host').join() : head.authority;
  const fields = ['host', host, 'connection', 'close'];
  for (const { name, value } of head.fields) {
    if (CONNECTION_FIELDS.has(name) || REPLACED_FIELDS.has(name)) continue;
    fields.push(name, value);
  }
  const crumbs = valuesOf(head, 'cookie');
  if (crumbs.length > 0) fields.push('cookie', crumbs.join('; '));
  // How the body ends is said here: `node:http` writes the body of a GET without any framing.
  if (valuesOf(head, 'content-length').length > 0) return fields;
  if (hasBody) fields.push('transfer-encoding', 'chunked');
  else if (!METHODS_WITHOUT_BODY.has(head.method)) fields.push('content-length', '0');
  return fields;
}

/** The header fields of an HTTP/1.1 answer for HTTP/2. A field that is repeated stays so. */
function answerFields({ statusCode, rawHeaders }: IncomingMessage): [string, string][] {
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
