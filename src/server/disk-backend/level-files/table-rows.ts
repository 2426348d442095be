/**
 * Reads rows directly from LevelDB's tables. LevelDB's iterator allocates two buffers outside the
 * heap for each row, which takes several times as long as everything that is done here.
 *
 * Rows that are still in LevelDB's log are not seen. There are none right after it has opened.
 */
import { type FileHandle, open } from 'node:fs/promises';
import { setImmediate as nextTurn } from 'node:timers/promises';
import { compareBytes, EMPTY_BYTES, readU32Le } from '../../../base/bytes.ts';
import { BackendError } from '../../../base/ports/backend.ts';
import { BlockEntries } from './block-entries.ts';
import { currentManifest, type Table, tablePath } from './manifest.ts';
import { type Block, blockContents, dataBlocks, tableFault } from './table.ts';

/** A key in a table ends with its type (1) and its sequence number (7), little-endian. */
const KEY_SUFFIX_BYTES = 8;
const TYPE_PUT = 1;
/** The entries to merge before yielding to the event loop: a few milliseconds of work. */
const ENTRIES_PER_TURN = 8192;

/** The arguments are valid only during the call. */
export type RowVisitor = (key: Uint8Array, value: Uint8Array) => void;

/**
 * Visits the rows whose keys begin with the byte `prefix`, in order. Rejects if a table is corrupt,
 * or has just been removed by a merge.
 */
export async function visitTableRows(
  directory: string,
  prefix: number,
  visit: RowVisitor,
): Promise<void> {
  const tables = [...((await currentManifest(directory))?.tables.values() ?? [])]
    .filter(({ smallest, largest }) => (smallest[0] ?? 0) <= prefix && prefix <= (largest[0] ?? 0))
    .sort((a, b) => compareBytes(a.smallest, b.smallest));
  // The tables of level 0 may overlap; those of any other level follow one another.
  const runs = new Map<number, FileHandle[]>();
  const runOf = ({ level, number }: Table): number => (level === 0 ? -number : level);
  try {
    // Open all tables up front, since a concurrent LevelDB compaction may remove them.
    for (const table of tables) {
      const file = await open(tablePath(directory, table.number));
      runs.getOrInsert(runOf(table), []).push(file);
    }
    await merge(
      [...runs.values()].map((files) => new SortedRun(files, prefix)),
      visit,
    );
  } finally {
    await Promise.all([...runs.values()].flat().map((file) => file.close()));
  }
}

/** Merges the runs in key order. For each key the newest entry wins, which may be a deletion. */
async function merge(all: readonly SortedRun[], visit: RowVisitor): Promise<void> {
  const runs: SortedRun[] = [];
  for (const run of all) if (await run.nextTable()) runs.push(run);
  let key = EMPTY_BYTES;
  for (let entries = 1; runs.length > 0; entries++) {
    const run = runs.reduce((first, other) => (other.isBefore(first) ? other : first));
    if (!run.hasKey(key)) {
      key = run.copyKey(key);
      if (run.isPut) visit(key, run.value);
    }
    if (!run.next() && !(await run.nextTable())) runs.splice(runs.indexOf(run), 1);
    if (entries % ENTRIES_PER_TURN === 0) await nextTurn();
  }
}

/** Iterates over the entries with a prefix in non-overlapping tables, loading one at a time. */
class SortedRun {
  readonly #files: FileHandle[];
  readonly #prefix: number;
  readonly #entries = new BlockEntries();
  #table: Uint8Array = EMPTY_BYTES;
  /** The unread blocks of the current table, in reverse order. */
  #blocks: Block[] = [];

  constructor(files: readonly FileHandle[], prefix: number) {
    this.#files = [...files];
    this.#prefix = prefix;
  }

  get isPut(): boolean {
    return this.#entries.key[this.#keyLength] === TYPE_PUT;
  }

  get value(): Uint8Array {
    return this.#entries.value;
  }

  /** Moves to the next entry of the current table; false at its end. */
  next(): boolean {
    const entries = this.#entries;
    for (;;) {
      while (entries.next()) if (entries.key[0] === this.#prefix) return true;
      const block = this.#blocks.pop();
      if (block === undefined) return false;
      entries.start(blockContents(this.#table, block));
    }
  }

  /** Moves to the first entry of the next table that has one; false if none has. */
  async nextTable(): Promise<boolean> {
    for (let file = this.#files.shift(); file !== undefined; file = this.#files.shift()) {
      const { buffer, byteOffset, length } = await file.readFile();
      this.#table = new Uint8Array(buffer, byteOffset, length);
      const fault = tableFault(this.#table);
      if (fault !== undefined) throw new BackendError('BACKEND_CORRUPT', fault);
      this.#blocks = dataBlocks(this.#table).reverse();
      if (this.next()) return true;
    }
    return false;
  }

  /** LevelDB's order: by key, then the newest first. */
  isBefore(other: SortedRun): boolean {
    const order = this.#compareKey(other.#entries.key, other.#keyLength);
    return order === 0 ? this.#sequence > other.#sequence : order < 0;
  }

  hasKey(key: Uint8Array): boolean {
    return this.#compareKey(key, key.length) === 0;
  }

  /** Overwrites and returns `target` if that has the key's length. */
  copyKey(target: Uint8Array): Uint8Array {
    const { key } = this.#entries;
    const copy = target.length === this.#keyLength ? target : new Uint8Array(this.#keyLength);
    for (let i = 0; i < copy.length; i++) copy[i] = key[i] as number;
    return copy;
  }

  get #keyLength(): number {
    return this.#entries.keyLength - KEY_SUFFIX_BYTES;
  }

  get #sequence(): number {
    const { key } = this.#entries;
    const at = this.#keyLength;
    return readU32Le(key, at + 4) * 2 ** 24 + (readU32Le(key, at) >>> 8);
  }

  #compareKey(other: Uint8Array, otherLength: number): number {
    const { key } = this.#entries;
    const length = this.#keyLength;
    for (let i = 0, end = Math.min(length, otherLength); i < end; i++) {
      const difference = (key[i] as number) - (other[i] as number);
      if (difference !== 0) return difference;
    }
    return length - otherLength;
  }
}
