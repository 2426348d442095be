/**
 * Calls by a client in the server's own process. They go through the server as calls over HTTP/2
 * do, so that limits, deadlines and counters hold for them, too.
 */
import { assert } from '../base/assert.ts';
import { concatBytes } from '../base/bytes.ts';
import { type HeaderField, HpackDecoder } from '../http2/hpack/index.ts';
import type { RequestField, StreamUser } from '../http2/index.ts';
import { OK_TRAILERS } from './answer-format.ts';
import type { GrpcServer } from './grpc-server.ts';
import { framedMessage } from './message-prefix.ts';
import { MessageReader } from './message-reader.ts';
import type { GrpcStream } from './served-call.ts';
import type { CallOrigin } from './server-scope.ts';
import { type RpcFailure, StatusCode, type StatusCodeName } from './status.ts';
import { decodeStatusMessage } from './status-message.ts';

/** Bytes of requests waiting for their handler from which on `send` returns false. */
export const REQUESTS_WAITING_BYTES_MAX = 65_536;

/** Hears what becomes of a call. */
export interface CallClient {
  /**
   * Takes a message, whose bytes do not change. False asks for no more until {@link
   * InProcessCall.drained}.
   */
  onMessage(message: Uint8Array): boolean;
  /** Told that the call has ended; `failure` is undefined when all went well. */
  onEnd(failure: RpcFailure | undefined): void;
  /** Told that the call is over without a status, as the client took too little to get one. */
  onCut(): void;
  /** Follows a `send` that returned false: the handler takes requests again. */
  onRoom(): void;
}

export interface CallTarget {
  readonly grpc: Pick<GrpcServer, 'accept'>;
  /** As `/etcdserverpb.KV/Range`. */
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
  readonly #answer: AnswerStream;

  /** Begins the call. The client may hear of its end before this returns. */
  constructor({ grpc, path, fields, from }: CallTarget, client: CallClient) {
    this.#answer = new AnswerStream(client);
    const head = { method: 'POST', scheme: 'http', authority: '', path };
    const all = [...COMMON_FIELDS, ...fields];
    this.#server = grpc.accept(this.#answer, { ...head, fields: all }, from);
  }

  /** Sends a message, which is copied. False asks for no more until `onRoom`. */
  send(message: Uint8Array): boolean {
    if (this.#answer.isOver) return true;
    const frame = framedMessage(0, message);
    this.#answer.waitingBytes += frame.length;
    this.#server.onData(frame);
    return this.#answer.hasRoom();
  }

  /** Says that there are no more messages. */
  closeSend(): void {
    if (!this.#answer.isOver) this.#server.onEnd();
  }

  /** Ends the call, for the client went away. */
  cancel(): void {
    if (this.#answer.isOver) return;
    this.#answer.isOver = true;
    this.#server.onCancel();
  }

  /** To be called when the client takes messages again. */
  drained(): void {
    if (!this.#answer.isOver) this.#server.onDrain();
  }
}

/** The server's side of the stream, which would be HTTP/2's. */
class AnswerStream implements GrpcStream {
  readonly #client: CallClient;
  readonly #reader = new MessageReader(Number.POSITIVE_INFINITY);
  isOver = false;
  /** Bytes of requests that the handler has not taken. */
  waitingBytes = 0;
  #isFull = false;

  constructor(client: CallClient) {
    this.#client = client;
  }

  hasRoom(): boolean {
    this.#isFull = this.waitingBytes >= REQUESTS_WAITING_BYTES_MAX;
    return !this.#isFull;
  }

  sendHeaders(): void {}

  /** Takes messages in pieces, each with its prefix. */
  send(bytes: Uint8Array): boolean {
    let hasRoom = true;
    this.#reader.push(bytes);
    while (this.#reader.read()) hasRoom = this.#client.onMessage(this.#reader.message);
    this.#reader.settle();
    return hasRoom;
  }

  sendMessage(message: Uint8Array): boolean {
    return this.#client.onMessage(message);
  }

  /** The client decides about backpressure: this stream buffers nothing. */
  allowBursts(): void {}

  sendPieces(pieces: readonly Uint8Array[]): boolean {
    return this.send(concatBytes(pieces));
  }

  answer(_headers: Uint8Array, message: Uint8Array, trailers: Uint8Array): void {
    this.sendMessage(message);
    this.endWithTrailers(trailers);
  }

  endWithTrailers(block: Uint8Array): void {
    this.isOver = true;
    this.#client.onEnd(block === OK_TRAILERS ? undefined : failureIn(block));
  }

  reset(): void {
    this.isOver = true;
    this.#client.onCut();
  }

  credit(bytes: number): void {
    this.waitingBytes -= bytes;
    if (this.#isFull && !this.isOver && this.hasRoom()) this.#client.onRoom();
  }

  expect(): void {}
}

const CODE_NAMES = new Map(
  Object.entries(StatusCode).map(([name, code]) => [String(code), name as StatusCodeName]),
);

/** One decoder for all calls, as the blocks of our gRPC server refer to no earlier ones. */
const hpack = new HpackDecoder({ listBytesMax: Number.POSITIVE_INFINITY });

/** The status that an answer ends with; undefined for OK. */
function failureIn(block: Uint8Array): RpcFailure | undefined {
  const fields: HeaderField[] = [];
  hpack.decode(block, 0, block.length, fields);
  const valueOf = (name: string): string =>
    fields.find((field) => field.name === name)?.value ?? '';
  const code = CODE_NAMES.get(valueOf('grpc-status'));
  assert(code !== undefined, 'every call ends with a status');
  return code === 'OK'
    ? undefined
    : { code, message: decodeStatusMessage(valueOf('grpc-message')) };
}
