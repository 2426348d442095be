/** The client side of one gRPC call, unary or streaming. */
import { type ClientHttp2Session, type ClientHttp2Stream, constants } from 'node:http2';
import { assert } from '../../base/assert.ts';
import {
  type Deadlines,
  type Expiring,
  framedMessage,
  MessageReader,
  type RpcFailure,
  timeoutText,
} from '../../grpc/index.ts';
import { ResponseStatus } from './response-status.ts';

export interface CallOptions {
  /** Additional request metadata, with lower-case keys. */
  readonly metadata?: Readonly<Record<string, string>>;
  /** Includes the wait for a connection. By default there is no timeout. */
  readonly timeoutMs?: number;
}

export interface CallFailure extends RpcFailure {
  /**
   * How far the call got:
   *
   * - `unreached`: no server was reachable
   * - `untaken`: the server sent REFUSED_STREAM, so a retry is safe
   * - `taken`: the call may have taken effect
   */
  readonly progress: 'unreached' | 'untaken' | 'taken';
}

/** The events of a call. None is emitted after `onEnd` or after `cancel()`. */
export interface CallEvents {
  /** `message` is a view into the receive buffer: copy it to keep it. */
  onMessage(message: Uint8Array): void;
  /** Sending may resume after `send` returned false. */
  onDrain?(): void;
  /** The call has completed. `failure` is undefined for status OK. */
  onEnd(failure: CallFailure | undefined): void;
}

/** The parts that all calls of a client share. */
export interface CallScope {
  readonly deadlines: Deadlines;
  /** The largest message that servers may send, in bytes. */
  readonly messageBytesMax: number;
}

const { NGHTTP2_CANCEL, NGHTTP2_NO_ERROR, NGHTTP2_REFUSED_STREAM } = constants;

export class RemoteCall implements Expiring {
  deadlineMs = 0;
  deadlineSlot = -1;
  deadlineNext: Expiring | undefined = undefined;
  deadlinePrevious: Expiring | undefined = undefined;
  /** Called before `onEnd` if the stream closes as Unavailable. */
  onUnavailable: (() => void) | undefined = undefined;

  readonly #path: string;
  readonly #options: CallOptions;
  readonly #events: CallEvents;
  readonly #scope: CallScope;
  readonly #reader: MessageReader;
  readonly #status = new ResponseStatus();
  #stream: ClientHttp2Stream | undefined = undefined;
  /** Messages that were sent before there was a connection. */
  #waiting: Uint8Array[] = [];
  #isHalfClosed = false;
  #isPaused = false;
  /** Set if the stream closed while paused: delivers `onEnd` on {@link resume}. */
  #onResumed: (() => void) | undefined = undefined;
  #isEnded = false;

  constructor(path: string, options: CallOptions, events: CallEvents, scope: CallScope) {
    this.#path = path;
    this.#options = options;
    this.#events = events;
    this.#scope = scope;
    this.#reader = new MessageReader(scope.messageBytesMax);
    if (options.timeoutMs !== undefined) scope.deadlines.add(this, options.timeoutMs);
  }

  get isEnded(): boolean {
    return this.#isEnded;
  }

  get requiresLeader(): boolean {
    return this.#options.metadata?.['hasleader'] === 'true';
  }

  /**
   * Sends a copy of the message. Returns false to signal backpressure: wait for `onDrain` then,
   * since the send buffer is unbounded.
   */
  send(message: Uint8Array): boolean {
    assert(!this.#isHalfClosed, 'no message is sent after halfClose');
    if (this.#isEnded) return true;
    const frame = framedMessage(0, message);
    if (this.#stream !== undefined) return this.#stream.write(frame);
    this.#waiting.push(frame);
    return false;
  }

  /** Tells the server that no more messages will come. */
  halfClose(): void {
    if (this.#isHalfClosed) return;
    this.#isHalfClosed = true;
    this.#stream?.end();
  }

  /** Suspends `onMessage`. Once the buffers are full, flow control blocks the server. */
  pause(): void {
    this.#isPaused = true;
    this.#stream?.pause();
  }

  resume(): void {
    if (!this.#isPaused) return;
    this.#isPaused = false;
    this.#deliver();
    if (this.#isPaused) return;
    this.#stream?.resume();
    this.#onResumed?.();
  }

  /** Resets the stream with CANCEL. No further events are emitted, not even `onEnd`. */
  cancel(): void {
    if (this.#isEnded) return;
    this.#end();
    this.#stream?.close(NGHTTP2_CANCEL);
  }

  /** Cancels the call for a client-side failure, and reports that through `onEnd`. */
  fail(failure: CallFailure): void {
    if (this.#isEnded) return;
    this.cancel();
    this.#events.onEnd(failure);
  }

  onDeadline(): void {
    const progress = this.#stream === undefined ? 'unreached' : 'taken';
    this.fail({ code: 'DeadlineExceeded', message: 'context deadline exceeded', progress });
  }

  /** Opens the HTTP/2 stream and sends the queued messages. Call only once. */
  begin(session: ClientHttp2Session, authority: string): ClientHttp2Stream {
    assert(this.#stream === undefined, 'a call is started only once');
    const { metadata, timeoutMs } = this.#options;
    const stream = session.request({
      ':method': 'POST',
      ':path': this.#path,
      ':authority': authority,
      ':scheme': session.encrypted === true ? 'https' : 'http',
      'content-type': 'application/grpc',
      te: 'trailers',
      ...(timeoutMs === undefined ? {} : { 'grpc-timeout': timeoutText(timeoutMs) }),
      ...metadata,
    });
    this.#stream = stream;
    this.#listen(stream, session);
    const queued = this.#waiting;
    this.#waiting = [];
    for (const frame of queued) stream.write(frame);
    if (this.#isHalfClosed) stream.end();
    else if (queued.length > 0 && !stream.writableNeedDrain) this.#events.onDrain?.();
    return stream;
  }

  #listen(stream: ClientHttp2Stream, session: ClientHttp2Session): void {
    stream.on('response', (header) => this.#status.takeHeader(header));
    stream.on('trailers', (trailer) => this.#status.takeTrailer(trailer));
    stream.on('data', (bytes: Uint8Array) => {
      if (this.#isEnded) return;
      this.#reader.push(bytes);
      this.#deliver();
    });
    stream.on('drain', () => {
      if (!this.#isEnded) this.#events.onDrain?.();
    });
    // The error is reported on the 'close' event that follows.
    stream.on('error', (error) => this.#status.takeError(error));
    stream.on('close', () => {
      // Node also sets a reset code when the connection is lost, so `rstCode` is ambiguous.
      const isLost = session.destroyed;
      if (this.#isPaused) this.#onResumed = () => this.#complete(stream, isLost);
      else this.#complete(stream, isLost);
    });
    // Once its response is complete, the server accepts no more messages.
    stream.on('end', () => stream.close(this.#isHalfClosed ? NGHTTP2_NO_ERROR : NGHTTP2_CANCEL));
    if (this.#isPaused) stream.pause();
  }

  /** Passes buffered messages to `onMessage` until the call is paused. */
  #deliver(): void {
    while (!this.#isPaused && !this.#isEnded && this.#reader.read()) {
      if (this.#reader.flag === 0) this.#events.onMessage(this.#reader.message);
      else this.#failInternal('grpc: compressed flag set with identity or empty encoding');
    }
    const { failure } = this.#reader;
    if (failure !== undefined) this.fail({ ...failure, progress: 'taken' });
    this.#reader.releaseInput();
  }

  #complete({ rstCode }: ClientHttp2Stream, isLost: boolean): void {
    if (this.#isEnded) return;
    const failure = this.#status.failure(rstCode, isLost);
    if (failure === undefined && this.#reader.isInMessage) {
      this.#failInternal('unexpected EOF');
      return;
    }
    this.#end();
    if (failure?.code === 'Unavailable') this.onUnavailable?.();
    const progress = rstCode === NGHTTP2_REFUSED_STREAM ? 'untaken' : 'taken';
    this.#events.onEnd(failure && { ...failure, progress });
  }

  #failInternal(message: string): void {
    this.fail({ code: 'Internal', message, progress: 'taken' });
  }

  #end(): void {
    this.#isEnded = true;
    this.#waiting = [];
    this.#scope.deadlines.remove(this);
  }
}
