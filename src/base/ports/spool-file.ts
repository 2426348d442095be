import type { Chunks } from '../chunks.ts';

/** A temporary file for one long response. Deleted when closed or no longer referenced. */
export interface SpoolFile {
  /** Rejects if the disk has too little space to spare, or fails. */
  write(offset: number, chunks: Chunks): Promise<void>;
  /** Rejects if the disk fails, or if the file was deleted because its space was needed. */
  read(offset: number, length: number): Promise<Uint8Array>;
  close(): void;
}
