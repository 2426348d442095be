/**
 * The rules for what a leader sends. They do not consult the divergence check, which would hide a
 * wrong catch-up by stopping the follower.
 */
import type { LogIndex } from '../../../src/base/ids.ts';
import type { OpenedStorage } from '../../../src/member/data-dir/open-storage.ts';
import type { Entry, Message } from '../../../src/pb/index.ts';
import type { Figures } from '../cluster/figures.ts';
import { type Applied, entryName, type Replica } from './replica.ts';

interface LogFacts {
  /** etcd would keep only the entries after this index, and otherwise send a snapshot. */
  windowStart: LogIndex;
  /** The entries that the member had at its start, or was sent within the window. */
  readonly timely: Set<string>;
  /** The other entries that it was sent, with the sender's state after each. */
  readonly late: Map<string, { readonly sender: string; readonly state: string }>;
}

export class CatchUpRules {
  readonly #catchUpEntries: number;
  readonly #fail: (text: string) => void;
  readonly #figures: Figures;
  readonly #facts = new Map<Replica, LogFacts>();
  /** The state after each unique entry, at the first member that applied it. */
  readonly #firstStates = new Map<string, string>();
  /** Entries that were applied to different states, as can happen in etcd within its window. */
  readonly #forks = new Set<string>();

  constructor(catchUpEntries: number, figures: Figures, fail: (text: string) => void) {
    this.#catchUpEntries = catchUpEntries;
    this.#figures = figures;
    this.#fail = fail;
  }

  started(replica: Replica, { snapshot, entries }: OpenedStorage): void {
    const timely = new Set(entries.map(entryName));
    this.#facts.set(replica, { windowStart: snapshot.index, timely, late: new Map() });
  }

  snapshotSaved(replica: Replica, index: LogIndex): void {
    const facts = this.#facts.get(replica);
    if (facts !== undefined)
      facts.windowStart = Math.max(facts.windowStart, index - this.#catchUpEntries);
  }

  sendsEntries(leader: Replica, follower: Replica, { index, entries }: Message): void {
    const [own, theirs] = [this.#facts.get(leader), this.#facts.get(follower)];
    if (own === undefined || theirs === undefined) return;
    for (const entry of entries) {
      const name = entryName(entry);
      const state = this.#committedState(leader, entry);
      if (index >= own.windowStart) theirs.timely.add(name);
      else if (state !== undefined) theirs.late.set(name, { sender: leader.name, state });
    }
  }

  applied(replica: Replica, index: LogIndex, { entry, isUnique, state }: Applied): void {
    if (entry === undefined || !isUnique) return;
    const facts = this.#facts.get(replica);
    const late = facts?.timely.has(entry) === true ? undefined : facts?.late.get(entry);
    if (late !== undefined) this.#figures.add('entries applied beyond the window', 1);
    if (late !== undefined && late.state !== state && !this.#hasForkedBefore(replica, index)) {
      const states = `it has ${state}, ${late.sender} had ${late.state}`;
      this.#fail(`replay-diverges: ${replica.name} got entry ${entry}, not a snapshot; ${states}`);
    }
    const first = this.#firstStates.get(entry) ?? state;
    this.#firstStates.set(entry, first);
    if (first !== state) this.#forks.add(entry);
  }

  /** The log cannot show a difference that the members had before they shared an entry. */
  #hasForkedBefore({ history }: Replica, index: LogIndex): boolean {
    const last = [...history].findLast(([at, { isUnique }]) => at < index && isUnique)?.[1].entry;
    // After a snapshot install, the last entry that the state contains is not known here.
    return last === undefined ? this.#forks.size > 0 : this.#forks.has(last);
  }

  /** The leader's state after `entry`, if known. Fails the run if it applied another entry there. */
  #committedState(leader: Replica, entry: Entry): string | undefined {
    const applied = leader.history.get(entry.index);
    const name = entryName(entry);
    if (applied?.entry !== undefined && applied.entry !== name)
      this.#fail(`sends-uncommitted: ${leader.name} sends ${name}, but applied ${applied.entry}`);
    return applied?.state;
  }
}
