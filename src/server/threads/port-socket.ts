/** A socket-like byte stream between two threads, over a dedicated MessageChannel. */
import { Duplex } from 'node:stream';
import type { MessagePort } from 'node:worker_threads';
import { concatBytes } from '../../base/bytes.ts';

/** Data; the acknowledgement of the last data message; or a half-close, like TCP's FIN. */
type PortMessage = Uint8Array | 'taken' | 'end';

/**
 * One side of the stream. A MessagePort has no backpressure, so flow control is stop-and-wait: a
 * write completes only when the peer acknowledges it, which the peer does when its reader wants
 * more data.
 *
 * After one side is destroyed, the other can still read what it has received, and its writes are
 * discarded.
 */
export class PortSocket extends Duplex {
  readonly #port: MessagePort;
  /** The callback of the write in flight. */
  #onAck: (() => void) | undefined;
  /** Whether data has arrived that the next `_read` must acknowledge. */
  #owesAck = false;
  #isPeerClosed = false;

  constructor(port: MessagePort) {
    super();
    this.#port = port;
    port.on('message', (message: PortMessage) => {
      if (message === 'taken') return this.#completeWrite();
      this.#owesAck = message !== 'end';
      this.push(message === 'end' ? null : message);
    });
    port.once('close', () => {
      this.#isPeerClosed = true;
      this.#completeWrite();
      // Destroy only after the reader has consumed the buffered data, or a response would be cut
      // off.
      if (this.readableEnded) this.destroy();
      else this.once('end', () => this.destroy()).push(null);
    });
  }

  override _read(): void {
    if (this.#owesAck) this.#port.postMessage('taken');
    this.#owesAck = false;
  }

  override _writev(chunks: { chunk: Buffer }[], onAck: () => void): void {
    const bytes = concatBytes(chunks.map(({ chunk }) => chunk));
    if (this.#isPeerClosed || bytes.length === 0) return onAck();
    this.#onAck = onAck;
    this.#port.postMessage(bytes);
  }

  override _final(callback: () => void): void {
    this.#port.postMessage('end');
    callback();
  }

  override _destroy(error: Error | null, callback: (error: Error | null) => void): void {
    this.#port.close();
    callback(error);
  }

  #completeWrite(): void {
    const onAck = this.#onAck;
    this.#onAck = undefined;
    onAck?.();
  }
}
