/** The leader makes voters of learners that have kept up with it for a while. */
import type { LogIndex, MemberId } from '../../base/ids.ts';
import { hexId } from '../cluster/member.ts';
import { ServerError } from '../cluster/server-error.ts';
import { reconfigure } from '../member/tasks/async-calls.ts';
import type { PeriodicTask } from '../member/tasks/periodic-tasks.ts';
import type { TaskPorts } from '../member/tasks/task-ports.ts';
import { requestReport } from './member-report.ts';

/** Looks in a row at which a learner has all that was committed at the one before. */
const LOOKS_IN_SYNC = 3;

/** Resolves to why the learner's state forbids its promotion; to undefined if it does not. */
export async function checkLearnerState(
  id: MemberId,
  { member, callPeer }: Pick<TaskPorts, 'member' | 'callPeer'>,
): Promise<ServerError | undefined> {
  const learner = member.cluster.member(id);
  if (learner?.isLearner !== true) return undefined;
  const report = await requestReport(callPeer, learner);
  if (report === 'unsupported' || (report !== 'silent' && report.isTrusted)) return undefined;
  return new ServerError('SERVER_LEARNER_NOT_READY', 'the learner does not serve a trusted state');
}

export class LearnerPromotion implements PeriodicTask {
  readonly purpose = 'promote a learner';
  readonly intervalMs = 1000;
  promoted = 0;
  readonly #ports: TaskPorts;
  #looks = new Map<MemberId, number>();
  #committed: LogIndex = Infinity;

  constructor(ports: TaskPorts) {
    this.#ports = ports;
  }

  async run(): Promise<void> {
    const { member, peers, logger } = this.#ports;
    const inSync = member.cluster.members.filter(
      ({ id, name, isLearner }) =>
        isLearner &&
        name !== '' &&
        peers.activeSince(id) !== undefined &&
        (member.raft.matchOf(id) ?? 0) >= this.#committed,
    );
    this.#committed = member.raft.committedIndex;
    this.#looks = new Map(inSync.map(({ id }) => [id, (this.#looks.get(id) ?? 0) + 1]));
    const steady = inSync.filter(({ id }) => (this.#looks.get(id) ?? 0) >= LOOKS_IN_SYNC);
    const objections = await Promise.all(
      steady.map(({ id }) => checkLearnerState(id, this.#ports)),
    );
    const ready = steady.find((_, at) => objections[at] === undefined);
    if (ready === undefined) return;
    await reconfigure((done) => member.reconfiguration.promote(ready.id, done));
    this.promoted++;
    logger.info('promoted a learner, since it is in sync', {
      'member-id': hexId(ready.id),
      name: ready.name,
    });
  }
}
