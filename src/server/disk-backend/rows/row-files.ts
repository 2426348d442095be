/**
 * The row files of a store (`1.rows`, `2.rows`, …), which hold the chunks. New chunks are appended
 * to the last file until it is full. A chunk is live as long as LevelDB has an entry for it. A file
 * without live chunks is removed, and a file that is being drained is truncated as it empties.
 */

import { join } from 'node:path';
import { assert, defined, InvariantError } from '../../../base/assert.ts';
import { BackendError } from '../../../base/ports/backend.ts';
import type { OpenMode } from '../../../base/ports/file-system.ts';
import { BufferPool } from '../../../base/spare-buffers.ts';
import { BackendMeters } from '../../../member/meters/disk-meters.ts';
import { crc32 } from '../../platform/hardware-crc.ts';
import type { ChunkAddress } from './chunk-address.ts';
import { readExtents } from './extent-reader.ts';
import type { Machine } from './machine.ts';
import { OpenReads } from './open-reads.ts';
import { ReadProgress } from './read-progress.ts';
import { reclaimError } from './reclaim-error.ts';
import { RowFile, throwBackendError } from './row-file.ts';
import { type VisitChunk, visitChunks } from './visit-chunks.ts';

const NAME = /^([1-9][0-9]{0,8})\.rows$/;
/** The size at which a new file is started. A file's last batch may exceed it. */
const FILE_BYTES = 64 * 1024 * 1024;
/** Garbage in the last file is not collected, so a file takes at most this share of the quota. */
const FILE_QUOTA_SHARE = 1 / 32;
const FILE_BYTES_MIN = 1024 * 1024;

export interface RowFilesOptions {
  readonly machine: Machine;
  readonly meters?: BackendMeters;
  /** Overrides {@link FILE_BYTES}. */
  readonly fileBytes?: number | undefined;
  /** The backend quota; Infinity if there is none. */
  readonly quotaBytes?: () => number;
  /** Called with the number of a file that is being removed. */
  readonly onRemove?: (number: number) => Promise<void>;
  /** Called with the number of a file from which a corrupt chunk was read. */
  readonly onCorrupt?: (number: number) => void;
}

/** A row file, and how much of it is in use. */
interface CountedFile {
  readonly number: number;
  readonly file: RowFile;
  /** Its size once pending removals and truncations are done, without an uncommitted append. */
  keptBytes: number;
  /** The bytes of its live chunks. The rest of the file is garbage. */
  liveBytes: number;
  /** The epoch since which it has no live chunk. It is removed once all earlier reads complete. */
  retiredAt: number | undefined;
  /** Pending truncations, by descending size. Each waits for the reads from before its epoch. */
  readonly cuts: { readonly sizeBytes: number; readonly epoch: number }[];
  /** Set by the first truncation. The file is then drained fully, so small files do not pile up. */
  isDraining: boolean;
}

export class RowFiles {
  readonly reads: OpenReads = new OpenReads(() => this.#free());
  readonly machine: Machine;
  readonly progress: ReadProgress = new ReadProgress();
  /** For brief reads. With a new buffer for each, a scan of 100 MB makes V8 collect its heap several times. */
  readonly buffers: BufferPool = new BufferPool();
  readonly #folder: string;
  readonly #options: RowFilesOptions;
  readonly #files = new Map<number, CountedFile>();
  readonly #corrupt = new Set<number>();
  /** The sums over all files. */
  readonly #total = { keptBytes: 0, liveBytes: 0 };
  /** The number of the last file; 0 while there is none, and in a thread that only reads. */
  #last = 0;
  /** Settles when the removals and truncations that have begun are done. */
  #freeing: Promise<void> = Promise.resolve();
  /** The last sync of appended pages. */
  #syncing: Promise<void> = Promise.resolve();
  #defersSyncs = false;
  readonly #meters: BackendMeters;

  constructor(folder: string, options: RowFilesOptions) {
    this.#folder = folder;
    this.#options = options;
    this.machine = options.machine;
    this.#meters = options.meters ?? new BackendMeters();
  }

  /** Opens all files for writing. A read-only thread skips this, and opens files on demand. */
  async open(): Promise<void> {
    assert(this.#files.size === 0, 'the row files must not be opened twice');
    for (const name of await this.machine.disk.background.list(this.#folder)) {
      const number = Number(NAME.exec(name)?.[1] ?? 0);
      if (number === 0) continue;
      const added = await this.#add(number, 'write');
      this.#keep(added, added.file.sizeBytes);
      this.#last = Math.max(this.#last, number);
    }
  }

  /** Counts a chunk as live. Throws BACKEND_CORRUPT if its file is missing or too short. */
  count({ file, offset, length }: ChunkAddress): void {
    const found = this.#files.get(file);
    if (found === undefined || offset + length > found.file.sizeBytes) throw this.#missing(file);
    assert(
      found.retiredAt === undefined,
      'a chunk must not be added to a file that is being removed',
    );
    assert(
      offset + length <= (found.cuts.at(-1) ?? found.file).sizeBytes,
      'a chunk must not be added beyond a pending truncation',
    );
    found.liveBytes += length;
    this.#total.liveBytes += length;
    this.#keep(found, Math.max(found.keptBytes, offset + length));
  }

  /** Counts a previously live chunk as garbage. */
  discount({ file, length }: ChunkAddress): void {
    const found = defined(this.#files.get(file), 'the file of a live chunk must be open');
    found.liveBytes -= length;
    this.#total.liveBytes -= length;
    assert(found.liveBytes >= 0, "a file's liveBytes must not be negative");
  }

  /** Resets the live bytes of all files, so that the chunks can be counted again. */
  discountAll(): void {
    for (const file of this.#files.values()) file.liveBytes = 0;
    this.#total.liveBytes = 0;
  }

  /** Removes the files without live chunks, once the reads in progress have completed. */
  retireEmpty(): void {
    for (const file of this.#files.values()) {
      const isNeeded = file.liveBytes > 0 || file.number >= this.#last;
      if (isNeeded) continue;
      file.retiredAt ??= this.reads.retire();
      this.#keep(file, 0);
    }
    this.#free();
  }

  /**
   * Truncates a file other than the last, once the reads in progress have completed. The LevelDB
   * entries of all chunks beyond `sizeBytes` must already be durably removed or replaced.
   */
  truncate(number: number, sizeBytes: number): void {
    const found = this.#files.get(number);
    if (found === undefined || found.retiredAt !== undefined) return;
    assert(
      number !== this.#last && found.liveBytes <= sizeBytes,
      'a truncation must spare live chunks, and the last file',
    );
    if (sizeBytes >= (found.cuts.at(-1) ?? found.file).sizeBytes) return;
    found.isDraining = true;
    this.#keep(found, sizeBytes);
    found.cuts.push({ sizeBytes, epoch: this.reads.retire() });
    this.#free();
  }

  /** Whether a removal or truncation is waiting for reads to end. */
  get isFreeing(): boolean {
    return [...this.#files.values()].some(isFreeing);
  }

  /** Resolves when all removals and truncations are done, except those that an open read blocks. */
  freed(): Promise<void> {
    return this.#freeing;
  }

  /** The files that have chunks and are no longer appended to. */
  get closedFiles(): number[] {
    return [...this.#files.keys()].filter(
      (number) => number < this.#last && this.hasChunks(number),
    );
  }

  /** Whether a read has found a corrupt chunk in the file. */
  isCorrupt(number: number): boolean {
    return this.#corrupt.has(number);
  }

  hasChunks(number: number): boolean {
    return (this.#files.get(number)?.liveBytes ?? 0) > 0;
  }

  /**
   * Appends the pages to the last file and syncs it. Returns the file and offset of their first
   * byte. The caller must {@link count} the chunks.
   *
   * If an `optional` write fails, the file is truncated to its previous size, and this rejects with
   * a {@link reclaimError}. A failed sync is always BACKEND_IO.
   */
  async append(
    pages: readonly Uint8Array[],
    { optional = false } = {},
  ): Promise<{ file: number; offset: number }> {
    const fail = (error: unknown): never => {
      throw optional ? reclaimError(error) : error;
    };
    const { number, file } = await this.#fileForAppend().catch(fail);
    const offset = file.sizeBytes;
    assert(offset < 2 ** 32, 'an offset must fit in a chunk address');
    await file.append(pages).catch(async (error: unknown) => {
      if (optional) await file.truncate(offset);
      fail(error);
    });
    await this.#sync(file);
    return { file: number, offset };
  }

  /** See `Backend.deferSyncs`. Each sync overlaps the next append, which reports its failure. */
  deferSyncs(): () => Promise<void> {
    assert(this.#last === 0, 'only a new backend, which a crash discards, may defer its syncs');
    this.#defersSyncs = true;
    return () => {
      this.#defersSyncs = false;
      return this.#syncing;
    };
  }

  async #sync(file: RowFile): Promise<void> {
    await this.#syncing;
    this.#syncing = file.sync();
    if (this.#defersSyncs) this.#syncing.catch(() => undefined);
    else await this.#syncing;
  }

  /** The size of all files, without reclaimed garbage that stays on disk until a read ends. */
  get sizeBytes(): number {
    return this.#total.keptBytes;
  }

  /** The part of {@link sizeBytes} that belongs to live chunks. */
  get liveBytes(): number {
    return this.#total.liveBytes;
  }

  /** The part of {@link sizeBytes} that belongs to no live chunk. */
  get garbageBytes(): number {
    return this.sizeBytes - this.liveBytes;
  }

  /** The part of {@link garbageBytes} that can be collected, which excludes the last file. */
  get closedGarbageBytes(): number {
    const { keptBytes = 0, liveBytes = 0 } = this.#files.get(this.#last) ?? {};
    return this.garbageBytes - (keptBytes - liveBytes);
  }

  /** The garbage that is already reclaimed, and stays on disk only until a read ends. */
  get pinnedBytes(): number {
    let bytes = 0;
    for (const one of this.#files.values())
      if (isFreeing(one)) bytes += one.file.sizeBytes - one.keptBytes;
    return bytes;
  }

  garbageShare(number: number): number {
    return garbageShareOf(defined(this.#files.get(number), 'the row file must be open'));
  }

  /**
   * The files to drain: first the partly drained files, then those whose garbage ratio exceeds
   * `share`, the highest first. Never includes the last file.
   */
  toDrain(share: number): number[] {
    return [...this.#files.values()]
      .filter((file) => file.number !== this.#last && file.liveBytes > 0)
      .filter((file) => file.isDraining || garbageShareOf(file) > share)
      .sort(
        (a, b) =>
          Number(b.isDraining) - Number(a.isDraining) || garbageShareOf(b) - garbageShareOf(a),
      )
      .map(({ number }) => number);
  }

  /** Begins a new file if more than `share` of the last is garbage, so that its chunks can move. */
  async closeLast(share: number): Promise<void> {
    const last = this.#files.get(this.#last);
    if (last === undefined || garbageShareOf(last) <= share) return;
    await this.#beginFile().catch((error: unknown) => {
      throw reclaimError(error);
    });
    this.retireEmpty();
  }

  /** See {@link visitChunks}. Rejects with BACKEND_CORRUPT on a checksum mismatch. */
  visit(
    addresses: readonly (ChunkAddress | undefined)[],
    visit: VisitChunk,
    isUrgent: boolean,
  ): Promise<void> {
    return this.progress.follow((step) =>
      visitChunks(addresses, visit, {
        fileOf: (address) => this.#fileOf(address),
        isUrgent,
        accept: (address, bytes, isVerified) => {
          step();
          this.#meters.fetchedChunks++;
          if (!isVerified) this.#verifyChunk(address, bytes);
        },
      }),
    );
  }

  /**
   * Reads the chunks at these addresses, into `target` as far as they fit. Adjacent chunks share
   * one read. Rejects with BACKEND_CORRUPT on a checksum mismatch.
   */
  async read(addresses: readonly ChunkAddress[], target?: Uint8Array): Promise<Uint8Array[]> {
    const files = new Map<number, RowFile>();
    for (const { file: number } of addresses) {
      if (files.has(number)) continue;
      files.set(number, (this.#files.get(number) ?? (await this.#add(number, 'read'))).file);
    }
    const fileOf = (number: number): RowFile => files.get(number) as RowFile;
    const chunks = await this.progress.follow((step) =>
      readExtents(addresses, fileOf, target, step),
    );
    return addresses.map((address, at) => this.#verifyChunk(address, chunks[at] as Uint8Array));
  }

  /** Blocks, so a member that serves must not call it. */
  readSync(address: ChunkAddress): Uint8Array {
    const bytes = this.#fileOf(address).readSync(address.offset, new Uint8Array(address.length));
    return this.#verifyChunk(address, bytes);
  }

  #fileOf({ file }: ChunkAddress): RowFile {
    return defined(this.#files.get(file), 'the file of a live chunk must be open').file;
  }

  async close(): Promise<void> {
    await this.#freeing;
    await Promise.all([...this.#files.values()].map(({ file }) => file.close()));
  }

  /** `chunks` are the addresses of all chunks in the directory. */
  checkInvariants(chunks: readonly ChunkAddress[]): void {
    assert(
      chunks.every(({ file }) => this.#files.has(file)),
      "row files: each chunk's file must be open",
    );
    for (const { number, file, liveBytes, retiredAt, cuts } of this.#files.values()) {
      const own = chunks.filter((chunk) => chunk.file === number);
      let [end, bytes] = [0, 0];
      for (const { offset, length } of own.sort((a, b) => a.offset - b.offset)) {
        assert(offset >= end, 'row files: chunks must not overlap');
        [end, bytes] = [offset + length, bytes + length];
      }
      assert(bytes === liveBytes, 'row files: liveBytes must match the chunks');
      assert(end <= (cuts.at(-1) ?? file).sizeBytes, 'row files: a chunk must end within its file');
      assert(
        retiredAt === undefined || bytes === 0,
        'row files: a retired file must have no chunk',
      );
    }
    for (const field of ['keptBytes', 'liveBytes'] as const) {
      const sum = [...this.#files.values()].reduce((bytes, file) => bytes + file[field], 0);
      assert(sum === this.#total[field], 'row files: the totals must match the files');
    }
  }

  #keep(file: CountedFile, bytes: number): void {
    this.#total.keptBytes += bytes - file.keptBytes;
    file.keptBytes = bytes;
  }

  /** Makes a new file, which is appended to from now on. */
  async #beginFile(): Promise<void> {
    const { number, file } = await this.#add(this.#last + 1, 'create');
    try {
      await this.machine.disk.background.syncDirectory(this.#folder);
    } catch (error) {
      // A failed sync is not safe to retry, so the next attempt must create the file again.
      this.#remove(number, file);
      await this.#freeing;
      throwBackendError(error);
    }
    this.#last++;
  }

  async #fileForAppend(): Promise<CountedFile> {
    const shareBytes = FILE_QUOTA_SHARE * (this.#options.quotaBytes?.() ?? Infinity);
    const { fileBytes = Math.min(FILE_BYTES, Math.max(FILE_BYTES_MIN, shareBytes)) } =
      this.#options;
    const last = this.#files.get(this.#last);
    if (last !== undefined && last.file.sizeBytes < fileBytes) return last;
    await this.#beginFile();
    return defined(this.#files.get(this.#last), 'the last row file must be open');
  }

  async #add(number: number, mode: OpenMode): Promise<CountedFile> {
    const file = await RowFile.open(this.machine, join(this.#folder, `${number}.rows`), mode);
    const added = {
      number,
      file,
      keptBytes: 0,
      liveBytes: 0,
      retiredAt: undefined,
      cuts: [],
      isDraining: false,
    };
    this.#files.set(number, added);
    return added;
  }

  /** Starts the removals and truncations that no open read blocks. */
  #free(): void {
    for (const { number, file, retiredAt, cuts } of this.#files.values()) {
      if (retiredAt !== undefined && !this.reads.hasBefore(retiredAt)) {
        this.#remove(number, file);
      } else if (cuts.length > 0) {
        const due = cuts.findLastIndex(({ epoch }) => !this.reads.hasBefore(epoch));
        const cut = cuts.splice(0, due + 1).at(-1);
        if (cut === undefined) continue;
        // A truncation that was queued earlier may already have made the file shorter.
        this.#queue(() => file.truncate(Math.min(cut.sizeBytes, file.sizeBytes)));
      }
    }
  }

  #remove(number: number, file: RowFile): void {
    assert(!this.hasChunks(number), 'a file with chunks must not be removed');
    assert(number !== this.#last, 'the last file must stay, so that its number is not reused');
    this.#files.delete(number);
    const removing = this.#options.onRemove?.(number);
    if (removing !== undefined) this.#queue(() => removing);
    this.#queue(() => file.close());
    this.#queue(() => this.machine.disk.background.removeFile(file.path));
  }

  /** If `free` fails, the bytes stay as garbage, which the next start finds again. */
  #queue(free: () => Promise<void>): void {
    this.#freeing = this.#freeing.then(free).catch((error: unknown) => {
      if (error instanceof InvariantError) throw error;
    });
  }

  #verifyChunk(address: ChunkAddress, bytes: Uint8Array): Uint8Array {
    if (bytes.length === address.length && crc32(bytes) === address.crc) return bytes;
    this.#corrupt.add(address.file);
    this.#options.onCorrupt?.(address.file);
    const location = `${address.file}.rows, offset ${address.offset}`;
    throw new BackendError('BACKEND_CORRUPT', `rows in ${location} are corrupt: checksum mismatch`);
  }

  #missing(number: number): BackendError {
    const path = join(this.#folder, `${number}.rows`);
    return new BackendError('BACKEND_CORRUPT', `${path} is missing or truncated`);
  }
}

function isFreeing({ retiredAt, cuts }: CountedFile): boolean {
  return retiredAt !== undefined || cuts.length > 0;
}

function garbageShareOf({ keptBytes, liveBytes }: CountedFile): number {
  return keptBytes === 0 ? 0 : (keptBytes - liveBytes) / keptBytes;
}
