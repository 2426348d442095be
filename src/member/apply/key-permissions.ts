/**
 * Checks the keys that a request reads and writes against the permissions of its user. Both
 * branches of a transaction are checked, whichever will run.
 */
import type { AuthError, Identity, KeyAccess, KeyRange } from '../../auth/index.ts';
import { EMPTY_BYTES } from '../../base/bytes.ts';
import type { LeaseId } from '../../base/ids.ts';
import { txnsIn } from '../../mvcc/index.ts';
import type {
  DeleteRangeRequest,
  PutRequest,
  RangeRequest,
  RequestOp,
  TxnRequest,
} from '../../pb/index.ts';
import type { ReplicatedState } from './replicated-state.ts';
import type { AnyRequest } from './requests.ts';

type Denial = AuthError | undefined;
/** A request whose keys are checked: one from the raft log, or a Range, which bypasses the log. */
export type KeyRequest = AnyRequest | { readonly kind: 'range'; readonly request: RangeRequest };
type State = Pick<ReplicatedState, 'auth' | 'lessor'>;

/** Returns the error that denies the user this request, or undefined if it is allowed. */
export function keyDenial({ kind, request }: KeyRequest, identity: Identity, state: State): Denial {
  if (!state.auth.isEnabled) return undefined;
  const checks = new KeyPermissions(identity, state);
  switch (kind) {
    case 'range':
      return checks.range(request);
    case 'put':
      return checks.put(request);
    case 'txn':
      return firstDenial(txnsIn(request), (txn) => checks.txn(txn));
    case 'deleteRange':
      return checks.deleteRange(request);
    case 'leaseRevoke':
      return checks.writesLease(request.ID);
    default:
      return undefined;
  }
}

/** Returns an error unless the user may read every key attached to these leases. */
export function leaseDenial(ids: readonly LeaseId[], identity: Identity, state: State): Denial {
  if (state.auth.adminDenial(identity) === undefined) return undefined;
  const checks = new KeyPermissions(identity, state);
  return firstDenial(ids, (id) => checks.readsLease(id));
}

class KeyPermissions {
  readonly #access: KeyAccess;
  readonly #identity: Identity;
  readonly #state: State;

  constructor(identity: Identity, state: State) {
    this.#access = state.auth.keyAccess(identity);
    this.#identity = identity;
    this.#state = state;
  }

  range(request: RangeRequest): Denial {
    return this.#access.readDenial(request);
  }

  put({ key, lease, prevKv }: PutRequest): Denial {
    const range = { key, rangeEnd: EMPTY_BYTES };
    return (
      this.#access.writeDenial(range) ??
      // Attaching a key to a lease needs the same permission as revoking it: write on all its keys.
      this.writesLease(lease) ??
      (prevKv ? this.#access.readDenial(range) : undefined)
    );
  }

  deleteRange(request: DeleteRangeRequest): Denial {
    return (
      this.#access.writeDenial(request) ??
      (request.prevKv ? this.#access.readDenial(request) : undefined)
    );
  }

  /** Leaves out nested txns. */
  txn({ compare, success, failure }: TxnRequest): Denial {
    return (
      firstDenial(compare, (one: KeyRange) => this.#access.readDenial(one)) ??
      firstDenial(success, (op) => this.#op(op)) ??
      firstDenial(failure, (op) => this.#op(op))
    );
  }

  #op({ requestRange, requestPut, requestDeleteRange }: RequestOp): Denial {
    if (requestRange !== undefined) return this.#access.readDenial(requestRange);
    if (requestPut !== undefined) return this.put(requestPut);
    return requestDeleteRange === undefined ? undefined : this.deleteRange(requestDeleteRange);
  }

  /** Requires read permission on all keys of the lease. An unknown lease passes. */
  readsLease(id: LeaseId): Denial {
    if (!this.#state.lessor.exists(id)) return undefined;
    return this.#state.lessor.keysDenial(id, this.#access.readDenial);
  }

  /**
   * Requires write permission on all keys of the lease. An unknown lease passes, and so does root,
   * even with a stale auth revision.
   */
  writesLease(id: LeaseId): Denial {
    const { auth, lessor } = this.#state;
    if (!lessor.exists(id) || auth.adminDenial(this.#identity) === undefined) return undefined;
    return lessor.keysDenial(id, this.#access.writeDenial);
  }
}

function firstDenial<Item>(items: Iterable<Item>, denialOf: (item: Item) => Denial): Denial {
  for (const item of items) {
    const denial = denialOf(item);
    if (denial !== undefined) return denial;
  }
  return undefined;
}
