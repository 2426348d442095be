/**
 * Checks the operations of one applied entry, and runs those on single keys. Everything that can fail is
 * checked before the first write, so that a failing entry changes nothing on any member.
 */
import { EMPTY_BYTES } from '../../base/bytes.ts';
import {
  type DeleteRangeRequest,
  DeleteRangeResponse,
  KeyValue,
  type PutRequest,
  type PutResponse,
  type RangeRequest,
  type RequestOp,
  ResponseHeader,
} from '../../pb/index.ts';
import { MvccError } from '../errors.ts';
import { type KeyIndex, NO_SLOT, type Slot } from '../key-index.ts';
import type { LeaseAttacher } from '../ports.ts';
import type { RangeReader } from '../range/range-reader.ts';
import { checkReadable, type RevisionState } from '../revision-state.ts';
import type { StoreCounters } from '../store-counters.ts';
import { type PreviousValues, readsPrevious } from './previous-values.ts';
import { MISS, type WriteTxn } from './write-txn.ts';

export interface ExecutorParts {
  readonly index: KeyIndex;
  readonly leases: LeaseAttacher;
  readonly previous: PreviousValues;
  readonly ranges: RangeReader;
  readonly revisions: RevisionState;
  readonly counters: StoreCounters;
}

export class TxnExecutor {
  readonly parts: ExecutorParts;

  constructor(parts: ExecutorParts) {
    this.parts = parts;
  }

  /** The error of the first operation that cannot run. Nested txns must have been resolved. */
  check(ops: readonly RequestOp[]): MvccError | undefined {
    for (const op of ops) {
      const error = this.#checkOp(op);
      if (error !== undefined) return error;
    }
    return undefined;
  }

  #checkOp(op: RequestOp): MvccError | undefined {
    if (op.requestRange !== undefined) return this.#checkRange(op.requestRange);
    if (op.requestPut !== undefined) return this.checkPut(op.requestPut);
    return undefined;
  }

  /**
   * Why a range in a txn cannot run. As in etcd, a negative revision counts as compacted inside a
   * txn, although in a Range request of its own it means the current revision.
   */
  #checkRange({ revision }: RangeRequest): MvccError | undefined {
    if (revision === 0) return undefined;
    return checkReadable(revision, this.parts.revisions);
  }

  /** Why a put cannot run: as in etcd, a missing lease is noticed before a missing key. */
  checkPut(request: PutRequest): MvccError | undefined {
    return this.#missingLease(request) ?? this.#missingKey(request);
  }

  #missingLease({ lease }: PutRequest): MvccError | undefined {
    if (lease === 0n || this.parts.leases.exists(lease)) return undefined;
    return new MvccError('MVCC_LEASE_NOT_FOUND', `no lease ${lease}`);
  }

  #missingKey({ key, ignoreValue, ignoreLease }: PutRequest): MvccError | undefined {
    if (!ignoreValue && !ignoreLease) return undefined;
    if (this.#liveSlot(key) !== NO_SLOT) return undefined;
    return new MvccError('MVCC_KEY_NOT_FOUND', 'ignore_value or ignore_lease on a missing key');
  }

  /** Runs a validated put. */
  put(request: PutRequest, txn: WriteTxn): PutResponse | typeof MISS {
    const { key, ignoreValue, ignoreLease } = request;
    const { counters } = this.parts;
    const needsPrev = readsPrevious(request, txn.isAwaited);
    const slot = needsPrev ? this.#liveSlot(key) : NO_SLOT;
    const prevKv = slot === NO_SLOT ? undefined : txn.value(slot);
    if (prevKv === MISS) return MISS;
    const prev = KeyValue.decode(prevKv ?? EMPTY_BYTES);
    const value = ignoreValue ? prev.value : request.value;
    if (txn.put({ key, value, lease: ignoreLease ? prev.lease : request.lease }) === MISS)
      return MISS;
    if (needsPrev) counters.ranges++;
    counters.puts++;
    counters.putBytes += key.length + request.value.length;
    // An object literal, because `create` would take 2 % of a put's time.
    return {
      header: { clusterId: 0n, memberId: 0n, revision: txn.revision, raftTerm: 0 },
      prevKv: request.prevKv && txn.isAwaited ? prevKv : undefined,
    };
  }

  /** Runs a delete without a range end. */
  deleteKey(request: DeleteRangeRequest, txn: WriteTxn): DeleteRangeResponse | typeof MISS {
    const slot = this.#liveSlot(request.key);
    const exists = slot !== NO_SLOT;
    const prevKv = exists && request.prevKv && txn.isAwaited ? txn.value(slot) : undefined;
    if (prevKv === MISS || (exists && txn.delete(slot) === MISS)) return MISS;
    this.countDelete(request);
    const prevKvs = prevKv === undefined ? [] : [prevKv];
    const header = ResponseHeader.create({ revision: txn.revision });
    return DeleteRangeResponse.create({ header, deleted: Number(exists), prevKvs });
  }

  countDelete({ prevKv }: DeleteRangeRequest): void {
    const { counters } = this.parts;
    counters.deletes++;
    if (prevKv) counters.ranges++;
  }

  #liveSlot(key: Uint8Array): Slot {
    const { index } = this.parts;
    const slot = index.find(key);
    return slot !== NO_SLOT && index.isLive(slot) ? slot : NO_SLOT;
  }
}
