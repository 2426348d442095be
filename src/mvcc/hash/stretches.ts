/**
 * Checksums of the rows that a compaction has kept, in _stretches_ of consecutive revisions. The next
 * compaction, and a HashKV, add a stretch to their hash without reading it, unless one of its rows is superseded.
 *
 * Stretches are kept in memory only, so the first compaction of a store reads all rows.
 */
import { combineCrc32c, RunningCrc32c } from '../../base/crc32c.ts';
import type { Revision } from '../../base/ids.ts';
import type { Steps } from '../../base/steps.ts';
import type { KeyRow, RowsSum } from './kv-hash.ts';
import type { KnownRows } from './span-scan.ts';

/** Skipping fewer bytes saves less than it costs to start another scan after them. */
const STRETCH_BYTES_MIN = 128 * 1024;
/** In a large store, stretches grow, so that their number stays at a small multiple of this. */
const STRETCHES_PER_STORE = 32_768;

/** About a millisecond of work. */
export const STRETCHES_PER_TURN = 512;

/** All rows with main revisions from `first` to `last`. */
export interface Stretch extends RowsSum {
  readonly first: Revision;
  last: Revision;
  rows: number;
  /** Whether the next compaction removes one of the rows. */
  hasGarbage: boolean;
}

/** Consecutive stretches without garbage, and so all rows with main revisions in [from, to). */
export interface IntactRun {
  readonly from: Revision;
  readonly to: Revision;
  readonly stretches: readonly Stretch[];
}

export interface StretchOptions {
  /** The size of bucket `key`. */
  readonly rowBytes: number;
  readonly rows: number;
  /** The minimum row count at which a stretch is complete even if it has few bytes. */
  readonly stretchRowsMin: number;
}

export class Stretches {
  readonly #bytesMin: number;
  readonly #rowsMin: number;
  /** By ascending revision. */
  readonly #stretches: Stretch[] = [];
  /** The CRC of the last stretch, whose own field is not up to date before it is closed. */
  readonly #crc = new RunningCrc32c();
  /** The CRC of all stretches but the last. Combining them at the end would take too long for one turn. */
  #crcBeforeLast = 0;

  constructor({ rowBytes, rows, stretchRowsMin }: StretchOptions) {
    this.#bytesMin = Math.max(STRETCH_BYTES_MIN, rowBytes / STRETCHES_PER_STORE);
    this.#rowsMin = Math.max(stretchRowsMin, rows / STRETCHES_PER_STORE);
  }

  /** Call in order for each row that a compaction keeps, or {@link addStretch} in its place. */
  addRow(row: KeyRow): void {
    const { main } = row;
    let open = this.#stretches.at(-1);
    if (open === undefined || (open.last < main && this.#isFull(open.bytes, open.rows))) {
      open = { first: main, last: main, crc: 0, bytes: 0, rows: 0, hasGarbage: false };
      this.#push(open);
    }
    open.last = main;
    this.#crc.add(row.rowKey);
    this.#crc.add(row.value);
    open.bytes += row.rowKey.length + row.value.length;
    open.rows++;
    // The next compaction removes every tombstone, also one that the index no longer has.
    if (row.tombstone) open.hasGarbage = true;
  }

  /** Reuses a stretch without garbage from the previous compaction. Merges short neighbours. */
  addStretch(stretch: Stretch): void {
    const open = this.#stretches.at(-1);
    if (open === undefined || this.#isFull(open.bytes + stretch.bytes, open.rows + stretch.rows)) {
      this.#push(stretch);
      return;
    }
    open.last = stretch.last;
    this.#crc.combine(stretch.crc, stretch.bytes);
    open.bytes += stretch.bytes;
    open.rows += stretch.rows;
  }

  #closeLast(): void {
    const last = this.#stretches.at(-1);
    if (last !== undefined) last.crc = this.#crc.digest();
  }

  #push(stretch: Stretch): void {
    // Also closes the last stretch.
    this.#crcBeforeLast = this.checksum();
    this.#stretches.push(stretch);
    this.#crc.restart(stretch.crc);
  }

  /** Call for each revision that the next compaction removes from the index. */
  markRemoved(main: Revision): void {
    const stretch = this.stretchOf(main);
    if (stretch !== undefined) stretch.hasGarbage = true;
  }

  /** The stretch that has the rows of `main`, if any has. */
  stretchOf(main: Revision): Stretch | undefined {
    const stretches = this.#stretches;
    if (main > (stretches.at(-1)?.last ?? -1)) return undefined;
    let low = 0;
    for (let high = stretches.length - 1; low < high;) {
      const middle = (low + high) >>> 1;
      if ((stretches[middle] as Stretch).last < main) low = middle + 1;
      else high = middle;
    }
    return stretches[low];
  }

  /** The CRC of all rows, wherever the stretches begin. */
  checksum(): number {
    this.#closeLast();
    const last = this.#stretches.at(-1);
    return last === undefined ? 0 : combineCrc32c(this.#crcBeforeLast, last.crc, last.bytes);
  }

  /** The sums of the {@link intactRuns}. Unlike those, they stay valid during the next compaction. */
  *sumIntactRuns(excluded: ReadonlySet<Stretch | undefined>): Steps<KnownRows[]> {
    const sums: KnownRows[] = [];
    let count = 0;
    for (const { from, to, stretches } of this.intactRuns(excluded)) {
      const sum = { from, to, crc: 0, bytes: 0 };
      for (const { crc, bytes } of stretches) {
        sum.crc = combineCrc32c(sum.crc, crc, bytes);
        sum.bytes += bytes;
        if (++count % STRETCHES_PER_TURN === 0) yield;
      }
      sums.push(sum);
    }
    return sums;
  }

  /** The runs that are worth skipping, by ascending revision. */
  intactRuns(excluded?: ReadonlySet<Stretch | undefined>): IntactRun[] {
    this.#closeLast();
    const all = this.#stretches;
    const runs: IntactRun[] = [];
    for (let start = 0; start < all.length;) {
      let [end, bytes, rows] = [start, 0, 0];
      for (let next = all[end]; next?.hasGarbage === false; next = all[++end]) {
        if (excluded?.has(next) === true) break;
        bytes += next.bytes;
        rows += next.rows;
      }
      if (this.#isFull(bytes, rows)) {
        const [from, to] = [(all[start] as Stretch).first, (all[end - 1] as Stretch).last + 1];
        runs.push({ from, to, stretches: all.slice(start, end) });
      }
      start = end + 1;
    }
    return runs;
  }

  #isFull(bytes: number, rows: number): boolean {
    return bytes >= this.#bytesMin || rows >= this.#rowsMin;
  }
}
