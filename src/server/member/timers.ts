/** The timers of a member: ticks of raft, time-outs of requests, expiry of leases, old files. */
import type { PeerTransport } from '../../base/ports/peer-transport.ts';
import type { Scheduler, Timer } from '../../base/ports/scheduler.ts';
import type { Message } from '../../pb/index.ts';
import type { PeerActivity } from '../cluster/peer-activity.ts';
import type { Member } from './member.ts';
import type { MemberOptions } from './member-options.ts';
import type { CurrentState } from './state/current-state.ts';
import { EXPIRY_LOOP_MS, LeaseExpiry, revocation } from './tasks/lease-expiry.ts';

/** Time between two searches for requests and reads whose time is over. */
const SWEEP_MS = 250;
/** Time between two measurements of the state's size on disk. */
const MEASURE_MS = 5000;
/** Time between two removals of log and snapshot files that are not needed any more. */
const PURGE_MS = 30_000;

/** Time between two looks at whether a starting member is connected to others. */
const CONNECTED_LOOK_MS = 50;
/** Looks before the election time-out takes its course: after 5 s there is nothing to gain. */
const CONNECTED_LOOKS_MAX = 100;
/** Ticks that are left of the election time-out, so that a leader can make itself heard. */
const TICKS_LEFT = 2;

export interface TimersPorts {
  readonly scheduler: Scheduler;
  readonly transport: PeerTransport<Message>;
  readonly state: CurrentState;
}

/** Starts all timers of a member. Cancelling them ends what it does by itself. */
export function startTimers(
  member: Member,
  options: MemberOptions,
  { scheduler, transport, state }: TimersPorts,
): Timer[] {
  const { raft, requests, leadership, peers, leaseCheckpoints } = member;
  const revoke = revocation(member, requests.proposals);
  const expiry = new LeaseExpiry({ member, clock: member.clock, leadership, revoke });
  const timers = [
    scheduler.every(options.heartbeatIntervalMs, () => {
      leadership.ticked();
      raft.tick();
    }),
    scheduler.every(SWEEP_MS, () => {
      requests.sweep();
      peers.expire();
    }),
    // In a turn of its own: a leader that was held up has renewals waiting in its sockets, which come first.
    scheduler.every(EXPIRY_LOOP_MS, () =>
      scheduler.defer(() => {
        expiry.loop();
        leaseCheckpoints.loop();
      }),
    ),
    scheduler.every(PURGE_MS, () => state.machine.purge()),
    scheduler.every(MEASURE_MS, () => state.machine.measure()),
  ];
  if (options.initialElectionTickAdvance) {
    const tick = (): void => raft.tick();
    timers.push(advanceElectionTicks(options.electionTicks, { scheduler, peers: transport, tick }));
  }
  return timers;
}

/**
 * Shortens the first election time-out of a member that starts among others
 * (`--initial-election-tick-advance`): as soon as more than one peer is connected, all of its ticks
 * but {@link TICKS_LEFT} are made at once. Cancelling the returned timer gives that up.
 */
export function advanceElectionTicks(
  electionTicks: number,
  ports: { scheduler: Scheduler; peers: PeerActivity; tick: () => void },
): Timer {
  const { scheduler, peers, tick } = ports;
  let looks = 0;
  const timer = scheduler.every(CONNECTED_LOOK_MS, () => {
    looks++;
    const isConnected = peers.activePeers > 1;
    if (isConnected || looks === CONNECTED_LOOKS_MAX) timer.cancel();
    if (!isConnected) return;
    for (let ticks = TICKS_LEFT; ticks < electionTicks; ticks++) tick();
  });
  return timer;
}
