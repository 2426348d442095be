/**
 * Packs the rows of one bucket into chunks, which are stored in row files. LevelDB maps the first
 * key of each chunk to its address. So rows that are written in key order, as MVCC history is, are
 * written once, without the write amplification of LevelDB's compactions.
 */

import { assert, defined } from '../../../base/assert.ts';
import { compareBytes, EMPTY_BYTES } from '../../../base/bytes.ts';
import {
  type Backend,
  type BackendBatch,
  BackendError,
  type Bucket,
  type GarbageScope,
  type VisitRow,
} from '../../../base/ports/backend.ts';
import { SerialQueue } from '../../../base/serial-queue.ts';
import type { BackendMeters } from '../../../member/meters/disk-meters.ts';
import { crc32 } from '../../platform/hardware-crc.ts';
import type { BackendSpace } from '../backend-space.ts';
import type { LevelBackend } from '../level-backend.ts';
import type { RowVisitor } from '../level-files/table-rows.ts';
import type { SharedStore } from '../shared-store.ts';
import { rowsOf, valueIn } from './chunk.ts';
import { addressBytes, type ChunkAddress, readAddress } from './chunk-address.ts';
import { type Page, PagePool } from './chunk-builder.ts';
import type { ChunkDirectory, ChunkSpan } from './chunk-directory.ts';
import { ChunkUpdates } from './chunk-updates.ts';
import { GarbageCollector } from './garbage-collector.ts';
import { isReclaimError } from './reclaim-error.ts';
import { RowChanges } from './row-changes.ts';
import type { RowFiles } from './row-files.ts';
import type { VisitChunk } from './visit-chunks.ts';

/** How many of LevelDB's entries are read at once, when the store is opened. */
const ENTRIES_PER_READ = 1000;

/** LevelDB, or the simulator's model of it. */
export type EntryStore = Backend & SharedStore & Pick<LevelBackend, 'tryVisitAll' | 'verify'>;

export interface PackedRowsPorts {
  readonly bucket: Bucket;
  /** LevelDB, which stores the chunk addresses in `bucket`. */
  readonly entries: EntryStore;
  readonly files: RowFiles;
  readonly directory: ChunkDirectory;
  readonly space: BackendSpace;
  /** Replaces the garbage collector's default. */
  readonly stepBytes: number | undefined;
  /** The backend quota; Infinity if there is none. */
  readonly quotaBytes: () => number;
  /** Called with each chunk that was appended to a row file, as a view valid during the call. */
  readonly onAppended: (address: ChunkAddress, chunk: Uint8Array) => void;
  /** Measures commits. */
  readonly meters: BackendMeters;
}

export class PackedRows {
  readonly #ports: PackedRowsPorts;
  readonly #directory: ChunkDirectory;
  readonly #pool = new PagePool();
  readonly #collector: GarbageCollector;
  /** The highest row key, including uncommitted batches. */
  #lastKey: Uint8Array = EMPTY_BYTES;
  #isEmpty = true;
  /** The bytes of all new rows that were committed since the store was opened. */
  #addedBytes = 0;
  /** Commits and the garbage collector's steps must not overlap. */
  readonly #writes = new SerialQueue();
  /**
   * Set from the start of a write until it succeeds. After a failure it stays set and blocks all
   * further writes, since the contents of the disk are unknown.
   */
  #isUnsettled = false;

  constructor(ports: PackedRowsPorts) {
    this.#ports = ports;
    this.#directory = ports.directory;
    this.#collector = new GarbageCollector({
      directory: ports.directory,
      files: ports.files,
      space: ports.space,
      stepBytes: ports.stepBytes,
      quotaBytes: ports.quotaBytes,
      runExclusive: (work) => this.#writes.run(work),
      write: async (fill) => {
        const updates = new ChunkUpdates(this.#directory, ports.files, this.#pool);
        await fill(updates);
        await this.#write(updates, undefined);
      },
    });
  }

  /** Reads all of LevelDB's entries. Rejects with BACKEND_CORRUPT when a row file is missing. */
  async load(): Promise<void> {
    const { entries, bucket, files } = this.#ports;
    const directory = this.#directory;
    await files.open();
    const add: RowVisitor = (key, value) => {
      const address = readAddress(value);
      directory.set(key, address);
      files.count(address);
    };
    if (!(await entries.tryVisitAll(bucket, add))) {
      directory.clear();
      files.discountAll();
      await this.#scanEntries(add);
    }
    files.retireEmpty();
    await this.#findLastKey();
  }

  /** See `Backend.reclaimedBytes`. */
  get reclaimedBytes(): number {
    return this.#addedBytes - this.#ports.files.sizeBytes;
  }

  /** An empty list of changes, to be filled by {@link put} and {@link remove}. */
  changes(): RowChanges {
    return new RowChanges(this.#pool);
  }

  put(changes: RowChanges, key: Uint8Array, value: Uint8Array): void {
    if (this.#isAfterLastKey(key)) {
      this.#setLastKey(key);
      changes.added.add({ key, value });
    } else changes.change({ key, value });
  }

  remove(changes: RowChanges, key: Uint8Array): void {
    if (!this.#isAfterLastKey(key)) changes.change({ key, value: undefined });
  }

  /** Commits the changes and `batch` atomically. */
  commit(changes: RowChanges, batch: BackendBatch): Promise<void> {
    return this.#writes.run(async () => {
      const { files, meters, space } = this.#ports;
      const { clock } = files.machine;
      const updates = new ChunkUpdates(this.#directory, files, this.#pool);
      const { added, others } = changes;
      const startMs = clock.monotonicMs();
      const mayCopy = others.length > 0 && (await this.#collector.copyCheck());
      const rows = mayCopy === false ? added : await updates.change(others, added, mayCopy);
      const mergedMs = clock.monotonicMs();
      const changedBytes = updates.bytes;
      updates.add(rows);
      const addedBytes = updates.bytes - changedBytes;
      const laidOutMs = clock.monotonicMs();
      await this.#collector.addStep(updates);
      await space.prepareWrite(updates.bytes);
      const movedMs = clock.monotonicMs();
      await this.#write(updates, batch);
      this.#addedBytes += addedBytes;
      const endMs = clock.monotonicMs();
      meters.rebalanceSeconds.observe((mergedMs - startMs + movedMs - laidOutMs) / 1000);
      meters.spillSeconds.observe((laidOutMs - mergedMs) / 1000);
      meters.writeSeconds.observe((endMs - movedMs) / 1000);
      meters.commitSeconds.observe((endMs - startMs) / 1000);
    });
  }

  /** Reclaims the disk space of the removed rows in `span`. */
  async compact(span: ChunkSpan, scope: GarbageScope): Promise<void> {
    await this.#writes.run(async () => this.#assertSettled());
    await this.#collector.collect(span, scope);
  }

  getSync(key: Uint8Array): Uint8Array | undefined {
    const address = this.#addressFor(key);
    return address && valueIn(this.#ports.files.readSync(address), key)?.slice();
  }

  /** See `Backend.visitRows`. */
  visit(keys: readonly Uint8Array[], visit: VisitRow, isUrgent: boolean): Promise<void> {
    const visitChunk: VisitChunk = (at, chunk) => {
      const value = valueIn(chunk, keys[at] as Uint8Array);
      if (value !== undefined) visit(at, value);
    };
    const addresses = keys.map((key) => this.#addressFor(key));
    return this.#ports.files.visit(addresses, visitChunk, isUrgent);
  }

  /** Resolves when the commits in flight have completed. */
  async settled(): Promise<void> {
    await this.#writes.settled();
  }

  checkInvariants(): void {
    const { directory, files } = this.#ports;
    directory.checkInvariants();
    const chunks: ChunkAddress[] = [];
    for (
      let number = directory.next(-1);
      number < directory.size;
      number = directory.next(number)
    ) {
      assert(
        !this.#isAfterLastKey(directory.keyAt(number)),
        'a chunk must not begin after the last key',
      );
      chunks.push(directory.addressAt(number));
    }
    files.checkInvariants(chunks);
  }

  /** The address of the chunk that can contain `key`. */
  #addressFor(key: Uint8Array): ChunkAddress | undefined {
    const number = this.#directory.floor(key);
    return number < 0 ? undefined : this.#directory.addressAt(number);
  }

  async #scanEntries(visit: RowVisitor): Promise<void> {
    const { entries, bucket } = this.#ports;
    const cursor = entries.scan({ bucket });
    let next = cursor.next(ENTRIES_PER_READ);
    try {
      for (let rows = await next; rows.length > 0; rows = await next) {
        next = cursor.next(ENTRIES_PER_READ);
        for (const { key, value } of rows) visit(key, value);
      }
    } finally {
      await Promise.allSettled([next]);
      await cursor.close();
    }
  }

  async #findLastKey(): Promise<void> {
    const { entries, bucket, files } = this.#ports;
    const cursor = entries.scan({ bucket, reverse: true });
    const [last] = await cursor.next(1);
    await cursor.close();
    if (last === undefined) return;
    const [chunk] = await files.read([readAddress(last.value)]);
    this.#setLastKey(
      defined(
        rowsOf(defined(chunk, 'the chunk must have been read')).at(-1),
        'a chunk must have rows',
      ).key,
    );
  }

  #isAfterLastKey(key: Uint8Array): boolean {
    return this.#isEmpty || compareBytes(key, this.#lastKey) > 0;
  }

  #setLastKey(key: Uint8Array): void {
    if (this.#lastKey.length !== key.length) this.#lastKey = new Uint8Array(key.length);
    this.#lastKey.set(key);
    this.#isEmpty = false;
  }

  #assertSettled(): void {
    if (this.#isUnsettled)
      throw new BackendError('BACKEND_IO', 'backend: an earlier write has failed');
  }

  /**
   * Writes the chunks, then their addresses, so LevelDB never references a chunk that is not on
   * disk. Without `applied`, the updates only move chunks, and a failed append is not fatal.
   */
  async #write(updates: ChunkUpdates, applied: BackendBatch | undefined): Promise<void> {
    const { bucket, files, entries } = this.#ports;
    this.#assertSettled();
    this.#isUnsettled = true;
    const { mark } = this.#directory;
    const optional = applied === undefined;
    const addresses = await this.#append(updates, optional).catch((error: unknown) => {
      if (optional && isReclaimError(error)) this.#isUnsettled = false;
      throw error;
    });
    const batch = applied ?? entries.batch();
    for (const [at, { key }] of updates.updates.entries()) {
      const address = addresses[at];
      if (address === undefined) batch.remove(bucket, key);
      else batch.put(bucket, key, addressBytes(address));
    }
    for (const { key, address } of updates.fragments) batch.put(bucket, key, addressBytes(address));
    const { drainedFile } = updates;
    await batch.commit();
    assert(
      this.#directory.hasOnlyGrown(mark) && this.#directory.size === mark.size,
      'commits must not overlap',
    );
    this.#isUnsettled = false;
    for (const [at, { key }] of updates.updates.entries()) {
      const address = addresses[at];
      if (address !== undefined) files.count(address);
      const previous = this.#directory.set(key, address);
      assert((previous ?? address) !== undefined, 'the chunk to remove must be in the directory');
      if (previous !== undefined) files.discount(previous);
    }
    for (const { key, address } of updates.fragments) {
      files.count(address);
      assert(
        this.#directory.set(key, address) === undefined,
        'a fragment must not replace a chunk',
      );
    }
    updates.release();
    files.retireEmpty();
    if (drainedFile !== undefined) files.truncate(drainedFile, this.#directory.endOf(drainedFile));
  }

  /** Appends the chunks to a row file. Returns each update's address; undefined for a removal. */
  async #append(
    { updates, pages }: ChunkUpdates,
    optional: boolean,
  ): Promise<(ChunkAddress | undefined)[]> {
    if (pages.length === 0) return updates.map(({ address }) => address);
    const { file, offset } = await this.#ports.files.append(
      pages.map(({ bytes, used }) => bytes.subarray(0, used)),
      { optional },
    );
    const offsets = new Map<Page, number>();
    let next = offset;
    for (const page of pages) {
      offsets.set(page, next);
      next += page.used;
    }
    return updates.map(({ page, start, end, address }) => {
      if (page === undefined) return address;
      const pageOffset = offsets.get(page);
      assert(pageOffset !== undefined, "a chunk's page must have been written");
      assert(
        start < end && end <= page.used,
        "a chunk must be a nonempty range of its page's used bytes",
      );
      const chunk = page.bytes.subarray(start, end);
      const written = { file, offset: pageOffset + start, length: end - start, crc: crc32(chunk) };
      this.#ports.onAppended(written, chunk);
      return written;
    });
  }
}
