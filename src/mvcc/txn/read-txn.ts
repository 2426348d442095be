/** Serves txns that only read, each from the state of the turn in which it arrives. */
import { defined } from '../../base/assert.ts';
import { keySuccessor } from '../../base/bytes.ts';
import type { Revision } from '../../base/ids.ts';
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
import type { Caller } from '../ports.ts';
import type { RangeResult } from '../range/range-reader.ts';
import { type RangePart, SLICE_BYTES_MAX } from '../range/range-scan.ts';
import { holdsForRow, readsRow } from './compare-evaluator.ts';
import type { ExecutorParts, TxnExecutor } from './txn-executor.ts';
import { comparesRange } from './txn-request.ts';

/** Uncached rows that a compare reads at a time. Each read takes several turns. */
const FETCH_ROWS = 256;

type Response = OrMvccError<TxnResponse>;
type NextSlice = () => Promise<void>;

interface Reading {
  readonly revision: Revision;
  readonly caller: Caller | undefined;
}

export class ReadTxns {
  readonly #executor: TxnExecutor;
  readonly #parts: ExecutorParts;
  /** What a compare of a range reads at a time. It ends at the first key that fails. */
  readonly #part: RangePart;

  constructor(executor: TxnExecutor, sliceKeysMax: number) {
    this.#executor = executor;
    this.#parts = executor.parts;
    this.#part = { rowsMax: sliceKeysMax, bytesMax: SLICE_BYTES_MAX, fetchRows: FETCH_ROWS };
  }

  /** A compare of a single key blocks if it needs a value that is not in memory. */
  serve(request: TxnRequest, caller: Caller | undefined): Response | Promise<Response> {
    if (comparesRange(request)) return this.#serveInSlices(request, caller);
    const { counters, revisions } = this.#parts;
    counters.begin();
    const decided = this.#executor.decide(request);
    const mistake = this.#executor.check(decided);
    if (mistake === undefined) counters.ranges += decided.ops.length;
    counters.end();
    return mistake ?? this.#respond(decided, { revision: revisions.current, caller });
  }

  /** Writes and compactions go on meanwhile, so everything that depends on them is fixed first. */
  #serveInSlices(
    { compare, success, failure }: TxnRequest,
    caller: Caller | undefined,
  ): Promise<Response> {
    const { counters, ranges, revisions } = this.#parts;
    const { current } = revisions;
    const at = { revision: current, caller };
    const branchOf = (succeeded: boolean, ops: readonly RequestOp[]) => {
      const mistake = this.#executor.check({ succeeded, ops, nested: [] });
      return { succeeded, ops: mistake === undefined ? ops : [], mistake };
    };
    const [then, otherwise] = [branchOf(true, success), branchOf(false, failure)];
    const oldest = [...then.ops, ...otherwise.ops].reduce(
      (lowest, op) => Math.min(lowest, revisionOf(rangeOf(op), current)),
      current,
    );
    return ranges.keepReadable(oldest, async (nextSlice) => {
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
      return branch.mistake ?? this.#respond(branch, at);
    });
  }

  /** Whether the compare holds for all of its keys. An empty range counts as one missing key. */
  async #holds(compare: Compare, at: Reading, nextSlice: NextSlice): Promise<OrMvccError<boolean>> {
    const { rangeEnd } = compare;
    for (let { key } = compare; ; await nextSlice()) {
      if (at.caller?.cancelled === true) return cancelled();
      const request = RangeRequest.create({ key, rangeEnd, keysOnly: !readsRow(compare) });
      const read = await this.#read(request, at, this.#part);
      if (read instanceof MvccError) return read;
      const rows = read.kvs.map((row) => KeyValue.decode(row));
      const last = rows.at(-1);
      if (last === undefined) return key !== compare.key || holdsForRow(compare, undefined);
      if (!rows.every((row) => holdsForRow(compare, row))) return false;
      if (rangeEnd.length === 0) return true;
      key = keySuccessor(last.key);
    }
  }

  #respond(
    { succeeded, ops }: { succeeded: boolean; ops: readonly RequestOp[] },
    { revision, caller }: Reading,
  ): Response | Promise<Response> {
    const reads = ops
      .map(rangeOf)
      .map((range) => this.#read(range, { revision: revisionOf(range, revision), caller }));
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

  #read(request: RangeRequest, { revision, caller }: Reading, part?: RangePart): RangeResult {
    const { ranges, revisions } = this.#parts;
    return ranges.read({ request, revision, current: revisions.current, part, caller });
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
