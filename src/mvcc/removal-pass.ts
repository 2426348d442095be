/**
 * The backend phase of a compaction: one pass over bucket `key` up to the compact revision, in
 * slices with pauses. It adds every row to the compaction hash, and deletes the superseded rows.
 * Stretches of rows that stay as the previous compaction left them are not read.
 *
 * Nothing else changes these rows, so each batch resumes at the last key. No backend view is held,
 * since it would keep deleted rows on disk for the whole pass.
 */
import { copyBytes, keySuccessor } from '../base/bytes.ts';
import type { Revision } from '../base/ids.ts';
import { type BackendRow, Bucket } from '../base/ports/backend.ts';
import { readRevisionKey, revisionKey } from './backend/revision-key.ts';
import type { KeptRows } from './hash/kept-rows.ts';
import { type HashSpan, KvHash } from './hash/kv-hash.ts';
import { SCAN_ROWS } from './hash/row-scan.ts';
import { type IntactRun, STRETCHES_PER_TURN, Stretches } from './hash/stretches.ts';
import type { StorePorts } from './store-ports.ts';

/**
 * While the member is applying writes, a pass takes a long pause after this many bytes, because the
 * batch limit bounds only the number of rows. In a large store the interval grows, so that a pass
 * has at most `LONG_PAUSES_MAX` long pauses.
 */
const LONG_PAUSE_BYTES_MIN = 256 * 1024;
const LONG_PAUSES_MAX = 400;
/** The length of a long pause, in compaction pauses. */
const LONG_PAUSE_FACTOR = 3;
/**
 * After this many batches a pass takes no more long pauses. Its short pause then runs during each
 * batch, not after it, and only limits the batches per second. Otherwise millions of rows would not
 * be removed before the next compaction is due.
 */
const LONG_PASS_BATCHES = 500;

export interface RemovalPassOptions {
  readonly span: HashSpan;
  readonly kept: KeptRows;
  /** The rows that need not be read, by ascending revision. */
  readonly intactRuns: readonly IntactRun[];
  /** Rows scanned between two pauses. */
  readonly batchLimit: number;
  /** The size of bucket `key`. */
  readonly rowBytes: number;
  /** Whether the pass must take no long pauses. Checked before each. */
  readonly isUrgent: () => boolean;
  /** Checked once per turn. The pass stops if it returns false. */
  readonly shouldContinue: () => boolean;
  /** Called when the pass begins to wait for disk space, and when it resumes. */
  readonly onStall: (isStalled: boolean) => void;
  /** Called for each deleted row, with the size of its key and value. */
  readonly removed: (bytes: number) => void;
}

export class RemovalPass {
  /** The last revision scanned. */
  reached = 0;
  /** The rows that the pass has kept. Complete once it has finished. */
  readonly stretches: Stretches;
  readonly #options: RemovalPassOptions;
  readonly #ports: StorePorts;
  readonly #kept: KeptRows;
  readonly #hash: KvHash;
  #rows = 0;
  #rowsUntilPause: number;
  #hasLiveRow = false;
  /** Bytes scanned since the last long pause, and the applied index when that pause started. */
  #sinceLongPause: { bytes: number; readonly appliedIndex: number };

  /** All rows up to the span's revision, which is the compact revision, must be on disk. */
  constructor(options: RemovalPassOptions, ports: StorePorts) {
    this.#options = options;
    this.#ports = ports;
    this.#kept = options.kept;
    this.#hash = new KvHash(options.span);
    const { batchLimit, rowBytes } = options;
    const rows = ports.index.heldRevisions;
    this.stretches = new Stretches({ rowBytes, rows, stretchRowsMin: batchLimit });
    this.#rowsUntilPause = batchLimit;
    this.#sinceLongPause = { bytes: 0, appliedIndex: ports.buffer.appliedIndex };
  }

  /** The hash of the rows as they were before the pass. Final once the pass has finished. */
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

  /** Resolves to false if the pass was stopped early. Its deletes so far are not undone. */
  async run(): Promise<boolean> {
    let next = 0;
    for (const run of this.#options.intactRuns) {
      if (!(await this.#scan(next, run.from)) || !(await this.#skip(run))) return false;
      next = run.to;
    }
    return this.#scan(next, this.#options.span.revision + 1);
  }

  async #skip({ stretches }: IntactRun): Promise<boolean> {
    for (const [at, stretch] of stretches.entries()) {
      if (at % STRETCHES_PER_TURN === 0) await this.#ports.yieldTurn();
      if (!this.#options.shouldContinue()) return false;
      this.#hash.addLive(stretch);
      this.#hasLiveRow = true;
      this.reached = stretch.last;
      this.stretches.addStretch(stretch);
    }
    return true;
  }

  /** Reads the rows with main revisions in [start, end). */
  async #scan(start: Revision, end: Revision): Promise<boolean> {
    const to = revisionKey(end, 0);
    for (let from = revisionKey(start, 0); ;) {
      if (!(await this.#hasAmpleSpace())) await this.#waitForSpace();
      if (!this.#options.shouldContinue()) return false;
      const pausing = this.#isLongPass ? this.#ports.compactionPause() : undefined;
      const last = await this.#batch(from, to);
      if (!this.#options.shouldContinue()) return false;
      if (last === undefined) return true;
      await (pausing ?? this.#pause());
      this.#rowsUntilPause = this.#options.batchLimit;
      from = keySuccessor(last);
    }
  }

  get #isLongPass(): boolean {
    return this.#rows >= LONG_PASS_BATCHES * this.#options.batchLimit;
  }

  get #needsLongPause(): boolean {
    if (this.#isLongPass) return false;
    const { bytes, appliedIndex } = this.#sinceLongPause;
    if (bytes < Math.max(LONG_PAUSE_BYTES_MIN, this.#options.rowBytes / LONG_PAUSES_MAX))
      return false;
    return this.#ports.buffer.appliedIndex > appliedIndex && !this.#options.isUrgent();
  }

  async #pause(): Promise<void> {
    const isLong = this.#needsLongPause;
    if (isLong) this.#sinceLongPause = { bytes: 0, appliedIndex: this.#ports.buffer.appliedIndex };
    for (
      let left = isLong ? LONG_PAUSE_FACTOR : 1;
      left > 0 && this.#options.shouldContinue();
      left--
    ) {
      await this.#ports.compactionPause();
    }
  }

  /**
   * Whether the disk has space for one more slice of deletes, in addition to the unflushed ones.
   */
  #hasAmpleSpace(): Promise<boolean> {
    const { backend, buffer } = this.#ports;
    return backend.hasSpaceToRemove(buffer.unflushedOperations + SCAN_ROWS);
  }

  /**
   * Resolves when the disk has space for one slice of deletes. They share a batch with applied
   * entries, so a failed write would be fatal to the member.
   */
  async #waitForSpace(): Promise<void> {
    const { backend, buffer } = this.#ports;
    const { shouldContinue, onStall } = this.#options;
    await buffer.flush();
    if (await backend.hasSpaceToRemove(SCAN_ROWS)) return;
    onStall(true);
    while (shouldContinue() && !(await backend.hasSpaceToRemove(SCAN_ROWS)))
      await this.#ports.compactionPause();
    if (shouldContinue()) onStall(false);
  }

  /** Processes the next batch of rows. Returns its last key, or undefined at the end. */
  async #batch(from: Uint8Array, to: Uint8Array): Promise<Uint8Array | undefined> {
    const { backend, buffer } = this.#ports;
    const { shouldContinue } = this.#options;
    let last: Uint8Array | undefined;
    const cursor = backend.scan({ bucket: Bucket.key, from, to, isTransient: true });
    try {
      while (this.#rowsUntilPause > 0) {
        const rows = await cursor.next(Math.min(this.#rowsUntilPause, SCAN_ROWS));
        if (rows.length === 0) return undefined;
        await this.#ports.yieldTurn();
        if (!shouldContinue()) return undefined;
        this.#ports.compactionObserver.slice('rows', () => {
          for (const row of rows) this.#processRow(row);
        });
        this.#rowsUntilPause -= rows.length;
        last = copyBytes((rows.at(-1) as BackendRow).key);
        // Nothing else flushes between two entries: without this a large compaction on an idle
        // member would pile up its removals.
        if (buffer.isFull) await buffer.flush();
        if (this.#rowsUntilPause === 0 || this.#needsLongPause) break;
        // Close the cursor before waiting: an open cursor prevents space from being freed.
        if (!(await this.#hasAmpleSpace())) break;
      }
    } finally {
      await cursor.close();
    }
    return last;
  }

  #processRow({ key: rowKey, value }: BackendRow): void {
    const { main, sub, tombstone } = readRevisionKey(rowKey);
    const row = { main, sub, tombstone, rowKey, value };
    this.reached = main;
    this.#rows++;
    this.#sinceLongPause.bytes += value.length;
    const isKept = this.#kept.isKept(row);
    this.#hash.add(row, () => isKept);
    if (isKept && !tombstone) this.#hasLiveRow = true;
    if (isKept) {
      this.stretches.addRow(row);
      return;
    }
    this.#ports.buffer.removeRevision(row);
    this.#options.removed(rowKey.length + value.length);
  }
}
