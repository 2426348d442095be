/**
 * Calls from a client in the server's own process. They pass through `GrpcServer` like calls over
 * HTTP/2, so the same limits, deadlines and counters apply.
 */
import { assert } from '../base/assert.ts';
import { concatBytes } from '../base/bytes.ts';
import { type HeaderField, HpackDecoder } from '../http2/hpack/index.ts';
import type { RequestField, StreamUser } from '../http2/index.ts';
import type { GrpcServer } from './grpc-server.ts';
import { framedMessage } from './message-prefix.ts';
import { MessageReader } from './message-reader.ts';
import { OK_TRAILERS } from './response-format.ts';
import type { GrpcStream } from './served-call.ts';
import type { CallOrigin } from './server-scope.ts';
import { type RpcFailure, StatusCode, type StatusCodeName } from './status.ts';
import { decodeStatusMessage } from './status-message.ts';

/** `send` returns false once this many request bytes are waiting for the handler. */
export const REQUESTS_WAITING_BYTES_MAX = 65_536;

/** Receives the responses and events of a call. */
export interface CallClient {
  /**
   * Receives a response, whose bytes do not change. Returning false applies backpressure until
   * {@link InProcessCall.drained} is called.
   */
  onMessage(message: Uint8Array): boolean;
  /** The call has completed. `failure` is undefined for status OK. */
  onEnd(failure: RpcFailure | undefined): void;
  /** The stream was reset without a status, because the client was not reading. */
  onReset(): void;
  /** Sending can resume after `send` returned false. */
  onDrain(): void;
}

export interface CallTarget {
  readonly grpc: Pick<GrpcServer, 'accept'>;
  /** For example, `/etcdserverpb.KV/Range`. */
  readonly path: string;
  /** Metadata of the call. */
  readonly fields: readonly RequestField[];
  readonly from: CallOrigin;
}

const COMMON_FIELDS: readonly RequestField[] = [
  { name: 'content-type', value: 'application/grpc' },
];

export class InProcessCall {
  readonly #server: StreamUser;
  readonly #stream: InProcessStream;

  /** Starts the call. `client.onEnd` may be called before this returns. */
  constructor({ grpc, path, fields, from }: CallTarget, client: CallClient) {
    this.#stream = new InProcessStream(client);
    const head = { method: 'POST', scheme: 'http', authority: '', path };
    const all = [...COMMON_FIELDS, ...fields];
    this.#server = grpc.accept(this.#stream, { ...head, fields: all }, from);
  }

  /** Sends a copy of `message`. After false, the caller should wait for `onDrain`. */
  send(message: Uint8Array): boolean {
    if (this.#stream.isOver) return true;
    const frame = framedMessage(0, message);
    this.#stream.waitingBytes += frame.length;
    this.#server.onData(frame);
    return this.#stream.isWritable();
  }

  /** Half-closes the call. */
  closeSend(): void {
    if (!this.#stream.isOver) this.#server.onEnd();
  }

  /** Cancels the call, for example because the client has disconnected. */
  cancel(): void {
    if (this.#stream.isOver) return;
    this.#stream.isOver = true;
    this.#server.onCancel();
  }

  /** Signals that the client accepts responses again. */
  drained(): void {
    if (!this.#stream.isOver) this.#server.onDrain();
  }
}

/** Stands in for the server's side of an HTTP/2 stream. */
class InProcessStream implements GrpcStream {
  readonly #client: CallClient;
  readonly #reader = new MessageReader(Number.POSITIVE_INFINITY, { isTrusted: true });
  readonly messageBytesMax = Number.POSITIVE_INFINITY;
  readonly joinsParts = true;
  isOver = false;
  /** Request bytes that the handler has not received yet. */
  waitingBytes = 0;
  #isFull = false;

  constructor(client: CallClient) {
    this.#client = client;
  }

  isWritable(): boolean {
    this.#isFull = this.waitingBytes >= REQUESTS_WAITING_BYTES_MAX;
    return !this.#isFull;
  }

  sendHeaders(): void {}

  /** Accepts arbitrary chunks of length-prefixed messages. */
  send(bytes: Uint8Array): boolean {
    let isWritable = true;
    this.#reader.push(bytes);
    while (this.#reader.read()) isWritable = this.#client.onMessage(this.#reader.message);
    this.#reader.releaseInput();
    return isWritable;
  }

  sendMessage(message: Uint8Array): boolean {
    return this.#client.onMessage(message);
  }

  /** The client decides about backpressure: this stream buffers nothing. */
  allowBursts(): void {}

  sendChunks(chunks: readonly Uint8Array[]): boolean {
    return this.send(concatBytes(chunks));
  }

  respond(_headers: Uint8Array, message: Uint8Array, trailers: Uint8Array): void {
    this.sendMessage(message);
    this.endWithTrailers(trailers);
  }

  endWithTrailers(block: Uint8Array): void {
    this.isOver = true;
    this.#client.onEnd(block === OK_TRAILERS ? undefined : failureIn(block));
  }

  reset(): void {
    this.isOver = true;
    this.#client.onReset();
  }

  credit(bytes: number): void {
    this.waitingBytes -= bytes;
    if (this.#isFull && !this.isOver && this.isWritable()) this.#client.onDrain();
  }

  expect(): void {}
}

const CODE_NAMES = new Map(
  Object.entries(StatusCode).map(([name, code]) => [String(code), name as StatusCodeName]),
);

/** One decoder serves all calls, since `GrpcServer` does not use HPACK's dynamic table. */
const hpack = new HpackDecoder({ listBytesMax: Number.POSITIVE_INFINITY });

/** Decodes the status in a trailers block; undefined for OK. */
function failureIn(block: Uint8Array): RpcFailure | undefined {
  const fields: HeaderField[] = [];
  hpack.decode(block, 0, block.length, fields);
  const valueOf = (name: string): string =>
    fields.find((field) => field.name === name)?.value ?? '';
  const code = CODE_NAMES.get(valueOf('grpc-status'));
  assert(code !== undefined, 'a completed call must have a status');
  return code === 'OK'
    ? undefined
    : { code, message: decodeStatusMessage(valueOf('grpc-message')) };
}
