/**
 * A call, as its service handler sees it. The handler knows no transport and needs no promise: the
 * answer is given when it is ready, in this turn or a later one.
 *
 * The first completion takes effect, from either side: the handler's reply, end or fail, the client's
 * cancellation, the deadline or an abort. What comes after it is ignored, so that a handler need
 * not know whether somebody still waits.
 */
import type { MaybeChunked } from '../base/chunks.ts';
import type { MessageBatch } from './message-batch.ts';
import type { RpcFailure } from './status.ts';

export interface Call {
  /**
   * First value of a request header that is text, by lower-case name; a character for each byte.
   */
  metadata(name: string): string | undefined;
  /**
   * How long the client waits, counted from the moment the handler is called; undefined = for
   * ever. The transport ends the call when the time is up; the handler sees that as cancelled.
   */
  readonly timeoutMs: number | undefined;
  /** `address:port` of the client. */
  readonly peer: string;
  /** The same object for all calls of an HTTP/2 connection, if the transport has one. */
  readonly origin?: object | undefined;
  /** Common name of the client's verified certificate. */
  readonly clientCommonName: string | undefined;
  /** The way by which the call came, if not by a client port. */
  readonly via?: 'console' | undefined;
  /** Name of the user who calls, set by who finds it out; for records of the call only. */
  user: string | undefined;
  /** The kind of read, set by a handler that only reads; for records of the call only. */
  reads: 'range' | 'txn' | undefined;
  /** Set by the handler of a txn or delete that has changed keys; for records of the call only. */
  changedKeys?: boolean;
  /** Set for a caller whose bytes are limited; a handler that reads tells it how many it sends. */
  charge?: (bytes: number) => void;
  /**
   * Whether the call ended without the handler: client gone, cancelled, out of time, or aborted.
   */
  readonly cancelled: boolean;
  /** Calls `listener` once, when the call becomes cancelled; at once if it is. One per call. */
  onCancel(listener: () => void): void;
  /** Calls `listener` once, when the call has completed, for any reason. One per call. */
  onEnd(listener: () => void): void;
  /** Ends the call with an error; messages already sent go out first. */
  fail(failure: RpcFailure): void;
  /** Ends the call as `fail` does, but for others than its handler, who sees it as cancelled. */
  abort(failure: RpcFailure): void;
  /**
   * Sends the next bytes of a message that is not in memory at once (`SpooledSender`). Its first part
   * begins with the gRPC prefix, and nothing else may be sent before its last. Resolves to true when
   * there is room for more, or to false when the call has completed. Calls that the member makes to
   * itself lack it.
   */
  sendPart?(part: Uint8Array): Promise<boolean>;
}

export interface UnaryCall extends Call {
  /**
   * Ends the call with its one answer, which may be in pieces: a long one then is never put
   * together. The bytes must not change afterwards.
   */
  reply(response: MaybeChunked): void;
  /** Completes the call after the last `sendPart`. */
  end?(): void;
}

/** A call that is answered by any number of messages. */
export interface StreamCall extends Call {
  /**
   * Sends a message; the bytes must not change afterwards. Returns false when SEND_BUFFER_BYTES_MAX
   * or more wait for a slow client, or somewhat later for a bidi call. Pause then until `onDrain`:
   * what is sent meanwhile is buffered without bound.
   */
  readonly send: (message: MaybeChunked) => boolean;
  /** As `send` for each message. Calls that the member makes to itself lack it. */
  sendMany?(run: MessageBatch): boolean;
  /** Calls `listener` each time there is room again after `send` returned false. One per call. */
  onDrain(listener: () => void): void;
  /** Ends the call with status OK after the messages sent. */
  end(): void;
}

/** A call with one request. */
export interface ServerStreamCall extends StreamCall {
  /**
   * Sends a message in pieces, as `send` does; they are not put together before they leave. They
   * may change when SEND_BUFFER_BYTES_MAX more were sent and there was room again.
   */
  sendPieces(pieces: readonly Uint8Array[]): boolean;
}

/**
 * A call that takes any number of messages, too. Client streaming is this kind with one answer.
 * Messages flow once the handler has returned, unless it paused.
 */
export interface BidiCall extends StreamCall {
  /** Calls `listener` for each message. The bytes are the listener's to keep. One per call. */
  onMessage(listener: (message: Uint8Array) => void): void;
  /** Calls `listener` once, when the client has sent its last message. One per call. */
  onHalfClose(listener: () => void): void;
  /** Stops messages; once the transport's own buffers are full, the client is held back. */
  pause(): void;
  resume(): void;
}

/** Bytes waiting for a slow client from which on `send` returns false. */
export const SEND_BUFFER_BYTES_MAX = 65536;

/** One method of a service. Request bytes are the handler's to keep. */
export type ServiceMethod =
  | {
      readonly kind: 'unary';
      readonly handler: (call: UnaryCall, request: Uint8Array) => void;
    }
  | {
      readonly kind: 'server-stream';
      readonly handler: (call: ServerStreamCall, request: Uint8Array) => void;
    }
  | { readonly kind: 'bidi'; readonly handler: (call: BidiCall) => void };

/** Methods by path, as `/etcdserverpb.KV/Put`. */
export type ServiceTable = ReadonlyMap<string, ServiceMethod>;
