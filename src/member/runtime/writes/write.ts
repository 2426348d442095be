/** One write of this member, and the states that it passes through (decision 0025). */
import { assert } from '../../../base/assert.ts';
import type { Term } from '../../../base/ids.ts';
import type { Outcome, RequestKind } from '../../apply/requests.ts';
import type { RedirectableCall } from '../node/reads.ts';
import { Waiter } from './waiters.ts';

/**
 * - `queued`: it has not been given to raft yet.
 * - `proposed`: raft has accepted it, and it can commit only in {@link Write.term}.
 * - `unprovable`: it may commit in any term, or may be in a snapshot. It is never proposed again.
 * - `lost`: it was proposed, can no longer commit, and waits to be proposed again.
 * - `syncing`: it is applied, and its response waits until the WAL has synced its commit.
 * - `done`: its outcome is decided.
 */
export type WriteState = 'queued' | 'proposed' | 'unprovable' | 'lost' | 'syncing' | 'done';

/** Only `queued` and `lost` lead to a proposal, so at most one copy of a write can commit. */
const TRANSITIONS: Readonly<Record<WriteState, readonly WriteState[]>> = {
  queued: ['proposed', 'unprovable', 'done'],
  proposed: ['lost', 'unprovable', 'syncing', 'done'],
  unprovable: ['syncing', 'done'],
  lost: ['proposed', 'unprovable', 'done'],
  syncing: ['done'],
  done: [],
};

/** A write's client, as its gRPC call describes it. */
export interface WriteAuthor {
  readonly peer: string;
  readonly user: string | undefined;
  readonly clientCommonName: string | undefined;
  readonly via?: 'console' | undefined;
}

/** The client call that made a write. */
export interface WriteCall extends RedirectableCall, Partial<WriteAuthor> {
  readonly cancelled: boolean;
  /** The time until its deadline, which can pass before `cancelled` is set. */
  readonly timeoutMs?: number | undefined;
  /** If true, a lost write is not proposed again, but fails with SERVER_WRITE_LOST. */
  readonly forbidsRetry?: boolean;
}

/** A placeholder call for a write that nobody can cancel, and that is wanted until it times out. */
export const UNCANCELLABLE: WriteCall = { cancelled: false };

export function isCallOver({ cancelled, timeoutMs }: WriteCall): boolean {
  return cancelled || timeoutMs === 0;
}

export class Write extends Waiter {
  readonly kind: RequestKind | 'confChange';
  /** The encoded InternalRaftRequest; empty for a membership change. */
  readonly data: Uint8Array;
  /** Undefined for the member's own writes. */
  readonly call: WriteCall | undefined;
  readonly done: (outcome: Outcome) => void;
  /** The term of the latest proposal. Meaningful only in state `proposed`. */
  term: Term = 0;
  #state: WriteState = 'queued';

  constructor(fields: Pick<Write, 'id' | 'startMs' | 'kind' | 'data' | 'call' | 'done'>) {
    super(fields.id, fields.startMs);
    this.kind = fields.kind;
    this.data = fields.data;
    this.call = fields.call;
    this.done = fields.done;
  }

  get state(): WriteState {
    return this.#state;
  }

  get isUnsent(): boolean {
    return this.#state === 'queued' || this.#state === 'lost';
  }

  /** Whether a write in the queue may still be proposed. */
  get isWanted(): boolean {
    const { state, call } = this;
    if (state === 'done' || (call !== undefined && isCallOver(call))) return false;
    return state === 'queued' || call?.forbidsRetry !== true;
  }

  enter(next: WriteState): void {
    if (!TRANSITIONS[this.#state].includes(next))
      assert(false, `a write must not go from ${this.#state} to ${next}`);
    this.#state = next;
  }
}
