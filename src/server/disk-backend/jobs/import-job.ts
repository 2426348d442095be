/**
 * Reads a snapshot file without blocking the main thread. etcd scatters the pages of a bucket over
 * its file, so asynchronous reads would cost a handoff to libuv's pool for almost every page.
 */
import { CodedError } from '../../../base/coded-error.ts';
import { messageOf } from '../../../base/error-text.ts';
import { FileError, type FileSystem } from '../../../base/ports/file-system.ts';
import type { Logger } from '../../../base/ports/logger.ts';
import { bytesSource } from '../../../bbolt/index.ts';
import { RowStreamDecoder } from '../../../member/state-transfer/row-stream.ts';
import {
  type OpenSnapshotReader,
  openBlockingReader,
  type SnapshotReader,
} from '../../../member/state-transfer/snapshot-reader.ts';
import { ThreadError } from '../../platform/workers/thread-error.ts';
import { type ThreadScript, ThreadStartError } from '../../platform/workers/thread-start.ts';
import { JobThread, SMALL_JOB_BYTES } from './job-thread.ts';

/** The rows of one turn. */
const SLICE_BYTES = 64 * 1024;

/** Reads a small file into memory, and a large one in a job thread, unless that cannot start. */
export function importJobs(logger: Logger, script?: ThreadScript): OpenSnapshotReader {
  return async (files, path) => {
    const bytes = await readIfSmall(files, path);
    if (bytes !== undefined)
      return openBlockingReader({ open: () => ({ ...bytesSource(bytes), close() {} }) }, path);
    return importInThread(path, script).catch((error: unknown) => {
      if (!(error instanceof ThreadStartError)) throw error;
      logger.warn('failed to start a thread for the snapshot; using the main thread', { error });
      return openBlockingReader(files, path);
    });
  };
}

export async function importInThread(path: string, script?: ThreadScript): Promise<SnapshotReader> {
  const thread = new JobThread(undefined, script);
  // A thread that dies fails the file, not the member.
  const fail = (error: unknown): never => {
    const isOfFile = error instanceof CodedError && !(error instanceof ThreadError);
    if (isOfFile || error instanceof ThreadStartError) throw error;
    throw new FileError('FILE_IO', {
      path,
      message: `failed to read ${path}: ${messageOf(error)}`,
    });
  };
  try {
    return {
      facts: await thread.call('openFile', path),
      async rows(onRow, afterSlice) {
        const decoder = new RowStreamDecoder(onRow);
        const parts = thread.parts();
        for (;;) {
          const { value: part } = await parts.next().catch(fail);
          if (part === undefined) return;
          for (let at = 0; at < part.length; at += SLICE_BYTES) {
            decoder.push(part.subarray(at, at + SLICE_BYTES));
            await afterSlice();
          }
        }
      },
      checkStep: () => thread.call('checkFileStep').catch(fail),
      membership: () => thread.call('fileMembership').catch(fail),
      close: () => thread.release(),
    };
  } catch (error) {
    await thread.release();
    return fail(error);
  }
}

async function readIfSmall(
  files: Pick<FileSystem, 'background'>,
  path: string,
): Promise<Uint8Array | undefined> {
  const file = await files.background.open(path, 'read');
  try {
    if (file.initialBytes > SMALL_JOB_BYTES) return undefined;
    const bytes = new Uint8Array(file.initialBytes);
    return bytes.subarray(0, await file.read(bytes, 0));
  } finally {
    await file.close();
  }
}
