/**
 * One member's copy of the v2 tree. Only committed rows change it. A write is dry-run on it, which
 * yields the outcome and the rows to propose.
 */
import { assert } from '../base/assert.ts';
import type { Revision } from '../base/ids.ts';
import { TreeCounters } from './counters.ts';
import { TreeError } from './errors.ts';
import { indexOf, type TreeEvent } from './event.ts';
import { EventHistory, type Scope } from './history.ts';
import { Listing, type ListingOptions } from './listing.ts';
import { EMPTY_DIRECTORY, type V2Node } from './node.ts';
import { hasOnlyNames, parentOf, ROOT } from './paths.ts';
import type { WriteRequest } from './requests.ts';
import {
  decodeEvent,
  decodeIndex,
  decodeNode,
  eventRow,
  indexRow,
  nodeKey,
  nodeRow,
  parseRowKey,
  type Row,
} from './rows.ts';
import { V2Tree } from './tree.ts';
import { type Watch, Watchers } from './watchers.ts';
import { expire, type WriteContext, write } from './writes.ts';

/** The index of an empty store. etcd reaches it through its own writes during bootstrap. */
export const FIRST_INDEX = 3;

/** Maximum writes per dry run, so that all their events fit in the `EventHistory` ring buffer. */
export const DRY_RUN_WRITES_MAX = 500;

type Outcome = TreeEvent | TreeError;

/** The v3 key changes that commit the writes of a dry run. */
export interface TreeChanges {
  /** Single keys to delete. */
  readonly removed: readonly string[];
  /** Key prefixes to delete. */
  readonly removedBelow: readonly string[];
  readonly put: readonly Row[];
}

export interface DryRunResult {
  /** One outcome per request, in order. */
  readonly outcomes: readonly Outcome[];
  /** The changes to propose; undefined if no write succeeded. */
  readonly changes: TreeChanges | undefined;
}

/** A committed change to one row. `value` is undefined for a deletion. */
export interface CommittedRow {
  readonly key: string;
  readonly value: Uint8Array | undefined;
  readonly revision?: Revision;
}

/** A row that the v2 API cannot have written. */
export interface InvalidRow {
  readonly key: string;
  readonly revision: Revision;
  readonly reason: string;
}

/** Returns why `node` cannot be stored at `path`, or undefined if it can. */
export type NodeCheck = (path: string, node: V2Node) => string | undefined;

export class Replica {
  readonly #isReadOnly: (path: string) => boolean;
  readonly counters: TreeCounters = new TreeCounters();
  readonly #tree = new V2Tree();
  readonly #history = new EventHistory();
  readonly #watchers = new Watchers();
  readonly #checkNode: NodeCheck | undefined;
  readonly #invalidRows = new Map<string, InvalidRow>();
  #storedIndex = FIRST_INDEX;
  /** The highest index of any node or event. */
  #usedIndex = 0;

  /** `fixed`: built-in directories. They are read-only, but their contents are writable. */
  constructor(fixed: readonly string[] = [], checkNode?: NodeCheck) {
    this.#checkNode = checkNode;
    this.#isReadOnly = (path) => path === ROOT || fixed.includes(path);
    for (const path of fixed) this.#tree.put(path, EMPTY_DIRECTORY);
  }

  /** The index of the last event. It does not go back if a v3 client lowers or deletes its row. */
  get index(): number {
    return Math.max(this.#storedIndex, this.#usedIndex);
  }

  /** By key. While there is one, the replica may lack anything, and must not be served (TREE-I4). */
  get invalidRows(): ReadonlyMap<string, InvalidRow> {
    return this.#invalidRows;
  }

  /** The keys of the directory rows that other rows need. Those can be read, but are not listed. */
  missingDirectoryKeys(): string[] {
    return this.#tree.missingDirectories().map(nodeKey);
  }

  get watchers(): number {
    return this.#watchers.count;
  }

  find(path: string): V2Node | undefined {
    return this.#tree.find(path);
  }

  /** Returns a node and its children. Throws TreeError 100 or 104. */
  list(path: string, options: ListingOptions): Listing {
    const { gets } = this.counters;
    if (options.isRecursive) this.counters.recursiveGets++;
    gets.failed++;
    const listing = new Listing(this.#tree, path, options);
    gets.failed--;
    gets.good++;
    return listing;
  }

  /** The names of a directory's children, unsorted. */
  namesIn(path: string): string[] {
    return [...this.#tree.childrenOf(path).keys()];
  }

  /**
   * The first event in `scope` at or after index `since`, if any. Throws TreeError 401 if `since`
   * is older than the event history.
   */
  eventSince(scope: Scope, since: number): TreeEvent | undefined {
    return this.#history.first(scope, since, this.index);
  }

  watch(watch: Watch): void {
    this.#watchers.add(watch);
  }

  unwatch(watch: Watch): void {
    this.#watchers.remove(watch);
  }

  /** Closes all watches when this replica is replaced, so that clients watch again. */
  retire(): void {
    this.#watchers.endWhere(() => true);
  }

  /** Whether any node has expired. */
  hasEnded(nowNs: bigint): boolean {
    return this.#tree.hasEnded(nowNs);
  }

  /** Dry-runs up to {@link DRY_RUN_WRITES_MAX} requests in order. */
  try(requests: readonly WriteRequest[], nowNs: bigint): DryRunResult {
    assert(
      requests.length <= DRY_RUN_WRITES_MAX,
      'the writes of a dry run must fit in the event history',
    );
    return this.#try(nowNs, (attempt) =>
      requests.map((request) => attempt((context) => write(request, context))),
    );
  }

  /** Dry-runs the deletion of up to {@link DRY_RUN_WRITES_MAX} expired nodes. */
  tryExpiry(nowNs: bigint): DryRunResult {
    return this.#try(nowNs, (attempt) => {
      const outcomes: Outcome[] = [];
      for (const path of this.#tree.expiredPaths(nowNs).slice(0, DRY_RUN_WRITES_MAX)) {
        // Already deleted together with an expired ancestor.
        if (this.#tree.find(path) === undefined) continue;
        outcomes.push(attempt((context) => expire(path, context)));
      }
      return outcomes;
    });
  }

  /** Applies committed rows and notifies watchers. */
  apply(changes: readonly CommittedRow[]): void {
    const events = this.load(changes);
    if (this.#invalidRows.size > 0) this.retire();
    for (const event of events) {
      this.counters.recordEvent(event);
      this.#watchers.tell(event);
    }
  }

  /** Loads rows without notifying watchers. Returns the events among them, oldest first. */
  load(changes: readonly CommittedRow[]): TreeEvent[] {
    const events: TreeEvent[] = [];
    for (const row of changes) {
      const { key, revision = 0 } = row;
      const reason = this.#loadRow(row, events);
      if (reason === undefined) this.#invalidRows.delete(key);
      else this.#invalidRows.set(key, { key, revision, reason });
    }
    events.sort((a, b) => a.node.modifiedIndex - b.node.modifiedIndex);
    for (const event of events) this.#history.add(event);
    return events;
  }

  /** Returns why the row is invalid, if it is. */
  #loadRow({ key, value }: CommittedRow, events: TreeEvent[]): string | undefined {
    const parsed = parseRowKey(key);
    if (parsed?.kind === 'node') return this.#loadNode(parsed.path, value);
    if (parsed === undefined || value === undefined) return undefined;
    if (parsed.kind === 'index') {
      const index = decodeIndex(value);
      if (index === undefined) return 'its value is not a v2 index';
      this.#storedIndex = index;
      return undefined;
    }
    const event = decodeEvent({ key, value });
    if (event === undefined) return 'its value is not the v2 event for that key';
    this.#usedIndex = Math.max(this.#usedIndex, indexOf(event));
    events.push(event);
    return undefined;
  }

  #loadNode(path: string, value: Uint8Array | undefined): string | undefined {
    if (!hasOnlyNames(path) || this.#isReadOnly(path))
      return value === undefined ? undefined : 'no v2 node is stored at that path';
    if (value === undefined) {
      this.#tree.remove(path);
      return undefined;
    }
    const node = decodeNode(value);
    if (node === undefined) return 'its value is not a v2 node';
    this.#tree.put(path, node);
    this.#usedIndex = Math.max(this.#usedIndex, node.modifiedIndex);
    return this.#checkNode?.(path, node);
  }

  #try(
    nowNs: bigint,
    run: (attempt: (step: (context: WriteContext) => TreeEvent) => Outcome) => Outcome[],
  ): DryRunResult {
    const events: TreeEvent[] = [];
    const { result: outcomes, touched } = this.#tree.dryRun(() =>
      run((step) => {
        const index = this.index + events.length + 1;
        const { tree, isReadOnly } = { tree: this.#tree, isReadOnly: this.#isReadOnly };
        const outcome = catchTreeError(() => step({ tree, index, nowNs, isReadOnly }));
        if (!(outcome instanceof TreeError)) events.push(outcome);
        return outcome;
      }),
    );
    if (events.length === 0) return { outcomes, changes: undefined };
    const rows = [
      indexRow(this.index + events.length),
      ...events.map((event) => eventRow(event, nowNs)),
    ];
    return { outcomes, changes: changesOf(touched, rows) };
  }
}

function catchTreeError(step: () => TreeEvent): Outcome {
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
  const deleted = new Set<string>();
  for (const [path, node] of touched) {
    if (node === undefined) deleted.add(path);
    else put.push(nodeRow(path, node));
  }
  const removed: string[] = [];
  const below = new Set<string>();
  for (const path of deleted) {
    const directory = parentOf(path);
    if (deleted.has(directory)) below.add(directory);
    else removed.push(path);
  }
  // One range delete covers a directory's whole subtree.
  const emptied = removed.filter((path) => below.has(path));
  return {
    put,
    removed: removed.map(nodeKey),
    removedBelow: emptied.map((path) => `${nodeKey(path)}/`),
  };
}
