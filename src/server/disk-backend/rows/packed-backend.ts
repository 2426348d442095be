/**
 * The backend that members run on. Rows of bucket `key`, which are history, are packed into row
 * files ({@link PackedRows}); all other buckets are in LevelDB.
 */
import { assert } from '../../../base/assert.ts';
import { EMPTY_BYTES } from '../../../base/bytes.ts';
import { owned } from '../../../base/owned-bytes.ts';
import {
  type Backend,
  type BackendBatch,
  type BackendCursor,
  BackendError,
  type BackendQuota,
  type BackendSpan,
  type BackendView,
  Bucket,
  type GarbageScope,
  type KeyRow,
  type ScanOptions,
  type VisitRow,
} from '../../../base/ports/backend.ts';
import { BackendMeters } from '../../../member/meters/disk-meters.ts';
import type { NodeFileSystemOptions } from '../../platform/files/node-file-system.ts';
import { BackendSpace, type BackendSpaceOptions } from '../backend-space.ts';
import { LevelBackend, type LevelBackendOptions, type LevelOpenMode } from '../level-backend.ts';
import type { SharedStore, StoreReader } from '../shared-store.ts';
import { ChunkDirectory, type ChunkSpan } from './chunk-directory.ts';
import { KeyCursor } from './key-cursor.ts';
import { KeyFiles } from './key-files.ts';
import { type Machine, realMachine } from './machine.ts';
import type { OpenRead } from './open-reads.ts';
import { PackedCursor } from './packed-cursor.ts';
import { type EntryStore, PackedRows } from './packed-rows.ts';
import type { RowChanges } from './row-changes.ts';
import { RowFiles } from './row-files.ts';

const PACKED = Bucket.key;
/** The most disk space that LevelDB needs to remove a row: one entry, in its log and a table. */
const REMOVAL_BYTES = 128;

export interface PackedBackendOptions
  extends LevelBackendOptions,
    BackendSpaceOptions,
    NodeFileSystemOptions {
  /** Records commit durations as well as open views. */
  readonly meters?: BackendMeters;
  /** The size at which a new row file is started; tests use a small one. */
  readonly rowFileBytes?: number;
  /** The bytes that one step of garbage collection moves; tests use few. */
  readonly drainStepBytes?: number;
  /** Called when writing a key file fails. Only members set it; tools do not write key files. */
  readonly onKeyFileError?: (error: unknown) => void;
  /** Called after the backend has closed its files. */
  readonly onClosed?: () => void;
}

export interface PackedBackendPorts {
  /** Already open; the backend closes it. */
  readonly entries: EntryStore;
  readonly machine: Machine;
}

export class PackedBackend implements Backend, SharedStore {
  /** LevelDB, which holds the chunk addresses in bucket `key`, and all other buckets. */
  readonly #entries: EntryStore;
  readonly #files: RowFiles;
  readonly #directory = new ChunkDirectory();
  readonly #rows: PackedRows;
  readonly #keyFiles: KeyFiles;
  readonly #space: BackendSpace;
  /** Whether another thread writes to the store: then packed rows can only be scanned here. */
  readonly #isShared: boolean;
  /** The threads that have the store open. Each counts as an open read until it is removed. */
  readonly #readers = new Map<StoreReader, OpenRead>();
  readonly #onClosed: (() => void) | undefined;
  #quota: BackendQuota = { bytes: -1 };
  #isClosed = false;

  private constructor(
    { entries, machine }: PackedBackendPorts,
    dirPath: string,
    isShared: boolean,
    options: PackedBackendOptions,
  ) {
    const { meters = new BackendMeters(), onKeyFileError } = options;
    const directory = this.#directory;
    const space = new BackendSpace(dirPath, machine.disk.background, options);
    const quotaBytes = (): number => this.#quotaBytes;
    const files = new RowFiles(dirPath, {
      machine,
      meters,
      quotaBytes,
      fileBytes: options.rowFileBytes,
      onRemove: (number) => this.#keyFiles.discard(number),
      // Without its key file, the next start reads the corrupt row file and fails as it should.
      onCorrupt: (number) => {
        if (isShared || onKeyFileError !== undefined) this.#keyFiles.discardSync(number);
        else void this.#keyFiles.discard(number);
      },
    });
    this.#entries = entries;
    this.#files = files;
    this.#keyFiles = new KeyFiles(dirPath, { directory, files, space, onKeyFileError });
    this.#rows = new PackedRows({
      bucket: PACKED,
      entries,
      files,
      directory,
      meters,
      space,
      stepBytes: options.drainStepBytes,
      quotaBytes,
      onAppended: (address, chunk) => this.#keyFiles.onAppended(address, chunk),
    });
    this.#space = space;
    this.#isShared = isShared;
    this.#onClosed = options.onClosed;
  }

  /**
   * Opens the store in `dirPath`, as {@link LevelBackend.open} does; rejects with BACKEND_CORRUPT
   * also when a row file is missing. In mode `shared` packed rows can only be scanned.
   */
  static async open(
    this: void,
    dirPath: string,
    mode: LevelOpenMode,
    options: PackedBackendOptions = {},
  ): Promise<PackedBackend> {
    const entries = await LevelBackend.open(dirPath, mode, options);
    const ports = { entries, machine: realMachine(options) };
    if (mode === 'shared') return new PackedBackend(ports, dirPath, true, options);
    return PackedBackend.load(dirPath, ports, options);
  }

  /** The part of {@link open} that follows the opening of LevelDB. */
  static async load(
    dirPath: string,
    ports: PackedBackendPorts,
    options: PackedBackendOptions,
  ): Promise<PackedBackend> {
    const backend = new PackedBackend(ports, dirPath, false, options);
    try {
      await backend.#space.prepareWrite(0);
      await backend.#rows.load();
      await backend.#keyFiles.open();
      return backend;
    } catch (error) {
      await backend.close();
      throw error;
    }
  }

  getSync(bucket: Bucket, key: Uint8Array): Uint8Array | undefined {
    if (bucket !== PACKED) return this.#entries.getSync(bucket, key);
    this.#assertUsable();
    return this.#rows.getSync(key);
  }

  async getMany(bucket: Bucket, keys: readonly Uint8Array[]): Promise<(Uint8Array | undefined)[]> {
    if (bucket !== PACKED) return this.#entries.getMany(bucket, keys);
    const rows: (Uint8Array | undefined)[] = keys.map(() => undefined);
    await this.visitRows(keys, (at, row) => (rows[at] = owned(row)));
    return rows;
  }

  async visitRows(keys: readonly Uint8Array[], visit: VisitRow, isUrgent = false): Promise<void> {
    this.#assertUsable();
    const read = this.#files.reads.begin();
    try {
      await this.#rows.visit(keys, visit, isUrgent);
    } finally {
      this.#files.reads.end(read);
    }
  }

  get readPosition(): number | undefined {
    return this.#files.progress.position;
  }

  batch(): BackendBatch {
    assert(!this.#isShared, 'only the thread that owns a backend may write to it');
    return new PackedBatch(this.#rows, this.#entries.batch(), this.#keyFiles);
  }

  view(): BackendView {
    return this.#newView();
  }

  scan(options: ScanOptions): BackendCursor {
    const { bucket, view, isTransient = false, ...span } = options;
    if (bucket !== PACKED) {
      const pinned = view === undefined ? {} : { view: openView(view).entries };
      return this.#entries.scan({ bucket, ...span, ...pinned });
    }
    const own = view === undefined ? this.#newView() : undefined;
    const pinned = own ?? openView(view as BackendView);
    // LevelDB can hide rows of a corrupt table, and only a scan of a whole bucket notices that, by
    // its digest. A scan of a span therefore takes its addresses from memory.
    const isSpan = span.from !== undefined || span.to !== undefined;
    const isListed = isSpan && own !== undefined && span.reverse !== true && !this.#isShared;
    const listed = isListed ? this.#directory.addressesIn(span) : undefined;
    const scan = { reverse: false, ...span, isTransient, listed, bucket, view: pinned.entries };
    const ports = { entries: this.#entries, files: this.#files };
    return new PackedCursor(ports, scan, async () => own?.close());
  }

  scanKeys(): BackendCursor<KeyRow> {
    this.#assertUsable();
    const [directory, files, keyFiles] = [this.#directory, this.#files, this.#keyFiles];
    return new KeyCursor({ directory, files, keyFiles });
  }

  deferSyncs(): () => Promise<void> {
    return this.#files.deferSyncs();
  }

  verify(): Promise<void> {
    return this.#entries.verify();
  }

  /** Writes the missing key files, as each commit does in the background. Never rejects. */
  writeKeyFiles(): Promise<void> {
    return this.#keyFiles.update();
  }

  async compact(span: BackendSpan, scope: GarbageScope = 'all'): Promise<void> {
    this.#assertUsable();
    const packed = packedPart(span);
    if (packed !== undefined)
      await this.#keyFiles.pauseDuring(() => this.#rows.compact(packed, scope));
    // LevelDB rejects all later writes if it runs out of space while it merges tables.
    if ((await this.#space.availableBytes(0)) < 0) throw await this.#space.noSpaceError(0);
    await this.#entries.compact(span);
  }

  async hasSpaceToRemove(rows: number): Promise<boolean> {
    const bytes = rows * REMOVAL_BYTES;
    return (await this.#space.availableBytes(bytes)) >= bytes;
  }

  /**
   * Excludes garbage that reads pin, or a defragmentation during a snapshot could raise NOSPACE.
   */
  async sizeBytes(): Promise<number> {
    return (await this.#entries.sizeBytes()) + this.#files.sizeBytes;
  }

  get garbageBytes(): number {
    return this.#files.garbageBytes;
  }

  get reclaimedBytes(): number {
    return this.#rows.reclaimedBytes;
  }

  setQuota(quota: BackendQuota): void {
    this.#quota = quota;
  }

  get isNearQuota(): boolean {
    return this.#files.liveBytes > this.#quotaBytes / 2;
  }

  get #quotaBytes(): number {
    return this.#quota.bytes < 0 ? Infinity : this.#quota.bytes;
  }

  addReader(reader: StoreReader): string {
    const dirPath = this.#entries.addReader(reader);
    this.#readers.set(reader, this.#files.reads.begin());
    return dirPath;
  }

  removeReader(reader: StoreReader): void {
    this.#entries.removeReader(reader);
    const read = this.#readers.get(reader);
    if (read !== undefined) this.#files.reads.end(read);
    this.#readers.delete(reader);
  }

  async close(): Promise<void> {
    this.#isClosed = true;
    await Promise.all([this.#space.close(), this.#keyFiles.close()]);
    await this.#entries.close();
    await this.#rows.settled();
    await this.#files.close();
    this.#onClosed?.();
  }

  checkInvariants(): void {
    this.#rows.checkInvariants();
  }

  #newView(): OpenView {
    const entries = this.#entries.view();
    const { reads } = this.#files;
    const read = reads.begin();
    return new OpenView(entries, () => reads.end(read));
  }

  #assertUsable(): void {
    if (this.#isClosed) throw new BackendError('BACKEND_CLOSED', 'backend is closed');
    assert(!this.#isShared, 'in shared mode, packed rows may only be scanned');
  }
}

class OpenView implements BackendView {
  readonly entries: BackendView;
  readonly #end: () => void;

  constructor(entries: BackendView, end: () => void) {
    this.entries = entries;
    this.#end = end;
  }

  async close(): Promise<void> {
    this.#end();
    await this.entries.close();
  }
}

class PackedBatch implements BackendBatch {
  readonly #rows: PackedRows;
  readonly #changes: RowChanges;
  readonly #batch: BackendBatch;
  readonly #keyFiles: KeyFiles;
  #packed = 0;
  #isOpen = true;

  constructor(rows: PackedRows, batch: BackendBatch, keyFiles: KeyFiles) {
    this.#keyFiles = keyFiles;
    this.#rows = rows;
    this.#changes = rows.changes();
    this.#batch = batch;
  }

  get operations(): number {
    return this.#packed + this.#batch.operations;
  }

  put(bucket: Bucket, key: Uint8Array, value: Uint8Array): void {
    if (bucket !== PACKED) {
      this.#batch.put(bucket, key, value);
      return;
    }
    this.#count();
    this.#rows.put(this.#changes, key, value);
  }

  remove(bucket: Bucket, key: Uint8Array): void {
    if (bucket !== PACKED) {
      this.#batch.remove(bucket, key);
      return;
    }
    this.#count();
    this.#rows.remove(this.#changes, key);
  }

  async commit(): Promise<void> {
    this.#assertOpen();
    this.#isOpen = false;
    await this.#rows.commit(this.#changes, this.#batch);
    void this.#keyFiles.update();
  }

  discard(): Promise<void> {
    this.#isOpen = false;
    return this.#batch.discard();
  }

  #count(): void {
    this.#assertOpen();
    this.#packed++;
  }

  #assertOpen(): void {
    if (!this.#isOpen) throw new BackendError('BACKEND_CLOSED', 'batch is closed');
  }
}

function openView(view: BackendView): OpenView {
  assert(view instanceof OpenView, 'the view must come from this backend');
  return view;
}

/** The part of the span that is within bucket `key`; undefined when there is none. */
function packedPart({ from, to }: BackendSpan): ChunkSpan | undefined {
  if (from !== undefined && from.bucket > PACKED) return undefined;
  if (to !== undefined && to.bucket < PACKED) return undefined;
  return {
    from: from?.bucket === PACKED ? from.key : undefined,
    to: to?.bucket === PACKED ? (to.key ?? EMPTY_BYTES) : undefined,
  };
}
