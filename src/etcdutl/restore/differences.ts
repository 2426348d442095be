/**
 * Compares the keys under a prefix at two points in time. Both sides are read a page at a time and
 * merged in key order, so memory does not grow with the number of keys.
 */
import { compareBytes, equalBytes, keySuccessor } from '../../base/bytes.ts';
import { prefixSpan } from '../../mvcc/index.ts';
import { KeyValue, RangeRequest, type RangeResponse } from '../../pb/index.ts';

const PAGE_KEYS = 128;

/** Executes a Range request, on a running cluster or on a restored state. */
export type ReadRange = (request: RangeRequest) => Promise<RangeResponse>;

/** A key that was deleted (no `present`), created (no `past`), or given another value or lease. */
export interface Difference {
  readonly key: Uint8Array;
  readonly past: KeyValue | undefined;
  readonly present: KeyValue | undefined;
  /** The key has a later change that must not be overwritten. */
  readonly isConflict?: boolean;
}

/** The range of `etcdctl get --prefix`. An empty prefix selects all keys. */
export function rangeOf(prefix: Uint8Array): Pick<RangeRequest, 'key' | 'rangeEnd'> {
  const open = Uint8Array.of(0);
  return { key: prefix.length === 0 ? open : prefix, rangeEnd: prefixSpan(prefix).end ?? open };
}

/**
 * Yields the keys under `prefix` at `revision`, in key order. Revision 0 means the current one, and
 * is pinned by the first page so that all pages are consistent.
 */
export async function* keysUnder(
  prefix: Uint8Array,
  revision: number,
  read: ReadRange,
): AsyncGenerator<KeyValue, undefined> {
  const request = RangeRequest.create({ ...rangeOf(prefix), revision, limit: PAGE_KEYS });
  for (;;) {
    const { kvs, more, header } = await read(request);
    const rows = kvs.map((bytes) => KeyValue.decode(bytes));
    yield* rows;
    const last = rows.at(-1);
    if (!more || last === undefined) return;
    request.key = keySuccessor(last.key);
    request.revision ||= header?.revision ?? 0;
  }
}

/**
 * Yields the keys that differ, in key order; both inputs must be in key order. Only values and
 * leases are compared, so a key that was rewritten with the same value is not a difference.
 */
export async function* differences(
  earlier: AsyncIterable<KeyValue>,
  current: AsyncGenerator<KeyValue, undefined>,
): AsyncIterable<Difference> {
  let present = (await current.next()).value;
  async function* createdBefore(end?: Uint8Array): AsyncIterable<Difference> {
    while (present !== undefined && (end === undefined || compareBytes(present.key, end) < 0)) {
      yield { key: present.key, past: undefined, present };
      present = (await current.next()).value;
    }
  }
  for await (const past of earlier) {
    const { key, value } = past;
    yield* createdBefore(key);
    if (present === undefined || !equalBytes(present.key, key)) {
      yield { key, past, present: undefined };
      continue;
    }
    if (!equalBytes(present.value, value) || present.lease !== past.lease)
      yield { key, past, present };
    present = (await current.next()).value;
  }
  yield* createdBefore();
}
