/** Most tests add learners to a single-member cluster, since learners do not affect the quorum. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { utf8Bytes } from '../../../../src/base/utf8.ts';
import { memberId } from '../../../../src/member/cluster/ids.ts';
import {
  MemberAddRequest,
  MemberAddResponse,
  MemberListRequest,
  MemberListResponse,
  MemberPromoteRequest,
  MemberRemoveRequest,
  MemberRemoveResponse,
  MemberUpdateRequest,
  MemberUpdateResponse,
  PutRequest,
} from '../../../../src/pb/index.ts';
import { FOUNDER, SimMember } from '../../../sim/sim-member.ts';
import type { FakeUnaryCall } from '../../../support/server/fake-calls.ts';
import { answered, written } from '../../../support/server/requests.ts';

async function started(options: ConstructorParameters<typeof SimMember>[1] = {}) {
  const sim = new SimMember(1, options);
  await sim.start();
  return sim;
}

const add = (sim: SimMember, isLearner: boolean, ...peerURLs: string[]): FakeUnaryCall =>
  sim.unary('/etcdserverpb.Cluster/MemberAdd', MemberAddRequest, { peerURLs, isLearner });
const remove = (sim: SimMember, ID: bigint): FakeUnaryCall =>
  sim.unary('/etcdserverpb.Cluster/MemberRemove', MemberRemoveRequest, { ID });
const update = (sim: SimMember, ID: bigint, ...peerURLs: string[]): FakeUnaryCall =>
  sim.unary('/etcdserverpb.Cluster/MemberUpdate', MemberUpdateRequest, { ID, peerURLs });
const promote = (sim: SimMember, ID: bigint): FakeUnaryCall =>
  sim.unary('/etcdserverpb.Cluster/MemberPromote', MemberPromoteRequest, { ID });

async function assertRejected(sim: SimMember, call: FakeUnaryCall, message: string): Promise<void> {
  await sim.until(() => call.isOver);
  assert.equal(call.failure?.message, `etcdserver: ${message}`);
}

async function addLearner(sim: SimMember): Promise<bigint> {
  const { member } = await answered(sim, add(sim, true, 'http://b:1'), MemberAddResponse);
  return member?.ID ?? 0n;
}

describe('cluster service', () => {
  for (const linearizable of [false, true]) {
    it(`MemberList, linearizable=${linearizable} -> this member with its name and URLs`, async () => {
      const sim = await started();
      const call = sim.unary('/etcdserverpb.Cluster/MemberList', MemberListRequest, {
        linearizable,
      });
      const { header, members } = await answered(sim, call, MemberListResponse);
      assert.deepEqual(members, [
        {
          ID: 0x8e9e_05c5_2164_694dn,
          name: 'default',
          peerURLs: ['http://localhost:2380'],
          clientURLs: ['http://localhost:2379'],
          isLearner: false,
        },
      ]);
      assert.equal(header?.revision, 0, 'headers of this service carry no revision');
      assert.equal(header.clusterId, 0xcdf8_1819_4e3a_8c32n);
    });
  }
});

describe('member changes', () => {
  it('API-I22: a change whose call is cancelled in the queue is not proposed', async () => {
    const sim = await started();
    const id = await addLearner(sim);
    for (const call of [remove(sim, id), add(sim, true, 'http://c:1')]) call.cancel();
    const { members } = await answered(sim, update(sim, id, 'http://d:1'), MemberUpdateResponse);
    assert.equal(members.length, 2);
  });

  it('an applied change is logged with the words of etcd', async () => {
    const sim = await started();
    await addLearner(sim);
    assert.ok(
      sim.logLines.some(({ message }) => message === 'applied a configuration change through raft'),
    );
  });

  it('MemberAdd -> sorts the URLs, derives the ID from URLs and time, returns all members', async () => {
    const sim = await started();
    const call = add(sim, true, ' http://b:2 ', 'http://b:1');
    const seconds = Math.floor(sim.scheduler.wallMs() / 1000);
    const { header, member, members } = await answered(sim, call, MemberAddResponse);
    const urls = ['http://b:1', 'http://b:2'];
    assert.deepEqual(member, {
      ID: memberId(urls, String(seconds)),
      name: '',
      peerURLs: urls,
      clientURLs: [],
      isLearner: true,
    });
    const ids = [FOUNDER.id, member.ID].sort((a, b) => (a < b ? -1 : 1));
    assert.deepEqual(
      members.map(({ ID }) => ID),
      ids,
    );
    assert.deepEqual([header?.revision, header?.memberId], [0, FOUNDER.id]);
  });

  it('MemberUpdate and MemberRemove return the new members; a removal survives a restart', async () => {
    const sim = await started();
    const id = await addLearner(sim);
    const updated = await answered(
      sim,
      update(sim, id, 'http://c:2', 'http://c:1'),
      MemberUpdateResponse,
    );
    const found = updated.members.find(({ ID }) => ID === id);
    assert.deepEqual([found?.peerURLs, found?.isLearner], [['http://c:2', 'http://c:1'], true]);
    const { members } = await answered(sim, remove(sim, id), MemberRemoveResponse);
    assert.deepEqual(
      members.map(({ ID }) => ID),
      [FOUNDER.id],
    );
    await sim.stop();
    await sim.start();
    assert.equal(sim.member.cluster.isRemoved(id), true);
    await assertRejected(sim, remove(sim, id), 'member not found');
    await assertRejected(sim, update(sim, id, 'http://c:1'), 'member not found');
    await assertRejected(sim, promote(sim, id), 'member not found');
  });

  it('concurrent membership changes are queued, and all succeed', async () => {
    const sim = await started({ maxLearners: 3 });
    const calls = ['http://b:1', 'http://c:1', 'http://d:1'].map((url) => add(sim, true, url));
    await sim.until(() => calls.every(({ isOver }) => isOver));
    assert.deepEqual(
      calls.map(({ failure }) => failure),
      [undefined, undefined, undefined],
    );
    assert.equal(sim.member.cluster.members.length, 4);
    assert.equal(await written(sim, 'a', '1'), 2, 'learners do not affect the quorum');
  });

  it("invalid membership changes -> rejected with etcd's error texts", async () => {
    const sim = await started();
    const BAD_URLS = 'given member URLs are invalid';
    for (const urls of [[], ['foo'], ['http://b'], ['http://b:1/x'], ['ftp://b:1']]) {
      await assertRejected(sim, add(sim, true, ...urls), BAD_URLS);
      await assertRejected(sim, update(sim, FOUNDER.id, ...urls), BAD_URLS);
    }
    await assertRejected(
      sim,
      remove(sim, FOUNDER.id),
      're-configuration failed due to not enough started members',
    );
    await assertRejected(sim, remove(sim, 5n), 'member not found');
    await assertRejected(sim, promote(sim, 5n), 'member not found');
    await assertRejected(sim, promote(sim, FOUNDER.id), 'can only promote a learner member');
    await assertRejected(sim, add(sim, true, ...FOUNDER.peerURLs), 'Peer URLs already exists');
    const id = await addLearner(sim);
    await assertRejected(sim, add(sim, true, 'http://c:1'), 'too many learner members in cluster');
    await assertRejected(sim, add(sim, false, 'http://b:1'), 'member ID already exist');
    await assertRejected(sim, update(sim, id, ...FOUNDER.peerURLs), 'Peer URLs already exists');
    await assertRejected(
      sim,
      promote(sim, id),
      'can only promote a learner member which is in sync with leader',
    );
    assert.equal(sim.member.cluster.members.length, 2);
  });

  it('removing the last voter is rejected even without --strict-reconfig-check', async () => {
    const sim = await started({ strictReconfigCheck: false });
    await addLearner(sim);
    await assertRejected(
      sim,
      remove(sim, FOUNDER.id),
      're-configuration failed due to not enough started members',
    );
    assert.equal(await written(sim, 'a', '1'), 2);
  });

  it('an added voter never starts -> quorum is lost, and further changes fail or time out', async () => {
    const sim = await started();
    await answered(sim, add(sim, false, 'http://b:1'), MemberAddResponse);
    await assertRejected(
      sim,
      add(sim, false, 'http://c:1'),
      're-configuration failed due to not enough started members',
    );
    const call = update(sim, FOUNDER.id, 'http://d:1');
    await assertRejected(sim, call, 'request timed out');
    const promotion = promote(sim, FOUNDER.id);
    await sim.until(() => promotion.isOver);
    assert.notEqual(promotion.failure, undefined);
  });

  it('MemberPromote after the member has lost leadership -> "no leader"', async () => {
    const sim = await started();
    await answered(sim, add(sim, false, 'http://b:1'), MemberAddResponse);
    await sim.until(() => !sim.member.raft.isLeader);
    await assertRejected(sim, promote(sim, FOUNDER.id), 'no leader');
  });

  it('a change on a stopped member -> SERVER_STOPPED', async () => {
    const sim = await started();
    const { member } = sim;
    await sim.stop();
    const errorCodes: unknown[] = [];
    member.reconfiguration.remove(5n, ({ error }) =>
      errorCodes.push((error as { code?: string }).code),
    );
    assert.deepEqual(errorCodes, ['SERVER_STOPPED']);
  });
});

describe('a removed member', () => {
  it('keeps serving for a second, then reports SERVER_REMOVED once, and loses no write', async () => {
    const sim = await started();
    sim.member.removal.applied();
    sim.member.removal.applied();
    sim.member.removal.reportedByPeer();
    await sim.pass(500);
    assert.equal(await written(sim, 'a', '1'), 2);
    assert.deepEqual(sim.fatals, []);
    await sim.pass(600);
    assert.deepEqual(
      sim.fatals.map((error) => (error as { code?: string }).code),
      ['SERVER_REMOVED'],
    );
    await sim.stop();
    await sim.start();
    assert.equal(await written(sim, 'a', '2'), 3);
  });

  it('stops immediately if a peer reports the removal; pending writes get SERVER_STOPPED', async () => {
    const sim = await started();
    const errorCodes: unknown[] = [];
    sim.member.propose('put', PutRequest.create({ key: utf8Bytes('a') }), ({ error }) =>
      errorCodes.push(error?.code),
    );
    sim.member.removal.reportedByPeer();
    assert.deepEqual(errorCodes, ['SERVER_STOPPED']);
    assert.deepEqual(
      sim.fatals.map((error) => (error as { code?: string }).code),
      ['SERVER_REMOVED'],
    );
    await sim.stop();
  });
});
