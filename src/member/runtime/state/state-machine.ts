/**
 * Applies entries to one `StateData`, flushes it to the backend, measures its size and takes
 * snapshots of it. Installing a snapshot replaces the whole state machine.
 */

import { guarded } from '../../../base/guarded.ts';
import type { LogIndex } from '../../../base/ids.ts';
import type { BackendQuota } from '../../../base/ports/backend.ts';
import type { Logger } from '../../../base/ports/logger.ts';
import type { SnapshotFormat } from '../../../base/ports/peer-transport.ts';
import type { Scheduler } from '../../../base/ports/scheduler.ts';
import { runSteps, type Steps } from '../../../base/steps.ts';
import type { Entry } from '../../../pb/index.ts';
import type { Raft } from '../../../raft/index.ts';
import type { LogWriter } from '../../../wal/index.ts';
import { Applier, type ApplyEvents } from '../../apply/applier.ts';
import { predictReads } from '../../apply/predict-reads.ts';
import type { SpaceCheck } from '../../apply/space-cost.ts';
import type { StateSnapshot, TakeSnapshot } from '../../state-transfer/state-snapshot.ts';
import type { EntrySink } from '../node/ports.ts';
import type { ResponseMemory } from '../response-memory.ts';
import { BackendFlusher } from './backend-flusher.ts';
import { checkSnapshot } from './checked-snapshot.ts';
import { type LogSnapshotOptions, LogSnapshots } from './log-snapshots.ts';
import { hashLoggedPassword } from './logged-password.ts';
import type { StateData } from './state-data.ts';

/** How many of the next entries have their values read together with those of a suspended one. */
const PREFETCH_ENTRIES = 256;

export interface StateMachineOptions {
  readonly backendBatchIntervalMs: number;
  readonly snapshots: LogSnapshotOptions;
  /** Index of the newest log snapshot on disk, 0 without one. */
  readonly snapshotIndex: LogIndex;
}

export interface StateMachinePorts {
  readonly state: StateData;
  readonly raft: Raft;
  readonly log: LogWriter;
  readonly scheduler: Scheduler;
  readonly logger: Logger;
  readonly quota: SpaceCheck & BackendQuota;
  readonly events: ApplyEvents;
  readonly responses: Pick<ResponseMemory, 'untilWritable'>;
  readonly catchUp: { readonly pausesApply: boolean };
  /** Called when apply can resume, after {@link EntrySink.hasRoom} was false. */
  readonly resumeApply: () => void;
  /** Called after each applied entry, for example to let unsynced watchers catch up. */
  readonly onApplied: (entry: Entry) => void;
  readonly takeSnapshot: TakeSnapshot;
  /** Called when a snapshot or another copy of the state meets corrupt data. */
  readonly onCorruption: (error: unknown) => void;
  /** Called when the disk fails or there is a bug; never after {@link StateMachine.halt}. */
  readonly fatal: (error: unknown) => void;
}

export class StateMachine implements EntrySink {
  readonly state: StateData;
  readonly #ports: StateMachinePorts;
  readonly #applier: Applier;
  readonly #flusher: BackendFlusher;
  readonly #snapshots: LogSnapshots;
  #isHalted = false;
  /** The reads from the disk for which the suspended entry waits. */
  #fetches = 0;
  /** A partly applied entry and its remaining steps, of which one runs per turn. */
  #suspended: { readonly entry: Entry; readonly steps: Steps; hasMissed: boolean } | undefined;
  /** Resolves the promise of {@link untilEntryFinished}. */
  #onEntryFinished: (() => void) | undefined;
  /** The index of the last entry that {@link prefetch} has covered. */
  #prefetchedIndex: LogIndex = 0;

  constructor(options: StateMachineOptions, ports: StateMachinePorts) {
    const { backend, buffer, cluster } = ports.state;
    backend.setQuota?.(ports.quota);
    const fatal = (error: unknown): void => this.#fail(error);
    this.state = ports.state;
    this.#ports = ports;
    this.#applier = new Applier({
      state: ports.state,
      raft: ports.raft,
      quota: ports.quota,
      events: ports.events,
      hashPassword: hashLoggedPassword,
      logger: ports.logger,
      buffer,
    });
    this.#flusher = new BackendFlusher(options.backendBatchIntervalMs, {
      scheduler: ports.scheduler,
      resumeApply: ports.resumeApply,
      buffer,
      fatal,
    });
    this.#snapshots = new LogSnapshots(options.snapshots, options.snapshotIndex, {
      raft: ports.raft,
      log: ports.log,
      logger: ports.logger,
      buffer,
      cluster,
      fatal,
    });
    // During a downgrade, the previous run may have stopped before taking its forced snapshot.
    if (ports.state.cluster.downgradeTarget !== undefined) this.#snapshots.force();
  }

  get hasRoom(): boolean {
    return (
      !this.state.buffer.isBlocked &&
      this.#suspended === undefined &&
      !this.#ports.catchUp.pausesApply
    );
  }

  /**
   * Whether apply will soon have to wait for the backend: a commit is in flight, and the next batch
   * is more than half full.
   */
  get isNearLimit(): boolean {
    return this.state.buffer.isHalfBlocked;
  }

  /**
   * Changes whenever apply makes progress; undefined unless apply is waiting for the disk. That
   * excludes the waits for `untilWritable` and for watchers, which are bounded.
   */
  get applyPosition(): number | undefined {
    const { buffer, backend } = this.state;
    if (this.#fetches > 0) return backend.readPosition;
    const { appliedIndex, commitIndex, persistedIndex } = this.#ports.raft;
    if (!buffer.isBlocked || this.#suspended !== undefined || appliedIndex === commitIndex)
      return undefined;
    const walProgress = buffer.isAwaitingWal ? persistedIndex : 0;
    return appliedIndex + buffer.bytesFlushed + walProgress;
  }

  /** Changes with each completed backend commit; undefined if none is being written. */
  get backendPosition(): number | undefined {
    const { buffer } = this.state;
    return buffer.isCommitting && !buffer.isAwaitingWal ? buffer.bytesFlushed : undefined;
  }

  prefetch(entries: readonly Entry[], start: number): void {
    if (this.#fetches === 0 || (entries[start]?.index ?? 0) <= this.#prefetchedIndex) return;
    const next = entries.slice(start, start + PREFETCH_ENTRIES);
    this.#prefetchedIndex = (next.at(-1) as Entry).index;
    this.#prefetch(next);
  }

  #prefetch(next: readonly Entry[]): void {
    const { store, lessor } = this.state;
    const { events } = this.#ports;
    const fetching = store.prefetch(predictReads(next, lessor, (one) => events.isAwaited(one)));
    if (fetching !== undefined) this.#await(fetching);
  }

  /** Resumes the suspended entry once all fetches have completed. */
  #await(fetching: Promise<unknown>): void {
    this.#fetches++;
    fetching.then(
      () => {
        if (--this.#fetches === 0) this.#resumeLater();
      },
      (error: unknown) => this.#fail(error),
    );
  }

  apply(entry: Entry, nowMs: number): void {
    const steps = this.#applier.apply(entry, nowMs);
    if (steps === undefined) return this.#afterApply(entry);
    this.#suspended = { entry, steps, hasMissed: false };
    this.#prepareStep();
  }

  #prepareStep(): void {
    const fetching = this.state.store.fetchWanted();
    if (fetching === undefined) return this.#resumeLater();
    this.#await(fetching);
    // At an entry's first cache miss, prefetch all its values, or a txn would wait once per key.
    if (this.#suspended?.hasMissed !== false) return;
    this.#suspended.hasMissed = true;
    this.#prefetch([this.#suspended.entry]);
  }

  #resumeLater(): void {
    const resume = (): void => guarded(() => this.#resume(), this.#ports.fatal);
    const writable = this.#ports.responses.untilWritable();
    if (writable === undefined) this.#ports.scheduler.defer(resume);
    else void writable.then(resume);
  }

  #resume(): void {
    if (this.#suspended === undefined) return;
    if (this.#suspended.steps.next().done !== true) return this.#prepareStep();
    this.#finishSuspended();
    this.#ports.resumeApply();
  }

  #finishSuspended(): void {
    if (this.#suspended === undefined) return;
    const { entry, steps } = this.#suspended;
    this.#suspended = undefined;
    this.#onEntryFinished?.();
    runSteps(steps);
    this.#afterApply(entry);
  }

  #afterApply(entry: Entry): void {
    const { raft, onApplied } = this.#ports;
    // Raft has accepted a snapshot while the entry was suspended: this state is about to be
    // replaced.
    if (raft.isInstalling) return;
    raft.applied(entry.index);
    this.#flusher.applied();
    if (this.#snapshots.isDue(entry.index)) {
      const { index, term } = entry;
      this.#snapshots.make({ index, term, confState: raft.confState });
    }
    this.#snapshots.trim(entry.index);
    onApplied(entry);
  }

  /** See {@link LogSnapshots.catchUpFloor}. */
  get catchUpFloor(): LogIndex {
    return this.#snapshots.catchUpFloor;
  }

  /** See {@link LogSnapshots.unprovenFloor}. */
  get unprovenFloor(): LogIndex {
    return this.#snapshots.unprovenFloor(this.#ports.raft.appliedIndex);
  }

  /** Forces a log snapshot at the current or next applied entry. */
  forceSnapshot(): void {
    this.#snapshots.force();
  }

  /** A snapshot that includes all entries applied so far. The caller must close it. */
  async snapshot(format: SnapshotFormat): Promise<StateSnapshot> {
    const { backend, buffer } = this.state;
    const { takeSnapshot, onCorruption } = this.#ports;
    await buffer.flush();
    return checkSnapshot(takeSnapshot(backend, format), (error) => {
      // Corruption in a state that has been replaced does no harm.
      if (!this.#isHalted) onCorruption(error);
    });
  }

  /** Measures the backend's size on disk, if it may have changed. */
  measure(): void {
    this.state.size.refresh().catch((error: unknown) => this.#fail(error));
  }

  /** See {@link LogSnapshots.trimOld}. */
  trimLog(): void {
    this.#snapshots.trimOld();
  }

  /** Removes obsolete WAL and .snap files. */
  purge(): void {
    this.#snapshots.purge();
  }

  /** Resolves once the suspended entry, if any, is finished or abandoned. One caller at a time. */
  untilEntryFinished(): Promise<void> {
    return new Promise((resolve) => {
      if (this.#suspended === undefined) resolve();
      else this.#onEntryFinished = resolve;
    });
  }

  /** Finishes a suspended entry, and stops flushing. Nothing may be applied after this. */
  halt(): void {
    guarded(
      () => this.#finishSuspended(),
      (error) => {
        this.abandon();
        this.#ports.fatal(error);
      },
    );
    this.#isHalted = true;
    this.#flusher.halt();
  }

  /**
   * Discards all unflushed changes after an exception. The last entry may be partly applied, and
   * must never reach the disk.
   */
  abandon(): void {
    this.#suspended = undefined;
    this.#onEntryFinished?.();
    this.state.buffer.abandon();
  }

  /**
   * Rejects new reads, and resolves when those in flight have completed; the backend may then be
   * closed. With `flushes`, all applied entries are on disk by then.
   */
  async end({ flushes }: { readonly flushes: boolean }): Promise<void> {
    const { store, buffer } = this.state;
    await store.close();
    if (flushes) await buffer.flush();
    else buffer.abandon();
  }

  #fail(error: unknown): void {
    if (!this.#isHalted) this.#ports.fatal(error);
  }
}
