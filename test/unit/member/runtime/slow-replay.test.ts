/** A restarted member must not serve its backend's old state while it replays the WAL. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { MemberListRequest, MemberListResponse, RangeResponse } from '../../../../src/pb/index.ts';
import { FOUNDER, SimMember } from '../../../sim/sim-member.ts';
import { answered, range, written } from '../../../support/server/requests.ts';

/** Lets the backend commit what is applied, and nothing after that. */
async function freezeBackend(sim: SimMember): Promise<void> {
  await sim.pass(500);
  sim.holdsCommits = true;
}

/** Kills the member, and restarts it on a slow disk. Resolves as soon as it would serve clients. */
async function restart(sim: SimMember, isStale: () => boolean): Promise<void> {
  sim.crash('kill');
  const member = await sim.run(await sim.open());
  sim.log.slownessMs = 200;
  assert.ok(isStale(), 'the last change is only in the WAL');
  await sim.settled(member.published);
}

describe('the first read after a restart on a slow disk', () => {
  for (const serializable of [true, false]) {
    const kind = serializable ? 'serializable' : 'linearizable';

    it(`a ${kind} range -> has the put that was acknowledged just before the kill`, async () => {
      const sim = new SimMember(1);
      await sim.start();
      await freezeBackend(sim);
      sim.log.slownessMs = 200;
      const revision = await written(sim, 'k', 'v');
      await restart(sim, () => sim.member.store.currentRevision < revision);
      const { count } = await answered(sim, range(sim, 'k', { serializable }), RangeResponse);
      assert.equal(count, 1);
    });

    it(`a ${kind} member list -> lacks the learner that was added and removed`, async () => {
      const sim = new SimMember(1);
      await sim.start();
      const { reconfiguration } = sim.member;
      const learner = {
        ...FOUNDER,
        id: 2n,
        name: '',
        isLearner: true,
        peerURLs: ['http://learner:2380'],
      };
      await sim.settled(new Promise((done) => reconfiguration.add(learner, done)));
      await freezeBackend(sim);
      await sim.settled(new Promise((done) => reconfiguration.remove(learner.id, done)));
      await restart(sim, () => sim.member.cluster.member(learner.id) !== undefined);
      const call = sim.unary('/etcdserverpb.Cluster/MemberList', MemberListRequest, {
        linearizable: !serializable,
      });
      const { members } = await answered(sim, call, MemberListResponse);
      assert.deepEqual(
        members.map(({ ID }) => ID),
        [FOUNDER.id],
      );
    });
  }
});
