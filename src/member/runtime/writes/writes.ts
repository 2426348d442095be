/**
 * Owns each write and membership change from its admission to its response, like etcd's
 * `processInternalRaftRequestOnce`. Only this class changes the state of a write (`write.ts`).
 */

import { type Identity, NOBODY } from '../../../auth/index.ts';
import { assert } from '../../../base/assert.ts';
import { ByteArena } from '../../../base/byte-arena.ts';
import { EMPTY_BYTES } from '../../../base/bytes.ts';
import { guarded } from '../../../base/guarded.ts';
import type { LogIndex, MemberId, Term } from '../../../base/ids.ts';
import type { Clock } from '../../../base/ports/clock.ts';
import { runningMsSince } from '../../../base/running-time.ts';
import type { ConfChange, PutRequest } from '../../../pb/index.ts';
import type { Raft } from '../../../raft/index.ts';
import { encodeEntryData } from '../../apply/entry-data.ts';
import type { LoggedRequest, Outcome, RequestKind, RequestOf } from '../../apply/requests.ts';
import { ServerError, serverStopped } from '../../cluster/server-error.ts';
import type { MemberMeters } from '../../meters/member-meters.ts';
import type { MemberEvents } from '../member-events.ts';
import type { RequestIds } from '../node/request-ids.ts';
import { neverTaken } from '../node/timeout-error.ts';
import { LateWrites } from './late-writes.ts';
import { Waiters } from './waiters.ts';
import { UNCANCELLABLE, Write, type WriteCall } from './write.ts';

/** Limit for commit index minus applied index; etcd's `maxGapBetweenApplyAndCommitIndex`. */
export const UNAPPLIED_ENTRIES_MAX = 5000;
/** The same for LeaseRevoke with `PriorityRequest`, so that leases expire despite an overload. */
export const UNAPPLIED_REVOCATIONS_MAX: number = 2 * UNAPPLIED_ENTRIES_MAX;
/** Limit for the writes that wait for their outcome. */
export const REQUESTS_IN_FLIGHT_MAX = 200_000;
/** Limit for the bytes of the queue, which grows while raft accepts no proposals. */
export const QUEUED_BYTES_MAX: number = 64 * 1024 * 1024;
/** Limit for the entries in one MsgProp to the leader. A larger entry is sent alone. */
export const FORWARD_BYTES_MAX: number = 1024 * 1024;
/** Limit for the membership changes that wait for their outcome. */
export const CONF_CHANGES_WAITING_MAX = 1000;

export interface ProposedChange {
  readonly change: Omit<ConfChange, 'id'>;
  readonly call?: WriteCall | undefined;
  /** Runs before each proposal, since the cluster may have changed. `wait` keeps it queued. */
  readonly validate: () => Error | 'wait' | undefined;
}

interface QueuedChange extends ProposedChange {
  readonly write: Write;
  readonly done: (error: Error | undefined) => void;
}

/** On whose behalf a write is proposed. The member's own writes have no `call`. */
export interface Requester {
  readonly identity?: Identity | undefined;
  readonly call?: WriteCall;
  /** Exempts a request that the server has built itself from `--max-request-bytes`. */
  readonly isInternal?: boolean;
  /** What the server has added to a client's request, which that limit does not count either. */
  readonly addedBytes?: number;
  /** Of an internal request, the puts that store a client's data. Only they are subject to prefix quotas. */
  readonly clientPuts?: readonly PutRequest[];
  /**
   * It is one of several writes, or stands for several, that are submitted again one by one after
   * SERVER_OVER_QUOTA. That error is then neither delayed nor counted.
   */
  readonly isBatched?: boolean;
}

export type Proposer = Pick<Writes, 'propose'>;

export interface WritesOptions {
  readonly requestTimeoutMs: number;
  /** `--max-request-bytes`, compared with the size of the encoded InternalRaftRequest. */
  readonly maxRequestBytes: number;
  readonly priorityRequest: boolean;
  /** Lowers {@link QUEUED_BYTES_MAX}. */
  readonly queuedBytesMax: number;
}

export interface WritesPorts {
  readonly raft: Pick<
    Raft,
    | 'role'
    | 'leader'
    | 'commitIndex'
    | 'appliedIndex'
    | 'acceptsProposals'
    | 'propose'
    | 'proposeConfChange'
  >;
  /** Whether the peer, as leader, appends a term-bound proposal only in that term (RAFT-I14). */
  readonly supportsFailover: (peer: MemberId) => boolean;
  /** While true, writes stay in the queue, where it is certain that they have had no effect. */
  readonly isCutOff: () => boolean;
  /** See `CommitSaver.require`. */
  readonly saveCommit: (index: LogIndex, done?: () => void) => void;
  readonly events: MemberEvents;
  /** Schedules a turn of the Ready loop. */
  readonly wake: () => void;
  readonly fatal: (error: unknown) => void;
  readonly ids: RequestIds;
  readonly clock: Clock;
  readonly meters: Pick<MemberMeters, 'failedProposals' | 'requests' | 'applies'>;
}

type Done<K extends RequestKind> = (outcome: Outcome<K>) => void;

export class Writes {
  /** The size of the writes in the queue. */
  queuedBytes = 0;
  readonly #options: WritesOptions;
  readonly #ports: WritesPorts;
  /** All writes that are not `done`. */
  readonly #waiters = new Waiters<Write>();
  readonly #late: LateWrites;
  /** Entries share large buffers: one ArrayBuffer per entry would slow every garbage collection. */
  readonly #entries = new ByteArena();
  /** The writes that are `lost` or `queued`. One that completes stays here until the next drain. */
  #queue: Write[] = [];
  /** Only the first is proposed, since raft accepts one change at a time (NODE-I10). */
  readonly #changes: QueuedChange[] = [];
  /** When the queue was last held back because this member was cut off (`isCutOff`). */
  #heldMs = -Infinity;
  #isStopped = false;

  constructor(options: WritesOptions, ports: WritesPorts) {
    this.#options = options;
    this.#ports = ports;
    this.#late = new LateWrites((write) => ports.events.appliedLate.emit(write));
    ports.events.termStarted.on((term) => this.#requeueLost(term));
    ports.events.stateReplaced.on(() => {
      // The snapshot may include any proposed write, so none of them can be proven lost any more.
      for (const write of this.#waiters) if (write.state === 'proposed') write.enter('unprovable');
    });
  }

  /** Gives the queued writes to raft, as one batch. To be called in each turn. */
  proposeQueued(): void {
    const ports = this.#ports;
    if (this.#queue.length + this.#changes.length === 0 || !ports.raft.acceptsProposals) return;
    if (ports.isCutOff()) this.#heldMs = ports.clock.monotonicMs();
    else {
      this.#drainQueue((wanted) => this.#proposeAll(wanted));
      this.#proposeNextChange();
    }
  }

  /**
   * Number of writes that wait for their outcome. As in etcd, no metric counts membership changes.
   */
  get pending(): number {
    return this.#waiters.size - this.#changes.length;
  }

  /**
   * Queues `request` for this turn's batch. `done` is called once: synchronously if the request is
   * rejected, otherwise with the outcome of applying it, or with an error.
   */
  propose<K extends RequestKind>(
    kind: K,
    request: RequestOf[K],
    done: Done<K>,
    requester: Requester = {},
  ): void {
    const write = this.#admit(kind, request, done, requester);
    if (write instanceof Write) this.#enqueue(write);
    else done({ error: write });
  }

  /**
   * Proposes a decision that only the leader may make, such as a lease expiry. It is appended at
   * once or fails with SERVER_NOT_LEADER, since the next leader may have renewed the lease.
   */
  proposeAsLeader<K extends RequestKind>(
    kind: K,
    request: RequestOf[K],
    done: Done<K>,
    identity?: Identity,
  ): void {
    const { raft } = this.#ports;
    if (raft.role !== 'leader' || !raft.acceptsProposals)
      return done({ error: new ServerError('SERVER_NOT_LEADER', 'not leader') });
    const write = this.#admit(kind, request, done, { identity });
    // Unlike other proposals, it reaches raft outside a turn.
    if (write instanceof Write) guarded(() => this.#proposeBatch([write]), this.#ports.fatal);
    else done({ error: write });
  }

  /** Queues a membership change. `done` is called once, without an error when it is applied. */
  proposeChange(proposed: ProposedChange, done: QueuedChange['done']): void {
    const { ids, clock, wake } = this.#ports;
    if (this.#isStopped) return done(serverStopped());
    if (this.#changes.length >= CONF_CHANGES_WAITING_MAX)
      return done(new ServerError('SERVER_TOO_MANY_REQUESTS', 'too many requests'));
    const write = new Write({
      id: ids.next(),
      startMs: clock.monotonicMs(),
      kind: 'confChange',
      data: EMPTY_BYTES,
      call: proposed.call ?? UNCANCELLABLE,
      done: ({ error }) => done(error),
    });
    this.#waiters.add(write);
    this.#changes.push({ ...proposed, write, done });
    wake();
  }

  /** To be called for every applied membership change; with `error` if it was rejected. */
  settleChange(id: bigint, error: Error | undefined): void {
    const [first] = this.#changes;
    if (first === undefined) return;
    this.#ports.wake();
    if (first.write.id !== id) return;
    this.#finish(first.write, this.#ports.clock.monotonicMs());
    first.done(error);
  }

  isAwaited(id: bigint): boolean {
    return this.#waiters.find(id) !== undefined || this.#late.has(id);
  }

  /** Completes an applied request, if it waits on this member. */
  settle(request: LoggedRequest, outcome: Outcome): void {
    const write = this.#waiters.find(request.id);
    this.#late.report(request, outcome, cancelledCall(write));
    if (write === undefined) return;
    this.#finish(write, this.#ports.meters.applies.endedMs);
    write.done(outcome);
  }

  /** To be called before {@link applied} for a request that has succeeded, but whose call will fail. */
  reportLate(request: LoggedRequest, outcome: Outcome): void {
    this.#late.report(request, outcome, this.#waiters.find(request.id)?.call);
  }

  /**
   * Replaces {@link settle} to respond later. If the request waits on this member, it is now `done`, and the
   * caller must pass its outcome to the returned function.
   */
  applied(id: bigint): ((outcome: Outcome) => void) | undefined {
    const write = this.#waiters.find(id);
    if (write !== undefined) this.#finish(write, this.#ports.meters.applies.endedMs);
    return write?.done;
  }

  /**
   * Replaces {@link settle} for a request whose response must wait until its commit index is
   * synced, so that no crash can undo it (NODE-I46). The member's own writes do not wait, so lease
   * expiries need no further fsync.
   */
  appliedDurably(request: LoggedRequest, outcome: Outcome, index: LogIndex): void {
    const { saveCommit, clock } = this.#ports;
    const write = this.#waiters.find(request.id);
    if (write?.call === undefined) {
      saveCommit(index);
      return this.settle(request, outcome);
    }
    write.enter('syncing');
    saveCommit(index, () => {
      this.#late.report(request, outcome, cancelledCall(write));
      // It may have timed out.
      if (write.state !== 'syncing') return;
      this.#finish(write, clock.monotonicMs());
      write.done(outcome);
    });
  }

  /**
   * Fails the writes that have timed out, and drops unwanted ones from the queue. `timeoutError`
   * explains the timeout of a write that raft has accepted. To be called periodically.
   */
  sweep(timeoutError: (startMs: number) => ServerError): void {
    for (let write = this.#waiters.oldest; write !== undefined; write = this.#waiters.oldest) {
      if (runningMsSince(this.#ports.clock, write.startMs) < this.#options.requestTimeoutMs) break;
      // A write that was held back while this member was cut off gets the error of a proposed
      // write. etcd would have sent it over the broken connection, and would return that error.
      const isNeverTaken = write.state === 'queued' && write.startMs > this.#heldMs;
      if (!write.isUnsent) this.#late.remember(write.id, write.call);
      this.#fail(write, isNeverTaken ? neverTaken() : timeoutError(write.startMs));
    }
    this.#drainQueue((wanted) => {
      for (const write of wanted) this.#enqueue(write);
    });
  }

  /**
   * Fails the writes of matching calls that are `queued` or `lost`, and so can never be applied.
   */
  rejectUnsent(matches: (call: WriteCall) => boolean, error: ServerError): void {
    for (const write of this.#queue) {
      if (write.isUnsent && write.call !== undefined && matches(write.call))
        this.#fail(write, error);
    }
  }

  /** Fails all writes with SERVER_STOPPED, and rejects further ones. */
  stop(): void {
    this.#isStopped = true;
    for (let write = this.#waiters.oldest; write !== undefined; write = this.#waiters.oldest) {
      this.#finish(write, this.#ports.clock.monotonicMs());
      write.done({ error: serverStopped() });
    }
  }

  /** Returns a new write in state `queued`, or the error that rejects the request. */
  #admit<K extends RequestKind>(
    kind: K,
    request: RequestOf[K],
    done: Done<K>,
    { identity = NOBODY, call, isInternal, addedBytes = 0 }: Requester,
  ): Write | ServerError {
    const { ids, clock, wake } = this.#ports;
    if (this.#isStopped) return serverStopped();
    if (this.#isBusy(kind)) return new ServerError('SERVER_TOO_MANY_REQUESTS', 'too many requests');
    const id = ids.next();
    const header = { ID: id, username: identity.username, authRevision: identity.revision };
    const encoded = encodeEntryData(header, kind, request);
    if (encoded.length - addedBytes > this.#options.maxRequestBytes && isInternal !== true)
      return new ServerError('SERVER_REQUEST_TOO_LARGE', 'request is too large');
    const data = this.#entries.copy(encoded);
    const startMs = clock.monotonicMs();
    // The cast is safe: the entry with this ID holds a request of `kind`.
    const write = new Write({ id, startMs, kind, data, call, done: done as Done<RequestKind> });
    this.#waiters.add(write);
    wake();
    return write;
  }

  checkInvariants(): void {
    this.#waiters.checkInvariants();
    const queued = new Set(this.#queue);
    assert(queued.size === this.#queue.length, 'NODE-I34: a write must not be queued twice');
    for (const write of this.#waiters) {
      assert(write.state !== 'done', 'NODE-I5: a completed write must not be waiting');
      assert(
        write.kind === 'confChange' || write.isUnsent === queued.has(write),
        'NODE-I34: exactly the unsent writes must be queued',
      );
    }
    assert(
      this.#changes.slice(1).every(({ write }) => write.state === 'queued'),
      'NODE-I10: only one configuration change may be in flight',
    );
  }

  #isBusy(kind: RequestKind): boolean {
    const { commitIndex, appliedIndex } = this.#ports.raft;
    const hasPriority = this.#options.priorityRequest && kind === 'leaseRevoke';
    return (
      commitIndex - appliedIndex >
        (hasPriority ? UNAPPLIED_REVOCATIONS_MAX : UNAPPLIED_ENTRIES_MAX) ||
      this.#waiters.size >= REQUESTS_IN_FLIGHT_MAX ||
      this.queuedBytes >= Math.min(QUEUED_BYTES_MAX, this.#options.queuedBytesMax)
    );
  }

  /**
   * Every entry of the terms before `term` is applied, so a write that is still bound to one of
   * them can never commit.
   */
  #requeueLost(term: Term): void {
    const lost = [...this.#waiters].filter(
      (write) => write.state === 'proposed' && write.term < term,
    );
    for (const write of lost) {
      write.enter('lost');
      this.queuedBytes += write.data.length;
    }
    this.#queue = [...lost.filter(({ kind }) => kind !== 'confChange'), ...this.#queue];
    this.#ports.wake();
  }

  #enqueue(write: Write): void {
    this.#queue.push(write);
    this.queuedBytes += write.data.length;
  }

  /**
   * Empties the queue, and passes the writes that are still wanted to `use`. The others fail only
   * afterwards, since their callbacks may propose further writes.
   */
  #drainQueue(use: (wanted: readonly Write[]) => void): void {
    const queue = this.#queue;
    this.#queue = [];
    this.queuedBytes = 0;
    const wanted: Write[] = [];
    const unwanted: Write[] = [];
    for (const write of queue) (write.isWanted ? wanted : unwanted).push(write);
    use(wanted);
    for (const write of unwanted) {
      if (write.state === 'queued') this.#fail(write, neverTaken());
      else if (write.state === 'lost')
        this.#fail(write, new ServerError('SERVER_WRITE_LOST', 'leader changed'));
    }
  }

  /**
   * A leader appends all writes as one batch. A follower splits them into MsgProps, each of which
   * holds only clients' writes or only its own.
   */
  #proposeAll(writes: readonly Write[]): void {
    const isFollower = this.#ports.raft.role !== 'leader';
    let start = 0;
    let bytes = 0;
    for (const [at, { data, call }] of writes.entries()) {
      bytes += data.length;
      const isSameOrigin = (call === undefined) === (writes[start]?.call === undefined);
      if (!isFollower || at === start || (bytes <= FORWARD_BYTES_MAX && isSameOrigin)) continue;
      this.#proposeBatch(writes.slice(start, at));
      start = at;
      bytes = data.length;
    }
    if (start < writes.length) this.#proposeBatch(writes.slice(start));
  }

  /**
   * Gives `writes` to raft. Clients' writes are bound to the current term, if the leader supports
   * that, so that they can be proposed again if they are lost. The member's own writes are not.
   */
  #proposeBatch(writes: readonly Write[]): void {
    const { raft, supportsFailover } = this.#ports;
    const isBound = writes[0]?.call !== undefined && supportsFailover(raft.leader);
    const outcome = raft.propose(
      writes.map(({ data }) => data),
      isBound,
    );
    assert(outcome.kind !== 'dropped', 'raft must accept the proposal');
    for (const write of writes) this.#markProposed(write, outcome);
  }

  #proposeNextChange(): void {
    const { raft, supportsFailover } = this.#ports;
    const [first] = this.#changes;
    if (first?.write.isUnsent !== true) return;
    const { write, change, validate } = first;
    const { id } = write;
    const error = write.isWanted ? validate() : neverTaken();
    if (error === 'wait') return;
    if (error !== undefined) return this.settleChange(id, error);
    const outcome = raft.proposeConfChange({ ...change, id }, supportsFailover(raft.leader));
    if (outcome.kind !== 'dropped') this.#markProposed(write, outcome);
    else if (outcome.reason === 'last-voter') {
      const text = 'the cluster must keep at least one voting member';
      this.settleChange(id, new ServerError('SERVER_NOT_ENOUGH_STARTED', text));
    }
  }

  #markProposed(write: Write, outcome: { readonly term: Term }): void {
    write.term = outcome.term;
    write.enter(outcome.term !== 0 && write.call !== undefined ? 'proposed' : 'unprovable');
  }

  #fail(write: Write, error: ServerError): void {
    const { meters, clock } = this.#ports;
    if (error.code !== 'SERVER_WRITE_LOST' && write.kind !== 'confChange') meters.failedProposals++;
    this.#finish(write, clock.monotonicMs());
    write.done({ error });
  }

  /** As in etcd, the metric of durations counts a request as a success if raft accepted it. */
  #finish(write: Write, nowMs: number): void {
    const { kind, state, startMs } = write;
    // Changes complete in order of arrival, also by a timeout or a stop.
    if (kind === 'confChange')
      assert(
        this.#changes.shift()?.write === write,
        'configuration changes must complete in order',
      );
    else this.#ports.meters.requests.ended(kind, state !== 'queued', nowMs - startMs);
    this.#waiters.remove(write);
    write.enter('done');
  }
}

function cancelledCall(write: Write | undefined): WriteCall | undefined {
  return write?.call?.cancelled === true ? write.call : undefined;
}
