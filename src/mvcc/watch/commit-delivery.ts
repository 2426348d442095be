import type { EventBatch } from './event-batch.ts';
import { EventRun } from './event-run.ts';
import type { Watcher } from './watcher.ts';
import type { WatcherGroups } from './watcher-groups.ts';
import type { Audience } from './watcher-index.ts';

/** Hands the events of commits to the synced watchers: at once, or as an {@link EventRun}. */
export class CommitDelivery {
  readonly #groups: WatcherGroups;
  #isGathering = false;
  #run: EventRun | undefined;

  constructor(groups: WatcherGroups) {
    this.#groups = groups;
  }

  gather(commit: () => void): void {
    this.#isGathering = true;
    try {
      commit();
    } finally {
      this.#isGathering = false;
    }
    this.release();
  }

  /** Takes the events of one commit. */
  add(batches: ReadonlyMap<Audience, EventBatch>): void {
    if (this.#isGathering && batches.size === 1) {
      for (const [audience, batch] of batches) {
        if (audience.takesRuns) return this.#hold(audience, batch);
      }
    }
    this.release();
    this.#groups.round(() => {
      for (const [{ watchers }, batch] of batches) {
        for (const watcher of watchers) this.#deliver(watcher, batch);
      }
    });
  }

  /** Delivers the run, if there is one. To be called before a stream tells its client anything else. */
  release(): void {
    const run = this.#run;
    if (run === undefined) return;
    this.#run = undefined;
    this.#groups.round(() => {
      for (const watcher of run.audience.watchers) {
        if (!watcher.outlet.isFull && run.suits(watcher)) watcher.outlet.deliverRun(watcher, run);
        else run.batches.every((batch) => this.#deliver(watcher, batch));
      }
    });
  }

  #hold(audience: Audience, batch: EventBatch): void {
    if (this.#run?.audience === audience && this.#run.add(batch)) return;
    this.release();
    this.#run = new EventRun(audience);
    this.#run.add(batch);
  }

  /** Returns whether the watcher is still synced. */
  #deliver(watcher: Watcher, batch: EventBatch): boolean {
    const due = batch.dueTo(watcher);
    if (due === undefined) return true;
    const { isFull } = watcher.outlet;
    if (isFull) this.#groups.fallBehind(watcher, due.firstRevision);
    else watcher.outlet.deliver(watcher, due.firstRevision, due);
    return !isFull;
  }
}
