/**
 * The part of leases that is not replicated: renewals, remaining TTLs and expiry, all of which are
 * up to the leader. The client port and the peer port both call this class.
 */
import type { AuthStore } from '../../../auth/index.ts';
import { guarded } from '../../../base/guarded.ts';
import type { LeaseId, Term } from '../../../base/ids.ts';
import type { Clock } from '../../../base/ports/clock.ts';
import type { Scheduler } from '../../../base/ports/scheduler.ts';
import { LeaseError, type LeaseInfo, type Lessor } from '../../../lease/index.ts';
import type { Caller } from '../../../mvcc/index.ts';
import type { Raft, TermProof } from '../../../raft/index.ts';
import type { MemberMeters } from '../../meters/member-meters.ts';
import type { Continuations } from '../continuations.ts';
import type { MemberEvents } from '../member-events.ts';
import type { WaitingRead } from '../node/reads.ts';
import type { RoundPacerPorts } from '../node/round-pacer.ts';
import type { LeaderDone, LeaderRequestHandler } from '../peers/leader-requests.ts';
import type { Writes } from '../writes/writes.ts';
import { LeaderConfirmation } from './leader-confirmation.ts';
import { LeaseCheckpoints } from './lease-checkpoints.ts';
import { LeaseExpiry } from './lease-expiry.ts';
import { UnappliedLeases } from './unapplied-leases.ts';

/**
 * The clock by which leases expire stops this many ticks after the leader was last able to serve
 * all renewals, as when it is paused, cut off or stalled. The margin keeps the clock running when
 * ticks or heartbeat responses are merely late.
 */
const LEASE_CLOCK_TICKS = 3;

export interface LeasesOptions {
  readonly heartbeatIntervalMs: number;
  readonly electionTimeoutMs: number;
  /**
   * The feature gate: a renewal waits only for unapplied entries that grant or revoke its lease.
   */
  readonly fastLeaseKeepAlive: boolean;
}

export interface LeasesPorts extends Pick<RoundPacerPorts, 'mayOverlap' | 'wake'> {
  readonly state: { readonly lessor: Lessor; readonly auth: Pick<AuthStore, 'root'> };
  readonly raft: Raft;
  readonly events: MemberEvents;
  readonly writes: Pick<Writes, 'proposeAsLeader'>;
  readonly atLeader: Pick<LeaderRequestHandler, 'ask'>;
  /** Runs `read` once all currently committed entries are applied. */
  readonly whenApplied: (read: WaitingRead) => void;
  readonly meters: Pick<MemberMeters, 'expiredLeases'>;
  readonly clock: Clock;
  readonly scheduler: Scheduler;
  readonly continuations: Continuations;
  readonly fatal: (error: unknown) => void;
}

export class Leases {
  /** Expired leases for which this member has a revocation in flight. */
  readonly expiring = new Set<LeaseId>();
  readonly #options: LeasesOptions;
  readonly #ports: LeasesPorts;
  readonly #confirmation: LeaderConfirmation;
  readonly #unapplied: UnappliedLeases;
  readonly #checkpoints: LeaseCheckpoints;
  readonly #expiry: LeaseExpiry;

  constructor(options: LeasesOptions, ports: LeasesPorts) {
    this.#options = options;
    this.#ports = ports;
    this.#confirmation = new LeaderConfirmation(ports);
    this.#unapplied = new UnappliedLeases(ports.raft);
    this.#checkpoints = new LeaseCheckpoints(ports);
    this.#expiry = new LeaseExpiry({
      state: ports.state,
      clock: ports.clock,
      revoke: (id, done) => this.#revoke(id, done),
    });
    ports.events.termStarted.on((term) => this.#promote(term));
    ports.events.roleChanged.on(({ role }) => {
      if (role !== 'leader') ports.state.lessor.demote();
    });
  }

  /** See `LeaderConfirmation.advance`. */
  confirmLeadership(): void {
    this.#confirmation.advance();
  }

  /** Renews a lease at the leader. The result is its TTL; 0 or LEASE_NOT_FOUND if it is gone. */
  renew(id: LeaseId, caller: Caller, done: LeaderDone<number>): void {
    this.#ports.atLeader.ask(
      {
        caller,
        here: (served) => this.renewAsLeader(id, served),
        there: (leader, peerURLs) => this.#forward((proof) => leader.renew(peerURLs, id, proof)),
      },
      done,
    );
  }

  /** Looks a lease up at the leader. The result is undefined if it does not exist. */
  timeToLive(
    id: LeaseId,
    withKeys: boolean,
    caller: Caller,
    done: LeaderDone<LeaseInfo | undefined>,
  ): void {
    this.#ports.atLeader.ask(
      {
        caller,
        here: (served) => this.timeToLiveAsLeader(id, withKeys, served),
        there: (leader, peerURLs) =>
          this.#forward((proof) => leader.timeToLive(peerURLs, id, withKeys, proof)),
      },
      done,
    );
  }

  /**
   * Sends a request with this follower's term proof. If the term has changed when the response
   * arrives, rejects with LEASE_NOT_PRIMARY, so that the request is retried.
   */
  #forward<T>(send: (proof: TermProof | undefined) => Promise<T>): Promise<T> {
    const { raft } = this.#ports;
    const proof = raft.termProof;
    return send(proof).finally(() => {
      if (proof !== undefined && proof.term !== raft.term) throw notPrimary();
    });
  }

  /** Like {@link renew}, but fails with LEASE_NOT_PRIMARY instead of forwarding the request. */
  renewAsLeader(id: LeaseId, respond: LeaderDone<number>, proof?: TermProof): void {
    const { state, clock, continuations, fatal } = this.#ports;
    const done = continuations.done(respond);
    const renew = (): void =>
      this.#checkpoints.reset(id, (error) => {
        if (error !== undefined || !state.lessor.isPrimary) done({ error: notPrimary() });
        else done({ value: state.lessor.renew(id, clock.monotonicMs()) });
      });
    guarded(() => {
      // The lease must not expire while its renewal waits.
      state.lessor.extend(id, clock.monotonicMs());
      this.#whenCurrent({ id, proof, needsAll: !this.#options.fastLeaseKeepAlive }, done, renew);
    }, fatal);
  }

  /**
   * Like {@link timeToLive}, but fails with LEASE_NOT_PRIMARY instead of forwarding the request.
   */
  timeToLiveAsLeader(
    id: LeaseId,
    withKeys: boolean,
    respond: LeaderDone<LeaseInfo | undefined>,
    proof?: TermProof,
  ): void {
    const { state, clock, continuations } = this.#ports;
    const done = continuations.done(respond);
    this.#whenCurrent({ id, proof, needsAll: withKeys }, done, () => {
      if (!state.lessor.isPrimary) done({ error: notPrimary() });
      else done({ value: state.lessor.timeToLive(id, clock.monotonicMs(), withKeys) });
    });
  }

  /** To be called before each tick of raft. `canApply` is false while a stall blocks apply. */
  tick(canApply: boolean): void {
    const { state, raft, clock } = this.#ports;
    const canRenew = this.#confirmation.tick() && canApply;
    if (!canRenew && raft.role === 'leader') return;
    const durationMs = LEASE_CLOCK_TICKS * this.#options.heartbeatIntervalMs;
    state.lessor.clock.run(clock.monotonicMs(), durationMs);
  }

  /** Proposes the revocations and checkpoints that are due. To be called periodically. */
  expire(): void {
    // Deferred past this turn's I/O: after a pause, keep-alives wait in the leader's sockets, and
    // must renew their leases before those are found expired.
    this.#ports.scheduler.defer(() => {
      this.#expiry.loop();
      this.#checkpoints.loop();
    });
  }

  stop(): void {
    this.#confirmation.stop();
  }

  /**
   * Calls `serve` once this member is confirmed as the leader, and has applied every committed
   * grant and revocation of the lease or, with `needsAll`, every committed entry (NODE-I30).
   */
  #whenCurrent(
    { id, proof, needsAll }: { id: LeaseId; proof: TermProof | undefined; needsAll: boolean },
    done: LeaderDone<never>,
    serve: () => void,
  ): void {
    const { raft, whenApplied } = this.#ports;
    this.#confirmation.confirm(proof, (isLeader) => {
      if (!isLeader) return done({ error: notPrimary() });
      if (!needsAll && !this.#unapplied.has(id)) return serve();
      // This wait times out at about the time when a stalled leader steps down. If it has,
      // LEASE_NOT_PRIMARY has the request retried at the new leader.
      const fail = (error: Error): void =>
        done({ error: raft.role === 'leader' ? error : notPrimary() });
      whenApplied({ run: serve, fail });
    });
  }

  /** A leader may expire leases once it has applied all entries of earlier terms. */
  #promote(term: Term): void {
    const { state, raft, clock, scheduler } = this.#ports;
    if (raft.role !== 'leader' || term !== raft.term) return;
    state.lessor.promote(clock.monotonicMs(), this.#options.electionTimeoutMs);
    const resume = (): void => {
      if (state.lessor.continuePromotion()) scheduler.defer(resume);
    };
    resume();
  }

  #revoke(ID: LeaseId, done: () => void): void {
    const { state, writes, meters } = this.#ports;
    this.expiring.add(ID);
    const revoked = ({ error }: { readonly error?: Error | undefined }): void => {
      if (error === undefined) meters.expiredLeases++;
      this.expiring.delete(ID);
      done();
    };
    writes.proposeAsLeader('leaseRevoke', { ID }, revoked, state.auth.root);
  }
}

function notPrimary(): LeaseError {
  return new LeaseError('LEASE_NOT_PRIMARY', 'this member is not the leader');
}
