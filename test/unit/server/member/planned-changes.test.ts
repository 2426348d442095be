/**
 * Each kind of call under each planned change of the leader. The remaining members repeat every
 * call throughout the change. The cluster's monitors fail a run in which a request is applied twice.
 */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { defined } from '../../../../src/base/assert.ts';
import * as pb from '../../../../src/pb/index.ts';
import { ReplicatedTree } from '../../../../src/server/v2/replicated-tree.ts';
import { Replica, TreeError } from '../../../../src/v2/index.ts';
import { SimCluster } from '../../../sim/cluster/sim-cluster.ts';
import type { SimMachine } from '../../../sim/cluster/sim-machine.ts';
import { SeededRandom } from '../../../sim/seeded-random.ts';
import { OPTIONS_DEFAULT } from '../../../sim/sim-member.ts';
import { FakeUnaryCall } from '../../../support/server/fake-calls.ts';

const NO_SKEW = { rate: 1, wallOffsetMs: 0 };
const key = Uint8Array.of(1);
const NEW_NODE = {
  kind: 'set',
  value: 'v',
  isDirectory: false,
  isRefresh: false,
  prevExist: false,
  prevValue: '',
  prevIndex: 0,
  expiresNs: 0n,
} as const;
const idOf = ({ process }: SimMachine) => process.member.raft.id;

/** Rejects if the call fails. */
function call<T>(
  { process }: SimMachine,
  path: string,
  codec: { create(fields: Partial<T>): T; encode(request: T): Uint8Array },
  fields: NoInfer<Partial<T>>,
): Promise<Uint8Array> {
  const method = process.services.get(`/etcdserverpb.${path}`);
  assert.ok(method?.kind === 'unary');
  return new Promise((resolve, reject) => {
    const fail = ({ message }: { message: string }) => reject(new Error(`${path}: ${message}`));
    const unary = Object.assign(new FakeUnaryCall(), { reply: resolve, fail });
    method.handler(unary, codec.encode(codec.create(fields)));
  });
}

function v2Client({ process: { member }, host: { time } }: SimMachine) {
  const ports = { member, clock: member.clock, scheduler: time, empty: () => new Replica() };
  const tree = new ReplicatedTree(ports);
  tree.start();
  return async (count: number): Promise<void> => {
    const outcome = await new Promise((resolve) =>
      tree.write({ ...NEW_NODE, path: `/k${count}` }, resolve),
    );
    if (outcome instanceof Error || outcome instanceof TreeError)
      assert.fail(JSON.stringify(outcome));
  };
}

/** `count` is unique in a run. */
const CALLS: Record<string, (at: SimMachine) => (count: number) => Promise<unknown>> = {
  put: (at) => () => call(at, 'KV/Put', pb.PutRequest, { key }),
  range: (at) => () => call(at, 'KV/Range', pb.RangeRequest, { key }),
  v2: v2Client,
  grant: (at) => () => call(at, 'Lease/LeaseGrant', pb.LeaseGrantRequest, { TTL: 60 }),
  ttl: (at) => () => call(at, 'Lease/LeaseTimeToLive', pb.LeaseTimeToLiveRequest, { ID: 1n }),
  alarm: (at) => () => call(at, 'Maintenance/Alarm', pb.AlarmRequest, {}),
  auth: (at) => (count) => call(at, 'Auth/RoleAdd', pb.AuthRoleAddRequest, { name: `r${count}` }),
  membership: (at) => () =>
    call(at, 'Cluster/MemberUpdate', pb.MemberUpdateRequest, {
      ID: idOf(at),
      peerURLs: [at.peerUrl],
    }),
};

const remove = (at: SimMachine, ID: bigint) =>
  call(at, 'Cluster/MemberRemove', pb.MemberRemoveRequest, { ID });
const transfer = (leader: SimMachine, follower: SimMachine) =>
  call(leader, 'Maintenance/MoveLeader', pb.MoveLeaderRequest, { targetID: idOf(follower) });

const CHANGES: Record<string, (leader: SimMachine, follower: SimMachine) => Promise<unknown>> = {
  transfer,
  stop: (leader) => new Promise<void>((resolve) => leader.stop(resolve)),
  'removal through itself': (leader) => remove(leader, idOf(leader)),
  'removal through a follower': (leader, follower) => remove(follower, idOf(leader)),
};

async function start(seed: number, founders: number, preVote = true) {
  const sim = new SimCluster(
    new SeededRandom(seed),
    { founders, members: { ...OPTIONS_DEFAULT, preVote, strictReconfigCheck: false } },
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
    for (const [size, preVote] of [
      [3, true],
      [3, false],
      [2, true],
    ] as const) {
      // One of two members is no quorum.
      if (name === 'stop' && size === 2) continue;
      it(`${name}, ${size} members, PreVote ${preVote} -> no call fails`, async () => {
        const { sim, leader, others, follower } = await start(1, size, preVote);
        await sim.settled(
          call(leader, 'Lease/LeaseGrant', pb.LeaseGrantRequest, { ID: 1n, TTL: 60 }),
        );
        const isReplaced = () => others.some(({ member }) => member?.raft.isLeader === true);
        const failures: string[] = [];
        let count = 0;
        const clients = (name === 'transfer' ? sim.machines : others).flatMap((at) =>
          Object.entries(CALLS).map(async ([kind, connect]) => {
            // Changes that two followers forward without a pause leave no gap for the leader's own.
            if (kind === 'membership' && at === others[1]) return;
            const next = connect(at);
            try {
              while (!isReplaced()) await next(count++);
              await next(count++);
            } catch (error) {
              failures.push(`${kind}: ${String(error)}`);
            }
          }),
        );
        await sim.pass(10);
        const changed = change(leader, follower);
        await sim.run(isReplaced, 900, 'a new leader, before any election timeout');
        await sim.settled(Promise.all([changed, ...clients]));
        assert.deepEqual(failures, []);
      });
    }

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
