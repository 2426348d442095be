/** The end of a {@link BackendReaderThread} in the thread: reads the borrowed store. */
import { parentPort, type TransferListItem } from 'node:worker_threads';
import { defined } from '../../base/assert.ts';
import type { PackedBackend } from './rows/packed-backend.ts';

/**
 * The messages to the thread:
 *
 * - `taken`: the main thread has taken one of the messages that were sent ahead, and may give a
 *   buffer of it back
 * - `close`: close the store and end
 */
export type ReaderCommand =
  | { readonly kind: 'taken'; readonly buffer?: ArrayBuffer }
  | { readonly kind: 'close' };

export class ReadOnlyStore<Message> {
  readonly backend: PackedBackend;
  readonly #port = defined(parentPort ?? undefined, 'runs as a worker thread');
  readonly #aheadMax: number;
  /** Buffers that came back and may be used again. */
  readonly #spare: ArrayBuffer[] = [];
  /** How many messages were sent ahead and are not taken yet. */
  #ahead = 0;
  #isClosing = false;
  /** Wakes {@link sendAhead}, while that waits for a message to be taken. */
  #goOn: (() => void) | undefined;

  /** `aheadMax` is how many messages may be sent ahead before one of them is taken. */
  constructor(backend: PackedBackend, aheadMax: number) {
    this.backend = backend;
    this.#aheadMax = aheadMax;
    this.#port.on('message', (command: ReaderCommand) => this.#take(command));
  }

  /** Sends a message that nobody has to take. */
  send(message: Message): void {
    this.#port.postMessage(message);
  }

  /**
   * Sends a message that has to be taken, as soon as fewer than `aheadMax` are ahead. Moves
   * `buffers` to the other thread. Resolves with false when this thread is to end.
   */
  async sendAhead(message: Message, buffers: readonly ArrayBufferLike[]): Promise<boolean> {
    while (this.#ahead >= this.#aheadMax && !this.#isClosing) {
      await new Promise<void>((resolve) => {
        this.#goOn = resolve;
      });
    }
    if (this.#isClosing) return false;
    this.#ahead++;
    this.#port.postMessage(message, buffers as TransferListItem[]);
    return true;
  }

  /** A buffer that was sent and came back, if there is one, with an older message's bytes. */
  spareBuffer(): ArrayBuffer | undefined {
    return this.#spare.pop();
  }

  #take(command: ReaderCommand): void {
    if (command.kind === 'taken') {
      this.#ahead--;
      if (command.buffer !== undefined) this.#spare.push(command.buffer);
    } else {
      this.#isClosing = true;
      this.#port.close();
      // Reads that are going on fail from now on, which ends whoever waits for them.
      void this.backend.close();
    }
    this.#goOn?.();
  }
}
