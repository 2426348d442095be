import { assert, defined } from '../../base/assert.ts';
import type { StreamPort, Watcher } from './watcher.ts';

/** Maximum number of watchers in one pass. The others wait for the next pass. */
export const PASS_WATCHERS_MAX = 4096;
/** Maximum number of revisions in one pass, which processes those in memory in a single turn. */
export const PASS_REVISIONS_MAX = 4096;
/** Maximum number of watchers examined to fill a pass. At the limit, it runs with those found. */
export const PASS_CANDIDATES_MAX: number = 4 * PASS_WATCHERS_MAX;

/**
 * Unsynced watchers that wait for a catch-up pass. Streams are served round robin, and so are the
 * watchers of each, so that neither a stream with many watchers nor a watcher far behind starves
 * the others.
 */
export class CatchUpQueue {
  /** Waiting watchers by stream, in round-robin order. Invariant: no stream without watchers. */
  readonly #streams = new Map<StreamPort, Set<Watcher>>();
  #size = 0;

  get size(): number {
    return this.#size;
  }

  add(watcher: Watcher): void {
    const waiting = this.#streams.get(watcher.stream);
    if (waiting === undefined) this.#streams.set(watcher.stream, new Set([watcher]));
    else waiting.add(watcher);
    this.#size++;
  }

  remove(watcher: Watcher): void {
    const waiting = this.#streams.get(watcher.stream);
    assert(waiting?.delete(watcher) === true, 'catch-up queue: removed watcher is not there');
    if (waiting.size === 0) this.#streams.delete(watcher.stream);
    this.#size--;
  }

  /**
   * Dequeues the watchers of the next pass: the lead, which is next in round-robin order, and
   * watchers of any stream whose `next` is in [lead.next, lead.next + PASS_REVISIONS_MAX).
   */
  take(): Watcher[] {
    const lead = this.#takeLead();
    if (lead === undefined) return [];
    const taken = [lead];
    let candidates = 0;
    for (let before = 0; taken.length > before; ) {
      before = taken.length;
      for (const waiting of this.#streams.values()) {
        if (taken.length === PASS_WATCHERS_MAX || ++candidates > PASS_CANDIDATES_MAX) return taken;
        const watcher = firstOf(waiting);
        const ahead = watcher.next - lead.next;
        if (ahead < 0 || ahead >= PASS_REVISIONS_MAX) continue;
        this.remove(watcher);
        taken.push(watcher);
      }
    }
    return taken;
  }

  #takeLead(): Watcher | undefined {
    for (const [stream, waiting] of this.#streams) {
      // Move the stream to the back of the queue.
      this.#streams.delete(stream);
      this.#streams.set(stream, waiting);
      const lead = firstOf(waiting);
      this.remove(lead);
      return lead;
    }
    return undefined;
  }

  checkInvariants(): void {
    let size = 0;
    for (const [stream, waiting] of this.#streams) {
      assert(waiting.size > 0, 'catch-up queue: stream without watchers');
      for (const watcher of waiting) {
        assert(watcher.stream === stream, 'catch-up queue: watcher under another stream');
        assert(watcher.state === 'queued', 'catch-up queue: watcher is not queued');
      }
      size += waiting.size;
    }
    assert(size === this.#size, 'catch-up queue: size is off');
  }
}

function firstOf(waiting: Set<Watcher>): Watcher {
  const [watcher] = waiting;
  return defined(watcher, 'catch-up queue: stream without watchers');
}
