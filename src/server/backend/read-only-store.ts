/**
 * The worker's side of a {@link BackendReaderThread}: reads the shared store, and sends the results
 * to the main thread with backpressure.
 */
import { parentPort, type TransferListItem } from 'node:worker_threads';
import { defined } from '../../base/assert.ts';
import type { PackedBackend } from './rows/packed-backend.ts';
import type { ReaderCommand } from './shared-store.ts';

export class ReadOnlyStore<Message> {
  readonly backend: PackedBackend;
  readonly #port = defined(parentPort ?? undefined, 'this file must run in a worker thread');
  readonly #aheadMax: number;
  /** Buffers that the main thread has returned. */
  readonly #spare: ArrayBuffer[] = [];
  /** Messages sent and not yet acknowledged. */
  #unacknowledged = 0;
  #isClosing = false;
  /** Wakes a {@link sendAhead} that is waiting for an acknowledgement. */
  #wake: (() => void) | undefined;

  /** `aheadMax` is the number of messages that may be unacknowledged at a time. */
  constructor(backend: PackedBackend, aheadMax: number) {
    this.backend = backend;
    this.#aheadMax = aheadMax;
    this.#port.on('message', (command: ReaderCommand) => this.#handleCommand(command));
  }

  /** Sends a message that needs no acknowledgement. */
  send(message: Message): void {
    this.#port.postMessage(message);
  }

  /**
   * Waits until fewer than `aheadMax` messages are unacknowledged, then sends `message` and
   * transfers `buffers`. Resolves to false, without sending, if the thread is to exit.
   */
  async sendAhead(message: Message, buffers: readonly ArrayBufferLike[]): Promise<boolean> {
    while (this.#unacknowledged >= this.#aheadMax && !this.#isClosing) {
      await new Promise<void>((resolve) => {
        this.#wake = resolve;
      });
    }
    if (this.#isClosing) return false;
    this.#unacknowledged++;
    this.#port.postMessage(message, buffers as TransferListItem[]);
    return true;
  }

  /** A returned buffer, if there is one. It still holds the bytes of an earlier message. */
  spareBuffer(): ArrayBuffer | undefined {
    return this.#spare.pop();
  }

  #handleCommand(command: ReaderCommand): void {
    if (command.kind === 'taken') {
      this.#unacknowledged--;
      if (command.buffer !== undefined) this.#spare.push(command.buffer);
    } else {
      this.#isClosing = true;
      this.#port.close();
      // Reads in flight now fail, which unwinds the code that awaits them.
      void this.backend.close();
    }
    this.#wake?.();
  }
}
