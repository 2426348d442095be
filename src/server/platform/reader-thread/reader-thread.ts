/**
 * Reads many short extents off the calling thread. A handoff to libuv's pool costs more than a read
 * from the page cache, so reads that are requested together go to the `reader` thread in batches.
 * The pool takes the others, and all of them until that thread runs.
 */
import { once } from 'node:events';
import type { Worker } from 'node:worker_threads';
import type { BackgroundFile, BatchedRead } from '../../../base/ports/file-system.ts';
import { WorkerScript } from '../worker-script.ts';
import {
  BATCH_BYTES_MAX,
  BATCH_READS_MAX,
  type BatchRequest,
  createBatch,
  type ReadBatch,
} from './read-batch.ts';

const SCRIPT = new WorkerScript(new URL('./reader-thread-worker.js', import.meta.url));
/** The thread reads the next batches while the results of the first are used. */
const BATCHES = 4;
/** Half of libuv's threads, so that reads that hang leave the others free. */
const POOL_READS_MAX = 2;
/** While the thread has several batches, as of a list, this many reads may pass it through the pool. */
const PASSING_READS_MAX = 16;

export interface FileRead {
  readonly file: Pick<BackgroundFile, 'read'>;
  readonly descriptor: number;
  readonly read: BatchedRead;
}

export class ReaderThread {
  readonly #script: Pick<WorkerScript, 'start' | 'findChange'>;
  /** Set while the thread runs. It is started once, when it is first needed. */
  #worker: Worker | undefined;
  #batches: readonly ReadBatch[] = [];
  #scratch = new Uint8Array(0);
  #requested: FileRead[] = [];
  /** The reads of the batches that wait, and of those that the thread has, by batch number. */
  readonly #queued: FileRead[][] = [];
  readonly #sent = new Map<number, FileRead[]>();
  readonly #forPool: FileRead[] = [];
  #poolReads = 0;

  constructor(script: Pick<WorkerScript, 'start' | 'findChange'> = SCRIPT) {
    this.#script = script;
  }

  /** The file must stay open until the read has completed. */
  add(read: FileRead): void {
    if (this.#requested.push(read) === 1) queueMicrotask(() => this.#distribute());
  }

  #distribute(): void {
    const reads = this.#requested;
    this.#requested = [];
    const poolReads = this.#poolReads + this.#forPool.length + reads.length;
    const isFew = poolReads <= (this.#sent.size > 1 ? PASSING_READS_MAX : POOL_READS_MAX);
    let batch = this.#queued.at(-1) ?? [];
    let bytes =
      batch.length === 0 ? Infinity : batch.reduce((sum, one) => sum + aligned(one.read.length), 0);
    for (const one of reads) {
      const length = aligned(one.read.length);
      if (isFew || length > BATCH_BYTES_MAX) {
        this.#forPool.push(one);
        continue;
      }
      if (batch.length === BATCH_READS_MAX || bytes + length > BATCH_BYTES_MAX) {
        [batch, bytes] = [[], 0];
        this.#queued.push(batch);
      }
      batch.push(one);
      bytes += length;
    }
    if (this.#queued.length > 0 && this.#batches.length === 0) this.#start().catch(() => undefined);
    this.#advance();
  }

  #advance(): void {
    const worker = this.#worker;
    for (let number = 0; worker !== undefined && number < BATCHES; number++) {
      // The last batch can still grow, and the disk serves the reads of one batch in parallel.
      const isDue = this.#sent.size === 0 || this.#queued.length > 1;
      const reads = isDue && !this.#sent.has(number) ? this.#queued.shift() : undefined;
      if (reads !== undefined) this.#send(worker, number, reads);
    }
    while (this.#poolReads < POOL_READS_MAX) {
      if (worker === undefined && this.#forPool.length === 0)
        this.#forPool.push(...(this.#queued.shift() ?? []));
      const next = this.#forPool.shift();
      if (next === undefined) return;
      void this.#readInPool(next);
    }
  }

  async #readInPool({ file, read }: FileRead): Promise<void> {
    const bytes = new Uint8Array(read.length);
    this.#poolReads++;
    await file
      .read(bytes, read.position)
      .then((count) => read.done(bytes.subarray(0, count)), read.fail);
    this.#poolReads--;
    this.#advance();
  }

  #send(worker: Worker, number: number, reads: FileRead[]): void {
    const { descriptors, positions, lengths, starts } = this.#batches[number] as ReadBatch;
    let start = 0;
    for (const [at, { descriptor, read }] of reads.entries()) {
      descriptors[at] = descriptor;
      positions[at] = read.position;
      lengths[at] = read.length;
      starts[at] = start;
      start += aligned(read.length);
    }
    if (this.#sent.size === 0) worker.ref();
    this.#sent.set(number, reads);
    worker.postMessage([number, reads.length] satisfies BatchRequest);
  }

  #receive(number: number): void {
    const { lengths, starts, bytes } = this.#batches[number] as ReadBatch;
    for (const [at, one] of (this.#sent.get(number) ?? []).entries()) {
      const [start, { length }] = [starts[at] as number, one.read];
      if (lengths[at] === length) {
        this.#scratch.set(bytes.subarray(start, start + length));
        one.read.done(this.#scratch.subarray(0, length));
      } else this.#forPool.push(one);
    }
    this.#sent.delete(number);
    this.#advance();
    if (this.#sent.size === 0) this.#worker?.unref();
  }

  async #start(): Promise<void> {
    this.#batches = Array.from({ length: BATCHES }, createBatch);
    this.#scratch = new Uint8Array(BATCH_BYTES_MAX);
    const worker = await this.#script.start({
      name: 'reader',
      workerData: this.#batches,
      resourceLimits: { maxYoungGenerationSizeMb: 1 },
    });
    let hasExited = false;
    // 'exit' follows every error.
    worker
      .on('error', () => undefined)
      .on('exit', () => {
        hasExited = true;
        this.#worker = undefined;
        this.#queued.unshift(...this.#sent.values());
        this.#sent.clear();
        this.#advance();
      });
    await once(worker, 'message');
    if ((await this.#script.findChange()) !== undefined || hasExited)
      return void worker.terminate();
    worker.on('message', (number: number) => this.#receive(number)).unref();
    this.#worker = worker;
    this.#advance();
  }
}

/** V8 copies from shared memory byte by byte, unless both sides are aligned. */
function aligned(length: number): number {
  return length + (-length & 7);
}
