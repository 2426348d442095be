/**
 * Compares the keys of several members and files. All sides are read in step, a page at a time, so
 * memory does not grow with the number of keys.
 */
import { compareBytes, equalBytes, keySuccessor, latin1 } from '../../base/bytes.ts';
import type { Revision } from '../../base/ids.ts';
import { RpcError } from '../../grpc/index.ts';
import { type KeySpan, prefixSpan } from '../../mvcc/index.ts';
import type { KeyValue } from '../../pb/index.ts';

export interface Page {
  readonly rows: readonly KeyValue[];
  readonly more: boolean;
  /** The size of the database for each key of the requested range, if it is known. */
  readonly bytesPerKey?: number;
}

export interface Side {
  readonly name: string;
  /** The revision at which it is read. */
  readonly revision: Revision;
  /** Set for a file whose keys do not count if the members may have changed them since. */
  readonly isFile?: boolean;
  /** Rejects with RpcError, whose code is OutOfRange if `revision` has been compacted. */
  read(span: KeySpan, limit: number, keysOnly?: boolean): Promise<Page>;
}

/** The sides that have the same row for a key; `row` is undefined if they lack the key. */
export interface Variant {
  readonly sides: readonly string[];
  readonly row: KeyValue | undefined;
  readonly isMajority: boolean;
}

export interface KeyDifference {
  readonly key: Uint8Array;
  readonly what: readonly Aspect[];
  /** The largest first. */
  readonly variants: readonly Variant[];
}

export interface Totals {
  keys: number;
  differing: number;
  /** Keys that a file has in another state, which the members may have had before a compaction. */
  undecided: number;
}

export interface ComparisonPorts {
  /** Moves all members to their current revision, after a compaction. */
  readonly pinAgain: () => Promise<void>;
  readonly onDifference: (difference: KeyDifference) => void;
  /** The next page waits for it. */
  readonly onProgress: (totals: Totals) => Promise<void> | void;
  /** What counts as a difference, besides a key's existence. By default everything does. */
  readonly aspects?: readonly RowAspect[];
}

const ASPECTS = {
  value: (a, b) => equalBytes(a.value, b.value),
  lease: (a, b) => a.lease === b.lease,
  revisions: (a, b) =>
    a.modRevision === b.modRevision &&
    a.createRevision === b.createRevision &&
    a.version === b.version,
} satisfies Record<string, (a: KeyValue, b: KeyValue) => boolean>;
type RowAspect = keyof typeof ASPECTS;
export type Aspect = RowAspect | 'existence';
const ALL_ASPECTS = Object.keys(ASPECTS) as RowAspect[];

const PAGE_BYTES = 2 * 1024 * 1024;
const PAGE_KEYS_MAX = 256;
/**
 * etcd counts all keys of a range, whatever its limit. A listing of keys therefore bounds the range
 * of this many pages, so that the work does not grow with the square of the keys.
 */
const PAGES_PER_LISTING = 32;
/** Compactions in a row, without a page in between, after which the comparison gives up. */
const ATTEMPTS_MAX = 10;

export class Comparison {
  readonly totals: Totals = { keys: 0, differing: 0, undecided: 0 };
  readonly #sides: readonly Side[];
  readonly #ports: ComparisonPorts;
  #limit = 1;
  /** Keeps pages small from the start if large values are still to come. */
  #averageBytes: number | undefined;

  constructor(sides: readonly Side[], ports: ComparisonPorts) {
    this.#sides = sides;
    this.#ports = ports;
  }

  async run(prefix: Uint8Array): Promise<Totals> {
    const { start, end } = prefixSpan(prefix);
    for (let from: Uint8Array | undefined = start; from !== undefined;) {
      const rest: KeySpan = { start: from, end };
      const fence = await this.#despiteCompactions(() => this.#endOfListing(rest));
      while (from !== undefined) {
        const span: KeySpan = { start: from, end: fence ?? end };
        from = await this.#despiteCompactions(() => this.#comparePage(span));
        await this.#ports.onProgress(this.totals);
      }
      from = fence;
    }
    return this.totals;
  }

  async #despiteCompactions<T>(read: () => Promise<T>): Promise<T> {
    for (let attempt = 1; ; attempt++) {
      try {
        return await read();
      } catch (error) {
        const isCompacted = error instanceof RpcError && /has been compacted/.test(error.message);
        if (!isCompacted || attempt === ATTEMPTS_MAX) throw error;
        await this.#ports.pinAgain();
      }
    }
  }

  /** Undefined if the listing reaches the end of `span`. */
  async #endOfListing(span: KeySpan): Promise<Uint8Array | undefined> {
    const page = await this.#sides[0]?.read(span, PAGES_PER_LISTING * this.#limit, true);
    this.#averageBytes ??= page?.bytesPerKey ?? 1;
    return page && afterLast(page);
  }

  /** Resolves to the key to continue from; undefined at the end of `span`. */
  async #comparePage(span: KeySpan): Promise<Uint8Array | undefined> {
    const pages = await allOf(this.#sides.map((side) => side.read(span, this.#limit)));
    const [next] = pages.flatMap((page) => afterLast(page) ?? []).sort(compareBytes);
    const byKey = new Map<string, { key: Uint8Array; rows: (KeyValue | undefined)[] }>();
    let largest = this.#averageBytes ?? 1;
    for (const [at, { rows }] of pages.entries()) {
      for (const row of rows) {
        const { key, value } = row;
        largest = Math.max(largest, key.length + value.length);
        if (next !== undefined && compareBytes(key, next) >= 0) break;
        byKey.getOrInsert(latin1(key), { key, rows: pages.map(() => undefined) }).rows[at] = row;
      }
    }
    this.#limit = Math.min(PAGE_KEYS_MAX, 4 * this.#limit, Math.ceil(PAGE_BYTES / largest));
    for (const { key, rows } of [...byKey.values()].sort((a, b) => compareBytes(a.key, b.key)))
      this.#compareKey(key, rows);
    return next;
  }

  #compareKey(key: Uint8Array, rows: readonly (KeyValue | undefined)[]): void {
    this.totals.keys++;
    const { aspects } = this.#ports;
    if (rows.every((row) => aspectsOf(row, rows[0], aspects).length === 0)) return;
    const all = this.#sides.map((side, at) => ({ side, row: rows[at] }));
    // A member at a later revision than the file may have changed or deleted the key since.
    const fileRevision = this.#sides.find(({ isFile }) => isFile === true)?.revision ?? Infinity;
    const members = all.filter(({ side }) => side.isFile !== true);
    const mayBeNewer = members.some(
      ({ side, row }) =>
        side.revision > fileRevision && (row?.modRevision ?? Infinity) > fileRevision,
    );
    const variants = variantsOf(mayBeNewer ? members : all);
    if (variants.length === 1) {
      this.totals.undecided++;
      return;
    }
    this.totals.differing++;
    const what = new Set(
      variants.flatMap(({ row }) =>
        variants.flatMap((other) => aspectsOf(row, other.row, aspects)),
      ),
    );
    this.#ports.onDifference({ key, what: [...what], variants });
  }
}

/** Unlike `Promise.all`, waits for every read, so that none is in flight when the next begins. */
async function allOf(reads: readonly Promise<Page>[]): Promise<Page[]> {
  await Promise.allSettled(reads);
  return Promise.all(reads);
}

function afterLast({ rows, more }: Page): Uint8Array | undefined {
  const last = rows.at(-1);
  return more && last !== undefined ? keySuccessor(last.key) : undefined;
}

function aspectsOf(
  a: KeyValue | undefined,
  b: KeyValue | undefined,
  aspects: readonly RowAspect[] = ALL_ASPECTS,
): Aspect[] {
  if (a === b) return [];
  if (a === undefined || b === undefined) return ['existence'];
  return aspects.filter((name) => !ASPECTS[name](a, b));
}

function variantsOf(all: readonly { side: Side; row: KeyValue | undefined }[]): Variant[] {
  const groups: { sides: string[]; row: KeyValue | undefined }[] = [];
  for (const { side, row } of all) {
    const same = groups.find((group) => aspectsOf(group.row, row).length === 0);
    if (same === undefined) groups.push({ sides: [side.name], row });
    else same.sides.push(side.name);
  }
  return groups
    .sort((a, b) => b.sides.length - a.sides.length)
    .map((group) => ({ ...group, isMajority: group.sides.length > all.length / 2 }));
}
