/**
 * Writes a long-lived response body in HTTP's chunked encoding. Node would write the chunk size,
 * the data and the CRLFs separately, in a later turn. This produces the same bytes in one immediate
 * write.
 */
import type { ServerResponse } from 'node:http';
import type { Socket } from 'node:net';
import { ScratchBuffer } from '../../../base/spare-buffers.ts';
import type { StreamSink } from '../stream-writer.ts';

const HEX_DIGITS = '0123456789abcdef';
const INITIAL_BYTES = 16_384;
/** A longer chunk gets a buffer that is not reused. */
const RETAINED_BYTES_MAX = 1024 * 1024;

/** Returns a sink for the body of a response whose headers have been sent. */
export function bodyOf(response: ServerResponse): StreamSink {
  return new ChunkedBody(response);
}

class ChunkedBody implements StreamSink {
  readonly #response: ServerResponse;
  /** Null if the body has no chunks, as in HTTP/1.0. Node then writes it. */
  readonly #socket: Socket | null;
  readonly #scratch = new ScratchBuffer();
  /** Its first `#lentBytes` belong to the socket until that has no write pending. */
  #buffer = this.#scratch.short;
  #lentBytes = 0;

  constructor(response: ServerResponse) {
    this.#response = response;
    this.#socket = response.chunkedEncoding ? response.socket : null;
  }

  get writableLength(): number {
    return this.#response.writableLength;
  }

  write(bytes: Uint8Array): boolean {
    const [response, socket] = [this.#response, this.#socket];
    // Let Node report the error of writing to a finished or destroyed response.
    const isOpen = !response.writableEnded && !response.destroyed;
    if (socket === null || !isOpen) return response.write(Buffer.from(bytes));
    if (socket.writableLength === 0) this.#use(this.#scratch.release(this.#buffer));
    const digits = Math.max(1, (35 - Math.clz32(bytes.length)) >> 2);
    const chunk = this.#lend(digits + bytes.length + 4);
    for (let at = 0; at < digits; at++)
      chunk[digits - 1 - at] = HEX_DIGITS.charCodeAt((bytes.length >>> (4 * at)) & 15);
    endLine(chunk, digits);
    chunk.set(bytes, digits + 2);
    endLine(chunk, chunk.length - 2);
    return socket.write(chunk);
  }

  /** Returns `length` bytes that no pending write refers to. */
  #lend(length: number): Uint8Array {
    if (length > RETAINED_BYTES_MAX) return Buffer.allocUnsafeSlow(length);
    if (this.#lentBytes + length > this.#buffer.length) {
      const wanted = Math.max(INITIAL_BYTES, 2 * (this.#lentBytes + length));
      this.#use(this.#scratch.grow(Math.min(wanted, RETAINED_BYTES_MAX)));
    }
    this.#lentBytes += length;
    return this.#buffer.subarray(this.#lentBytes - length, this.#lentBytes);
  }

  #use(buffer: Uint8Array): void {
    this.#buffer = buffer;
    this.#lentBytes = 0;
  }

  end(): void {
    this.#response.end();
  }

  destroy(): void {
    this.#response.destroy();
  }

  on(event: 'drain' | 'close' | 'error', listener: (error: Error) => void): void {
    const socket = this.#socket;
    if (event !== 'drain' || socket === null) {
      this.#response.on(event, listener);
      return;
    }
    const drained = listener as () => void;
    socket.on('drain', drained);
    // The socket may outlive the response.
    this.#response.once('close', () => socket.off('drain', drained));
  }
}

function endLine(chunk: Uint8Array, at: number): void {
  chunk[at] = 0x0d;
  chunk[at + 1] = 0x0a;
}
