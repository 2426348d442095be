/** The essential tasks of a member: raft ticks, request timeouts, lease expiry, file retention. */
import type { PeerTransport } from '../../base/ports/peer-transport.ts';
import type { Scheduler, Timer } from '../../base/ports/scheduler.ts';
import type { Message } from '../../pb/index.ts';
import type { PeerActivity } from '../cluster/peer-activity.ts';
import type { Member } from './member.ts';
import type { MemberOptions } from './member-options.ts';
import type { CurrentState } from './state/current-state.ts';
import { EXPIRY_LOOP_MS, LeaseExpiry, revocation } from './tasks/lease-expiry.ts';

/** Interval between searches for requests and reads that have timed out. */
const SWEEP_MS = 250;
/** Interval between measurements of the backend's size on disk. */
const MEASURE_MS = 5000;
/** Interval between removals of obsolete WAL and snapshot files. */
const PURGE_MS = 30_000;

/**
 * A leader's lease clock stops this many ticks after it last could serve all renewals: when it is
 * paused, cut off or stalled. Ticks and heartbeat responses that are merely late do not stop it.
 */
const LEASE_CLOCK_TICKS = 3;

/** Interval between checks of whether a starting member is connected to its peers. */
const CONNECTED_POLL_MS = 50;
/** Polling stops after 5 s, and the normal election timeout applies. */
const CONNECTED_POLLS_MAX = 100;
/** Ticks of the election timeout that remain, so that a leader's heartbeat can still arrive. */
const TICKS_LEFT = 2;

export interface TimersPorts {
  readonly scheduler: Scheduler;
  readonly transport: PeerTransport<Message>;
  readonly state: CurrentState;
}

/**
 * Starts the tasks, which run until `member.tasks` is stopped. Returns the timer of
 * {@link advanceElectionTicks}, if that is enabled.
 */
export function startTimers(
  member: Member,
  options: MemberOptions,
  { scheduler, transport, state }: TimersPorts,
): Timer | undefined {
  const { raft, requests, leadership, peers, leaseCheckpoints, stalls, stalledLeader } = member;
  const { periodic, expiringLeases } = member.tasks;
  const propose = revocation(member, requests.proposals);
  const revoke: typeof propose = (lease, done) => {
    expiringLeases.add(lease);
    propose(lease, () => {
      expiringLeases.delete(lease);
      done();
    });
  };
  const expiry = new LeaseExpiry({ member, clock: member.clock, revoke });
  const every = (intervalMs: number, purpose: string, run: () => void): void =>
    periodic.atFixedRate({ purpose, intervalMs, isEssential: true, run });

  every(options.heartbeatIntervalMs, 'tick raft', () => {
    stalls.tick();
    stalledLeader.tick(stalls.stall);
    const canRenew = leadership.tick() && !stalls.blocksApply;
    if (canRenew || !raft.isLeader) {
      member.lessor.clock.run(
        member.clock.monotonicMs(),
        LEASE_CLOCK_TICKS * options.heartbeatIntervalMs,
      );
    }
    raft.tick();
  });
  every(SWEEP_MS, 'time out requests', () => {
    requests.sweep();
    peers.expire();
  });
  // Deferred past this turn's I/O: after a stall, keep-alives wait in the leader's sockets, and
  // must renew their leases before those are found expired.
  every(EXPIRY_LOOP_MS, 'expire leases', () =>
    scheduler.defer(() => {
      expiry.loop();
      leaseCheckpoints.loop();
    }),
  );
  every(PURGE_MS, 'purge files', () => state.machine.purge());
  every(MEASURE_MS, 'measure the database size', () => state.machine.measure());

  if (!options.initialElectionTickAdvance) return undefined;
  const tick = (): void => raft.tick();
  return advanceElectionTicks(options.electionTicks, { scheduler, peers: transport, tick });
}

/**
 * Shortens the first election timeout of a member that starts in a cluster
 * (`--initial-election-tick-advance`): as soon as more than one peer is connected, all but
 * {@link TICKS_LEFT} of its ticks elapse at once. Cancelling the returned timer prevents that.
 */
export function advanceElectionTicks(
  electionTicks: number,
  ports: { scheduler: Scheduler; peers: PeerActivity; tick: () => void },
): Timer {
  const { scheduler, peers, tick } = ports;
  let polls = 0;
  const timer = scheduler.every(CONNECTED_POLL_MS, () => {
    polls++;
    const isConnected = peers.activePeers > 1;
    if (isConnected || polls === CONNECTED_POLLS_MAX) timer.cancel();
    if (!isConnected) return;
    for (let ticks = TICKS_LEFT; ticks < electionTicks; ticks++) tick();
  });
  return timer;
}
