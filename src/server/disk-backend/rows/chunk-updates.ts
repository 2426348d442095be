/** Collects the chunks that one commit adds, replaces, splits, moves and removes. */

import { assert } from '../../../base/assert.ts';
import { compareBytes, concatBytes, copyBytes } from '../../../base/bytes.ts';
import type { BackendRow } from '../../../base/ports/backend.ts';
import { crc32 } from '../../platform/hardware-crc.ts';
import { rowBytes, rowsOf } from './chunk.ts';
import type { ChunkAddress } from './chunk-address.ts';
import { CHUNK_BYTES, ChunkBuilder, type Page, type PagePool } from './chunk-builder.ts';
import type { ChunkDirectory, PlacedChunk } from './chunk-directory.ts';
import { READ_BUFFER_BYTES } from './extent-reader.ts';
import { changedRows, type RowChange } from './row-changes.ts';
import type { RowFiles } from './row-files.ts';

/**
 * The bytes of chunks that are read and rewritten in one step. A step takes less than a
 * millisecond, so it does not delay requests.
 */
const READ_BYTES_MAX = 512 * 1024;

/**
 * Adds or replaces the chunk that begins with `key`, with the bytes `page.bytes[start, end)`.
 * Without a page, the chunk shrinks to `address`; without an address either, it is removed.
 */
export interface ChunkUpdate {
  readonly key: Uint8Array;
  readonly page: Page | undefined;
  readonly start: number;
  readonly end: number;
  readonly address?: ChunkAddress | undefined;
}

/** A chunk, and the row changes that fall in its key range. */
interface ChangedChunk {
  /** The chunk's number in the directory, or `directory.size` if there is no chunk yet. */
  readonly number: number;
  readonly changes: readonly RowChange[];
}

export class ChunkUpdates {
  readonly updates: ChunkUpdate[] = [];
  /** New chunks from in-place splits, in key order. Their bytes are already on disk. */
  readonly fragments: PlacedChunk[] = [];
  /** The numbers of the chunks that {@link change} has covered. They must not also move. */
  readonly changed: Set<number> = new Set();
  /** The file whose last chunks move: it can be truncated after the commit. */
  drainedFile: number | undefined;
  readonly #directory: ChunkDirectory;
  readonly #files: RowFiles;
  readonly #pool: PagePool;
  readonly #builders: ChunkBuilder[] = [];
  /** The chunks that are being moved, one page each. */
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

  /** Returns the pages to the pool, after they were written or discarded. */
  release(): void {
    for (const builder of this.#builders) builder.release();
  }

  /** Adds the builder's chunks, whose keys must be greater than all existing keys. */
  add(builder: ChunkBuilder): void {
    builder.endChunk();
    this.#builders.push(builder);
    // No spread: a large transaction has more chunks than a call can have arguments.
    for (const chunk of builder.chunks) this.updates.push(chunk);
  }

  /** Copies the chunks, whose numbers ascend, to the last file. Joins small neighbours. */
  async move(numbers: readonly number[]): Promise<void> {
    const directory = this.#directory;
    const { mark } = directory;
    const chunks = await this.#files.read(numbers.map((number) => directory.addressAt(number)));
    assert(directory.hasOnlyGrown(mark), 'chunks must keep their numbers while they move');
    const groups: { key: Uint8Array; parts: Uint8Array[]; bytes: number; next: number }[] = [];
    for (const [at, number] of numbers.entries()) {
      const [key, chunk] = [directory.keyAt(number), chunks[at] as Uint8Array];
      assert(number > (numbers[at - 1] ?? -1), 'chunks must move in key order, each once');
      assert(!this.changed.has(number), 'a chunk must not both change and move');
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
   * Applies `changes`, which must be in key order, to the stored chunks and to the unwritten chunks
   * of `added`. Returns the builder to pass to {@link add}: `added`, or its replacement.
   *
   * A chunk that only loses rows is split in place, unless `mayCopy` permits rewriting the chunks.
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
    for (const { number } of targets) this.changed.add(number);
    const builder = new ChunkBuilder(this.#pool);
    const splits = !mayCopy(
      targets.reduce((sum, one) => sum + (this.#addressOf(one)?.length ?? 0), 0),
    );
    for (let at = 0; at < targets.length;) {
      const end = this.#endOfRead(targets, at);
      await this.#changeChunks(targets.slice(at, end), builder, splits);
      at = end;
    }
    this.#builders.push(builder);
    return below.length === changes.length ? added : this.#repack(added, changes.slice(split));
  }

  /** Groups the changes, which are in key order, by chunk. */
  #targetsOf(changes: readonly RowChange[]): ChangedChunk[] {
    const directory = this.#directory;
    const targets: ChangedChunk[] = [];
    for (let at = 0; at < changes.length;) {
      const first = changes[at] as RowChange;
      const floor = directory.floor(first.key);
      // A row that sorts before all chunks goes into the first one.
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

  /** The exclusive end index of the targets that one read covers, beginning at `start`. */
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

  async #changeChunks(
    targets: readonly ChangedChunk[],
    builder: ChunkBuilder,
    splits: boolean,
  ): Promise<void> {
    const files = this.#files;
    const buffer = files.buffers.take(READ_BUFFER_BYTES);
    // A target lacks an address only while there is no chunk at all.
    const chunks = await files.read(
      targets.flatMap((one) => this.#addressOf(one) ?? []),
      buffer,
    );
    for (const [i, target] of targets.entries())
      this.#changeChunk(target, chunks[i], builder, splits);
    files.buffers.release(buffer);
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
   * Splits a chunk in place: each contiguous extent of the `kept` rows, which are views of `chunk`,
   * becomes a chunk. This writes nothing to a row file, but leaves more chunks until they are
   * moved.
   */
  #split(number: number, chunk: Uint8Array, kept: readonly BackendRow[]): void {
    const extents: { key: Uint8Array; start: number; end: number }[] = [];
    for (const { key, value } of kept) {
      const end = value.byteOffset + value.length - chunk.byteOffset;
      const start = end - rowBytes(key, value);
      assert(
        start >= 0 && end <= chunk.length,
        'a fragment must be within the chunk that is split',
      );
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
    const newChunks = builder.chunks.slice(before);
    const exists = number < this.#directory.size;
    const oldKey = exists ? this.#directory.keyAt(number) : undefined;
    if (oldKey !== undefined) {
      const [first] = newChunks;
      // A chunk keeps its key, and so its directory entry, even if its first row is removed.
      if (first !== undefined && compareBytes(oldKey, first.key) <= 0) {
        newChunks[0] = { ...first, key: oldKey };
      } else {
        this.updates.push({ key: oldKey, page: undefined, start: 0, end: 0 });
      }
    }
    this.updates.push(...newChunks);
  }

  /** Changes rows that the same batch has added: repacks all of its rows. */
  #repack(added: ChunkBuilder, changes: readonly RowChange[]): ChunkBuilder {
    const rows = added.chunks.flatMap(({ page, start, end }) =>
      rowsOf(page.bytes.subarray(start, end)),
    );
    const builder = new ChunkBuilder(this.#pool);
    for (const row of changedRows(rows, changes) ?? rows) builder.add(row);
    assert(!this.#builders.includes(added), 'a builder must be repacked before it is added');
    return builder;
  }
}

function isBelow(key: Uint8Array, limit: Uint8Array | undefined): boolean {
  return limit === undefined || compareBytes(key, limit) < 0;
}
