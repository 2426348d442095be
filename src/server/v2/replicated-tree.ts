/**
 * The tree of the v2 API, kept in the cluster's keys. A write is tried on this member's copy;
 * what it changes is proposed as one transaction, which fails if anybody wrote in between. All writes
 * that wait go together.
 */
import { defined } from '../../base/assert.ts';
import type { CodedError } from '../../base/coded-error.ts';
import type { Clock } from '../../base/ports/clock.ts';
import type { Scheduler, Timer } from '../../base/ports/scheduler.ts';
import type { WatchHub } from '../../mvcc/index.ts';
import type { TxnRequest } from '../../pb/index.ts';
import {
  actionOf,
  type Replica,
  TRIED_MAX,
  type TreeChanges,
  TreeError,
  type TreeEvent,
  type WriteRequest,
} from '../../v2/index.ts';
import { spaceCost } from '../apply/space-cost.ts';
import { ServerError } from '../cluster/server-error.ts';
import type { Member } from '../member/member.ts';
import type { MemberView } from '../member/member-view.ts';
import { proposeAsRoot, transaction, unguarded } from './transaction.ts';
import { TreeFollower } from './tree-follower.ts';
import type { TreeImport } from './tree-import.ts';
import { Turns } from './turns.ts';

/** Time between two looks for nodes that have ended. */
const EXPIRY_MS = 500;
/** So much later other members take away what the leader has not: it may not serve this API. */
const EXPIRY_GRACE_NS = 1_500_000_000n;
/** New values of one transaction, unless a single one is larger. */
const BATCH_BYTES: number = 512 * 1024;
/** The clock tells milliseconds; etcd's answers have nanoseconds. */
const NS_PER_MS = 1_000_000n;

/** The end of a write: an event, a refusal of the tree, or why the cluster did not take it. */
export type WriteOutcome = TreeEvent | TreeError | CodedError<string>;

interface WaitingWrite {
  readonly request: WriteRequest;
  readonly done: (outcome: WriteOutcome) => void;
}

export interface ReplicatedTreePorts {
  readonly member: MemberView & Pick<Member, 'proposeOwn'> & { readonly hub: WatchHub };
  readonly clock: Clock;
  readonly scheduler: Scheduler;
  /** Makes a copy of a tree that is empty. */
  readonly empty: () => Replica;
  /** Keys of a former store, which have to be in the tree before anybody uses it. */
  readonly former?: TreeImport | undefined;
}

export class ReplicatedTree {
  readonly #ports: ReplicatedTreePorts;
  readonly #follower: TreeFollower;
  readonly #turns: Turns;
  #writes: WaitingWrite[] = [];
  /** Reads that wait for the first complete copy. */
  readonly #early: (() => void)[] = [];
  #former: TreeImport | undefined;
  /** False until the keys of a former store are in the tree. */
  #isOpen: boolean;
  #isProposing = false;
  #isPlanned = false;
  #isExpiryDue = false;
  #timer: Timer | undefined;

  constructor(ports: ReplicatedTreePorts) {
    this.#ports = ports;
    const { member, scheduler, empty, former } = ports;
    this.#former = former;
    this.#isOpen = former === undefined;
    const turns = new Turns(member.cluster.localId, ports.clock);
    const onChange = (): void => this.#changed();
    this.#turns = turns;
    this.#follower = new TreeFollower({
      member,
      hub: member.hub,
      scheduler,
      empty,
      turns,
      onChange,
    });
  }

  start(): void {
    this.#follower.start();
    this.#timer = this.#ports.scheduler.every(EXPIRY_MS, () => {
      this.#isExpiryDue = this.replica.hasEnded(this.#expiryNs);
      this.#plan();
    });
  }

  stop(): void {
    this.#timer?.cancel();
    this.#ports.former?.stop();
    this.#follower.stop();
  }

  /** This member's copy. Ask for it at each use: another one may take its place. */
  get replica(): Replica {
    return this.#follower.replica;
  }

  get nowNs(): bigint {
    return BigInt(Math.floor(this.#ports.clock.wallMs())) * NS_PER_MS;
  }

  /** Calls `run` as soon as this member has a copy of the tree, which may be a little old. */
  whenReady(run: () => void): void {
    if (this.#isOpen && this.#follower.isReady) run();
    else this.#early.push(run);
  }

  /** Calls `run` when this member's copy has everything that was answered before now. */
  whenCurrent(run: () => void, fail: (error: ServerError) => void): void {
    const catchUp = (): void => this.#follower.whenCaughtUp(() => this.whenReady(run));
    this.#ports.member.linearizable({ run: catchUp, fail });
  }

  /** Writes; `done` is called once. */
  write(request: WriteRequest, done: (outcome: WriteOutcome) => void): void {
    this.#writes.push({ request, done });
    this.#plan();
  }

  #changed(): void {
    const former = this.#former;
    this.#former = undefined;
    former?.run(() => {
      this.#isOpen = true;
      this.#changed();
    });
    for (const run of this.#early.splice(0)) this.whenReady(run);
    this.#plan();
  }

  /** All writes of a turn go together, and those that come while a transaction is under way. */
  #plan(): void {
    const hasWork = this.#writes.length > 0 || this.#isExpiryDue || this.#turns.hasTicket;
    if (this.#isPlanned || this.#isProposing || !hasWork) return;
    this.#isPlanned = true;
    this.#ports.scheduler.defer(() => {
      this.#isPlanned = false;
      if (this.#isOpen && this.#follower.isReady) this.#next();
    });
  }

  #next(): void {
    const turns = this.#turns;
    if (this.#writes.length === 0 && !this.#isExpiryDue) {
      if (turns.hasTicket) this.#changeTicket({ removed: [turns.ticket] });
    } else if (!turns.mayWrite) {
      if (!turns.hasTicket) this.#changeTicket(this.#newTicket);
    } else if (this.#isExpiryDue) this.#expire();
    else this.#carryOut(this.#writes.splice(0, batchSize(this.#writes)), false);
  }

  /** `isCurrent`: this member's copy has all that was written before the batch came. */
  #carryOut(batch: readonly WaitingWrite[], isCurrent: boolean): void {
    const requests = batch.map(({ request }) => request);
    const { outcomes, changes } = this.replica.try(requests, this.nowNs);
    this.#isProposing = true;
    const settled = (result: Settled): void => {
      this.#isProposing = false;
      if (result === 'outdated') this.#writes = [...batch, ...this.#writes];
      else {
        const error = result === 'done' ? undefined : result;
        batch.forEach(({ request, done }, at) => {
          const outcome = error ?? defined(outcomes[at], 'one for each');
          if (outcome instanceof TreeError) this.replica.counters.refused(actionOf(request));
          done(outcome);
        });
      }
      this.#plan();
    };
    if (changes !== undefined) this.#propose(this.#guarded(changes), settled);
    else if (isCurrent) settled('done');
    // Nothing but refusals, which an old copy may have got wrong.
    else this.whenCurrent(() => this.#carryOut(batch, true), settled);
  }

  /** Nodes whose time was over at this moment are this member's to take away. */
  get #expiryNs(): bigint {
    return this.#ports.member.raft.isLeader ? this.nowNs : this.nowNs - EXPIRY_GRACE_NS;
  }

  /** Stays due until nothing is left: there may be more than fits into one transaction. */
  #expire(): void {
    const { changes } = this.replica.tryExpiry(this.#expiryNs);
    this.#isExpiryDue = false;
    if (changes === undefined) return this.#plan();
    this.#isProposing = true;
    this.#propose(this.#guarded(changes), (result) => {
      this.#isProposing = false;
      this.#isExpiryDue = typeof result === 'string';
      this.#plan();
    });
  }

  get #newTicket(): Partial<TreeChanges> {
    return { put: [{ key: this.#turns.ticket, value: new Uint8Array(0) }] };
  }

  /** After a refusal of the cluster, the timer makes the next attempt. */
  #changeTicket(changes: Partial<TreeChanges>): void {
    this.#isProposing = true;
    this.#propose(unguarded(changes), (result) => {
      this.#isProposing = false;
      if (result === 'done') this.#plan();
    });
  }

  /** Makes the changes if nobody has written since they were tried, and else takes a ticket. */
  #guarded(changes: TreeChanges): TxnRequest {
    const removed = [...changes.removed, ...this.#turns.used];
    return transaction({ ...changes, removed }, this.#follower.indexRevision, this.#newTicket);
  }

  #propose(request: TxnRequest, settled: (result: Settled) => void): void {
    const { member } = this.#ports;
    if (!member.quota.hasRoomFor(spaceCost({ kind: 'txn', request }))) {
      const noSpace = new ServerError('SERVER_NO_SPACE', 'database space exceeded');
      member.quota.raiseAlarm(() => settled(noSpace));
      return;
    }
    proposeAsRoot(member, request, (outcome) => {
      if (outcome.error === undefined) settled(outcome.response.succeeded ? 'done' : 'outdated');
      else settled(outcome.error.code === 'AUTH_OLD_REVISION' ? 'outdated' : outcome.error);
    });
  }
}

/** The tree as those see it who answer requests. */
export type SharedTree = Pick<
  ReplicatedTree,
  'replica' | 'nowNs' | 'whenReady' | 'whenCurrent' | 'write'
>;

/** How a batch came out: carried out, to be tried again, or refused by the cluster. */
type Settled = 'done' | 'outdated' | CodedError<string>;

/** How many of the writes go into one transaction: always one, and no more than a few large ones. */
function batchSize(writes: readonly WaitingWrite[]): number {
  let bytes = 0;
  for (const [at, { request }] of writes.entries()) {
    if (at === TRIED_MAX || bytes > BATCH_BYTES) return at;
    bytes += request.path.length;
    if (request.kind !== 'delete') bytes += request.value.length;
  }
  return writes.length;
}
