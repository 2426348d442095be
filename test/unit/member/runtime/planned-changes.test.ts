/** Rare calls under planned changes of the leader. `npm run sim -- --planned` has the common calls. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { defined } from '../../../../src/base/assert.ts';
import * as pb from '../../../../src/pb/index.ts';
import { SimCluster } from '../../../sim/cluster/sim-cluster.ts';
import { CHANGES, call, idOf, remove, transfer } from '../../../sim/planned/episodes.ts';
import { SeededRandom } from '../../../sim/seeded-random.ts';
import { OPTIONS_DEFAULT } from '../../../sim/sim-member.ts';

const NO_SKEW = { rate: 1, wallOffsetMs: 0 };
const key = Uint8Array.of(1);

async function start(seed: number, founders: number) {
  const sim = new SimCluster(
    new SeededRandom(seed),
    { founders, members: { ...OPTIONS_DEFAULT, preVote: true, strictReconfigCheck: false } },
    { events: { applied: () => {}, snapshotSaved: () => {}, ended: () => {} } },
  );
  sim.found(() => NO_SKEW);
  await sim.run(() => sim.machines.every(({ isPublished }) => isPublished), 20_000, 'a cluster');
  const leader = defined(sim.leaders[0], 'a member leads');
  const others = sim.machines.filter((one) => one !== leader);
  return { sim, leader, others, follower: defined(others[0], 'a follower') };
}

describe('NODE-I45: a planned change of the leader', () => {
  for (const [name, change] of Object.entries(CHANGES)) {
    it(`${name} -> a promotion succeeds, whenever it arrives`, async () => {
      for (const delayMs of [-2, 0, 4]) {
        const { sim, leader, follower } = await start(2, 3);
        const learner = sim.addMachine(NO_SKEW);
        const added = { peerURLs: [learner.peerUrl], isLearner: true };
        await sim.settled(call(leader, 'Cluster/MemberAdd', pb.MemberAddRequest, added));
        await sim.pass(200);
        learner.boot();
        await sim.run(() => learner.isPublished, 20_000, 'the learner');
        // In a short log, one entry in flight is more than a learner may lack.
        await sim.settled(
          Promise.all(
            Array.from({ length: 40 }, () => call(leader, 'KV/Put', pb.PutRequest, { key })),
          ),
        );
        await sim.pass(200);
        const at = name === 'transfer' ? leader : follower;
        const after = (ms: number) =>
          new Promise<void>((resolve) => void sim.control.after(ms, resolve));
        const promote = () =>
          call(at, 'Cluster/MemberPromote', pb.MemberPromoteRequest, { ID: idOf(learner) });
        await sim.settled(
          Promise.all([
            after(5).then(() => change(leader, follower)),
            after(5 + delayMs).then(promote),
          ]),
        );
        await sim.run(() => !learner.process.member.cluster.isLearner, 1000, 'a voter');
      }
    });
  }

  it('two removals back to back, the leader first -> both succeed', async () => {
    const { sim, leader, others, follower } = await start(3, 3);
    const leaving = [leader, ...others.slice(1)];
    await sim.settled(Promise.all(leaving.map((one) => remove(follower, idOf(one)))));
    await sim.settled(call(follower, 'KV/Put', pb.PutRequest, { key }));
    assert.equal(follower.process.member.cluster.members.length, 1);
  });

  it("a transfer -> an unbound proposal, such as etcd's, reaches the next leader", async () => {
    const { sim, leader, follower, others } = await start(4, 3);
    const { member } = defined(others[1], 'a third member').process;
    const moved = transfer(leader, follower);
    const outcome = new Promise((resolve) =>
      member.propose('put', pb.PutRequest.create({ key }), ({ error }) => resolve(error)),
    );
    assert.equal(await sim.settled(moved.then(() => outcome)), undefined);
  });
});
