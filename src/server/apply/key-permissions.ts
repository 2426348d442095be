/**
 * Checks the keys that a request reads and writes against the permissions of its user. Both
 * branches of a transaction are checked, whichever will run.
 */
import type { AuthError, Identity, KeyAccess, KeyRange } from '../../auth/index.ts';
import { EMPTY_BYTES } from '../../base/bytes.ts';
import type { LeaseId } from '../../base/ids.ts';
import type {
  DeleteRangeRequest,
  PutRequest,
  RangeRequest,
  RequestOp,
  TxnRequest,
} from '../../pb/index.ts';
import type { ReplicatedState } from './replicated-state.ts';
import type { AnyRequest } from './requests.ts';

type KeyRefusal = AuthError | undefined;
/** A request whose keys are checked: one of the log, or a read, which does not go through it. */
export type KeyRequest = AnyRequest | { readonly kind: 'range'; readonly request: RangeRequest };
type State = Pick<ReplicatedState, 'auth' | 'lessor'>;

/** Why the user may not make this request; undefined when it is allowed. */
export function keyRefusal(
  { kind, request }: KeyRequest,
  identity: Identity,
  state: State,
): KeyRefusal {
  if (!state.auth.isEnabled) return undefined;
  const checks = new KeyPermissions(identity, state);
  switch (kind) {
    case 'range':
      return checks.range(request);
    case 'put':
      return checks.put(request);
    case 'txn':
      return checks.txn(request);
    case 'deleteRange':
      return checks.deleteRange(request);
    case 'leaseRevoke':
      return checks.writesLease(request.ID);
    default:
      return undefined;
  }
}

/** Why the user may not see which keys these leases hold; undefined when it is allowed. */
export function leaseRefusal(
  ids: readonly LeaseId[],
  identity: Identity,
  state: State,
): KeyRefusal {
  if (state.auth.adminRefusal(identity) === undefined) return undefined;
  const checks = new KeyPermissions(identity, state);
  return firstRefusal(ids, (id) => checks.readsLease(id));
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

  range(request: RangeRequest): KeyRefusal {
    return this.#access.refusalToRead(request);
  }

  put({ key, lease, prevKv }: PutRequest): KeyRefusal {
    const range = { key, rangeEnd: EMPTY_BYTES };
    return (
      this.#access.refusalToWrite(range) ??
      // A user who may not write all keys of a lease could not revoke it, so adds none to it.
      this.writesLease(lease) ??
      (prevKv ? this.#access.refusalToRead(range) : undefined)
    );
  }

  deleteRange(request: DeleteRangeRequest): KeyRefusal {
    return (
      this.#access.refusalToWrite(request) ??
      (request.prevKv ? this.#access.refusalToRead(request) : undefined)
    );
  }

  txn({ compare, success, failure }: TxnRequest): KeyRefusal {
    return (
      firstRefusal(compare, (one: KeyRange) => this.#access.refusalToRead(one)) ??
      firstRefusal(success, (op) => this.#op(op)) ??
      firstRefusal(failure, (op) => this.#op(op))
    );
  }

  #op({ requestRange, requestPut, requestDeleteRange, requestTxn }: RequestOp): KeyRefusal {
    if (requestRange !== undefined) return this.#access.refusalToRead(requestRange);
    if (requestPut !== undefined) return this.put(requestPut);
    if (requestDeleteRange !== undefined) return this.deleteRange(requestDeleteRange);
    return requestTxn === undefined ? undefined : this.txn(requestTxn);
  }

  /** Why the user may not read all keys of a lease; undefined without such a lease. */
  readsLease(id: LeaseId): KeyRefusal {
    if (!this.#state.lessor.exists(id)) return undefined;
    return this.#state.lessor.keysDenial(id, this.#access.refusalToRead);
  }

  /**
   * Why the user may not write all keys of a lease; undefined without such a lease. Root always
   * may, even if its auth revision is old.
   */
  writesLease(id: LeaseId): KeyRefusal {
    const { auth, lessor } = this.#state;
    if (!lessor.exists(id) || auth.adminRefusal(this.#identity) === undefined) return undefined;
    return lessor.keysDenial(id, this.#access.refusalToWrite);
  }
}

function firstRefusal<Item>(
  items: Iterable<Item>,
  refusalOf: (item: Item) => KeyRefusal,
): KeyRefusal {
  for (const item of items) {
    const refusal = refusalOf(item);
    if (refusal !== undefined) return refusal;
  }
  return undefined;
}
