/** One end of a connection between two threads, on a message channel of its own. */
import { Duplex } from 'node:stream';
import type { MessagePort } from 'node:worker_threads';
import { concatBytes } from '../../base/bytes.ts';

type PortMessage = Uint8Array | 'taken' | 'end';

/**
 * One write is on its way at a time. When an end is destroyed, the other can still read what it wrote,
 * and what is written to it is dropped.
 */
export class PortSocket extends Duplex {
  readonly #port: MessagePort;
  #onTaken: (() => void) | undefined;
  #owesTaken = false;
  #isOtherGone = false;

  constructor(port: MessagePort) {
    super();
    this.#port = port;
    port.on('message', (message: PortMessage) => {
      if (message === 'taken') return this.#taken();
      this.#owesTaken = message !== 'end';
      this.push(message === 'end' ? null : message);
    });
    port.once('close', () => {
      this.#isOtherGone = true;
      this.#taken();
      if (this.readableEnded) this.destroy();
      else this.once('end', () => this.destroy()).push(null);
    });
  }

  override _read(): void {
    if (this.#owesTaken) this.#port.postMessage('taken');
    this.#owesTaken = false;
  }

  override _writev(chunks: { chunk: Buffer }[], onTaken: () => void): void {
    const bytes = concatBytes(chunks.map(({ chunk }) => chunk));
    if (this.#isOtherGone || bytes.length === 0) return onTaken();
    this.#onTaken = onTaken;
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

  #taken(): void {
    const onTaken = this.#onTaken;
    this.#onTaken = undefined;
    onTaken?.();
  }
}
