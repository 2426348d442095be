/** The leader makes voters of learners that have kept up with it for a while. */
import type { LogIndex, MemberId } from '../../base/ids.ts';
import { hexId } from '../cluster/member.ts';
import { ServerError } from '../cluster/server-error.ts';
import { type Chore, type ChorePorts, reconfigured } from './chore.ts';
import { requestReport } from './member-report.ts';

/** Looks in a row at which a learner has all that was committed at the one before. */
const LOOKS_IN_SYNC = 3;

/** Resolves to why the learner's state forbids its promotion; to undefined if it does not. */
export async function checkLearnerState(
  id: MemberId,
  { member, ask }: Pick<ChorePorts, 'member' | 'ask'>,
): Promise<ServerError | undefined> {
  const learner = member.cluster.member(id);
  if (learner?.isLearner !== true) return undefined;
  const report = await requestReport(ask, learner);
  if (report === 'unsupported' || (report !== 'silent' && report.isTrusted)) return undefined;
  return new ServerError('SERVER_LEARNER_NOT_READY', 'the learner does not serve a trusted state');
}

export class LearnerPromotion implements Chore {
  readonly purpose = 'promote a learner';
  readonly pauseMs = 1000;
  promoted = 0;
  readonly #ports: ChorePorts;
  #looks = new Map<MemberId, number>();
  #committed: LogIndex = Infinity;

  constructor(ports: ChorePorts) {
    this.#ports = ports;
  }

  async look(): Promise<void> {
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
    await reconfigured((done) => member.reconfiguration.promote(ready.id, done));
    this.promoted++;
    logger.info('promoted a learner, since it is in sync', {
      'member-id': hexId(ready.id),
      name: ready.name,
    });
  }
}
