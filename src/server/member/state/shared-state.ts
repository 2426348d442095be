/** Shows other threads as much of a member as they need to answer the read of a key themselves. */
import type { ClusterId, MemberId, Term } from '../../../base/ids.ts';
import { type SharedRowsMemory, SharedRowsWriter } from '../../../mvcc/index.ts';
import { NO_MEMBER } from '../../../raft/index.ts';
import type { MemberView } from '../member-view.ts';

/** Words of the standing; the term is the 64-bit number behind them. */
const Word = { ACCESS: 0, IS_AUTH_ENABLED: 1 } as const;

/** Values of {@link Standing.access} that are no auth revision. */
export const ASK_THE_CORE = -1;
export const OPEN_TO_ALL = 0;

export interface SharedMember {
  readonly clusterId: ClusterId;
  readonly memberId: MemberId;
  readonly rows: SharedRowsMemory;
  readonly standing: SharedArrayBuffer;
}

/** The facts that decide whether and how a read is answered, as each thread sees them. */
export class Standing {
  readonly #words: Int32Array;
  readonly #term: Float64Array;

  constructor(memory: SharedArrayBuffer) {
    this.#words = new Int32Array(memory, 0, 2);
    this.#term = new Float64Array(memory, 8, 1);
  }

  /** ASK_THE_CORE, OPEN_TO_ALL, or the auth revision by which a reader must have been permitted. */
  get access(): number {
    return Atomics.load(this.#words, Word.ACCESS);
  }

  get isAuthEnabled(): boolean {
    return Atomics.load(this.#words, Word.IS_AUTH_ENABLED) === 1;
  }

  get term(): Term {
    return this.#term[0] as number;
  }

  write({ cluster, raft, auth }: MemberView, isWithheld: boolean): void {
    const isUsual =
      cluster.version !== undefined && !cluster.isLearner && raft.leader !== NO_MEMBER;
    const access = auth.isEnabled ? auth.revision : OPEN_TO_ALL;
    const isTold = isUsual && !isWithheld && access < 2 ** 31;
    this.#term[0] = raft.term;
    Atomics.store(this.#words, Word.IS_AUTH_ENABLED, auth.isEnabled ? 1 : 0);
    Atomics.store(this.#words, Word.ACCESS, isTold ? access : ASK_THE_CORE);
  }
}

/** The member's end. It shares no rows, and takes no memory for them, before {@link open}. */
export class SharedState {
  readonly #member: MemberView;
  readonly #memory = new SharedArrayBuffer(16);
  readonly #standing = new Standing(this.#memory);
  readonly #reasonsToWithhold = new Set<string>();
  #rows: SharedRowsWriter | undefined;

  constructor(member: MemberView) {
    this.#member = member;
  }

  /** Whether no rule for calls, and no limit, can be against a call. */
  get isUsual(): boolean {
    return this.#standing.access !== ASK_THE_CORE;
  }

  /** The memory for a thread. Simulations give a small `ringBytes`, so that rows are evicted. */
  open(ringBytes?: number): SharedMember {
    if (this.#rows === undefined) {
      this.#rows = new SharedRowsWriter(ringBytes);
      this.replaced();
    }
    const { id: clusterId, localId: memberId } = this.#member.cluster;
    return { clusterId, memberId, rows: this.#rows.memory, standing: this.#memory };
  }

  /** To be called when leader, term, membership, version or auth have changed, before any answer. */
  changed(): void {
    this.#standing.write(this.#member, this.#reasonsToWithhold.size > 0);
  }

  /** To be called when the member has another store. */
  replaced(): void {
    this.#standing.write(this.#member, true);
    if (this.#rows !== undefined) this.#member.store.shareRows(this.#rows);
    this.changed();
  }

  /** Has each call come to the core's services, for as long as there is any reason. */
  withhold(reason: string, holds: boolean): void {
    if (holds) this.#reasonsToWithhold.add(reason);
    else this.#reasonsToWithhold.delete(reason);
    this.changed();
  }
}
