/** The script of the thread of `digest-thread.ts`. It posts one digest, and exits. */
import { closeSync, openSync, readSync } from 'node:fs';
import { workerData } from 'node:worker_threads';
import { fileSha256 } from '../../../member/state-transfer/file-sha256.ts';
import { reportLoaded, threadPort } from './thread-port.ts';

const { path, bytes } = workerData as { readonly path: string; readonly bytes: number };
reportLoaded();

const fd = openSync(path, 'r');
try {
  const read = (target: Uint8Array, at: number): number =>
    readSync(fd, target, 0, target.length, at);
  threadPort().postMessage(fileSha256({ read }, bytes));
} finally {
  closeSync(fd);
}
