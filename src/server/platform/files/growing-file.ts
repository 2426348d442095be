/** Writes files that may grow large, such as received snapshots, in Node's thread pool; never fills the disk. */
import { type FileHandle, open } from 'node:fs/promises';
import type { CreateFile, GrowingFile } from '../../../member/state-transfer/ports.ts';
import { checkSpaceAsync } from './disk-space.ts';
import { attemptAsync, FILE_MODE } from './node-file-system.ts';

export function growingFiles({ unsafeNoFsync = false } = {}): CreateFile {
  return async (path) => {
    const handle = await attemptAsync('open', path, () => open(path, 'wx', FILE_MODE));
    return new NodeGrowingFile(path, handle, !unsafeNoFsync);
  };
}

class NodeGrowingFile implements GrowingFile {
  readonly #path: string;
  readonly #handle: FileHandle;
  readonly #syncs: boolean;

  constructor(path: string, handle: FileHandle, syncs: boolean) {
    this.#path = path;
    this.#handle = handle;
    this.#syncs = syncs;
  }

  append(bytes: Uint8Array): Promise<void> {
    return attemptAsync('write', this.#path, async () => {
      await checkSpaceAsync(this.#path, bytes.length);
      for (let at = 0; at < bytes.length;) {
        at += (await this.#handle.write(bytes, at)).bytesWritten;
      }
    });
  }

  async sync(): Promise<void> {
    if (this.#syncs) await attemptAsync('sync', this.#path, () => this.#handle.datasync());
  }

  close(): Promise<void> {
    return attemptAsync('close', this.#path, () => this.#handle.close());
  }
}
