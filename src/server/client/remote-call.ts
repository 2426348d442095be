/** One gRPC call to another server: messages both ways, and how it ended. */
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
import { AnswerStatus } from './answer-status.ts';

export interface CallOptions {
  /** More fields for the request's header, with names in lower case. */
  readonly metadata?: Readonly<Record<string, string>>;
  /** How long the call may take, with the wait for a connection; without it, any time. */
  readonly timeoutMs?: number;
}

export interface CallFailure extends RpcFailure {
  /**
   * How far the call has come:
   *
   * - `unreached`: no server could be reached
   * - `untaken`: the server said that it has not begun with the call, which can be made again
   * - `taken`: the call may have had its effects
   */
  readonly progress: 'unreached' | 'untaken' | 'taken';
}

/** The events of a call. Nothing follows `onEnd`, nor a `cancel` of the user's own. */
export interface CallEvents {
  /** A message has come: a view of all that was read with it, so copy it to keep it. */
  onMessage(message: Uint8Array): void;
  /** There is room for messages again, after `send` has returned false. */
  onDrain?(): void;
  /** The call has ended: with status OK if `failure` is undefined. */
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

  readonly #path: string;
  readonly #options: CallOptions;
  readonly #events: CallEvents;
  readonly #scope: CallScope;
  readonly #reader: MessageReader;
  readonly #status = new AnswerStatus();
  #stream: ClientHttp2Stream | undefined = undefined;
  /** Messages that were sent before there was a connection. */
  #waiting: Uint8Array[] = [];
  #isHalfClosed = false;
  #isPaused = false;
  /** Set when the call has ended while it was paused: tells its end, on {@link resume}. */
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

  /**
   * Sends a copy of the message. Returns false when many bytes wait to be sent: then send no more
   * before `onDrain`, as they would pile up without bound.
   */
  send(message: Uint8Array): boolean {
    assert(!this.#isHalfClosed, 'a call: nothing is sent behind its last message');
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

  /** Stops `onMessage`; once the buffers on the way are full, the server has to wait. */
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

  /** Gives the call up: the server is told, and the user hears no more of it. */
  cancel(): void {
    if (this.#isEnded) return;
    this.#end();
    this.#stream?.close(NGHTTP2_CANCEL);
  }

  /** Ends the call for a reason on our side, which `onEnd` tells. */
  fail(failure: CallFailure): void {
    if (this.#isEnded) return;
    this.cancel();
    this.#events.onEnd(failure);
  }

  onDeadline(): void {
    const progress = this.#stream === undefined ? 'unreached' : 'taken';
    this.fail({ code: 'DeadlineExceeded', message: 'context deadline exceeded', progress });
  }

  /** Makes the call on a connection, and sends the messages that wait. To be called once. */
  begin(session: ClientHttp2Session, authority: string): ClientHttp2Stream {
    assert(this.#stream === undefined, 'a call: begun once');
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
    const waited = this.#waiting;
    this.#waiting = [];
    for (const frame of waited) stream.write(frame);
    if (this.#isHalfClosed) stream.end();
    else if (waited.length > 0 && !stream.writableNeedDrain) this.#events.onDrain?.();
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
    // The user is told of the error at 'close', which follows.
    stream.on('error', (error) => this.#status.takeError(error));
    stream.on('close', () => {
      // Node resets the streams of a lost connection as a server might.
      const isLost = session.destroyed;
      if (this.#isPaused) this.#onResumed = () => this.#complete(stream, isLost);
      else this.#complete(stream, isLost);
    });
    // A server that has ended its answer takes no more messages.
    stream.on('end', () => stream.close(this.#isHalfClosed ? NGHTTP2_NO_ERROR : NGHTTP2_CANCEL));
    if (this.#isPaused) stream.pause();
  }

  /** Hands the messages that are there to `onMessage`, until the call is paused. */
  #deliver(): void {
    while (!this.#isPaused && !this.#isEnded && this.#reader.read()) {
      if (this.#reader.flag === 0) this.#events.onMessage(this.#reader.message);
      else this.#refuse('grpc: compressed flag set with identity or empty encoding');
    }
    const { failure } = this.#reader;
    if (failure !== undefined) this.fail({ ...failure, progress: 'taken' });
    this.#reader.releaseInput();
  }

  #complete({ rstCode }: ClientHttp2Stream, isLost: boolean): void {
    if (this.#isEnded) return;
    const failure = this.#status.failure(rstCode, isLost);
    if (failure === undefined && this.#reader.isInMessage) {
      this.#refuse('unexpected EOF');
      return;
    }
    this.#end();
    const progress = rstCode === NGHTTP2_REFUSED_STREAM ? 'untaken' : 'taken';
    this.#events.onEnd(failure && { ...failure, progress });
  }

  #refuse(message: string): void {
    this.fail({ code: 'Internal', message, progress: 'taken' });
  }

  #end(): void {
    this.#isEnded = true;
    this.#waiting = [];
    this.#scope.deadlines.remove(this);
  }
}
