/**
 * Removes compacted history from the index and the backend in the background: one compaction at a
 * time, in slices, with pauses. The compact revision itself advances during apply, before a job is
 * queued here.
 */
import { assert } from '../base/assert.ts';
import { EMPTY_BYTES } from '../base/bytes.ts';
import type { Revision } from '../base/ids.ts';
import { BackendError, Bucket } from '../base/ports/backend.ts';
import { MetaKey } from './backend/meta.ts';
import { revisionKey } from './backend/revision-key.ts';
import { MvccError } from './errors.ts';
import type { Hashes, RevisionHash } from './hash/hashes.ts';
import { KeptRows } from './hash/kept-rows.ts';
import type { Stretches } from './hash/stretches.ts';
import { SupersededFilter } from './hash/superseded-filter.ts';
import type { RevisionPair, Slot } from './key-index.ts';
import { RemovalPass } from './removal-pass.ts';
import type { StorePorts, StoreTask } from './store-ports.ts';

export interface CompactorOptions {
  /** Rows scanned between two pauses. */
  readonly batchLimit: number;
  readonly sliceKeysMax: number;
  /** The size of bucket `key`. */
  readonly rowBytes: () => number;
  /** Whether a read at a revision below `compactRev` is still in progress. */
  readonly hasReadBelow: (compactRev: Revision) => boolean;
}

/** A compaction's revision, and that of the previous compaction (-1 if there was none). */
export interface CompactionStep {
  readonly compactRev: Revision;
  readonly prevCompactRev: Revision;
}

/** A queued or running compaction. */
interface Job {
  compactRev: Revision;
  readonly prevCompactRev: Revision;
  /** Whether it was queued before the previous compaction had finished, or resumes after a crash. */
  readonly isLate: boolean;
  /** Resolves when the job has finished or is aborted. */
  readonly ended: Promise<void>;
  readonly end: () => void;
}

export class Compactor {
  readonly #options: CompactorOptions;
  readonly #ports: StorePorts;
  readonly #hashes: Hashes;
  /** The running compaction, and at most one that waits. */
  readonly #jobs: Job[] = [];
  #pass: RemovalPass | undefined;
  /** The rows that the last compaction of this store has kept. */
  #stretches: Stretches | undefined;
  #keptHash: RevisionHash | undefined;
  #removedBytes = 0;
  /** What {@link removedBytes} will be once the queued compactions have finished. */
  #removableBytes = 0;
  /** `buffer.bytesWritten` after the last removal of the last finished compaction. */
  #removalsEnd = 0;
  #isClosed = false;
  #isStalled = false;
  /** Wake the callers of {@link settled} when a compaction begins to wait for disk space. */
  readonly #onStall = new Set<() => void>();
  /** The loop that processes the jobs; undefined when idle. */
  #running: Promise<void> | undefined;

  constructor(options: CompactorOptions, ports: StorePorts, hashes: Hashes) {
    assert(options.batchLimit > 0, 'batchLimit must be positive');
    this.#options = options;
    this.#ports = ports;
    this.#hashes = hashes;
  }

  /** Total size, keys and values, of the rows that compactions have removed from bucket `key`. */
  get removedBytes(): number {
    return this.#removedBytes;
  }

  /**
   * The size of bucket `key` once the queued compactions have finished, or slightly less. Undefined
   * if all their removals are on disk.
   */
  get bytesAfterCompaction(): number | undefined {
    const { buffer } = this.#ports;
    if (this.#jobs.length === 0 && buffer.bytesFlushed >= this.#removalsEnd) return undefined;
    return this.#options.rowBytes() + this.#removedBytes - this.#removableBytes;
  }

  /**
   * The hash of all rows up to the compact revision, which that compaction has computed on its way.
   * Undefined until it has finished, after a restart, and if its own hash is not comparable.
   */
  get keptHash(): RevisionHash | undefined {
    return this.#jobs.length === 0 && !this.#isClosed ? this.#keptHash : undefined;
  }

  /** The rows up to the compact revision, unless a compaction is in progress or none has run yet. */
  get stretches(): Stretches | undefined {
    return this.#jobs.length === 0 && !this.#isClosed ? this.#stretches : undefined;
  }

  get task(): StoreTask | undefined {
    const [job] = this.#jobs;
    if (job === undefined) return undefined;
    const done = Math.max(0, (this.#pass?.reached ?? 0) - job.prevCompactRev);
    return { kind: 'compaction', done, total: job.compactRev - job.prevCompactRev };
  }

  /** Queues the removal of the rows that a compaction makes unreachable. Revisions must ascend. */
  enqueue(step: CompactionStep): void {
    this.#enqueue(step, this.#jobs.length > 0);
  }

  /** Requeues a compaction that a crash interrupted. */
  resume(step: CompactionStep): void {
    this.#enqueue(step, true);
  }

  #enqueue(step: CompactionStep, isLate: boolean): void {
    if (this.#isClosed) return;
    const { compactRev } = step;
    const last = this.#jobs.at(-1);
    assert(
      last === undefined || last.compactRev < compactRev,
      'the compact revision must increase',
    );
    this.#removableBytes = this.#ports.index.superseded.compact(compactRev);
    // One pass at the higher revision removes the same rows as two, so no backlog builds up.
    if (last !== undefined && this.#jobs.length > 1) {
      last.compactRev = compactRev;
      return;
    }
    this.#jobs.push(newJob(step, isLate));
    this.#running ??= this.#run();
  }

  /**
   * Resolves when all compactions queued so far are done and on disk. Rejects with MVCC_CLOSED
   * when the store closes or a compaction fails before that, with BackendError when the last
   * flush does, and with BACKEND_NO_SPACE when a compaction has to wait for disk space.
   */
  async settled(): Promise<void> {
    const job = this.#jobs.at(-1);
    const isDone = job === undefined || (!this.#isStalled && (await this.#endsWithoutStall(job)));
    if (this.#isClosed) throw new MvccError('MVCC_CLOSED', 'the store is closing');
    if (!isDone) {
      throw new BackendError('BACKEND_NO_SPACE', 'compaction is paused: no space left on device');
    }
    const { buffer } = this.#ports;
    await buffer.flush();
    // A commit in flight can outlast a failure, after which the member acknowledges nothing.
    if (buffer.isAbandoned) throw new MvccError('MVCC_CLOSED', 'the store is closing');
  }

  /** Stops after the current slice. The remaining work resumes after the next restore. */
  async close(): Promise<void> {
    this.#isClosed = true;
    await this.#running;
  }

  /**
   * Whether the running compaction must not be slowed down for the sake of writes: a client waits
   * for it, compactions arrive faster than they finish, or the writes need the space that it frees.
   */
  get #isUrgent(): boolean {
    const hasBacklog = this.#jobs.some(({ isLate }) => isLate);
    return this.#onStall.size > 0 || hasBacklog || this.#ports.backend.isNearQuota === true;
  }

  #endsWithoutStall({ ended }: Job): Promise<boolean> {
    return new Promise((resolve) => {
      const wake = (): void => resolve(false);
      this.#onStall.add(wake);
      void ended.then(() => {
        this.#onStall.delete(wake);
        resolve(true);
      });
    });
  }

  #setStalled(isStalled: boolean): void {
    this.#isStalled = isStalled;
    this.#ports.onCompactionStall?.(isStalled);
    for (const wake of this.#onStall) wake();
    this.#onStall.clear();
  }

  async #run(): Promise<void> {
    try {
      for (let job = this.#jobs[0]; job !== undefined && !this.#isClosed; job = this.#jobs[0]) {
        await this.#compact(job);
        this.#pass = undefined;
        this.#jobs.shift();
        job.end();
      }
    } catch (error) {
      this.#isClosed = true;
      this.#ports.fatal(error);
    }
    for (const job of this.#jobs.splice(0)) job.end();
    this.#running = undefined;
  }

  /** Does one job, unless the store closes meanwhile. */
  async #compact({ compactRev, prevCompactRev, isLate }: Job): Promise<void> {
    const { buffer, compactionObserver } = this.#ports;
    // A range that started before this compaction still needs the uncompacted index.
    while (this.#options.hasReadBelow(compactRev)) {
      if (this.#isClosed) return;
      await this.#ports.compactionPause();
    }
    compactionObserver.began();
    const { index } = this.#ports;
    const nextSlice = (): Promise<boolean> => this.#ports.yieldTurn().then(() => !this.#isClosed);
    const superseded = await SupersededFilter.of(index, compactRev, nextSlice);
    await this.#compactIndex(compactRev);
    await buffer.flush();
    let removedRows = 0;
    const span = { compactRevision: prevCompactRev, revision: compactRev };
    const pass = new RemovalPass(
      {
        span,
        kept: new KeptRows(index, compactRev, superseded),
        intactRuns: this.#stretches?.intactRuns() ?? [],
        batchLimit: this.#options.batchLimit,
        rowBytes: this.#options.rowBytes(),
        isUrgent: () => this.#isUrgent,
        shouldContinue: () => !this.#isClosed,
        onStall: (isStalled) => this.#setStalled(isStalled),
        removed: (bytes) => {
          removedRows++;
          this.#removedBytes += bytes;
        },
      },
      this.#ports,
    );
    this.#pass = pass;
    if (!(await pass.run())) return;
    this.#stretches = pass.stretches;
    buffer.put(Bucket.meta, MetaKey.finishedCompactRev, revisionKey(compactRev, 0));
    this.#removalsEnd = buffer.bytesWritten;
    const { hash, isComparable } = pass;
    // As in etcd, a compaction's hash is comparable only if the previous compaction had finished.
    if (!isLate) this.#hashes.addCompactionHash({ ...span, hash, isComparable });
    this.#keptHash =
      !isLate && isComparable ? { ...span, hash: pass.stretches.checksum() } : undefined;
    compactionObserver.ended({ revision: compactRev, removedRows, hash });
  }

  /** Removes the superseded revisions from the index. */
  async #compactIndex(compactRev: Revision): Promise<void> {
    const keysMax = this.#options.sliceKeysMax;
    for (let from: Uint8Array | undefined = EMPTY_BYTES; from !== undefined;) {
      await this.#ports.yieldTurn();
      if (this.#isClosed) return;
      const slice = { from, keysMax };
      this.#ports.compactionObserver.slice('index', () => {
        from = this.#ports.index.compact(compactRev, slice, this.#report);
      });
    }
  }

  readonly #report = {
    // Only limits which rows are scanned: `RemovalPass` decides on its own which to delete.
    removed: ({ main }: RevisionPair): void => this.#stretches?.markRemoved(main),
    freed: (slot: Slot): void => {
      assert(
        this.#ports.values.view(slot) === undefined,
        'a deleted key must have no cached value',
      );
    },
  };

  checkInvariants(): void {
    let last = -Infinity;
    for (const { compactRev } of this.#jobs) {
      assert(compactRev > last, 'the revisions of queued compactions must ascend');
      last = compactRev;
    }
    assert(this.#jobs.length <= 2, 'at most two compactions may be queued');
    assert(
      this.#jobs.length === 0 || this.#running !== undefined,
      'a compaction must be running while any is queued',
    );
  }
}

function newJob(step: CompactionStep, isLate: boolean): Job {
  let end = (): void => {};
  const ended = new Promise<void>((resolve) => {
    end = resolve;
  });
  return { ...step, isLate, ended, end };
}
