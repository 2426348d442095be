/**
 * Keeps the rows of the port {@link Backend} in LevelDB (package `level`). A row's key there is one
 * byte with the bucket's number, then the key itself.
 *
 * LevelDB locks its folder while it is open, which keeps other processes out.
 */

import { readdir, stat } from 'node:fs/promises';
import { join } from 'node:path';
import { Level } from 'level';
import { assert } from '../../base/assert.ts';
import { EMPTY_BYTES, equalBytes } from '../../base/bytes.ts';
import {
  type Backend,
  type BackendBatch,
  type BackendCursor,
  BackendError,
  type BackendPlace,
  type BackendRow,
  type BackendSpan,
  type BackendView,
  Bucket,
  type ScanOptions,
} from '../../base/ports/backend.ts';
import { utf8Bytes } from '../../base/utf8.ts';
import { BackendMeters } from '../meters/disk-meters.ts';
import type { SharedStore, StoreReader } from './backend-reader-thread.ts';
import { BatchChanges, BucketDigests, Digest } from './bucket-digests.ts';
import {
  backendError,
  lockedError,
  openError,
  translated,
  translatedAsync,
} from './level-errors.ts';
import { type RowVisitor, visitTableRows } from './level-files/table-rows.ts';
import { verifyLevelFiles } from './level-files/verify-files.ts';
import { RowSeal, unsealed } from './row-seal.ts';

/** A LevelDB store. The types of `level` leave out `compactRange`, which it has on Node only. */
interface Db extends Level<Uint8Array, Uint8Array> {
  compactRange(start: Uint8Array, end: Uint8Array): Promise<void>;
}

type Snapshot = ReturnType<Db['snapshot']>;

interface RowIterator {
  nextv(size: number): Promise<[Uint8Array, Uint8Array][]>;
  close(): Promise<void>;
}

const MIB = 1024 * 1024;

/** LevelDB's sizes stay as they are: nearly all data is history, which is stored in row files. */
const LEVEL_OPTIONS = {
  keyEncoding: 'view',
  valueEncoding: 'view',
  // Threads that make snapshots of the state open the store as well.
  multithreading: true,
} as const;

/** The keys of two rows of our own, below and above those of all buckets. */
const FIRST_KEY = Uint8Array.of(0x00);
const LAST_KEY = Uint8Array.of(0xff);

/** The value of the row at FIRST_KEY, by which a store of another version is recognised. */
const ROW_FORMAT = utf8Bytes('sealed rows, packed history');

/** The size from which a cursor's `next` gives fewer rows than it was asked for. */
const CURSOR_BYTES_MAX = 4 * MIB;

const ROWS_PER_READ = 1000;

/** The large buckets, which a start scans anyway, and thereby verifies. Opening verifies the others. */
const LOADED_BUCKETS: readonly Bucket[] = [Bucket.key, Bucket.lease];

export type LevelOpenMode = 'create' | 'existing' | 'shared';

export interface LevelBackendOptions {
  /** Leaves out all syncs: a crash of the machine may then undo commits. */
  readonly unsafeNoFsync?: boolean;
  /** Counts open views. */
  readonly meters?: BackendMeters;
}

/** Folders that this thread has open: LevelDB's lock keeps out other processes only. */
const OPEN_FOLDERS = new Set<string>();

export class LevelBackend implements Backend, SharedStore {
  readonly #db: Db;
  readonly #folder: string;
  readonly #sync: boolean;
  readonly #meters: BackendMeters;
  readonly #readers = new Set<StoreReader>();
  readonly #seal = new RowSeal();
  readonly #digests: BucketDigests;
  /** As measured last. */
  #sizeBytes = 0;

  private constructor(db: Db, folder: string, options: LevelBackendOptions) {
    this.#db = db;
    this.#folder = folder;
    this.#digests = new BucketDigests(db);
    this.#sync = options.unsafeNoFsync !== true;
    this.#meters = options.meters ?? new BackendMeters();
  }

  /**
   * Opens the store in `folder`; `create` makes one if there is none. Rejects with BACKEND_LOCKED
   * when it is open already, here or in another process, and with BACKEND_CORRUPT when it should
   * exist and does not, is corrupt, or is not what this version writes. `shared` is for a directory
   * that another thread has open, see {@link addReader}.
   */
  static async open(
    this: void,
    folder: string,
    mode: LevelOpenMode,
    options: LevelBackendOptions = {},
  ): Promise<LevelBackend> {
    if (OPEN_FOLDERS.has(folder)) throw lockedError(folder);
    OPEN_FOLDERS.add(folder);
    const levelOptions = { ...LEVEL_OPTIONS, createIfMissing: mode === 'create' };
    let db: Db | undefined;
    try {
      // First: LevelDB opens as soon as it is constructed, and then merges and deletes files.
      if (mode !== 'shared') await verifyLevelFiles(folder);
      db = new Level<Uint8Array, Uint8Array>(folder, levelOptions) as Db;
      await db.open();
      if (mode === 'create') await layGround(db);
      checkFormat(db);
      const backend = new LevelBackend(db, folder, options);
      if (mode === 'shared') return backend;
      await backend.#digests.load();
      await backend.#verifyBuckets(LOADED_BUCKETS);
      return backend;
    } catch (error) {
      await db?.close();
      OPEN_FOLDERS.delete(folder);
      throw openError(error, folder);
    }
  }

  getSync(bucket: Bucket, key: Uint8Array): Uint8Array | undefined {
    return translated('read', () => {
      const at = rowKey(bucket, key);
      const value = this.#db.getSync(at);
      return value === undefined ? undefined : unsealed(at, value);
    });
  }

  valueBytesMax(key: Uint8Array): number {
    return this.getSync(Bucket.key, key)?.length ?? 0;
  }

  getMany(
    bucket: Bucket,
    keys: readonly Uint8Array[],
    view?: BackendView,
  ): Promise<(Uint8Array | undefined)[]> {
    const rowKeys = keys.map((key) => rowKey(bucket, key));
    const options = snapshotOption(view);
    return translatedAsync('read', async () => {
      const values = await this.#db.getMany(rowKeys, options);
      return values.map((value, at) =>
        value === undefined ? undefined : unsealed(rowKeys[at] as Uint8Array, value),
      );
    });
  }

  batch(): BackendBatch {
    return translated('write', () => {
      const batch = this.#db.batch();
      return new LevelBatch(batch, {
        sync: this.#sync,
        seal: this.#seal,
        digests: this.#digests,
      });
    });
  }

  view(): BackendView {
    return translated('read', () => new LevelView(this.#db.snapshot(), this.#meters));
  }

  scan(options: ScanOptions): BackendCursor {
    const { bucket, from, to, reverse = false, view } = options;
    const range = {
      gte: from === undefined ? Uint8Array.of(bucket) : rowKey(bucket, from),
      lt: to === undefined ? Uint8Array.of(bucket + 1) : rowKey(bucket, to),
      reverse,
      highWaterMarkBytes: CURSOR_BYTES_MAX,
    };
    return translated('read', () => {
      const pinned = snapshotOption(view);
      if (from !== undefined || to !== undefined) {
        return new LevelCursor(this.#db.iterator({ ...range, ...pinned }));
      }
      const snapshot = pinned.snapshot ?? this.#db.snapshot();
      return new LevelCursor(this.#db.iterator({ ...range, snapshot }), {
        check: (found) => this.#digests.check(bucket, found, snapshot),
        close: async () => (view === undefined ? snapshot.close() : undefined),
      });
    });
  }

  /**
   * Visits all rows of a bucket, much faster than a scan, if nothing was committed since the store
   * was opened. False means that the visited rows must be discarded: they do not match the bucket's
   * digest, or could not be read. A scan then gives the right rows, or reports what is wrong.
   */
  async tryVisitAll(bucket: Bucket, visit: RowVisitor): Promise<boolean> {
    const found = new Digest();
    try {
      await visitTableRows(this.#folder, bucket, (key, sealed) => {
        found.add(key, sealed);
        visit(keyOf(key), unsealed(key, sealed));
      });
    } catch {
      return false;
    }
    return this.#digests.confirm(bucket, found);
  }

  async verify(): Promise<void> {
    await translatedAsync('read', () => verifyLevelFiles(this.#folder));
    await this.#verifyBuckets([]);
  }

  scanKeys(): BackendCursor {
    return this.scan({ bucket: Bucket.key });
  }

  compact({ from, to }: BackendSpan): Promise<void> {
    const start = from === undefined ? FIRST_KEY : placeKey(from);
    const end = to === undefined ? LAST_KEY : placeKey(to);
    return translatedAsync('compact', () => this.#db.compactRange(start, end));
  }

  /** Always false: reads are not timed. */
  get isCold(): boolean {
    return false;
  }

  /** Always true: `PackedBackend` accounts for the disk space of both. */
  hasSpaceToRemove(): Promise<boolean> {
    return Promise.resolve(true);
  }

  /** Always 0: LevelDB does not tell how many of its bytes belong to removed rows. */
  get garbageBytes(): number {
    return 0;
  }

  /** The last size, when the folder cannot be read at the moment: that loses nobody's data. */
  async sizeBytes(): Promise<number> {
    this.#assertOpen();
    const names = await readdir(this.#folder).catch(() => undefined);
    if (names === undefined) {
      // The folder is gone when another state has taken the place of this one: then it is closed.
      this.#assertOpen();
      return this.#sizeBytes;
    }
    let total = 0;
    // Key files do not count towards the quota: an upgrade that adds them must not raise NOSPACE.
    for (const name of names.filter((one) => !one.endsWith('.keys'))) {
      // LevelDB removes files whenever it has merged some: one that is gone by now has no bytes.
      total += await stat(join(this.#folder, name)).then(
        (file) => file.size,
        () => 0,
      );
    }
    this.#sizeBytes = total;
    return total;
  }

  /** Shares the store with another thread, which counts as an open view in the metrics. */
  addReader(reader: StoreReader): string {
    this.#assertOpen();
    this.#readers.add(reader);
    this.#meters.openViews++;
    return this.#folder;
  }

  removeReader(reader: StoreReader): void {
    if (this.#readers.delete(reader)) this.#meters.openViews--;
  }

  /** Makes the reader threads close the store, then closes it. */
  close(): Promise<void> {
    return translatedAsync('close', async () => {
      await Promise.all([...this.#readers].map((reader) => reader.release()));
      await this.#digests.settled();
      await this.#db.close();
      OPEN_FOLDERS.delete(this.#folder);
    });
  }

  /** Bucket `own` comes first, since it shows whether an earlier release has written. */
  async #verifyBuckets(except: readonly Bucket[]): Promise<void> {
    for (const bucket of Object.values(Bucket).filter((one) => !except.includes(one))) {
      const cursor = this.scan({ bucket });
      try {
        while ((await cursor.next(ROWS_PER_READ)).length > 0);
      } finally {
        await cursor.close();
      }
    }
  }

  #assertOpen(): void {
    if (this.#db.status !== 'open') throw new BackendError('BACKEND_CLOSED', 'backend is closed');
  }
}

/**
 * Writes a first table, with two rows that belong to no bucket, below everything that is to come.
 *
 * LevelDB drops removed rows from a table when it merges the table into a lower level. Without this
 * one, the first table of real rows would go to the lowest level at once, where nothing is merged
 * any more, and keep what was written and removed by then: in a small store, that is everything.
 */
async function layGround(db: Db): Promise<void> {
  await db.batch().put(FIRST_KEY, ROW_FORMAT).put(LAST_KEY, EMPTY_BYTES).write();
  await db.compactRange(FIRST_KEY, LAST_KEY);
}

/** Throws BACKEND_CORRUPT unless the store is written as ROW_FORMAT says. */
function checkFormat(db: Db): void {
  const format = db.getSync(FIRST_KEY);
  if (format !== undefined && equalBytes(format, ROW_FORMAT)) return;
  const message =
    'the backend is corrupt, or in the format of an earlier etcd-ts version; in that case, save a snapshot with that version and restore it';
  throw new BackendError('BACKEND_CORRUPT', message);
}

class LevelView implements BackendView {
  readonly snapshot: Snapshot;
  readonly #meters: BackendMeters;
  #isOpen = true;

  constructor(snapshot: Snapshot, meters: BackendMeters) {
    this.snapshot = snapshot;
    this.#meters = meters;
    meters.openViews++;
  }

  close(): Promise<void> {
    if (this.#isOpen) this.#meters.openViews--;
    this.#isOpen = false;
    return translatedAsync('close', () => this.snapshot.close());
  }
}

interface BatchPorts {
  readonly sync: boolean;
  readonly seal: RowSeal;
  readonly digests: BucketDigests;
}

class LevelBatch implements BackendBatch {
  readonly #batch: ReturnType<Db['batch']>;
  #operations = 0;
  /** Room for the key of the next operation, used again and again: LevelDB copies keys. */
  #key = new Uint8Array(0);
  readonly #sync: boolean;
  readonly #seal: RowSeal;
  readonly #digests: BucketDigests;
  readonly #changes = new BatchChanges();

  constructor(batch: ReturnType<Db['batch']>, { sync, seal, digests }: BatchPorts) {
    this.#digests = digests;
    this.#batch = batch;
    this.#sync = sync;
    this.#seal = seal;
  }

  get operations(): number {
    return this.#operations;
  }

  put(bucket: Bucket, key: Uint8Array, value: Uint8Array): void {
    try {
      // LevelDB copies key and value: their bytes may be used again.
      const at = this.#rowKey(bucket, key);
      const sealed = this.#seal.sealed(at, value);
      this.#batch.put(at, sealed);
      this.#changes.note(at, sealed);
    } catch (error) {
      throw backendError(error);
    }
    this.#operations++;
  }

  remove(bucket: Bucket, key: Uint8Array): void {
    try {
      const at = this.#rowKey(bucket, key);
      this.#batch.del(at);
      this.#changes.note(at, undefined);
    } catch (error) {
      throw backendError(error);
    }
    this.#operations++;
  }

  commit(): Promise<void> {
    return translatedAsync('write', () =>
      this.#digests.commit(this.#batch, this.#changes, this.#sync),
    );
  }

  discard(): Promise<void> {
    return translatedAsync('close', () => this.#batch.close());
  }

  #rowKey(bucket: Bucket, key: Uint8Array): Uint8Array {
    if (this.#key.length !== key.length + 1) this.#key = new Uint8Array(key.length + 1);
    this.#key[0] = bucket;
    this.#key.set(key, 1);
    return this.#key;
  }
}

/** What a scan of a whole bucket does at its end. */
interface WholeScan {
  check(found: Digest): Promise<void>;
  close(): Promise<void>;
}

class LevelCursor implements BackendCursor {
  readonly #iterator: RowIterator;
  readonly #whole: WholeScan | undefined;
  readonly #found = new Digest();

  constructor(iterator: RowIterator, whole?: WholeScan) {
    this.#whole = whole;
    this.#iterator = iterator;
  }

  next(rowsMax: number): Promise<BackendRow[]> {
    return translatedAsync('read', async () => {
      const entries = await this.#iterator.nextv(rowsMax);
      for (const [key, value] of entries) this.#found.add(key, value);
      if (entries.length === 0) await this.#whole?.check(this.#found);
      return entries.map(([key, value]) => ({
        key: keyOf(key),
        value: unsealed(key, value),
      }));
    });
  }

  close(): Promise<void> {
    return translatedAsync('close', async () => {
      await this.#iterator.close();
      await this.#whole?.close();
    });
  }
}

function rowKey(bucket: Bucket, key: Uint8Array): Uint8Array {
  const bytes = new Uint8Array(key.length + 1);
  bytes[0] = bucket;
  bytes.set(key, 1);
  return bytes;
}

function placeKey({ bucket, key = EMPTY_BYTES }: BackendPlace): Uint8Array {
  return rowKey(bucket, key);
}

/** The key in a LevelDB key, never as one of LevelDB's Buffers: their `slice` does not copy. */
function keyOf(row: Uint8Array): Uint8Array {
  return new Uint8Array(row.buffer, row.byteOffset + 1, row.length - 1);
}

function snapshotOption(view: BackendView | undefined): { snapshot?: Snapshot } {
  if (view === undefined) return {};
  assert(view instanceof LevelView, 'a view belongs to the backend that made it');
  return { snapshot: view.snapshot };
}
