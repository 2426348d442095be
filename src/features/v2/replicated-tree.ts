/**
 * The v2 store, replicated in v3 keys with optimistic concurrency. Queued writes are dry-run on the
 * local replica, and their changes are proposed as one transaction, which fails if another member
 * wrote in between.
 */

import { defined } from '../../base/assert.ts';
import type { CodedError } from '../../base/coded-error.ts';
import type { Clock } from '../../base/ports/clock.ts';
import type { Logger } from '../../base/ports/logger.ts';
import type { Scheduler, Timer } from '../../base/ports/scheduler.ts';
import { type Outcome } from '../../member/apply/requests.ts';
import { spaceCost } from '../../member/apply/space-cost.ts';
import { ServerError } from '../../member/cluster/server-error.ts';
import type { MemberView } from '../../member/runtime/member-view.ts';
import type { Store, WatchHub } from '../../mvcc/index.ts';
import type { TxnRequest } from '../../pb/index.ts';
import {
  actionOf,
  DRY_RUN_WRITES_MAX,
  type Replica,
  type TreeChanges,
  TreeError,
  type TreeEvent,
  type WriteRequest,
} from '../../v2/index.ts';
import { nodePuts, proposeAsRoot, transaction, unguarded } from './transaction.ts';
import { TreeFollower } from './tree-follower.ts';
import type { TreeImport } from './tree-import.ts';
import { Turns } from './turns.ts';
import type { V2UnavailableError } from './unavailable-error.ts';

/** Interval between checks for expired nodes. */
const EXPIRY_INTERVAL_MS = 500;
/** Followers expire nodes this much later, as a fallback for a leader without `--enable-v2`. */
const EXPIRY_GRACE_NS = 1_500_000_000n;
/** No more writes are added to a transaction once its paths and values exceed this size. */
const BATCH_BYTES: number = 512 * 1024;
/** The clock returns milliseconds, but v2 expiration times are in nanoseconds. */
const NS_PER_MS = 1_000_000n;

/** The result of a write: its event, a v2 store error, or the error of the failed proposal. */
export type WriteOutcome = TreeEvent | TreeError | CodedError<string>;

type Fail = (error: CodedError<string>) => void;

interface WaitingWrite {
  readonly request: WriteRequest;
  readonly done: (outcome: WriteOutcome) => void;
  /** Its batch has exceeded a prefix quota, which must not fail the other writes. */
  readonly isAlone?: true;
}

export interface ReplicatedTreePorts {
  readonly member: MemberView & { readonly hub: WatchHub };
  readonly clock: Clock;
  readonly logger: Logger;
  readonly scheduler: Scheduler;
  /** Creates an empty replica. */
  readonly empty: () => Replica;
  /** An import of etcd's v2 data, which must finish before requests are served. */
  readonly pendingImport?: TreeImport | undefined;
}

/** The callbacks of requests must not throw. Any exception in here reloads the replica. */
export class ReplicatedTree {
  readonly #ports: ReplicatedTreePorts;
  readonly #follower: TreeFollower;
  readonly #turns: Turns;
  #writes: WaitingWrite[] = [];
  /** The writes of the proposal in flight. */
  #batch: WaitingWrite[] = [];
  /** Requests that wait for the replica to load. */
  readonly #pendingReads: (() => void)[] = [];
  /** The MVCC stores that the replica has caught up with. Weak, so that replaced ones are freed. */
  readonly #followedStores = new WeakSet<Store>();
  #pendingImport: TreeImport | undefined;
  /** False until the import of etcd's v2 data has finished. */
  #isOpen: boolean;
  #isProposing = false;
  #isScheduled = false;
  #isExpiryDue = false;
  #timer: Timer | undefined;

  constructor(ports: ReplicatedTreePorts) {
    this.#ports = ports;
    const { member, scheduler, empty, pendingImport } = ports;
    this.#pendingImport = pendingImport;
    this.#isOpen = pendingImport === undefined;
    const turns = new Turns(member.cluster.localId, ports.clock);
    const onChange = (): void => this.#onReplicaChange();
    this.#turns = turns;
    this.#follower = new TreeFollower({
      member,
      hub: member.hub,
      scheduler,
      logger: ports.logger,
      empty,
      turns,
      onChange,
    });
  }

  start(): void {
    this.#followedStores.add(this.#ports.member.store);
    this.#follower.start();
    this.#timer = this.#ports.scheduler.every(
      EXPIRY_INTERVAL_MS,
      this.#contain(() => {
        this.#isExpiryDue = this.problem === undefined && this.replica.hasEnded(this.#expiryNs);
        this.#schedule();
      }),
    );
  }

  stop(): void {
    this.#timer?.cancel();
    this.#ports.pendingImport?.stop();
    this.#follower.stop();
  }

  /** The local replica. Do not cache it: a reload replaces it. */
  get replica(): Replica {
    return this.#follower.replica;
  }

  /** While there is one, all reads and writes fail with it. */
  get problem(): V2UnavailableError | undefined {
    return this.#follower.problem;
  }

  get nowNs(): bigint {
    return BigInt(Math.floor(this.#ports.clock.wallMs())) * NS_PER_MS;
  }

  /**
   * Calls `run` once the replica is loaded, and includes the last installed snapshot: until then, a
   * new member's replica is empty, and has auth disabled. Its data may still be stale.
   */
  whenReady(run: () => void, fail: Fail): void {
    const { store } = this.#ports.member;
    const { problem } = this;
    if (problem !== undefined) fail(problem);
    else if (!this.#isOpen || !this.#follower.isReady)
      this.#pendingReads.push(() => this.whenReady(run, fail));
    else if (this.#followedStores.has(store)) run();
    else {
      this.#follower.whenCaughtUp(() => {
        this.#followedStores.add(store);
        this.whenReady(run, fail);
      });
    }
  }

  /** Linearizable read: calls `run` once the replica has every write acknowledged before now. */
  whenCurrent(run: () => void, fail: Fail): void {
    const catchUp = (): void => this.#follower.whenCaughtUp(() => this.whenReady(run, fail));
    this.#ports.member.linearizable({ run: catchUp, fail });
  }

  /** Queues a write. `done` is called exactly once. */
  write(request: WriteRequest, done: (outcome: WriteOutcome) => void): void {
    const { problem } = this;
    if (problem !== undefined) return done(problem);
    this.#writes.push({ request, done });
    this.#schedule();
  }

  /** Wraps a callback of a timer or a proposal, whose caller must not see an exception. */
  #contain<Arguments extends unknown[]>(
    callback: (...values: Arguments) => void,
  ): (...values: Arguments) => void {
    return (...values) => {
      try {
        callback(...values);
      } catch (error) {
        this.#isProposing = false;
        this.#writes = [...this.#batch.splice(0), ...this.#writes];
        this.#follower.fail(error);
      }
    };
  }

  #onReplicaChange(): void {
    if (!this.#rejectWrites()) this.#startImport();
    for (const retry of this.#pendingReads.splice(0)) retry();
    this.#schedule();
  }

  /** Fails the queued writes if there is a problem. Returns whether there is one. */
  #rejectWrites(): boolean {
    const { problem } = this;
    if (problem !== undefined) for (const { done } of this.#writes.splice(0)) done(problem);
    return problem !== undefined;
  }

  #startImport(): void {
    const pendingImport = this.#pendingImport;
    this.#pendingImport = undefined;
    pendingImport?.run(
      this.#contain(() => {
        this.#isOpen = true;
        this.#onReplicaChange();
      }),
    );
  }

  /** Batches the writes of one event loop turn, and those that arrive during a proposal. */
  #schedule(): void {
    const hasWork = this.#writes.length > 0 || this.#isExpiryDue || this.#turns.hasTicket;
    if (this.#isScheduled || this.#isProposing || !hasWork) return;
    this.#isScheduled = true;
    this.#ports.scheduler.defer(
      this.#contain(() => {
        this.#isScheduled = false;
        if (!this.#rejectWrites() && this.#isOpen && this.#follower.isReady) this.#next();
      }),
    );
  }

  #next(): void {
    const turns = this.#turns;
    if (this.#writes.length === 0 && !this.#isExpiryDue) {
      if (turns.hasTicket) this.#changeTicket({ removed: [turns.ticket] });
    } else if (!turns.mayWrite) {
      if (!turns.hasTicket) this.#changeTicket(this.#newTicket);
    } else if (this.#isExpiryDue) this.#expire();
    else this.#executeBatch(this.#writes.splice(0, batchSize(this.#writes)), false);
  }

  /**
   * Dry-runs the writes, and proposes their changes as one transaction. `isCurrent` means that the
   * replica is known to have every write that was committed before the batch arrived.
   */
  #executeBatch(batch: WaitingWrite[], isCurrent: boolean): void {
    this.#batch = batch;
    const requests = batch.map(({ request }) => request);
    const { outcomes, changes } = this.replica.try(requests, this.nowNs);
    this.#isProposing = true;
    const onResult = (result: BatchResult): void => {
      this.#isProposing = false;
      const writes = batch.splice(0);
      if (result === 'outdated') this.#writes = [...writes, ...this.#writes];
      else if (writes.length > 1 && result !== 'done' && result.code === 'SERVER_OVER_QUOTA')
        this.#writes.unshift(...writes.map((write) => ({ ...write, isAlone: true as const })));
      else {
        const error = result === 'done' ? undefined : result;
        writes.forEach(({ request, done }, at) => {
          const outcome = error ?? defined(outcomes[at], 'each write must have an outcome');
          if (outcome instanceof TreeError) this.replica.counters.countFailure(actionOf(request));
          done(outcome);
        });
      }
      this.#schedule();
    };
    if (changes !== undefined) this.#propose(this.#guarded(changes), onResult);
    else if (isCurrent) onResult('done');
    // Every write failed, perhaps only because the replica is stale. Catch up and retry.
    else
      this.whenCurrent(
        this.#contain(() => this.#executeBatch(batch, true)),
        this.#contain(onResult),
      );
  }

  /** This member deletes nodes whose expiration time is at or before this cutoff. */
  get #expiryNs(): bigint {
    return this.#ports.member.raft.isLeader ? this.nowNs : this.nowNs - EXPIRY_GRACE_NS;
  }

  /** Deletes expired nodes. Repeats until none is left, as they may need several transactions. */
  #expire(): void {
    const { changes } = this.replica.tryExpiry(this.#expiryNs);
    this.#isExpiryDue = false;
    if (changes === undefined) return this.#schedule();
    this.#isProposing = true;
    this.#propose(this.#guarded(changes), (result) => {
      this.#isProposing = false;
      this.#isExpiryDue = typeof result === 'string';
      this.#schedule();
    });
  }

  get #newTicket(): Partial<TreeChanges> {
    return { put: [{ key: this.#turns.ticket, value: new Uint8Array(0) }] };
  }

  /**
   * Creates or deletes the key that holds this member's position in the queue of writers (its
   * ticket; see `turns.ts`). On failure, the periodic timer retries.
   */
  #changeTicket(changes: Partial<TreeChanges>): void {
    this.#isProposing = true;
    this.#propose(unguarded(changes), (result) => {
      this.#isProposing = false;
      if (result === 'done') this.#schedule();
    });
  }

  /**
   * Builds a transaction that applies `changes` if the tree is unchanged since the dry run, and
   * otherwise adds this member to the queue of writers (see `turns.ts`).
   */
  #guarded(changes: TreeChanges): TxnRequest {
    const removed = [...changes.removed, ...this.#turns.used];
    return transaction({ ...changes, removed }, this.#follower.indexRevision, this.#newTicket);
  }

  #propose(request: TxnRequest, done: (result: BatchResult) => void): void {
    const { member } = this.#ports;
    const onResult = this.#contain(done);
    if (!member.quota.hasRoomFor(spaceCost({ kind: 'txn', request }))) {
      const noSpace = new ServerError('SERVER_NO_SPACE', 'database space exceeded');
      member.quota.raiseAlarm(() => onResult(noSpace));
      return;
    }
    const quota = { clientPuts: nodePuts(request), isBatched: this.#batch.length > 1 };
    const onOutcome = (outcome: Outcome<'txn'>): void => {
      if (outcome.error === undefined) onResult(outcome.response.succeeded ? 'done' : 'outdated');
      else onResult(outcome.error.code === 'AUTH_OLD_REVISION' ? 'outdated' : outcome.error);
    };
    proposeAsRoot(member, request, onOutcome, quota);
  }
}

/** The part of the tree that request handlers use. */
export type SharedTree = Pick<
  ReplicatedTree,
  'replica' | 'problem' | 'nowNs' | 'whenReady' | 'whenCurrent' | 'write'
>;

/** The batch was committed, lost a race and must be retried, or failed with an error. */
type BatchResult = 'done' | 'outdated' | CodedError<string>;

/** How many writes the next transaction takes: at least one, limited by count and by size. */
function batchSize(writes: readonly WaitingWrite[]): number {
  if (writes[0]?.isAlone === true) return 1;
  let bytes = 0;
  for (const [at, { request }] of writes.entries()) {
    if (at === DRY_RUN_WRITES_MAX || bytes > BATCH_BYTES) return at;
    bytes += request.path.length;
    if (request.kind !== 'delete') bytes += request.value.length;
  }
  return writes.length;
}
