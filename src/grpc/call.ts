/**
 * A call, as its service handler sees it. The interfaces are independent of the transport and need
 * no promises: the handler responds when it is ready, in this turn or a later one.
 *
 * The first completion takes effect: the handler's reply, end or fail, the client's cancellation,
 * the deadline, or an abort. Later ones are ignored, so a handler need not check whether the client
 * is still waiting.
 */
import type { MaybeChunked } from '../base/chunks.ts';
import type { MessageBatch } from './message-batch.ts';
import type { RpcFailure } from './status.ts';

export interface Call {
  /** The first value of a non-binary metadata key (lower case), decoded as Latin-1. */
  metadata(name: string): string | undefined;
  /**
   * The time left until the client's deadline; undefined if there is none. At the deadline the
   * transport completes the call, and the handler sees it as cancelled.
   */
  readonly timeoutMs: number | undefined;
  /** `address:port` of the client. */
  readonly peer: string;
  /** The ID of the client's connection, if its port keeps track of them. */
  readonly connection?: string | undefined;
  /** Common name of the client's verified certificate. */
  readonly clientCommonName: string | undefined;
  /** Set if the call did not arrive on a client port. */
  readonly via?: 'console' | undefined;
  /** The caller's user name, set by authentication. For the request log only. */
  user: string | undefined;
  /** The kind of read, set by a read-only handler. For the request log only. */
  reads: 'range' | 'txn' | undefined;
  /** Set by the handler of a txn or delete that has changed keys. For the request log only. */
  changedKeys?: boolean;
  /** Set if the caller has a byte rate limit. A handler that reads keys calls it with the response size. */
  charge?: (bytes: number) => void;
  /** Whether the call was completed by a disconnect, cancellation, deadline or abort. */
  readonly cancelled: boolean;
  /**
   * Set by admission if the client would retry this call on another endpoint. `bundle` is a call
   * that stands for several, which a connection thread would submit again one by one.
   */
  redirect?: 'call' | 'lease' | 'keep-alive' | 'watch' | 'bundle' | undefined;
  /** Calls `listener` once on cancellation, or now if already cancelled. One listener per call. */
  onCancel(listener: () => void): void;
  /** Calls `listener` once when the call completes, for any reason. One listener per call. */
  onEnd(listener: () => void): void;
  /** Completes the call with an error status, after the messages already sent. */
  fail(failure: RpcFailure): void;
  /** Like `fail`, but for use from outside the handler, which sees the call as cancelled. */
  abort(failure: RpcFailure): void;
  /** Aborts the call with Internal because of a bug, and reports `error`. */
  handleError(error: unknown): void;
  /**
   * Sends the next part of a message that is not in memory as a whole (see `SpooledSender`). The
   * first part starts with the gRPC prefix, and nothing else may be sent before the last part.
   * Resolves to true when the next part may be sent, or to false if the call has completed. Absent
   * on the member's internal calls.
   *
   * A part in chunks has just been built, so the time until then counts as the call's duration. Its
   * response pages belong to the call from here on. The last part need not wait for the previous one.
   */
  sendPart?(part: MaybeChunked): Promise<boolean>;
  /** Whether the parts of a message are collected in one buffer, as for the JSON gateway. */
  readonly joinsParts?: boolean;
}

export interface UnaryCall extends Call {
  /**
   * Completes the call with its response. A response in chunks is sent without concatenating them.
   * The bytes must not be modified afterwards.
   */
  reply(response: MaybeChunked): void;
  /** Completes the call after the last `sendPart`. */
  end?(): void;
}

/** A call with a stream of responses. */
export interface StreamCall extends Call {
  /**
   * Sends a message, whose bytes must not be modified afterwards. Returns false (backpressure) once
   * SEND_BUFFER_BYTES_MAX are buffered for the client, or somewhat later for a bidi call. The
   * handler must then wait for `onDrain`: further messages are buffered without limit.
   */
  readonly send: (message: MaybeChunked) => boolean;
  /** Like `send` for each message of the batch. Absent on the member's internal calls. */
  sendMany?(batch: MessageBatch): boolean;
  /**
   * Calls `listener` when sending can resume after `send` returned false. One listener per call.
   */
  onDrain(listener: () => void): void;
  /** Completes the call with status OK, after the messages already sent. */
  end(): void;
}

/** A server-streaming call: one request, and a stream of responses. */
export interface ServerStreamCall extends StreamCall {
  /**
   * Like `send`, for one message in chunks, which are not concatenated. Response pages among them
   * then belong to the call. Other chunks may be reused once another SEND_BUFFER_BYTES_MAX have been
   * sent and the call is writable again.
   */
  sendChunks(chunks: readonly Uint8Array[]): boolean;
}

/**
 * A bidirectional streaming call. Client streaming is the special case with one response. Messages
 * are delivered once the handler has returned, unless it has paused the call.
 */
export interface BidiCall extends StreamCall {
  /** Calls `listener` for each message, whose bytes it may keep. One listener per call. */
  onMessage(listener: (message: Uint8Array) => void): void;
  /** Calls `listener` once, when the client has sent its last message. One listener per call. */
  onHalfClose(listener: () => void): void;
  /**
   * Stops delivering messages. Once the transport's buffers fill, flow control blocks the client.
   */
  pause(): void;
  resume(): void;
}

/** `send` returns false once this many bytes are buffered for a slow client. */
export const SEND_BUFFER_BYTES_MAX = 65536;

/** One method of a service. The handler may keep the request bytes. */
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

/** Methods by path, such as `/etcdserverpb.KV/Put`. */
export type ServiceTable = ReadonlyMap<string, ServiceMethod>;
