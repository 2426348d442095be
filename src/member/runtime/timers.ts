/** The essential tasks of a member: raft ticks, request timeouts, lease expiry, file retention. */
import type { Scheduler, Timer } from '../../base/ports/scheduler.ts';
import type { PeerActivity } from '../cluster/peer-activity.ts';
import type { MemberParts } from './assemble-member.ts';
import { EXPIRY_LOOP_MS } from './leases/lease-expiry.ts';
import type { MemberOptions } from './member-options.ts';
import { COMMIT_CHECK_MS } from './node/commit-saver.ts';
import type { PeriodicTasks } from './periodic-tasks.ts';

/** Interval between searches for requests and reads that have timed out. */
const SWEEP_MS = 200;
/** Interval between measurements of the backend's size on disk. */
const MEASURE_MS = 5000;
/** Interval between calls of `LogSnapshots.trimOld`, and so the age at which an entry is old. */
const TRIM_MS = 5000;
/** Interval between removals of obsolete WAL and snapshot files. */
const PURGE_MS = 30_000;

/** Interval between checks of whether a starting member is connected to its peers. */
const CONNECTED_POLL_MS = 50;
/** Polling stops after 5 s, and the normal election timeout applies. */
const CONNECTED_POLLS_MAX = 100;
/** Ticks of the election timeout that remain, so that a leader's heartbeat can still arrive. */
const TICKS_LEFT = 2;

/**
 * Starts the tasks, which run until `periodic` is stopped. Returns the timer of
 * {@link advanceElectionTicks}, if that is enabled.
 */
export function startTimers(
  parts: MemberParts,
  options: MemberOptions,
  { scheduler, periodic }: { readonly scheduler: Scheduler; readonly periodic: PeriodicTasks },
): Timer | undefined {
  const { node, writes, leases, peers, state, transport } = parts;
  const { health, redirection, leadership } = parts;
  const every = (intervalMs: number, purpose: string, run: () => void): void =>
    periodic.atFixedRate({ purpose, intervalMs, isEssential: true, run });

  every(options.heartbeatIntervalMs, 'tick raft', () => {
    health.tick();
    leases.tick(!health.disk.blocksApply);
    redirection.tick();
    leadership.tick();
    node.tick();
  });
  every(SWEEP_MS, 'time out requests', () => {
    node.sweep();
    writes.sweep((startMs) => peers.timeoutError(startMs));
  });
  every(COMMIT_CHECK_MS, 'save the commit index', () => node.wal.commits.tick());
  every(EXPIRY_LOOP_MS, 'expire leases', () => leases.expire());
  every(PURGE_MS, 'purge files', () => state.machine.purge());
  every(TRIM_MS, 'trim the raft log in memory', () => state.machine.trimLog());
  every(MEASURE_MS, 'measure the database size', () => state.machine.measure());

  if (!options.initialElectionTickAdvance) return undefined;
  const tick = (): void => node.tick();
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
