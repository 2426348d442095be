/**
 * Reads many short extents off the calling thread. A handoff to libuv's pool costs more than a read
 * from the page cache, so reads that are requested together go to the `reader` thread in batches.
 * The pool takes the others, and all of them until that thread runs.
 */

import { isMainThread, type Worker } from 'node:worker_threads';
import { messageOf } from '../../../base/error-text.ts';
import { guarded } from '../../../base/guarded.ts';
import { BackendError } from '../../../base/ports/backend.ts';
import { scriptUrl } from '../workers/script-url.ts';
import { startThread, type ThreadScript } from '../workers/thread-start.ts';
import { WorkerScript } from '../workers/worker-script.ts';
import {
  BATCH_BYTES_MAX,
  BATCH_READS_MAX,
  type BatchRequest,
  type BatchResponse,
  type FileRead,
  READ_FIELDS,
  ReadQueue,
} from './read-queue.ts';

/** The thread reads the next batches while the results of the first are used. */
const BATCHES = 4;
/** Fewer than libuv's four threads, since reads can hang. */
const POOL_READS_MAX = { urgent: 1, other: 2 };
/** While the thread has several batches, as of a list, this many reads may pass it through the pool. */
const PASSING_READS_MAX = 16;

let pinnedScript: WorkerScript | undefined;

/** Notes the script's digest. A thread that runs a member calls this before an upgrade can replace the script. */
export function pinReaderScript(): WorkerScript {
  pinnedScript ??= new WorkerScript(scriptUrl('reader-thread-worker', import.meta.url));
  return pinnedScript;
}

// Other threads seldom read in batches, and the digest would make each load `node:crypto`.
if (isMainThread) pinReaderScript();

export class ReaderThread {
  #script: ThreadScript | undefined;
  /** Set while the thread runs. It is started once, when it is first needed. */
  #worker: Worker | undefined;
  /** Shared with the thread, one for each batch. Its owner changes with each message that names it. */
  #buffers: readonly Uint8Array[] = [];
  readonly #urgent = new ReadQueue(POOL_READS_MAX.urgent);
  readonly #other = new ReadQueue(POOL_READS_MAX.other);
  /** The reads that the thread has, by batch number. */
  readonly #sent = new Map<number, FileRead[]>();

  constructor(script?: ThreadScript) {
    this.#script = script;
  }

  /** The file must stay open until the read has completed. */
  add(read: FileRead): void {
    const queue = read.read.isUrgent === true ? this.#urgent : this.#other;
    const requested = queue.requested.push(read);
    if (requested === 1) queueMicrotask(() => guarded(() => this.#distribute(queue), failBackend));
    // An idle thread starts while the caller looks up the rest.
    else if (requested === BATCH_READS_MAX && this.#sent.size === 0) this.#distribute(queue);
  }

  #distribute(queue: ReadQueue): void {
    queue.distribute(queue === this.#other && this.#sent.size > 1 ? PASSING_READS_MAX : undefined);
    if (queue.batches.length > 0 && this.#buffers.length === 0)
      this.#start().catch(() => undefined);
    this.#advance();
  }

  #advance(): void {
    const worker = this.#worker;
    for (let number = 0; worker !== undefined && number < BATCHES; number++) {
      const reads = this.#sent.has(number) ? undefined : this.#nextBatch(number);
      if (reads !== undefined) this.#send(worker, number, reads);
    }
    this.#fillPool(this.#urgent);
    this.#fillPool(this.#other);
  }

  /** One batch prefers the other reads, so that urgent ones cannot starve them. */
  #nextBatch(number: number): FileRead[] | undefined {
    const [urgent, other] = [this.#urgent.batches, this.#other.batches];
    if (urgent.length > 0) return (number === 0 ? other.shift() : undefined) ?? urgent.shift();
    // The last batch can still grow, and the disk serves the reads of one batch in parallel.
    return this.#sent.size <= 1 || other.length > 1 ? other.shift() : undefined;
  }

  #fillPool(queue: ReadQueue): void {
    while (queue.poolReads < queue.poolReadsMax) {
      if (this.#worker === undefined && queue.forPool.length === 0)
        queue.forPool.push(...(queue.batches.shift() ?? []));
      const next = queue.forPool.shift();
      if (next === undefined) return;
      this.#readInPool(next, queue).catch(failBackend);
    }
  }

  async #readInPool({ file, read, onEnd }: FileRead, queue: ReadQueue): Promise<void> {
    const bytes = new Uint8Array(read.extent.length);
    queue.poolReads++;
    await file
      .read(bytes, read.extent.offset)
      .finally(onEnd)
      .then(
        (count) => read.done(bytes.subarray(0, count), false),
        (error: unknown) => read.fail(error),
      );
    queue.poolReads--;
    this.#advance();
  }

  #send(worker: Worker, number: number, reads: FileRead[]): void {
    if (this.#sent.size === 0) worker.ref();
    this.#sent.set(number, reads);
    const fields = new Float64Array(reads.length * READ_FIELDS);
    let at = 0;
    for (const { descriptor, read } of reads) {
      fields[at++] = descriptor;
      fields[at++] = read.extent.offset;
      fields[at++] = read.extent.length;
      fields[at++] = read.extent.crc;
    }
    worker.postMessage([number, fields] satisfies BatchRequest);
  }

  #receive([number, failed]: BatchResponse): void {
    const { buffer } = this.#buffers[number] as Uint8Array;
    let start = 0;
    this.#sent.get(number)?.forEach((one, at) => {
      const { length } = one.read.extent;
      const bytes = new Uint8Array(buffer, start, length);
      start += length;
      if (failed.includes(at)) return void this.#other.forPool.push(one);
      one.onEnd();
      one.read.done(bytes, true);
    });
    this.#sent.delete(number);
    this.#advance();
    if (this.#sent.size === 0) this.#worker?.unref();
  }

  async #start(): Promise<void> {
    this.#buffers = Array.from(
      { length: BATCHES },
      () => new Uint8Array(new SharedArrayBuffer(BATCH_BYTES_MAX)),
    );
    this.#script ??= pinReaderScript();
    const worker = await startThread<BatchResponse>(
      this.#script,
      { name: 'reader', workerData: this.#buffers, youngGenerationMb: 1 },
      {
        onMessage: (done) => guarded(() => this.#receive(done), failBackend),
        onExit: () => guarded(() => this.#takeBack(), failBackend),
      },
    );
    worker.unref();
    this.#worker = worker;
    this.#advance();
  }

  /** Gives the pool the reads of a thread that has exited. */
  #takeBack(): void {
    this.#worker = undefined;
    this.#other.batches.unshift(...this.#sent.values());
    this.#sent.clear();
    this.#advance();
  }
}

/** After a bug here, reads would never complete. No caller is on the stack, so the process has to exit. */
function failBackend(cause: unknown): never {
  throw new BackendError('BACKEND_IO', `failed to read rows: ${messageOf(cause)}`, cause);
}
