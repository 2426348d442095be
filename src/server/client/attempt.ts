/** One attempt of a gRPC call: an HTTP/2 stream, and the messages and status that arrive on it. */
import type { ClientHttp2Stream } from 'node:http2';
import { copyBytes } from '../../base/bytes.ts';
import { MessageReader } from '../../grpc/index.ts';
import { ResponseStatus } from './response-status.ts';
import type { CallFailure } from './retry-rules.ts';
import type { Subchannel } from './subchannel.ts';
import type { StreamOwner, Transport } from './transport.ts';

export interface Route {
  readonly subchannel: Subchannel;
  readonly transport: Transport;
}

export interface AttemptRequest {
  readonly path: string;
  readonly metadata: Readonly<Record<string, string>>;
  /** The largest message that the server may send, in bytes. */
  readonly messageBytesMax: number;
}

/** None is emitted after `onEnd` or after `cancel()`. */
export interface CallEvents {
  /** `message` is a view into the receive buffer: use {@link retain} to keep it. */
  onMessage(message: Uint8Array): void;
  /** Sending may resume after `send` returned false. */
  onDrain?(): void;
  /** Another member would serve this stream better. Repeated about every second while that holds. */
  onAvoided?(): void;
  /** The stream's member has no leader. Repeated about every second while that holds. */
  onLeaderless?(): void;
  /** The call has completed. `failure` is undefined for status OK. */
  onEnd(failure: CallFailure | undefined): void;
}

/** Copies a message, unless it fills most of its buffer. Receive buffers are never overwritten. */
export function retain(message: Uint8Array): Uint8Array {
  const { buffer, byteOffset, length } = message;
  return length >= 0.9 * buffer.byteLength
    ? new Uint8Array(buffer, byteOffset, length)
    : copyBytes(message);
}

export class Attempt implements StreamOwner {
  slot = -1;
  readonly #route: Route;
  readonly #stream: ClientHttp2Stream;
  readonly #reader: MessageReader;
  readonly #status = new ResponseStatus();
  /** Undefined once the attempt has ended. */
  #events: CallEvents | undefined;
  #hasResponse = false;
  /** Node emits the header in a later tick, which may follow the first data. */
  #hasHeader = false;
  #isPaused = false;
  /** Set once the stream has closed. `onEnd` follows the messages that a pause has held back. */
  #closed: { readonly isLost: boolean } | undefined;

  /** Throws for metadata that HTTP/2 cannot carry. */
  constructor(
    route: Route,
    { path, metadata, messageBytesMax }: AttemptRequest,
    events: CallEvents,
  ) {
    const { subchannel, transport } = route;
    const headers = {
      ':method': 'POST',
      ':path': path,
      ':authority': subchannel.endpoint.authority,
      ':scheme': transport.scheme,
      'content-type': 'application/grpc',
      te: 'trailers',
      ...metadata,
    };
    this.#route = route;
    this.#events = events;
    this.#reader = new MessageReader(messageBytesMax);
    this.#stream = transport.request(headers, this);
    this.#listen(this.#stream);
  }

  get isAtLiveMember(): boolean {
    const { subchannel, transport } = this.#route;
    return subchannel.health.isLiveMember && !transport.isAbandoned;
  }

  /** Sends a message with its gRPC prefix. Returns false on backpressure. */
  write(frame: Uint8Array): boolean {
    if (this.#stream.writableEnded) return true;
    this.#route.subchannel.health.noteRequest();
    return this.#stream.write(frame);
  }

  halfClose(): void {
    this.#stream.end();
  }

  pause(): void {
    this.#isPaused = true;
    this.#stream.pause();
  }

  resume(): void {
    if (!this.#isPaused) return;
    this.#isPaused = false;
    this.#deliver();
    if (this.#isPaused) return;
    this.#stream.resume();
    this.#complete();
  }

  cancel(): void {
    this.#events = undefined;
    this.#route.transport.reset(this.#stream);
    // A stream with unread data would never close.
    this.#stream.resume();
  }

  avoid(): void {
    this.#events?.onAvoided?.();
  }

  reportLeaderless(): void {
    this.#events?.onLeaderless?.();
  }

  #listen(stream: ClientHttp2Stream): void {
    stream.on('response', (header) => {
      this.#noteResponse();
      this.#status.takeHeader(header);
      this.#hasHeader = true;
      this.#deliver();
    });
    stream.on('trailers', (trailer) => this.#status.takeTrailer(trailer));
    stream.on('data', (bytes: Uint8Array) => {
      this.#noteResponse();
      if (this.#events === undefined || this.#status.isHttpError) return;
      this.#reader.push(bytes);
      this.#deliver();
    });
    stream.on('drain', () => this.#events?.onDrain?.());
    // The error is reported on the 'close' event that follows.
    stream.on('error', (error) => this.#status.takeError(error));
    // Once its response is complete, the server accepts no more messages.
    stream.on('end', () => {
      if (!stream.writableFinished) this.#route.transport.reset(stream);
    });
    stream.on('close', () => {
      const { transport } = this.#route;
      // Node also sets a reset code when the connection is lost, so `rstCode` is ambiguous.
      this.#closed = { isLost: transport.isLost };
      transport.release(this, stream);
      // Node keeps a closed stream until a full garbage collection, and with it all that it refers to.
      for (const event of EVENTS) stream.removeAllListeners(event);
      if (!this.#isPaused) this.#complete();
    });
  }

  #noteResponse(): void {
    this.#hasResponse = true;
    this.#route.transport.isAbandoned = false;
    this.#route.subchannel.health.noteResponse();
  }

  /** Passes buffered messages to `onMessage` until the attempt is paused. */
  #deliver(): void {
    // The body of an HTTP error, such as a load balancer's, holds no gRPC messages.
    if (!this.#hasHeader || this.#status.isHttpError) return;
    while (!this.#isPaused && this.#events !== undefined && this.#reader.read()) {
      if (this.#reader.flag === 0) this.#events.onMessage(this.#reader.message);
      else this.#fail(internal('grpc: compressed flag set with identity or empty encoding'));
    }
    const { failure } = this.#reader;
    if (failure !== undefined) this.#fail({ ...failure, progress: 'taken' });
    this.#reader.releaseInput();
  }

  #fail(failure: CallFailure): void {
    const events = this.#events;
    this.cancel();
    events?.onEnd(failure);
  }

  #complete(): void {
    const events = this.#events;
    if (events === undefined || this.#closed === undefined) return;
    this.#events = undefined;
    const failure = this.#status.failure(this.#stream.rstCode, this.#closed.isLost);
    if (failure === undefined)
      return events.onEnd(this.#reader.isInMessage ? internal('unexpected EOF') : undefined);
    const isUntaken = !this.#hasResponse && this.#route.transport.isUntaken(this.#stream);
    events.onEnd({ ...failure, progress: isUntaken ? 'untaken' : 'taken' });
  }
}

const EVENTS = ['response', 'trailers', 'data', 'drain', 'error', 'end', 'close'] as const;

function internal(message: string): CallFailure {
  return { code: 'Internal', message, progress: 'taken' };
}
