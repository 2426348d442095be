/** Measures the rows of each key by walking the index in steps, in constant memory. */
import { keySuccessor } from '../../base/bytes.ts';
import type { Revision } from '../../base/ids.ts';
import type { Steps } from '../../base/steps.ts';
import { storedRowBytes } from '../backend/revision-key.ts';
import { prefixSpan } from '../key-browser.ts';
import { type KeyIndex, NO_SLOT, type Slot } from '../key-index.ts';

/** A name has at most this many bytes after the scope's prefix. */
export const NAME_BYTES_MAX = 1024;
/** A step takes about 0.2 ms, since each turn of a put waits for one. */
const STEP_KEYS = 256;
const STEP_REVISIONS = 2048;

/** The rows of one key, or of several. A row's size includes its key and metadata. */
export interface Usage {
  /** Live keys. */
  keys: number;
  liveBytes: number;
  /** Superseded values and tombstones. */
  historyRevisions: number;
  historyBytes: number;
  recentWrites: number;
}

export interface UsageScope {
  readonly prefix: Uint8Array;
  /** Later changes are ignored. It is read for each key, and may rise between steps. */
  readonly revision: Revision;
  /** The revisions whose changes count as recent writes. */
  readonly recent?: { readonly after: Revision; readonly last: Revision } | undefined;
}

/**
 * `name` is valid during the call. Unless `isKey`, it is only the start of a long key. It does not differ
 * from the previous name before offset `same`.
 */
export type VisitUsage = (name: Uint8Array, usage: Usage, isKey: boolean, same?: number) => void;

export function noUsage(): Usage {
  return { keys: 0, liveBytes: 0, historyRevisions: 0, historyBytes: 0, recentWrites: 0 };
}

export function usedBytes({ liveBytes, historyBytes }: Usage): number {
  return liveBytes + historyBytes;
}

export function addUsage(sum: Usage, part: Usage, sign: 1 | -1 = 1): void {
  sum.keys += sign * part.keys;
  sum.liveBytes += sign * part.liveBytes;
  sum.historyRevisions += sign * part.historyRevisions;
  sum.historyBytes += sign * part.historyBytes;
  sum.recentWrites += sign * part.recentWrites;
}

/**
 * Visits the keys in byte order, deleted ones included. The index may change between steps. The keys
 * that begin with `hidden` are visited as one sum of that name, and not at all in a narrower scope.
 */
export function* walkUsage(
  index: KeyIndex,
  scope: UsageScope,
  visit: VisitUsage,
  hidden?: Uint8Array,
): Steps {
  if (hidden === undefined) return yield* walkKeys(index, scope, visit);
  const isHidden = (name: Uint8Array): boolean => hidden.every((byte, at) => name[at] === byte);
  if (scope.prefix.length > hidden.length && isHidden(scope.prefix)) return;
  let sum: Usage | undefined;
  const visitSum = (): void => {
    if (sum !== undefined) visit(hidden, sum, false);
    sum = undefined;
  };
  yield* walkKeys(index, scope, (name, usage, isKey, same) => {
    if (isHidden(name)) return addUsage((sum ??= noUsage()), usage);
    visitSum();
    visit(name, usage, isKey, same);
  });
  visitSum();
}

function* walkKeys(index: KeyIndex, scope: UsageScope, visit: VisitUsage): Steps {
  const { start, end } = prefixSpan(scope.prefix);
  const nameBytesMax = start.length + NAME_BYTES_MAX;
  const counter = new RowCounter(index, scope);
  const words = new Uint32Array(Math.ceil(nameBytesMax / 4));
  let same = 0;
  // One view for each length, so that a key allocates none.
  const names: Uint8Array[] = [];
  const report = (name: Uint8Array): void => {
    const usage = counter.take();
    if (usedBytes(usage) === 0) return;
    visit(name, usage, name.length < nameBytesMax, same);
    same = name.length;
  };
  for (let from: Uint8Array | undefined = start; from !== undefined; yield) {
    const slots: Slot[] = [];
    from = index.walk({ start: from, end }, STEP_KEYS, (slot) => slots.push(slot));
    counter.budget = STEP_REVISIONS;
    const lengths = index.keyLengths(slots);
    for (let at = 0; at < slots.length; at++) {
      const slot = slots[at] as Slot;
      const length = Math.min(lengths[at] as number, nameBytesMax);
      const name = (names[length - start.length] ??= new Uint8Array(words.buffer, 0, length));
      same = Math.min(same, index.readKey(slot, length, words));
      if (counter.count(slot)) {
        report(name);
        continue;
      }
      // Slots are not valid beyond a step, so the walk resumes by key.
      const key = index.key(slot);
      yield* counter.countRest(key);
      report(name);
      from = keySuccessor(key);
      break;
    }
  }
}

/** Adds up the rows of one key at a time, from new to old. */
class RowCounter {
  /** The revisions that this step may still count. */
  budget = 0;
  readonly #index: KeyIndex;
  readonly #scope: UsageScope;
  #usage = noUsage();
  /** The key's rows up to this revision are not counted yet. Undefined before its first row. */
  #next: Revision | undefined;

  constructor(index: KeyIndex, scope: UsageScope) {
    this.#index = index;
    this.#scope = scope;
  }

  /** Returns false if the budget ran out before the oldest row. */
  count(slot: Slot): boolean {
    return this.#index.everyRevision(slot, this.#next ?? this.#scope.revision, this.#add);
  }

  *countRest(key: Uint8Array): Steps {
    for (;;) {
      yield;
      this.budget = STEP_REVISIONS;
      const slot = this.#index.find(key);
      if (slot === NO_SLOT || this.count(slot)) return;
    }
  }

  /** Returns the sums, and prepares for the next key. */
  take(): Usage {
    const usage = this.#usage;
    this.#usage = noUsage();
    this.#next = undefined;
    return usage;
  }

  readonly #add = (main: Revision, isTombstone: boolean, rowBytes: number): boolean => {
    // A txn can change a key more than once, and a step must not end between those rows.
    if (--this.budget < 0 && main <= (this.#next ?? main)) return false;
    const usage = this.#usage;
    const { recent } = this.#scope;
    if (this.#next === undefined && !isTombstone) {
      usage.keys = 1;
      usage.liveBytes = storedRowBytes(rowBytes, false);
    } else {
      usage.historyRevisions++;
      usage.historyBytes += storedRowBytes(rowBytes, isTombstone);
    }
    if (recent !== undefined && main > recent.after && main <= recent.last) usage.recentWrites++;
    this.#next = main - 1;
    return true;
  };
}
