/** Spool files in memory, with a limit on the responses that need none. */
import { concatBytes } from '../../../src/base/bytes.ts';
import type { Chunks } from '../../../src/base/chunks.ts';
import { Spool, type SpoolableMessage, type SpoolFile } from '../../../src/base/spool.ts';

export class FakeSpoolFile implements SpoolFile {
  bytes: Uint8Array = new Uint8Array(0);
  bytesRead = 0;
  isClosed = false;
  readonly #bytesMax: number;

  constructor(bytesMax: number) {
    this.#bytesMax = bytesMax;
  }

  async write(offset: number, chunks: Chunks): Promise<void> {
    await Promise.resolve();
    const bytes = concatBytes([this.bytes.subarray(0, offset), ...chunks]);
    if (bytes.length > this.#bytesMax) throw new Error('no space left on device');
    this.bytes = bytes;
  }

  async read(offset: number, length: number): Promise<Uint8Array> {
    await Promise.resolve();
    if (this.isClosed) throw new Error('the file is closed');
    this.bytesRead += length;
    return this.bytes.slice(offset, offset + length);
  }

  close(): void {
    this.isClosed = true;
  }
}

export function fakeSpools({ memoryBytesMax = 0, diskBytesMax = Infinity } = {}) {
  const files: FakeSpoolFile[] = [];
  const createFile = () => files[files.push(new FakeSpoolFile(diskBytesMax)) - 1] as FakeSpoolFile;
  const spool = () => new Spool({ fitsInMemory: (bytes) => bytes <= memoryBytesMax, createFile });
  return { files, spool };
}

export async function readMessage(message: SpoolableMessage): Promise<Uint8Array> {
  const parts = [message].flat();
  return concatBytes(
    await Promise.all(parts.map(async (part) => (part instanceof Uint8Array ? part : part.read()))),
  );
}
