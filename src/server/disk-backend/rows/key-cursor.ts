/** Scans all packed rows at startup. Reads a chunk's record in its key file, else the chunk. */

import { assert } from '../../../base/assert.ts';
import type { BackendCursor, KeyRow } from '../../../base/ports/backend.ts';
import { crc32 } from '../../platform/hardware-crc.ts';
import { rowsOf } from './chunk.ts';
import type { ChunkAddress } from './chunk-address.ts';
import type { ChunkDirectory, DirectoryMark } from './chunk-directory.ts';
import { readExtents } from './extent-reader.ts';
import { addKeyRows, HEADER_BYTES, KeyTable, tableBytes } from './key-file.ts';
import type { KeyFiles } from './key-files.ts';
import type { RowFile } from './row-file.ts';
import type { RowFiles } from './row-files.ts';

/** A read stops at whichever limit it reaches first. Bytes of both records and chunks count. */
const CHUNKS_PER_READ = 1024;
const READ_BYTES_MAX = 1024 * 1024;

export interface KeyCursorPorts {
  readonly directory: ChunkDirectory;
  readonly files: RowFiles;
  readonly keyFiles: KeyFiles;
}

interface OpenKeyFile {
  readonly file: RowFile;
  readonly table: KeyTable;
}

interface Source {
  readonly chunk: ChunkAddress;
  /** The address of the chunk's record in its key file. */
  readonly record: ChunkAddress | undefined;
}

/** The verified bytes of a chunk, or of its record. */
interface Part {
  readonly bytes: Uint8Array;
  readonly isRecord: boolean;
}

export class KeyCursor implements BackendCursor<KeyRow> {
  readonly #ports: KeyCursorPorts;
  readonly #mark: DirectoryMark;
  /** Undefined for a row file whose key file is missing or corrupt. */
  readonly #opened = new Map<number, OpenKeyFile | undefined>();
  /** The directory's number of the next chunk to read. */
  #next: number;
  /** The records and chunks that were read but not yet decoded, in reverse order. */
  #parts: Part[] = [];
  /** The read-ahead, which runs while the caller processes rows. */
  #ahead: Promise<Part[]> | undefined;
  /** Rows that were decoded but not yet returned. */
  #rest: KeyRow[] = [];

  constructor(ports: KeyCursorPorts) {
    this.#ports = ports;
    this.#mark = ports.directory.mark;
    this.#next = ports.directory.next(-1);
  }

  /** Decodes lazily: the rows of a whole read would survive V8's young-generation GC. */
  async next(rowsMax: number): Promise<KeyRow[]> {
    if (this.#rest.length === 0 && this.#parts.length === 0) {
      this.#parts = await (this.#ahead ?? this.#read());
      this.#ahead = this.#read();
      // The next call reports a failure.
      this.#ahead.catch(() => undefined);
    }
    const rows = this.#rest;
    while (rows.length < rowsMax) {
      const part = this.#parts.pop();
      if (part === undefined) break;
      if (part.isRecord) addKeyRows(part.bytes, rows);
      else for (const row of rowsOf(part.bytes)) rows.push(row);
    }
    this.#rest = rows.splice(rowsMax);
    return rows;
  }

  async close(): Promise<void> {
    await Promise.allSettled([this.#ahead]);
    await this.#ports.keyFiles.endScan();
  }

  async #nextSources(): Promise<Source[]> {
    const { directory } = this.#ports;
    const sources: Source[] = [];
    for (let bytes = 0; bytes < READ_BYTES_MAX && sources.length < CHUNKS_PER_READ;) {
      assert(directory.hasOnlyGrown(this.#mark), 'rows must not change during a scan of keys');
      if (this.#next >= this.#mark.size) break;
      const chunk = directory.addressAt(this.#next);
      this.#next = directory.next(this.#next);
      if (!this.#opened.has(chunk.file)) this.#opened.set(chunk.file, await this.#open(chunk.file));
      const found = this.#opened.get(chunk.file)?.table.find(chunk);
      if (found === 'stale') this.#discard(chunk.file);
      const record = found === 'stale' ? undefined : found;
      sources.push({ chunk, record });
      bytes += (record ?? chunk).length;
    }
    return sources;
  }

  /** The next parts, in reverse order. */
  async #read(): Promise<Part[]> {
    const sources = await this.#nextSources();
    const records = await this.#readRecords(sources);
    const unrecorded = sources.filter((_, at) => records[at] === undefined);
    const chunks = await this.#ports.files.read(unrecorded.map(({ chunk }) => chunk));
    return records.reverse().map((record) => ({
      bytes: record ?? (chunks.pop() as Uint8Array),
      isRecord: record !== undefined,
    }));
  }

  /** The record of each source; undefined if it is missing, unreadable or corrupt. */
  async #readRecords(sources: readonly Source[]): Promise<(Uint8Array | undefined)[]> {
    const addresses = sources.map(({ record }) => record).filter((record) => record !== undefined);
    const fileOf = (number: number): RowFile => (this.#opened.get(number) as OpenKeyFile).file;
    const read = await readExtents(addresses, fileOf).catch((): Uint8Array[] => []);
    let next = 0;
    return sources.map(({ record }) => {
      if (record === undefined) return undefined;
      const bytes = read[next++];
      if (bytes?.length === record.length && crc32(bytes) === record.crc) return bytes;
      this.#discard(record.file);
      return undefined;
    });
  }

  /** Discards a key file, so that it is rewritten. This scan keeps using its intact records. */
  #discard(number: number): void {
    const { keyFiles } = this.#ports;
    if (keyFiles.has(number)) void keyFiles.discard(number);
  }

  async #open(number: number): Promise<OpenKeyFile | undefined> {
    const { keyFiles } = this.#ports;
    if (!keyFiles.has(number)) return undefined;
    const file = await keyFiles.openForScan(number).catch(() => undefined);
    const table = file && (await readTable(file).catch(() => undefined));
    if (file !== undefined && table !== undefined) return { file, table };
    await keyFiles.discard(number);
    return undefined;
  }
}

async function readTable(file: RowFile): Promise<KeyTable | undefined> {
  const header = await file.read(0, new Uint8Array(HEADER_BYTES));
  const bytes = tableBytes(header, file.sizeBytes);
  return bytes === undefined
    ? undefined
    : KeyTable.of(header, await file.read(HEADER_BYTES, new Uint8Array(bytes)));
}
