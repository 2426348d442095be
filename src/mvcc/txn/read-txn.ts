/** Serves read-only txns, each at the revision that is current when it arrives. */
import { defined } from '../../base/assert.ts';
import { keySuccessor } from '../../base/bytes.ts';
import type { Revision } from '../../base/ids.ts';
import type { Spool } from '../../base/spool.ts';
import {
  type Compare,
  KeyValue,
  RangeRequest,
  type RangeResponse,
  type RequestOp,
  ResponseHeader,
  ResponseOp,
  type TxnRequest,
  TxnResponse,
} from '../../pb/index.ts';
import { cancelled, MvccError, type OrMvccError } from '../errors.ts';
import type { Slot } from '../key-index.ts';
import type { Caller } from '../ports.ts';
import { keyOrSpan } from '../range/key-or-span.ts';
import type { RangeResult } from '../range/range-reader.ts';
import { type RangePart, SLICE_BYTES_MAX } from '../range/range-scan.ts';
import { holdsForRow, readsRow } from './compare-evaluator.ts';
import type { ExecutorParts, TxnExecutor } from './txn-executor.ts';
import { comparesRange } from './txn-request.ts';

/** Prefetches are outside the range budget, and would pile up while the disk hangs. */
export const TXN_PREFETCHES_MAX = 16;

type Response = OrMvccError<TxnResponse>;
type NextSlice = () => Promise<void>;

/** The result of a compare for the next keys of its range. */
interface ComparedPart {
  /** True if there are no keys. */
  readonly holds: boolean;
  readonly hasKeys: boolean;
  /** The key to continue from; undefined at the end of the range. */
  readonly next: Uint8Array | undefined;
}

interface Reading {
  readonly revision: Revision;
  readonly caller: Caller | undefined;
  /** For the response; compares decode their rows. */
  readonly spool?: Spool | undefined;
}

export class ReadTxns {
  readonly #executor: TxnExecutor;
  readonly #parts: ExecutorParts;
  /** The batch size of a range compare, which stops at the first key that fails. */
  readonly #part: RangePart;
  #prefetches = 0;

  constructor(executor: TxnExecutor, sliceKeysMax: number) {
    this.#executor = executor;
    this.#parts = executor.parts;
    this.#part = { rowsMax: sliceKeysMax, bytesMax: SLICE_BYTES_MAX };
  }

  serve(request: TxnRequest, caller: Caller | undefined): Response | Promise<Response> {
    const { compares, counters, revisions } = this.#parts;
    const needsDisk = (compare: Compare): boolean => compares.loadingFor(compare) !== undefined;
    if (comparesRange(request) || request.compare.some(needsDisk))
      return this.#serveInSlices(request, caller);
    counters.begin();
    const succeeded = request.compare.every((compare) => compares.holdsForKey(compare));
    const decided = { succeeded, ops: succeeded ? request.success : request.failure, nested: [] };
    const error = this.#executor.check(decided);
    if (error === undefined) counters.ranges += decided.ops.length;
    counters.end();
    return error ?? this.#respond(decided, { revision: revisions.current, caller });
  }

  /**
   * Writes and compactions continue between slices, so the revision is fixed and both branches are
   * validated first.
   */
  #serveInSlices(
    { compare, success, failure }: TxnRequest,
    caller: Caller | undefined,
  ): Promise<Response> {
    const { counters, ranges, revisions } = this.#parts;
    const { current } = revisions;
    const at = { revision: current, caller };
    const branchOf = (succeeded: boolean, ops: readonly RequestOp[]) => {
      const error = this.#executor.check({ succeeded, ops, nested: [] });
      return { succeeded, ops: error === undefined ? ops : [], error };
    };
    const [then, otherwise] = [branchOf(true, success), branchOf(false, failure)];
    const oldest = [...then.ops, ...otherwise.ops].reduce(
      (lowest, op) => Math.min(lowest, revisionOf(rangeOf(op), current)),
      current,
    );
    return ranges.keepReadable(oldest, async (nextSlice) => {
      const fetching = this.#prefetch(compare);
      if (fetching !== undefined) await fetching;
      let holds: OrMvccError<boolean> = true;
      let evaluated = 0;
      for (const one of compare) {
        evaluated++;
        holds = await this.#holds(one, at, nextSlice);
        if (holds !== true) break;
      }
      if (holds instanceof MvccError) return holds;
      const branch = holds ? then : otherwise;
      counters.begin();
      counters.ranges += evaluated + branch.ops.length;
      counters.end();
      return branch.error ?? this.#respond(branch, at);
    });
  }

  #prefetch(compares: readonly Compare[]): Promise<void> | undefined {
    if (this.#prefetches >= TXN_PREFETCHES_MAX) return undefined;
    const fetching = this.#parts.compares.prefetch(compares);
    if (fetching !== undefined) this.#prefetches++;
    return fetching?.finally(() => this.#prefetches--);
  }

  /** Whether the compare holds for all of its keys. An empty range counts as one missing key. */
  async #holds(compare: Compare, at: Reading, nextSlice: NextSlice): Promise<OrMvccError<boolean>> {
    let hasKeys = false;
    for (let key: Uint8Array | undefined = compare.key; key !== undefined; ) {
      if (at.caller?.cancelled === true) return cancelled();
      const part: OrMvccError<ComparedPart> =
        this.#compareInIndex(compare, key, at.revision) ??
        (await this.#compareRows(compare, key, at));
      if (part instanceof MvccError) return part;
      if (!part.holds) return false;
      hasKeys ||= part.hasKeys;
      key = part.next;
      if (compare.rangeEnd.length > 0) await nextSlice();
    }
    return hasKeys || holdsForRow(compare, undefined);
  }

  /**
   * Compares a part without reading rows, which is ten times as fast. Returns undefined if the
   * compare needs rows, or a key of the part has changed since `revision`.
   */
  #compareInIndex(
    compare: Compare,
    from: Uint8Array,
    revision: Revision,
  ): ComparedPart | undefined {
    const range = keyOrSpan(from, compare.rangeEnd);
    if (readsRow(compare) || range.kind === 'key') return undefined;
    const { index, revisions, compares } = this.#parts;
    const keysMax = this.#part.rowsMax;
    let slots: Slot[] = [];
    let next: Uint8Array | undefined;
    if (revision === revisions.current && revisions.isIndexAhead !== true) {
      // Unlike a walk, this skips any number of tombstones at once.
      slots = index.liveSlots(range.span, keysMax);
      if (slots.length === keysMax) next = keySuccessor(index.key(slots.at(-1) as Slot));
    } else {
      let hasChanged = false;
      next = index.walk(range.span, keysMax, (slot) => {
        if (index.modMain(slot) > revision) hasChanged = true;
        else if (index.isLive(slot)) slots.push(slot);
      });
      if (hasChanged) return undefined;
    }
    return { holds: compares.holdsForEach(slots, compare), hasKeys: slots.length > 0, next };
  }

  async #compareRows(
    compare: Compare,
    from: Uint8Array,
    at: Reading,
  ): Promise<OrMvccError<ComparedPart>> {
    const { rangeEnd } = compare;
    const request = RangeRequest.create({ key: from, rangeEnd, keysOnly: !readsRow(compare) });
    const read = await this.#read(request, at, this.#part);
    if (read instanceof MvccError) return read;
    const rows = read.kvs.map((row) => KeyValue.decode(row));
    const last = rows.at(-1);
    return {
      holds: rows.every((row) => holdsForRow(compare, row)),
      hasKeys: last !== undefined,
      next: last === undefined || rangeEnd.length === 0 ? undefined : keySuccessor(last.key),
    };
  }

  #respond(
    { succeeded, ops }: { succeeded: boolean; ops: readonly RequestOp[] },
    { revision, caller }: Reading,
  ): Response | Promise<Response> {
    const spool = this.#parts.ranges.spoolFor(caller);
    const reads = ops
      .map(rangeOf)
      .map((range) => this.#read(range, { revision: revisionOf(range, revision), caller, spool }));
    const respond = (ranges: readonly OrMvccError<RangeResponse>[]): Response => {
      const responses: ResponseOp[] = [];
      for (const range of ranges) {
        if (range instanceof MvccError) return range;
        range.header = ResponseHeader.create({ revision });
        responses.push(ResponseOp.create({ responseRange: range }));
      }
      const header = ResponseHeader.create({ revision });
      return TxnResponse.create({ header, succeeded, responses });
    };
    return isSettled(reads)
      ? respond(reads)
      : Promise.all(reads.map(async (read) => read)).then(respond);
  }

  #read(
    request: RangeRequest,
    { revision, caller, spool }: Reading,
    part?: RangePart,
  ): RangeResult {
    const { ranges, revisions } = this.#parts;
    return ranges.read({ request, revision, current: revisions.current, part, caller, spool });
  }
}

function rangeOf({ requestRange }: RequestOp): RangeRequest {
  return defined(requestRange, 'a read txn holds ranges only');
}

function revisionOf({ revision }: RangeRequest, current: Revision): Revision {
  return revision > 0 ? revision : current;
}

function isSettled<T>(parts: readonly (T | Promise<T>)[]): parts is readonly T[] {
  return !parts.some((part) => part instanceof Promise);
}
