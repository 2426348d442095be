import type { BackgroundFile } from '../base/ports/file-system.ts';
import { BboltError } from './bbolt-error.ts';

/**
 * Random access to the bytes of a file; `FileHandle` satisfies this interface. It is synchronous
 * because reads are page-sized and local. Callers use `rowsMax` to limit how long they block the
 * event loop.
 */
export interface PageSource {
  sizeBytes(): number;
  /** Reads up to `target.length` bytes at `position`; returns how many, 0 at the end. */
  read(target: Uint8Array, position: number): number;
}

/** A PageSource that reads from an in-memory buffer. */
export function bytesSource(bytes: Uint8Array): PageSource {
  return {
    sizeBytes: () => bytes.length,
    read: (target, position) => {
      const part = bytes.subarray(position, position + target.length);
      target.set(part);
      return part.length;
    },
  };
}

/** Reads `length` bytes into a new buffer. Throws BBOLT_TRUNCATED if the file ends first. */
export function readExactly(source: PageSource, position: number, length: number): Uint8Array {
  const bytes = new Uint8Array(length);
  for (let filled = 0; filled < length;) {
    const read = source.read(bytes.subarray(filled), position + filled);
    if (read <= 0)
      throw new BboltError(
        'BBOLT_TRUNCATED',
        `unexpected end of file at offset ${position + filled}`,
      );
    filled += read;
  }
  return bytes;
}

/** Interrupts an attempt of {@link readAsync}. */
class NotLoaded extends Error {
  readonly position: number;
  readonly length: number;

  constructor(position: number, length: number) {
    super(`${length} bytes at offset ${position} are not loaded`);
    this.position = position;
    this.length = length;
  }
}

/**
 * Runs `read` on a file without blocking. It is restarted after each range that has to be loaded,
 * so it must have no side effects, and need only a few pages.
 */
export async function readAsync<T>(
  file: Pick<BackgroundFile, 'initialBytes' | 'read'>,
  read: (source: PageSource) => T,
): Promise<T> {
  const loaded = new Map<string, Uint8Array>();
  const source: PageSource = {
    sizeBytes: () => file.initialBytes,
    read: (target, position) => {
      const bytes = loaded.get(`${position}+${target.length}`);
      if (bytes === undefined) throw new NotLoaded(position, target.length);
      target.set(bytes);
      return bytes.length;
    },
  };
  for (;;) {
    try {
      return read(source);
    } catch (error) {
      if (!(error instanceof NotLoaded)) throw error;
      const { position, length } = error;
      const bytes = new Uint8Array(length);
      loaded.set(`${position}+${length}`, bytes.subarray(0, await file.read(bytes, position)));
    }
  }
}
