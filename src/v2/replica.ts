/**
 * One member's copy of the tree. It changes by committed rows alone. A write is tried on it, which
 * gives the outcome and the rows to propose, and leaves it as it was.
 */
import { assert } from '../base/assert.ts';
import { TreeCounters } from './counters.ts';
import { TreeError } from './errors.ts';
import type { TreeEvent } from './event.ts';
import { EventHistory, type Scope } from './history.ts';
import { EMPTY_DIRECTORY, type ShownNode, type V2Node } from './node.ts';
import { parentOf, ROOT } from './paths.ts';
import type { WriteRequest } from './requests.ts';
import {
  decodeEvent,
  decodeIndex,
  decodeNode,
  eventRow,
  indexRow,
  meaningOf,
  nodeKey,
  nodeRow,
  type Row,
} from './rows.ts';
import { type Listing, V2Tree } from './tree.ts';
import { type Watch, Watchers } from './watchers.ts';
import { expire, type Moment, write } from './writes.ts';

/** The index of a tree that nobody has written to: a real member counts its own start up to it. */
export const FIRST_INDEX = 3;

/** Writes that can be tried at once: the history has room for the events of all of them. */
export const TRIED_MAX = 500;

type Outcome = TreeEvent | TreeError;

/** The changes of the store by which tried writes become true. */
export interface TreeChanges {
  /** Keys that go, alone. */
  readonly removed: readonly string[];
  /** Key prefixes that go with all that begins so. */
  readonly removedBelow: readonly string[];
  readonly put: readonly Row[];
}

export interface Tried {
  /** For each request, in order. */
  readonly outcomes: readonly Outcome[];
  /** Undefined when nothing changes. */
  readonly changes: TreeChanges | undefined;
}

/** A committed change of one row; without a value it is gone. */
export interface CommittedRow {
  readonly key: string;
  readonly value: Uint8Array | undefined;
}

export class Replica {
  readonly #isReadOnly: (path: string) => boolean;
  readonly counters: TreeCounters = new TreeCounters();
  readonly #tree = new V2Tree();
  readonly #history = new EventHistory();
  readonly #watchers = new Watchers();
  #index = FIRST_INDEX;

  /** `fixed`: directories that are always there. Requests change what is in them, not them. */
  constructor(fixed: readonly string[] = []) {
    this.#isReadOnly = (path) => path === ROOT || fixed.includes(path);
    for (const path of fixed) this.#tree.put(path, EMPTY_DIRECTORY);
  }

  /** The index of the last event. */
  get index(): number {
    return this.#index;
  }

  get watchers(): number {
    return this.#watchers.count;
  }

  find(path: string): V2Node | undefined {
    return this.#tree.find(path);
  }

  /** A node, with what it holds. Throws TreeError 100 and 104. */
  list(path: string, listing: Listing): ShownNode {
    const { gets } = this.counters;
    if (listing.isRecursive) this.counters.recursiveGets++;
    gets.failed++;
    const node = this.#tree.list(path, listing);
    gets.failed--;
    gets.good++;
    return node;
  }

  /** Names in a directory, in no order. */
  namesIn(path: string): ReadonlySet<string> {
    return this.#tree.namesIn(path);
  }

  /** The first event in `scope` since an index; undefined when there was none. Throws TreeError 401. */
  eventSince(scope: Scope, since: number): TreeEvent | undefined {
    return this.#history.first(scope, since, this.#index);
  }

  watch(watch: Watch): void {
    this.#watchers.add(watch);
  }

  unwatch(watch: Watch): void {
    this.#watchers.remove(watch);
  }

  /** Another copy takes the place of this one: all waits end, so that clients ask again. */
  retire(): void {
    this.#watchers.endAll();
  }

  /** Whether something's time is over. */
  hasEnded(nowNs: bigint): boolean {
    return this.#tree.hasEnded(nowNs);
  }

  /** Tries requests one after the other; at most {@link TRIED_MAX}. */
  try(requests: readonly WriteRequest[], nowNs: bigint): Tried {
    assert(requests.length <= TRIED_MAX, 'the history has room for all events');
    return this.#try(nowNs, (attempt) =>
      requests.map((request) => attempt((moment) => write(request, moment))),
    );
  }

  /** Tries to take away what has ended, up to {@link TRIED_MAX} nodes. */
  tryExpiry(nowNs: bigint): Tried {
    return this.#try(nowNs, (attempt) => {
      const outcomes: Outcome[] = [];
      for (const path of this.#tree.ended(nowNs).slice(0, TRIED_MAX)) {
        // What was in a directory has gone with it.
        if (this.#tree.find(path) === undefined) continue;
        outcomes.push(attempt((moment) => expire(path, moment)));
      }
      return outcomes;
    });
  }

  /** Takes in what has been committed, and tells those who wait for it. */
  apply(changes: readonly CommittedRow[]): void {
    for (const event of this.load(changes)) {
      this.counters.happened(event);
      this.#watchers.tell(event);
    }
  }

  /** Takes in rows that were there before; returns the events among them, the oldest first. */
  load(changes: readonly CommittedRow[]): TreeEvent[] {
    const events: TreeEvent[] = [];
    for (const { key, value } of changes) {
      const meaning = meaningOf(key);
      if (meaning?.kind === 'node') this.#applyNode(meaning.path, value);
      else if (value === undefined) continue;
      else if (meaning?.kind === 'index') this.#index = decodeIndex(value);
      else if (meaning?.kind === 'event') events.push(decodeEvent(value));
    }
    events.sort((a, b) => a.node.modifiedIndex - b.node.modifiedIndex);
    for (const event of events) this.#history.add(event);
    return events;
  }

  #applyNode(path: string, value: Uint8Array | undefined): void {
    if (value === undefined) this.#tree.remove(path);
    else this.#tree.put(path, decodeNode(value));
  }

  #try(
    nowNs: bigint,
    run: (attempt: (step: (moment: Moment) => TreeEvent) => Outcome) => Outcome[],
  ): Tried {
    const events: TreeEvent[] = [];
    const { result: outcomes, touched } = this.#tree.tried(() =>
      run((step) => {
        const index = this.#index + events.length + 1;
        const { tree, isReadOnly } = { tree: this.#tree, isReadOnly: this.#isReadOnly };
        const outcome = attempted(() => step({ tree, index, nowNs, isReadOnly }));
        if (!(outcome instanceof TreeError)) events.push(outcome);
        return outcome;
      }),
    );
    if (events.length === 0) return { outcomes, changes: undefined };
    const rows = [
      indexRow(this.#index + events.length),
      ...events.map((event) => eventRow(event, nowNs)),
    ];
    return { outcomes, changes: changesOf(touched, rows) };
  }
}

function attempted(step: () => TreeEvent): Outcome {
  try {
    return step();
  } catch (error) {
    if (error instanceof TreeError) return error;
    throw error;
  }
}

function changesOf(
  touched: ReadonlyMap<string, V2Node | undefined>,
  rows: readonly Row[],
): TreeChanges {
  const put = [...rows];
  const gone = new Set<string>();
  for (const [path, node] of touched) {
    if (node === undefined) gone.add(path);
    else put.push(nodeRow(path, node));
  }
  const removed: string[] = [];
  const below = new Set<string>();
  for (const path of gone) {
    const directory = parentOf(path);
    if (gone.has(directory)) below.add(directory);
    else removed.push(path);
  }
  // One range takes all that was in a directory, at any depth.
  const emptied = removed.filter((path) => below.has(path));
  return {
    put,
    removed: removed.map(nodeKey),
    removedBelow: emptied.map((path) => `${nodeKey(path)}/`),
  };
}
