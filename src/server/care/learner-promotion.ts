/** The leader makes voters of learners that have kept up with it for a while. */
import type { LogIndex, MemberId } from '../../base/ids.ts';
import { hexId } from '../cluster/member.ts';
import { type Chore, type ChorePorts, reconfigured } from './chore.ts';

/** Looks in a row at which a learner has all that was committed at the one before. */
const LOOKS_IN_SYNC = 3;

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
    const ready = inSync.find(({ id }) => (this.#looks.get(id) ?? 0) >= LOOKS_IN_SYNC);
    if (ready === undefined) return;
    await reconfigured((done) => member.reconfiguration.promote(ready.id, done));
    this.promoted++;
    logger.info('promoted a learner, since it is in sync', {
      'member-id': hexId(ready.id),
      name: ready.name,
    });
  }
}
