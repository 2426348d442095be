/**
 * The file with the checkpoint of the key index: blocks, each after its length and the CRC-32C of
 * all blocks up to its end (32 bits each, little-endian). Like a key file it is derived data, which
 * may be missing or corrupt.
 */
import { rmSync } from 'node:fs';
import fs, { type FileHandle } from 'node:fs/promises';
import { join } from 'node:path';
import { crc32c } from '../../../base/crc32c.ts';
import type { CheckpointFile } from '../../../base/ports/backend.ts';
import { FileError } from '../../../base/ports/file-system.ts';
import { asFileError, FILE_MODE } from '../../platform/node-file-system.ts';
import type { BackendSpace } from '../backend-space.ts';

/** Both end like key files, which do not count towards the quota. */
const CHECKPOINT_NAME = 'index.keys';
const TEMPORARY_NAME = 'index.tmp.keys';
const HEAD_BYTES = 8;
/** Synced at a time, so that the kernel's writeback does not delay the syncs of the WAL. */
const SYNC_BYTES = 4 * 1024 * 1024;
/** Left free beyond what other optional writes leave: with less, spooled responses would fail. */
const SPARED_BYTES = 512 * 1024 * 1024;

export interface CheckpointFilePorts {
  readonly space: Pick<BackendSpace, 'hasPlenty'>;
  /** Whether a corrupt row was read. The next start must then scan the rows, and fail. */
  readonly hasCorruptRows: () => boolean;
}

/** For a reader of a corrupt row, whose process may be about to exit. Never throws. */
export function removeCheckpointFile(directory: string): void {
  try {
    rmSync(join(directory, CHECKPOINT_NAME), { force: true });
  } catch {
    // The next read of that row tries again.
  }
}

export class NodeCheckpointFile implements CheckpointFile {
  readonly #path: string;
  readonly #temporaryPath: string;
  readonly #ports: CheckpointFilePorts;

  constructor(directory: string, ports: CheckpointFilePorts) {
    this.#path = join(directory, CHECKPOINT_NAME);
    this.#temporaryPath = join(directory, TEMPORARY_NAME);
    this.#ports = ports;
  }

  async write(
    blocks: AsyncIterable<Uint8Array>,
    isComplete: () => boolean,
  ): Promise<number | undefined> {
    try {
      const checksum = await this.#writeTemporary(blocks);
      if (checksum === undefined || !isComplete()) return undefined;
      await fs.rename(this.#temporaryPath, this.#path);
      if (!this.#ports.hasCorruptRows()) return checksum;
      await this.remove();
      return undefined;
    } catch (error) {
      const isSystemError = error instanceof Error && 'syscall' in error;
      throw isSystemError ? asFileError('write', this.#temporaryPath, error) : error;
    } finally {
      await removeIfPossible(this.#temporaryPath);
    }
  }

  async read(checksum: number): Promise<AsyncIterable<Uint8Array> | undefined> {
    await removeIfPossible(this.#temporaryPath);
    const blocks = readBlocks(this.#path, checksum);
    try {
      while ((await blocks.next()).done !== true);
    } catch {
      return undefined;
    }
    return this.#readAgain(checksum);
  }

  async remove(): Promise<void> {
    await Promise.all([this.#path, this.#temporaryPath].map(removeIfPossible));
  }

  async #writeTemporary(blocks: AsyncIterable<Uint8Array>): Promise<number | undefined> {
    const file = await fs.open(this.#temporaryPath, 'w', FILE_MODE);
    try {
      return await this.#append(file, blocks);
    } finally {
      await file.close();
    }
  }

  async #append(file: FileHandle, blocks: AsyncIterable<Uint8Array>): Promise<number | undefined> {
    const { space, hasCorruptRows } = this.#ports;
    const head = Buffer.alloc(HEAD_BYTES);
    let [checksum, unsyncedBytes] = [0, 0];
    for await (const block of blocks) {
      if (unsyncedBytes === 0 && (hasCorruptRows() || !space.hasPlenty(SPARED_BYTES)))
        return undefined;
      checksum = crc32c(block, checksum);
      head.writeUInt32LE(block.length, 0);
      head.writeUInt32LE(checksum, 4);
      // A short write makes the file corrupt, which a start detects.
      unsyncedBytes += (await file.writev([head, block])).bytesWritten;
      if (unsyncedBytes < SYNC_BYTES) continue;
      await file.datasync();
      unsyncedBytes = 0;
    }
    await file.datasync();
    return checksum;
  }

  /** The caller cannot undo what it has loaded. It fails, and the next start does without the file. */
  async *#readAgain(checksum: number): AsyncGenerator<Uint8Array> {
    try {
      yield* readBlocks(this.#path, checksum);
    } catch (error) {
      await this.remove();
      throw asFileError('read', this.#path, error);
    }
  }
}

/** Yields only verified blocks. Throws at a corrupt one, and at the end unless it has `checksum`. */
async function* readBlocks(path: string, checksum: number): AsyncGenerator<Uint8Array> {
  const file = await fs.open(path, 'r');
  try {
    const { size } = await file.stat();
    let head = await readAt(file, 0, HEAD_BYTES);
    let crc = 0;
    for (let at = HEAD_BYTES; head.length === HEAD_BYTES; ) {
      const length = Math.min(head.readUInt32LE(0), size - at);
      const bytes = await readAt(file, at, length + HEAD_BYTES);
      const block = new Uint8Array(bytes.buffer, bytes.byteOffset, Math.min(length, bytes.length));
      crc = crc32c(block, crc);
      if (crc !== head.readUInt32LE(4)) throw corrupt(path);
      yield block;
      head = bytes.subarray(length);
      at += length + HEAD_BYTES;
    }
    if (crc !== checksum) throw corrupt(path);
  } finally {
    await file.close();
  }
}

function corrupt(path: string): FileError {
  return new FileError('FILE_IO', { path, message: `read ${path}: checksum mismatch` });
}

async function readAt(file: FileHandle, position: number, length: number): Promise<Buffer> {
  const { buffer, bytesRead } = await file.read(Buffer.allocUnsafeSlow(length), { position });
  return buffer.subarray(0, bytesRead);
}

/** A file that stays is matched to the backend by its checksum, like any other. */
function removeIfPossible(path: string): Promise<void> {
  return fs.rm(path, { force: true }).catch(() => undefined);
}
