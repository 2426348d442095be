/**
 * Writes a long-lived response body in HTTP's chunked encoding. Node would write the chunk size,
 * the data and the CRLFs separately, in a later turn. This produces the same bytes in one immediate
 * write.
 */
import type { ServerResponse } from 'node:http';
import type { Socket } from 'node:net';
import type { StreamSink } from '../stream-writer.ts';

/** Chunks up to this size are copied into one buffer with their framing. Larger ones are not. */
const COPIED_BYTES_MAX = 64 * 1024;
const LINE_END = '\r\n';

/** Returns a sink for the body of a response whose headers have been sent. */
export function bodyOf(response: ServerResponse): StreamSink {
  const { socket, chunkedEncoding } = response;
  return socket === null || !chunkedEncoding ? response : new ChunkedBody(response, socket);
}

class ChunkedBody implements StreamSink {
  readonly #response: ServerResponse;
  readonly #socket: Socket;

  constructor(response: ServerResponse, socket: Socket) {
    this.#response = response;
    this.#socket = socket;
  }

  get writableLength(): number {
    return this.#response.writableLength;
  }

  write(bytes: Uint8Array): boolean {
    // Let Node report the error of writing to a finished or destroyed response.
    const isOpen = !this.#response.writableEnded && !this.#response.destroyed;
    if (!isOpen) return this.#response.write(bytes);
    const head = bytes.length.toString(16) + LINE_END;
    if (bytes.length > COPIED_BYTES_MAX) return this.#writeLong(head, bytes);
    const chunk = Buffer.allocUnsafe(head.length + bytes.length + LINE_END.length);
    chunk.write(head, 0, 'latin1');
    chunk.set(bytes, head.length);
    chunk.write(LINE_END, head.length + bytes.length, 'latin1');
    return this.#socket.write(chunk);
  }

  /**
   * Writes straight to the socket. `ServerResponse` may buffer, and a later small chunk, which also
   * goes to the socket, would then overtake this one.
   */
  #writeLong(head: string, bytes: Uint8Array): boolean {
    this.#socket.cork();
    this.#socket.write(head, 'latin1');
    this.#socket.write(bytes);
    const isReady = this.#socket.write(LINE_END, 'latin1');
    this.#socket.uncork();
    return isReady;
  }

  end(): void {
    this.#response.end();
  }

  destroy(): void {
    this.#response.destroy();
  }

  on(event: 'drain' | 'close' | 'error', listener: (error: Error) => void): void {
    if (event !== 'drain') {
      this.#response.on(event, listener);
      return;
    }
    const drained = listener as () => void;
    this.#socket.on('drain', drained);
    // The socket may outlive the response.
    this.#response.once('close', () => this.#socket.off('drain', drained));
  }
}
