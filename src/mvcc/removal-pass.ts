/**
 * One pass over the rows of bucket `key` up to a floor, in slices with pauses: takes all of them
 * into the hash that members compare, and removes those that the floor makes unreachable.
 *
 * Up to the floor nobody else changes rows, so the pass goes on from where it was, without a view
 * of the backend that would keep removed rows on the disk while it lasts.
 */
import { copyBytes, keySuccessor } from '../base/bytes.ts';
import { type BackendRow, Bucket } from '../base/ports/backend.ts';
import { readRevisionKey, revisionKey } from './backend/revision-key.ts';
import { KeptRows } from './hash/kept-rows.ts';
import { type HashSpan, KvHash } from './hash/kv-hash.ts';
import { SCAN_ROWS } from './hash/row-scan.ts';
import type { StorePorts } from './store-ports.ts';

/**
 * While the member takes writes, a pass rests after each so many bytes, since the batch limit counts
 * only rows. A large store gets longer stretches, so that a pass has at most `RESTS_MAX` rests.
 */
const REST_BYTES_MIN = 256 * 1024;
const RESTS_MAX = 400;
/** The length of a rest, in compaction pauses. */
const REST_PAUSES = 3;
/**
 * After so many batches of rows a pass no longer rests, and each pause runs alongside its batch.
 * Otherwise millions of rows would not be removed before the next compaction is due.
 */
const HURRY_AFTER_BATCHES = 500;

export interface RemovalPassOptions {
  readonly span: HashSpan;
  /** Rows looked at between two pauses. */
  readonly batchLimit: number;
  /** The size of bucket `key`. */
  readonly rowBytes: number;
  /** Whether a client waits for the pass, which then does not rest. */
  readonly isAwaited: () => boolean;
  /** Asked once a turn; the pass ends early when it says no. */
  readonly goesOn: () => boolean;
  /** Called when the pass begins to wait for disk space, and when it resumes. */
  readonly onStall: (isStalled: boolean) => void;
  /** Told of each row removed, by the bytes of its key and value. */
  readonly removed: (bytes: number) => void;
}

export class RemovalPass {
  /** The revision that the pass has come to. */
  reached = 0;
  readonly #options: RemovalPassOptions;
  readonly #ports: StorePorts;
  readonly #kept: KeptRows;
  readonly #hash: KvHash;
  #rows = 0;
  #hasLiveRow = false;
  /** Bytes scanned since the last rest, and the applied index at its start. */
  #stretch: { bytes: number; readonly appliedIndex: number };

  /** All rows up to the span's revision, which is the floor, are on disk. */
  constructor(options: RemovalPassOptions, ports: StorePorts) {
    this.#options = options;
    this.#ports = ports;
    this.#kept = new KeptRows(ports.index, options.span.revision);
    this.#hash = new KvHash(options.span);
    this.#stretch = { bytes: 0, appliedIndex: ports.buffer.appliedIndex };
  }

  /** Hash of the rows as they were before the pass; complete when that is over. */
  get hash(): number {
    return this.#hash.value;
  }

  /**
   * Whether a scan of the same span must compute {@link hash} too. It need not if only tombstones
   * are left: as in etcd, a compaction counts them as kept rows, and a scan does not.
   */
  get isComparable(): boolean {
    return this.#options.span.compactRevision < 0 || this.#hasLiveRow;
  }

  /** Resolves to false when the pass ended early; what it has removed by then stays removed. */
  async run(): Promise<boolean> {
    const to = revisionKey(this.#options.span.revision + 1, 0);
    for (let from = revisionKey(0, 0); ; ) {
      if (!this.#hasAmpleSpace()) await this.#waitForSpace();
      if (!this.#options.goesOn()) return false;
      const pausing = this.#isInHurry ? this.#ports.compactionPause() : undefined;
      const last = await this.#batch(from, to);
      if (!this.#options.goesOn()) return false;
      if (last === undefined) return true;
      await (pausing ?? this.#pause());
      from = keySuccessor(last);
    }
  }

  get #isInHurry(): boolean {
    return this.#rows >= HURRY_AFTER_BATCHES * this.#options.batchLimit;
  }

  get #needsRest(): boolean {
    if (this.#isInHurry) return false;
    const { bytes, appliedIndex } = this.#stretch;
    if (bytes < Math.max(REST_BYTES_MIN, this.#options.rowBytes / RESTS_MAX)) return false;
    return this.#ports.buffer.appliedIndex > appliedIndex && !this.#options.isAwaited();
  }

  async #pause(): Promise<void> {
    const rests = this.#needsRest;
    if (rests) this.#stretch = { bytes: 0, appliedIndex: this.#ports.buffer.appliedIndex };
    for (let left = rests ? REST_PAUSES : 1; left > 0 && this.#options.goesOn(); left--) {
      await this.#ports.compactionPause();
    }
  }

  /** Whether a slice fits on the disk beside all removals that may be on their way there. */
  #hasAmpleSpace(): boolean {
    const { backend, buffer } = this.#ports;
    return backend.hasSpaceToRemove(buffer.unflushedOperations + SCAN_ROWS);
  }

  /**
   * Resolves when one slice fits on the disk. Removals share their batch with applied entries, so
   * a write of them that failed would end the member.
   */
  async #waitForSpace(): Promise<void> {
    const { backend, buffer } = this.#ports;
    const { goesOn, onStall } = this.#options;
    await buffer.flush();
    if (backend.hasSpaceToRemove(SCAN_ROWS)) return;
    onStall(true);
    while (goesOn() && !backend.hasSpaceToRemove(SCAN_ROWS)) await this.#ports.compactionPause();
    if (goesOn()) onStall(false);
  }

  /** Takes the next batch of rows; returns the key of its last one, undefined at the end. */
  async #batch(from: Uint8Array, to: Uint8Array): Promise<Uint8Array | undefined> {
    const { backend, buffer } = this.#ports;
    const { batchLimit, goesOn } = this.#options;
    let last: Uint8Array | undefined;
    const cursor = backend.scan({ bucket: Bucket.key, from, to, isTransient: true });
    try {
      for (let left = batchLimit; left > 0; ) {
        const rows = await cursor.next(Math.min(left, SCAN_ROWS));
        if (rows.length === 0) return undefined;
        await this.#ports.yieldTurn();
        if (!goesOn()) return undefined;
        this.#ports.compactionObserver.slice('rows', () => {
          for (const row of rows) this.#take(row);
        });
        left -= rows.length;
        last = copyBytes((rows.at(-1) as BackendRow).key);
        // Nothing else flushes between two entries: without this a large compaction on an idle
        // member would pile up its removals.
        if (buffer.isFull) await buffer.flush();
        // The wait comes after the cursor is closed, which keeps space from being freed.
        if (!this.#hasAmpleSpace() || this.#needsRest) break;
      }
    } finally {
      await cursor.close();
    }
    return last;
  }

  #take({ key: rowKey, value }: BackendRow): void {
    const { main, sub, tombstone } = readRevisionKey(rowKey);
    const row = { main, sub, tombstone, rowKey, value };
    this.reached = main;
    this.#rows++;
    this.#stretch.bytes += value.length;
    const isLeft = this.#kept.isLeft(row);
    this.#hash.add(row, () => isLeft);
    if (isLeft && !tombstone) this.#hasLiveRow = true;
    if (isLeft) return;
    this.#ports.buffer.removeRevision(row);
    this.#options.removed(rowKey.length + value.length);
  }
}
