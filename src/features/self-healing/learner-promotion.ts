/**
 * `--auto-promote-learners`: the leader promotes learners that keep up with its raft log. Also the
 * check that auto-repair adds to every promotion, manual ones included.
 */
import type { LogIndex, MemberId } from '../../base/ids.ts';
import { hexId } from '../../member/cluster/member.ts';
import { ServerError } from '../../member/cluster/server-error.ts';
import type { PeriodicTask } from '../../member/runtime/periodic-tasks.ts';
import type { TaskPorts } from '../../member/runtime/task-ports.ts';
import { reconfigure } from '../../member/runtime/tasks/async-calls.ts';
import { requestReport } from './member-report.ts';

/**
 * Consecutive checks that a learner must pass. It passes if it has every entry that was committed
 * at the previous check; the current commit index would be a moving target under load.
 */
const CHECKS_IN_SYNC = 3;

/**
 * Asks a learner for its `report`, and resolves to an error if it must not be promoted: it does not
 * respond, has not yet tried to compare its state, or has stopped serving (HEAL-I10). Raft's match
 * index shows only that the log is complete, not that the state is correct.
 *
 * Resolves to undefined for a learner without a report, which cannot be checked, and for an ID
 * that is no learner's, which the promotion itself rejects. Never rejects.
 */
export async function checkLearnerState(
  id: MemberId,
  { member, callPeer }: Pick<TaskPorts, 'member' | 'callPeer'>,
): Promise<ServerError | undefined> {
  const learner = member.cluster.member(id);
  if (learner?.isLearner !== true) return undefined;
  const report = await requestReport(callPeer, learner);
  if (report === 'unsupported' || (typeof report === 'object' && report.isTrusted))
    return undefined;
  return new ServerError(
    'SERVER_LEARNER_NOT_READY',
    'the learner is unreachable, has not compared its KV hash yet, or is being repaired',
  );
}

/**
 * Runs on every member, but acts only on the leader, since no other member has match indexes.
 * Promotes at most one learner per run, as raft allows one configuration change at a time.
 */
export class LearnerPromotion implements PeriodicTask {
  readonly purpose = 'promote a learner';
  readonly intervalMs = 1000;
  promoted = 0;
  readonly #ports: TaskPorts;
  /** Consecutive checks that each learner has passed. */
  #checksPassed = new Map<MemberId, number>();
  /** The commit index at the previous check. No learner passes the first check. */
  #committed: LogIndex = Infinity;

  constructor(ports: TaskPorts) {
    this.#ports = ports;
  }

  async run(): Promise<void> {
    const { member, peers, logger } = this.#ports;
    // A learner has no name until it has started and published its attributes.
    const inSync = member.cluster.members.filter(
      ({ id, name, isLearner }) =>
        isLearner &&
        name !== '' &&
        peers.activeSince(id) !== undefined &&
        (member.raft.matchOf(id) ?? 0) >= this.#committed,
    );
    this.#committed = member.raft.committedIndex;
    this.#checksPassed = new Map(
      inSync.map(({ id }) => [id, (this.#checksPassed.get(id) ?? 0) + 1]),
    );
    const steady = inSync.filter(({ id }) => (this.#checksPassed.get(id) ?? 0) >= CHECKS_IN_SYNC);
    // Checked here as well as in `promote`, so that a learner under repair does not block the
    // others.
    const objections = await Promise.all(
      steady.map(({ id }) => checkLearnerState(id, this.#ports)),
    );
    const ready = steady.find((_, at) => objections[at] === undefined);
    if (ready === undefined) return;
    await reconfigure((done) => member.reconfiguration.promote(ready.id, done));
    this.promoted++;
    logger.info('promoted a learner that has caught up with the leader', {
      'member-id': hexId(ready.id),
      name: ready.name,
    });
  }
}
