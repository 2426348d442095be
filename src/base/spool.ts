/**
 * Moves a response that does not fit into memory to a temporary file, while it is being built. The
 * response is then sent from there at its client's pace, and depends on nothing in the store: a
 * slow client delays neither a compaction nor the installation of a snapshot.
 *
 * Spooling is optional. What cannot be written stays in memory.
 */
import { assert, defined } from './assert.ts';
import { concatBytes } from './bytes.ts';
import { ChunkCutter, type Chunks, joined, lengthOf, type MaybeChunked } from './chunks.ts';
import { CodedError } from './coded-error.ts';
import { crc32c } from './crc32c.ts';

/** Each block has a checksum, and is read as a whole. A stalled stream holds at least one. */
export const BLOCK_BYTES: number = 128 * 1024;
export const BACKLOG_BYTES: number = 2 * 1024 * 1024;

export type Part = Uint8Array | SpooledBytes;
/** An encoded message, of which parts may be in a spool. */
export type SpoolableMessage = Uint8Array | readonly Part[];

/** A temporary file for one long response. Deleted when closed or no longer referenced. */
export interface SpoolFile {
  /** Rejects if the disk has too little space to spare, or fails. */
  write(offset: number, chunks: Chunks): Promise<void>;
  /** Rejects if the disk fails, or if the file was deleted because its space was needed. */
  read(offset: number, length: number): Promise<Uint8Array>;
  close(): void;
}

export interface SpoolPorts {
  /** Whether a response of `bytes` may be kept in memory now. */
  fitsInMemory(bytes: number): boolean;
  createFile(): SpoolFile;
  /** Called when more than {@link BACKLOG_BYTES} wait for the disk, until `written` resolves. */
  onBacklog?(written: Promise<void>): void;
}

export class SpoolError extends CodedError<'SPOOL_CORRUPT'> {
  constructor(offset: number) {
    super('SPOOL_CORRUPT', `checksum mismatch at offset ${offset}`);
  }
}

interface Block {
  readonly offset: number;
  readonly length: number;
  /** Undefined once the block is in the file. */
  chunks: Chunks | undefined;
  checksum: number;
}

/** Bytes that were added to a spool. */
export class SpooledBytes {
  readonly spool: Spool;
  readonly block: Block;
  /** The position in the block. */
  readonly start: number;
  readonly length: number;

  constructor(spool: Spool, block: Block, start: number, length: number) {
    this.spool = spool;
    this.block = block;
    this.start = start;
    this.length = length;
  }

  subarray(start: number, end: number): SpooledBytes {
    return new SpooledBytes(this.spool, this.block, this.start + start, end - start);
  }

  /** Rejects as {@link SpoolFile.read} does, or with SPOOL_CORRUPT. */
  async read(): Promise<Uint8Array> {
    return (await this.spool.read(this.block)).subarray(this.start, this.start + this.length);
  }
}

/** Buffers one response, or the watch responses for one revision. */
export class Spool {
  readonly #ports: SpoolPorts;
  #file: SpoolFile | undefined;
  #bytes = 0;
  #writtenBytes = 0;
  readonly #unwritten: Block[] = [];
  #writing: Promise<void> | undefined;
  #hasFailed = false;
  #senders = 0;

  constructor(ports: SpoolPorts) {
    this.#ports = ports;
  }

  /** Whether the response was too large for memory. All its bytes then go to the file. */
  get hasFile(): boolean {
    return this.#file !== undefined;
  }

  /** Whether the memory of the bytes added so far is freed once {@link written} resolves. */
  get freesMemory(): boolean {
    return this.hasFile && !this.#hasFailed;
  }

  get written(): Promise<void> | undefined {
    return this.#writing;
  }

  /** Whether the response would need no file if `bytes` were added now. */
  keepsInMemory(bytes: number): boolean {
    return !this.hasFile && this.#ports.fitsInMemory(this.#bytes + bytes);
  }

  /** Whether there is memory to read `bytes` back at once. */
  mayRead(bytes: number): boolean {
    return this.#ports.fitsInMemory(bytes);
  }

  /** Appends bytes to the response. The caller must not modify them afterwards. */
  add(chunks: Chunks): SpooledBytes[] {
    const added: SpooledBytes[] = [];
    const cutter = new ChunkCutter(chunks);
    for (let left = lengthOf(chunks); left > 0; left -= BLOCK_BYTES) {
      const length = Math.min(left, BLOCK_BYTES);
      const block = { offset: this.#bytes, length, chunks: cutter.take(length), checksum: 0 };
      this.#bytes += length;
      this.#unwritten.push(block);
      added.push(new SpooledBytes(this, block, 0, length));
    }
    if (added.length === 0 || this.#hasFailed) return added;
    if (this.keepsInMemory(0)) return added;
    this.#file ??= this.#ports.createFile();
    this.#writing ??= this.#write(this.#file);
    if (this.#bytes - this.#writtenBytes > BACKLOG_BYTES) this.#ports.onBacklog?.(this.#writing);
    return added;
  }

  /**
   * Keeps the file open until the returned function is called. All senders must call this in the
   * same event loop turn, because the file is closed when the reference count drops to zero.
   */
  retain(): () => void {
    this.#senders++;
    return () => {
      if (--this.#senders === 0) this.close();
    };
  }

  /** Frees the file of a response that will not be sent, without waiting for garbage collection. */
  close(): void {
    this.#file?.close();
  }

  async read({ offset, length, chunks, checksum }: Block): Promise<Uint8Array> {
    if (chunks !== undefined) return concatBytes(chunks);
    const bytes = await defined(
      this.#file,
      'a block that is not in memory must have a spool file',
    ).read(offset, length);
    if (bytes.length === length && crc32c(bytes) === checksum) return bytes;
    throw new SpoolError(offset);
  }

  async #write(file: SpoolFile): Promise<void> {
    while (this.#unwritten.length > 0 && !this.#hasFailed) {
      const blocks = this.#unwritten.splice(0);
      const chunks = blocks.flatMap((block) => block.chunks ?? []);
      for (const block of blocks)
        block.checksum = (block.chunks ?? []).reduce((crc, chunk) => crc32c(chunk, crc), 0);
      await file.write(blocks[0]?.offset ?? 0, chunks).then(
        () => {
          for (const block of blocks) block.chunks = undefined;
          this.#writtenBytes += lengthOf(blocks);
        },
        () => this.#fail(blocks[0]?.offset === 0),
      );
    }
    this.#writing = undefined;
  }

  /**
   * Stops spooling after a write error. If nothing was written, the whole response is queued in
   * memory. It then counts towards the client buffers, and a client that does not read is reset.
   */
  #fail(isFileEmpty: boolean): void {
    this.#hasFailed = true;
    if (!isFileEmpty) return;
    this.close();
    this.#file = undefined;
  }
}

/** Unwraps the results of {@link Spool.add} to their chunks, unless their spool has a file. */
export function settleParts(parts: readonly Part[]): Part[] {
  return parts.flatMap((part): readonly Part[] => {
    if (part instanceof Uint8Array || part.spool.hasFile) return [part];
    assert(part.length === part.block.length, 'a part must not be sliced before settleParts');
    return part.block.chunks ?? [];
  });
}

export function isInMemory(message: SpoolableMessage): message is MaybeChunked {
  return message instanceof Uint8Array || message.every((part) => part instanceof Uint8Array);
}

/** The bytes of a message that was built without a spool, in one buffer. */
export function joinUnspooled(message: SpoolableMessage): Uint8Array {
  assert(isInMemory(message), 'the message must be in memory, not spooled');
  return joined(message);
}
