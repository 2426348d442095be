/** The updates of a feed that some of its followers have not received yet. */
import { defined } from '../../base/assert.ts';
import type { BacklogMemory } from '../../mvcc/index.ts';
import type { WatchUpdate } from './watch-update.ts';

/** High-water mark of a feed's buffer. What exceeds it is charged to the memory for backlogs. */
export const FEED_BYTES_MAX = 256 * 1024;
/** About what V8 needs for a buffered update, apart from its events. */
const UPDATE_OVERHEAD_BYTES = 1024;

export interface Reader {
  /** Sequence number of the next update to deliver. Set by the buffer. */
  at: number;
  /** False on backpressure. */
  isWritable(): boolean;
  onUpdate(update: WatchUpdate): void;
}

interface Entry {
  readonly update: WatchUpdate;
  /** The number of readers that have not received the update yet. */
  waiting: number;
}

export class FeedBuffer<R extends Reader> {
  readonly readers: Set<R> = new Set();
  readonly #memory: BacklogMemory;
  /** Their sequence numbers are `[#start, #end)`. */
  #entries: Entry[] = [];
  #end = 0;
  #bytes = 0;
  #chargedBytes = 0;

  constructor(memory: BacklogMemory) {
    this.#memory = memory;
  }

  get isEmpty(): boolean {
    return this.#entries.length === 0;
  }

  get isFull(): boolean {
    return this.#bytes >= FEED_BYTES_MAX;
  }

  /** Whether some reader has received every update. */
  get hasCaughtUpReader(): boolean {
    return (this.#entries.at(-1)?.waiting ?? 0) < this.readers.size;
  }

  /** The reader gets only later updates. */
  add(reader: R): void {
    reader.at = this.#end;
    this.readers.add(reader);
  }

  remove(reader: R): void {
    for (const entry of this.#entries.slice(reader.at - this.#start)) entry.waiting--;
    this.readers.delete(reader);
    this.#trim();
  }

  push(update: WatchUpdate): void {
    this.#entries.push({ update, waiting: this.readers.size });
    this.#end++;
    this.#bytes += update.bytes;
    this.deliver(this.readers);
  }

  /** Delivers updates to each of `readers` until it applies backpressure. */
  deliver(readers: Iterable<R>): void {
    for (const reader of readers) {
      while (reader.at < this.#end && this.readers.has(reader) && reader.isWritable()) {
        const entry = defined(
          this.#entries[reader.at - this.#start],
          "a reader's next entry must be in the buffer",
        );
        reader.at++;
        entry.waiting--;
        reader.onUpdate(entry.update);
      }
    }
    this.#trim();
  }

  /** Moves the slowest readers and their updates to a new buffer, until this one is not full. */
  splitOffSlowest(): FeedBuffer<R> {
    const other = new FeedBuffer<R>(this.#memory);
    other.#entries = this.#entries.map(({ update }) => ({ update, waiting: 0 }));
    [other.#end, other.#bytes] = [this.#end, this.#bytes];
    while (this.isFull) {
      for (const reader of [...this.readers].filter(({ at }) => at === this.#start)) {
        this.remove(reader);
        other.readers.add(reader);
        for (const entry of other.#entries.slice(reader.at - other.#start)) entry.waiting++;
      }
    }
    other.#trim();
    return other;
  }

  get #start(): number {
    return this.#end - this.#entries.length;
  }

  #trim(): void {
    let count = 0;
    for (const { update, waiting } of this.#entries) {
      if (waiting > 0) break;
      this.#bytes -= update.bytes;
      count++;
    }
    this.#entries.splice(0, count);
    const overheadBytes = UPDATE_OVERHEAD_BYTES * this.#entries.length;
    const chargedBytes = this.isFull ? this.#bytes - FEED_BYTES_MAX + overheadBytes : 0;
    this.#memory.bytes += chargedBytes - this.#chargedBytes;
    this.#chargedBytes = chargedBytes;
  }
}
