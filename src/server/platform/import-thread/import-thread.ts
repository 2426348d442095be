/**
 * Reads a snapshot file in the `import` thread. etcd scatters the pages of a bucket over its file,
 * so asynchronous reads would cost a handoff to libuv's pool for almost every page.
 */
import { once } from 'node:events';
import type { Worker } from 'node:worker_threads';
import type { Logger } from '../../../base/ports/logger.ts';
import { type OnRow, RowStreamDecoder } from '../../snapshot/row-stream.ts';
import {
  type OpenSnapshotReader,
  openBlockingReader,
  type SnapshotReader,
} from '../../snapshot/snapshot-reader.ts';
import { WorkerScript } from '../worker-script.ts';
import {
  errorOf,
  type ImportRequest,
  type ImportResponse,
  type ImportResults,
} from './import-thread-messages.ts';

type Script = Pick<WorkerScript, 'start' | 'findChange'>;

const SCRIPT = new WorkerScript(new URL('./import-thread-worker.js', import.meta.url));
/** The rows of one turn. */
const SLICE_BYTES = 64 * 1024;

/** Reads each file in a new thread, or on the calling thread if that cannot start. */
export function readSnapshotsInThread(logger: Logger, script: Script = SCRIPT): OpenSnapshotReader {
  return (files, path) =>
    ImportThread.start(script, path).then(
      (thread) => thread.open(),
      (error: unknown) => {
        logger.warn('failed to start a thread for the snapshot; using the main thread', { error });
        return openBlockingReader(files, path);
      },
    );
}

class ImportThread {
  readonly #worker: Worker;
  readonly #path: string;
  readonly #exited = new AbortController();

  private constructor(worker: Worker, path: string) {
    this.#worker = worker;
    this.#path = path;
    // 'exit' follows every error.
    worker.on('error', () => undefined).on('exit', () => this.#exited.abort());
  }

  static async start(script: Script, path: string): Promise<ImportThread> {
    // Pages are garbage once they are read, and a small young generation frees them early.
    const resourceLimits = { maxYoungGenerationSizeMb: 4 };
    const worker = await script.start({ name: 'import', workerData: path, resourceLimits });
    const thread = new ImportThread(worker, path);
    await thread.#receive();
    const change = await script.findChange();
    if (change === undefined) return thread;
    await thread.#close();
    throw change;
  }

  async open(): Promise<SnapshotReader> {
    try {
      return {
        facts: await this.#request('open'),
        rows: (onRow, afterSlice) => this.#readRows(onRow, afterSlice),
        checkStep: () => this.#request('checkStep'),
        membership: () => this.#request('membership'),
        close: () => this.#close(),
      };
    } catch (error) {
      await this.#close();
      throw error;
    }
  }

  /** The thread fills one buffer while the other is decoded. */
  async #readRows(onRow: OnRow, afterSlice: () => Promise<void>): Promise<void> {
    const decoder = new RowStreamDecoder(onRow);
    const decode = async (part: Uint8Array): Promise<void> => {
      for (let at = 0; at < part.length; at += SLICE_BYTES) {
        decoder.push(part.subarray(at, at + SLICE_BYTES));
        await afterSlice();
      }
    };
    let spare: ArrayBuffer | undefined;
    for (let part = await this.#request('rows'); part !== undefined; ) {
      const next = this.#request('rows', spare);
      // Its failure is reported below, once no slice is in progress.
      next.catch(() => undefined);
      await decode(part);
      spare = part.buffer;
      part = await next;
    }
  }

  async #request<Kind extends keyof ImportResults>(
    kind: Kind,
    spare?: ArrayBuffer,
  ): Promise<ImportResults[Kind]> {
    this.#worker.postMessage({ kind, spare } satisfies ImportRequest, spare && [spare]);
    const [response] = (await this.#receive()) as [ImportResponse<ImportResults[Kind]>];
    if ('failure' in response) throw errorOf(response.failure, this.#path);
    return response.result;
  }

  #receive(): Promise<unknown[]> {
    return once(this.#worker, 'message', { signal: this.#exited.signal });
  }

  async #close(): Promise<void> {
    await this.#worker.terminate();
  }
}
