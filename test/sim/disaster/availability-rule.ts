/** The divergence check must not cost a cluster the availability that Raft would give it. */
import { AlarmType } from '../../../src/pb/index.ts';
import { SimulationError } from '../cluster/simulation-error.ts';
import type { DisasterContext } from './disaster-context.ts';
import type { Replica } from './replica.ts';

/** Several elections, and the timeout of a write that was lost in one. */
const WRITE_MS = 20_000;
const RETRY_MS = 250;

/** Each quorum that runs with one log, and has a member that is not stopped by a verdict, must accept a write. */
export async function checkAvailability(context: DisasterContext): Promise<void> {
  const { cluster, monitor, workload, figures } = context;
  const checked = new Set<Replica>();
  for (const replica of monitor.running) {
    if (checked.has(replica)) continue;
    const group = monitor.running.filter((other) => other.sharesLogWith(replica));
    const isOwed = (): boolean => {
      const running = group.filter(({ isRunning }) => isRunning);
      // A leader with another log can replicate nothing to them, with or without the check.
      const isMisled = monitor.running.some(
        (one) =>
          one.member.raft.isLeader && one.leadership === replica.leadership && !group.includes(one),
      );
      // Auto-repair stops both sides of a tie.
      const isTied =
        context.repairs &&
        running.some(
          ({ member, isStopped }) =>
            member.alarms.isActive(AlarmType.CORRUPT) ||
            (member.conditions.state !== undefined && !isStopped),
        );
      const agreeing = running.filter((one) => one.hasQuorumIn(running));
      return (
        !isMisled &&
        replica.isRunning &&
        !replica.member.verdict.defersToPeers &&
        !isTied &&
        replica.hasQuorumIn(agreeing)
      );
    };
    if (!isOwed()) continue;
    let isAcknowledged = false;
    for (const endMs = cluster.time.nowMs + WRITE_MS; !isAcknowledged && isOwed();) {
      if (cluster.time.nowMs > endMs)
        throw new SimulationError(
          `unavailable: ${group.map(({ name }) => name).join()} accept no write`,
        );
      for (const { member } of group.filter(({ isServing }) => isServing))
        void workload.write(member).then((isDone) => (isAcknowledged ||= isDone));
      await cluster.pass(RETRY_MS);
    }
    if (isAcknowledged) figures.add('quorums that accepted a write', 1);
    for (const other of group) checked.add(other);
  }
}
