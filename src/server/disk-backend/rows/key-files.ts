/**
 * Keeps a key file `N.keys` beside each row file that is no longer appended to, so that a start
 * need not read values. Key files are derived data: they are written in the background, never
 * synced, and any of them may be missing.
 */

import { join } from 'node:path';
import { assert } from '../../../base/assert.ts';
import { SerialQueue } from '../../../base/serial-queue.ts';
import type { BackendSpace } from '../backend-space.ts';
import type { ChunkAddress } from './chunk-address.ts';
import type { ChunkDirectory } from './chunk-directory.ts';
import { encodeKeyFile, type KeyRecord, recordOf } from './key-file.ts';
import { type Machine, sleep } from './machine.ts';
import { RowFile } from './row-file.ts';
import type { RowFiles } from './row-files.ts';

const NAME = /^([1-9][0-9]{0,8})\.keys$/;
/** The checkpoint of the key index that 0.4.0 wrote. */
const OBSOLETE_NAMES = ['index.keys', 'index.tmp.keys'];
/** Bytes of chunks that are read and converted in one event loop turn. */
const STEP_BYTES = 512 * 1024;
const STEP_PAUSE_MS = 1;
/** The delay before the next attempt to write a key file, after a failure or a lack of space. */
const RETRY_MS = 60_000;
/** A row file that fills more slowly is read back, rather than have its records pile up for days. */
export const COLLECT_MS_MAX = 300_000;

export interface KeyFilesPorts {
  readonly directory: ChunkDirectory;
  readonly files: RowFiles;
  readonly space: BackendSpace;
  /** Called when a key file cannot be written. If undefined, key files are only read. */
  readonly onKeyFileError: ((error: unknown) => void) | undefined;
}

export class KeyFiles {
  readonly #dirPath: string;
  readonly #machine: Machine;
  readonly #ports: KeyFilesPorts;
  /** The row files that have a key file. */
  readonly #present = new Set<number>();
  /**
   * Records collected during appends, by row file number. Covers the last file, and the one before
   * it until its key file is written, if this process created them. Other row files are read back.
   */
  readonly #collected = new Map<number, KeyRecord[]>();
  #collectUntilMs = 0;
  /** The key files that a scan has open. Windows cannot remove them until it ends. */
  readonly #scanned = new Map<number, RowFile>();
  readonly #removals = new SerialQueue();
  #writing: Promise<void> | undefined;
  #retryAtMs = -Infinity;
  #pauses = 0;
  #isClosed = false;

  constructor(dirPath: string, ports: KeyFilesPorts) {
    this.#dirPath = dirPath;
    this.#ports = ports;
    this.#machine = ports.files.machine;
  }

  /** Finds the key files, and removes those whose row file is gone. Call after `RowFiles.open`. */
  async open(): Promise<void> {
    const closed = new Set(this.#ports.files.closedFiles);
    for (const name of await this.#machine.disk.background.list(this.#dirPath)) {
      const number = Number(NAME.exec(name)?.[1] ?? 0);
      if (closed.has(number)) this.#present.add(number);
      else if (number > 0) await this.discard(number);
      else if (OBSOLETE_NAMES.includes(name)) await this.#remove(`${this.#dirPath}/${name}`);
    }
  }

  has(number: number): boolean {
    return this.#present.has(number);
  }

  /** Opens a key file until {@link endScan}. Rejects with BackendError. */
  async openForScan(number: number): Promise<RowFile> {
    const file = await RowFile.open(this.#machine, this.#pathOf(number), 'read');
    assert(!this.#scanned.has(number), 'scans of keys must not overlap');
    this.#scanned.set(number, file);
    return file;
  }

  /** Closes the files of a scan, and removes those that were discarded meanwhile. */
  async endScan(): Promise<void> {
    for (const [number, file] of this.#scanned) {
      await file.close();
      this.#scanned.delete(number);
      if (!this.has(number)) await this.discard(number);
    }
  }

  /** To be called with each chunk that is appended to a row file. */
  onAppended(address: ChunkAddress, chunk: Uint8Array): void {
    if (this.#ports.onKeyFileError === undefined) return;
    const { file, offset } = address;
    const nowMs = this.#machine.clock.monotonicMs();
    if (offset === 0 && !this.#collected.has(file)) {
      this.#collected.set(file, []);
      this.#collectUntilMs = nowMs + COLLECT_MS_MAX;
    }
    if (nowMs > this.#collectUntilMs) this.#collected.delete(file);
    this.#collected.delete(file - 2);
    assert(!this.has(file), 'a row file that has a key file must not get more chunks');
    const records = this.#collected.get(file);
    const bytes = records && recordOf(chunk);
    if (bytes !== undefined) records?.push({ address, bytes });
  }

  /** Removes a stale or corrupt key file; `update` rewrites it if needed. Never rejects. */
  async discard(number: number): Promise<void> {
    this.#present.delete(number);
    if (!this.#scanned.has(number)) await this.#remove(this.#pathOf(number));
  }

  /** Synchronous, since the process may exit right after it reads a corrupt row. Never throws. */
  discardSync(number: number): void {
    this.#present.delete(number);
    try {
      if (!this.#scanned.has(number)) this.#machine.disk.remove(this.#pathOf(number));
    } catch {
      // A leftover key file is safe: its records are matched to the chunks by checksum.
    }
  }

  #pathOf(number: number): string {
    return join(this.#dirPath, `${number}.keys`);
  }

  async #remove(path: string): Promise<void> {
    if (this.#ports.onKeyFileError === undefined) return;
    await this.#removals
      .run(() => this.#machine.disk.background.removeFile(path))
      .catch(() => undefined);
  }

  /** Starts to write the missing key files, unless that is in progress. Never rejects. */
  update(): Promise<void> {
    const { onKeyFileError } = this.#ports;
    if (onKeyFileError === undefined || this.#machine.clock.monotonicMs() < this.#retryAtMs)
      return Promise.resolve();
    this.#writing ??= this.#writeMissing()
      .catch((error: unknown) => {
        this.#retryAtMs = this.#machine.clock.monotonicMs() + RETRY_MS;
        if (!this.#isClosed) onKeyFileError(error);
      })
      .finally(() => {
        this.#writing = undefined;
      });
    return this.#writing;
  }

  /** Runs `work` with the writing of key files paused, since that pins garbage in the row files. */
  async pauseDuring(work: () => Promise<void>): Promise<void> {
    this.#pauses++;
    try {
      await this.#writing;
      await work();
    } finally {
      this.#pauses--;
      void this.update();
    }
  }

  async close(): Promise<void> {
    this.#isClosed = true;
    await this.#writing;
    await this.#removals.settled();
  }

  get #mayWrite(): boolean {
    return !this.#isClosed && this.#pauses === 0;
  }

  async #writeMissing(): Promise<void> {
    const { files, space } = this.#ports;
    const next = (): number | undefined =>
      this.#mayWrite
        ? files.closedFiles.find((one) => !this.has(one) && !files.isCorrupt(one))
        : undefined;
    while (next() !== undefined) {
      if (!(await space.hasPlenty())) {
        this.#retryAtMs = this.#machine.clock.monotonicMs() + RETRY_MS;
        return;
      }
      // Chosen only now: a row file may have been removed during the space check.
      const number = next();
      if (number === undefined) return;
      // An open read keeps the row file from being truncated or removed during the write.
      const read = files.reads.begin();
      await this.#write(number).finally(() => files.reads.end(read));
    }
  }

  async #write(number: number): Promise<void> {
    const { files } = this.#ports;
    const collected = this.#collected.get(number);
    this.#collected.delete(number);
    const records =
      collected?.sort((a, b) => a.address.offset - b.address.offset) ??
      (await this.#readRecords(number));
    if (records === undefined) return;
    await this.#removals.settled();
    try {
      const parts = [encodeKeyFile(records)];
      const file = await this.#machine.disk.background.open(this.#pathOf(number), 'create');
      try {
        await file.write(parts, 0);
      } finally {
        await file.close();
      }
    } catch (error) {
      await this.discard(number);
      throw error;
    }
    if (files.isCorrupt(number)) await this.discard(number);
    else this.#present.add(number);
  }

  /** Undefined if writing was paused meanwhile. */
  async #readRecords(number: number): Promise<KeyRecord[] | undefined> {
    const { directory, files } = this.#ports;
    const records: KeyRecord[] = [];
    const addresses = directory.lastChunksOf(number).map((chunk) => directory.addressAt(chunk));
    for (const step of stepsOf(addresses.reverse())) {
      for (const [at, chunk] of (await files.read(step)).entries()) {
        const bytes = recordOf(chunk);
        if (bytes !== undefined) records.push({ address: step[at] as ChunkAddress, bytes });
      }
      await sleep(this.#machine, STEP_PAUSE_MS);
      if (!this.#mayWrite) return undefined;
    }
    return records;
  }
}

function* stepsOf(addresses: readonly ChunkAddress[]): Generator<ChunkAddress[]> {
  let start = 0;
  let bytes = 0;
  for (const [at, { length }] of addresses.entries()) {
    bytes += length;
    if (bytes < STEP_BYTES && at < addresses.length - 1) continue;
    yield addresses.slice(start, at + 1);
    [start, bytes] = [at + 1, 0];
  }
}
