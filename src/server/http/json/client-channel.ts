/** Connects a call of the JSON gateway with its client, over HTTP or over a WebSocket. */
import type { IncomingMessage, ServerResponse } from 'node:http';

/** The client's side of one call. */
export interface ClientChannel {
  /** Sends status and headers of the answer; called once, before any text. */
  begin(head: AnswerHead): void;
  /**
   * Adds text to the answer. It has at most one line end, as its last character. Returns false when
   * the client is slow: the next text should wait for {@link ChannelUser.drained}.
   */
  write(text: string): boolean;
  /** Says that the next texts, of `bytes` together, are one line. */
  beginLine?(bytes: number): void;
  /** Adds the last text, if there is one, and ends the answer. */
  end(text?: string): void;
  /** Breaks the connection off, so that the client sees that the answer is not whole. */
  cut(): void;
  /** Stops reading what the client sends, until {@link resume}. */
  pause(): void;
  resume(): void;
}

export interface AnswerHead {
  readonly httpStatus: number;
  readonly fields: readonly (readonly [name: string, value: string])[];
}

/** The call behind a channel, which hears what its client does. */
export interface ChannelUser {
  /**
   * Takes a piece of the client's JSON, which may end anywhere. The bytes are valid until it
   * returns.
   */
  take(bytes: Uint8Array): void;
  /** The client has sent all of its JSON. */
  end(): void;
  /** The client has taken enough for more text to be written. */
  drained(): void;
  /** The answer has been sent, or the client is gone. */
  closed(): void;
}

/** The channel of a call that is one HTTP request and its response. */
export class HttpChannel implements ClientChannel {
  readonly #request: IncomingMessage;
  readonly #response: ServerResponse;
  /** Bytes that the open HTTP chunk still lacks. */
  #chunkBytesLeft = 0;

  constructor(request: IncomingMessage, response: ServerResponse) {
    this.#request = request;
    this.#response = response;
  }

  /** Begins to read the request, for `user`. */
  attach(user: ChannelUser): void {
    // For a fast client, Node emits 'drain' within the same turn, and a long response would never yield.
    this.#response.on('drain', () => setImmediate(() => user.drained()));
    this.#response.on('close', () => user.closed());
    this.#request.on('data', ({ buffer, byteOffset, length }: Buffer) =>
      user.take(new Uint8Array(buffer, byteOffset, length)),
    );
    this.#request.on('end', () => user.end());
  }

  begin({ httpStatus, fields }: AnswerHead): void {
    this.#response.statusCode = httpStatus;
    for (const [name, value] of fields) this.#response.setHeader(name, value);
  }

  /**
   * Opens an HTTP chunk for the line. Clients such as etcd3gw parse each chunk as one message, and
   * Node would make a chunk of each write.
   */
  beginLine(bytes: number): void {
    const response = this.#response;
    response.flushHeaders();
    // HTTP/1.0 has no chunks.
    if (!response.chunkedEncoding) return;
    response.chunkedEncoding = false;
    this.#chunkBytesLeft = bytes;
    response.write(`${bytes.toString(16)}\r\n`);
  }

  write(text: string): boolean {
    const response = this.#response;
    if (this.#chunkBytesLeft === 0) return response.write(text);
    this.#chunkBytesLeft -= Buffer.byteLength(text);
    if (this.#chunkBytesLeft > 0) return response.write(text);
    const hasRoom = response.write(`${text}\r\n`);
    response.chunkedEncoding = true;
    return hasRoom;
  }

  end(text?: string): void {
    if (text === undefined || this.#chunkBytesLeft === 0) return void this.#response.end(text);
    this.write(text);
    this.#response.end();
  }

  cut(): void {
    this.#response.destroy();
  }

  pause(): void {
    this.#request.pause();
  }

  resume(): void {
    this.#request.resume();
  }
}
