/** A state of the store, as the model reads it. */
import type { Change, KeyRow, Row, Span } from './history.ts';
import { isOneKey } from './span.ts';

export interface StoreView {
  row(key: string): Row | undefined;
  /** The live keys of the span, ascending. */
  rows(span: Span): KeyRow[];
  /** A superset of the lease's live keys, ascending, if the view can find one without a scan. */
  leaseCandidates?(lease: bigint): KeyRow[];
  /** The state at another revision, if the view has a history. */
  at?(revision: number): StoreView;
}

/** A state that is a map of its live keys. */
export class MapView implements StoreView {
  readonly #map: ReadonlyMap<string, Row>;

  constructor(map: ReadonlyMap<string, Row>) {
    this.#map = map;
  }

  row(key: string): Row | undefined {
    return this.#map.get(key);
  }

  rows(span: Span): KeyRow[] {
    return rowsOf([...this.#map.keys()].sort(), span, this);
  }
}

/** A state with changes on top, which later requests of a txn see. */
export class ChangedView implements StoreView {
  readonly #base: StoreView;
  readonly #changes = new Map<string, Row | undefined>();

  constructor(base: StoreView) {
    this.#base = base;
  }

  at(revision: number): StoreView {
    return this.#base.at?.(revision) ?? this;
  }

  change(changes: readonly Change[]): void {
    for (const { key, row } of changes) this.#changes.set(key, row);
  }

  row(key: string): Row | undefined {
    return this.#changes.has(key) ? this.#changes.get(key) : this.#base.row(key);
  }

  rows(span: Span): KeyRow[] {
    const keys = new Set(this.#base.rows(span).map(({ key }) => key));
    for (const key of this.#changes.keys()) keys.add(key);
    return rowsOf([...keys].sort(), span, this);
  }
}

/** The rows of `span`, given all keys that may be live, ascending. */
export function rowsOf(
  keys: readonly string[],
  span: Span,
  view: Pick<StoreView, 'row'>,
): KeyRow[] {
  const found: KeyRow[] = [];
  for (const key of isOneKey(span) ? [span.from] : keysIn(keys, span)) {
    const row = view.row(key);
    if (row !== undefined) found.push({ key, ...row });
  }
  return found;
}

function keysIn(keys: readonly string[], { from, end }: Span): string[] {
  return keys.slice(countBelow(keys, from), end === undefined ? undefined : countBelow(keys, end));
}

function countBelow(keys: readonly string[], bound: string): number {
  let low = 0;
  let high = keys.length;
  while (low < high) {
    const middle = (low + high) >>> 1;
    if ((keys[middle] ?? '') < bound) low = middle + 1;
    else high = middle;
  }
  return low;
}
