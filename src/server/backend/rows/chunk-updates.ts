/** Collects what one commit does to the chunks: adds, replaces, splits, moves and removes them. */

import { assert } from '../../../base/assert.ts';
import { compareBytes, concatBytes, copyBytes } from '../../../base/bytes.ts';
import type { BackendRow } from '../../../base/ports/backend.ts';
import { crc32 } from '../../platform/hardware-crc.ts';
import { rowBytes, rowsOf } from './chunk.ts';
import type { ChunkAddress } from './chunk-address.ts';
import { CHUNK_BYTES, ChunkBuilder, type Page, type PagePool } from './chunk-builder.ts';
import type { ChunkDirectory, PlacedChunk } from './chunk-directory.ts';
import { nextTurn } from './machine.ts';
import { changedRows, type RowChange } from './row-changes.ts';
import type { RowFiles } from './row-files.ts';

/**
 * How many bytes of chunks are read at once, to change rows in them. To change so many takes less
 * than a millisecond, so that requests do not wait for it.
 */
const READ_BYTES_MAX = 512 * 1024;

/**
 * Puts `page.bytes[start, end)` in the place of the chunk that begins with `key`, if there is one.
 * Without a page that chunk shrinks to `address`, or is removed if there is none.
 */
export interface ChunkUpdate {
  readonly key: Uint8Array;
  readonly page: Page | undefined;
  readonly start: number;
  readonly end: number;
  readonly address?: ChunkAddress | undefined;
}

/** A chunk, and the changes of rows that belong into it. */
interface ChangedChunk {
  /** The chunk's number in the directory; the directory's size where there is no chunk yet. */
  readonly number: number;
  readonly changes: readonly RowChange[];
}

export class ChunkUpdates {
  readonly updates: ChunkUpdate[] = [];
  /** Chunks that splits have made of bytes which are on disk already, by ascending keys. */
  readonly fragments: PlacedChunk[] = [];
  /** The file whose last chunks move: it can be truncated after the commit. */
  drainedFile: number | undefined;
  readonly #directory: ChunkDirectory;
  readonly #files: RowFiles;
  readonly #pool: PagePool;
  readonly #builders: ChunkBuilder[] = [];
  /** Chunks that get another place, each as a page of its own. */
  readonly #moved: Page[] = [];

  constructor(directory: ChunkDirectory, files: RowFiles, pool: PagePool) {
    this.#directory = directory;
    this.#files = files;
    this.#pool = pool;
  }

  /** The pages with all new bytes, in the order in which they are to be written. */
  get pages(): readonly Page[] {
    return [...this.#moved, ...this.#builders.flatMap((builder) => builder.pages)];
  }

  /** Bytes that go to the row file. */
  get bytes(): number {
    return this.pages.reduce((sum, { used }) => sum + used, 0);
  }

  /** Gives the pages back, when they are written or given up. */
  release(): void {
    for (const builder of this.#builders) builder.release();
  }

  /** Adds the builder's chunks, whose keys must be above all others. */
  add(builder: ChunkBuilder): void {
    builder.endChunk();
    this.#builders.push(builder);
    // Not by a spread: a large transaction has more chunks than a call can have arguments.
    for (const chunk of builder.chunks) this.updates.push(chunk);
  }

  /** Copies the chunks, whose numbers ascend, to the last file. Joins small neighbours. */
  async move(numbers: readonly number[]): Promise<void> {
    const directory = this.#directory;
    const { mark } = directory;
    const chunks = await this.#files.readEach(numbers.map((number) => directory.addressAt(number)));
    assert(directory.hasOnlyGrown(mark), 'chunks keep their numbers while they move');
    const groups: { key: Uint8Array; parts: Uint8Array[]; bytes: number; next: number }[] = [];
    for (const [at, number] of numbers.entries()) {
      const [key, chunk] = [directory.keyAt(number), chunks[at] as Uint8Array];
      assert(number > (numbers[at - 1] ?? -1), 'chunks move in key order, each once');
      let group = groups.at(-1);
      if (group?.next === number && group.bytes + chunk.length <= CHUNK_BYTES) {
        this.updates.push({ key, page: undefined, start: 0, end: 0 });
      } else {
        group = { key, parts: [], bytes: 0, next: 0 };
        groups.push(group);
      }
      group.parts.push(chunk);
      group.bytes += chunk.length;
      group.next = directory.next(number);
    }
    for (const { key, parts, bytes } of groups) {
      const page = {
        bytes: parts.length > 1 ? concatBytes(parts) : (parts[0] as Uint8Array),
        used: bytes,
      };
      this.#moved.push(page);
      this.updates.push({ key, page, start: 0, end: bytes });
    }
  }

  /**
   * Changes rows in the chunks that are there, and in those of `added`, which are not yet. The keys
   * of `changes` must ascend. Returns the builder that is to be added then: `added`, or a new one.
   *
   * A chunk that only loses rows is split in place unless `mayCopy` allows to write so many bytes.
   */
  async change(
    changes: readonly RowChange[],
    added: ChunkBuilder,
    mayCopy: (bytes: number) => boolean,
  ): Promise<ChunkBuilder> {
    added.endChunk();
    const firstAdded = added.chunks[0]?.key;
    const split =
      firstAdded === undefined
        ? changes.length
        : changes.findIndex(({ key }) => compareBytes(key, firstAdded) >= 0);
    const below = split < 0 ? changes : changes.slice(0, split);
    const targets = this.#targetsOf(below);
    const builder = new ChunkBuilder(this.#pool);
    const splits = !mayCopy(
      targets.reduce((sum, one) => sum + (this.#addressOf(one)?.length ?? 0), 0),
    );
    for (let at = 0; at < targets.length; ) {
      const end = this.#endOfRead(targets, at);
      await this.#changeSome(targets.slice(at, end), builder, splits);
      at = end;
    }
    this.#builders.push(builder);
    return below.length === changes.length ? added : this.#rebuilt(added, changes.slice(split));
  }

  /** Groups the changes, whose keys ascend, by the chunks that they belong into. */
  #targetsOf(changes: readonly RowChange[]): ChangedChunk[] {
    const directory = this.#directory;
    const targets: ChangedChunk[] = [];
    for (let at = 0; at < changes.length; ) {
      const first = changes[at] as RowChange;
      const floor = directory.floor(first.key);
      // A row below all chunks goes into the first one.
      const number = floor < 0 ? directory.next(floor) : floor;
      const next = directory.next(number);
      const limit = next < directory.size ? directory.keyAt(next) : undefined;
      let end = at + 1;
      while (end < changes.length && isBelow((changes[end] as RowChange).key, limit)) end++;
      targets.push({ number, changes: changes.slice(at, end) });
      at = end;
    }
    return targets;
  }

  /** The end of the chunks from `start` on that are read at once. */
  #endOfRead(targets: readonly ChangedChunk[], start: number): number {
    let bytes = 0;
    let end = start;
    while (end < targets.length && bytes < READ_BYTES_MAX) {
      bytes += this.#addressOf(targets[end] as ChangedChunk)?.length ?? 0;
      end++;
    }
    return end;
  }

  #addressOf({ number }: ChangedChunk): ChunkAddress | undefined {
    return number < this.#directory.size ? this.#directory.addressAt(number) : undefined;
  }

  async #changeSome(
    targets: readonly ChangedChunk[],
    builder: ChunkBuilder,
    splits: boolean,
  ): Promise<void> {
    const files = this.#files;
    let at = 0;
    // A compaction has just scanned these chunks. From the page cache, a synchronous read costs far
    // less than one in the thread pool.
    for (; at < targets.length && files.pace.mayBlock(files.machine.clock.monotonicMs()); at++) {
      const target = targets[at] as ChangedChunk;
      const address = this.#addressOf(target);
      this.#changeChunk(target, address && files.readSync(address), builder, splits);
    }
    if (at === targets.length) return nextTurn(files.machine);
    const rest = targets.slice(at);
    const buffer = files.buffers.take();
    const addresses = rest.map((target) => this.#addressOf(target));
    const chunks = await files.readEach(addresses, buffer);
    for (const [i, target] of rest.entries()) this.#changeChunk(target, chunks[i], builder, splits);
    files.buffers.giveBack(buffer);
  }

  /** Keeps no view of `chunk`. */
  #changeChunk(
    { number, changes }: ChangedChunk,
    chunk: Uint8Array | undefined,
    builder: ChunkBuilder,
    splits: boolean,
  ): void {
    const rows = changedRows(chunk === undefined ? [] : rowsOf(chunk), changes);
    if (rows === undefined) return;
    const onlyRemoves = changes.every(({ value }) => value === undefined);
    if (splits && onlyRemoves && chunk !== undefined) this.#split(number, chunk, rows);
    else this.#replace(number, rows, builder);
  }

  /**
   * Makes a chunk of each extent of `kept`, which are rows of `chunk` as views of it. Nothing is
   * written to a row file, at the price of more chunks until they move.
   */
  #split(number: number, chunk: Uint8Array, kept: readonly BackendRow[]): void {
    const extents: { key: Uint8Array; start: number; end: number }[] = [];
    for (const { key, value } of kept) {
      const end = value.byteOffset + value.length - chunk.byteOffset;
      const start = end - rowBytes(key, value);
      assert(start >= 0 && end <= chunk.length, 'a split keeps only rows of its own chunk');
      const last = extents.at(-1);
      if (last?.end === start) last.end = end;
      else extents.push({ key, start, end });
    }
    const { file, offset } = this.#directory.addressAt(number);
    const [first, ...others] = extents.map(({ key, start, end }) => {
      const crc = crc32(chunk.subarray(start, end));
      const address = { file, offset: offset + start, length: end - start, crc };
      return { key: copyBytes(key), address };
    });
    const key = this.#directory.keyAt(number);
    this.updates.push({ key, page: undefined, start: 0, end: 0, address: first?.address });
    this.fragments.push(...others);
  }

  /** Replaces the chunk with that number, if there is one, by one or more with these rows. */
  #replace(number: number, rows: readonly BackendRow[], builder: ChunkBuilder): void {
    const before = builder.chunks.length;
    for (const row of rows) builder.add(row);
    builder.endChunk();
    const made = builder.chunks.slice(before);
    const isThere = number < this.#directory.size;
    const former = isThere ? this.#directory.keyAt(number) : undefined;
    if (former !== undefined) {
      const [first] = made;
      // A chunk keeps its key when its first row goes, and so its place in the directory.
      if (first !== undefined && compareBytes(former, first.key) <= 0) {
        made[0] = { ...first, key: former };
      } else {
        this.updates.push({ key: former, page: undefined, start: 0, end: 0 });
      }
    }
    this.updates.push(...made);
  }

  /** Changes rows that the same batch has added: repacks all of its rows. */
  #rebuilt(added: ChunkBuilder, changes: readonly RowChange[]): ChunkBuilder {
    const rows = added.chunks.flatMap(({ page, start, end }) =>
      rowsOf(page.bytes.subarray(start, end)),
    );
    const builder = new ChunkBuilder(this.#pool);
    for (const row of changedRows(rows, changes) ?? rows) builder.add(row);
    assert(!this.#builders.includes(added), 'what is changed is not added yet');
    return builder;
  }
}

function isBelow(key: Uint8Array, limit: Uint8Array | undefined): boolean {
  return limit === undefined || compareBytes(key, limit) < 0;
}
