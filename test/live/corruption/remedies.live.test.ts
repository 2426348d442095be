/** Runs each remedy that docs/corruption.md or the server log names for a diverged member. */
import assert from 'node:assert/strict';
import { renameSync } from 'node:fs';
import { describe, it, type TestContext } from 'node:test';
import { call } from '../../support/clients/grpc-client.ts';
import type { LiveCluster } from '../../support/live-cluster.ts';
import { etcdLine, liveSkipReason, MemberProcess } from '../../support/processes.ts';
import { clusterWith, comes, ctl, page, utl } from '../../support/self-healing.ts';
import {
  modRevision,
  OUTVOTED,
  restore,
  restoreAll,
  restoreAlone,
  STARTED_INTO_TIE,
  saveSnapshot,
  serveInTie,
  type Three,
} from './restores.ts';

const LIMITS = [
  '--quota-backend-bytes=5000000',
  '--snapshot-count=50',
  '--snapshot-catchup-entries=50',
];
/** The mod revision of `k` in each of the two states. */
const [RIGHT, WRONG] = ['2', '3'];

async function diverged(t: TestContext) {
  const cluster = await clusterWith(t, 3, ...LIMITS);
  const statuses = await Promise.all(cluster.members.map((member) => cluster.status(member)));
  const [wrong, right, third] = await restoreAlone(cluster);
  // As on etcd, a removal is rejected until the members have been connected for five seconds.
  const remove = (member: MemberProcess) => {
    const id = BigInt(statuses[cluster.members.indexOf(member)]?.id ?? 0).toString(16);
    return comes(/removed from cluster/, () => ctl(right, 'member', 'remove', id));
  };
  return { cluster, wrong, right, third, remove };
}

async function outvoted(t: TestContext) {
  const members = await diverged(t);
  members.wrong.spawn();
  await comes(OUTVOTED, () => page(members.wrong, '/readyz'));
  return members;
}

async function tied(t: TestContext, leader: 'right' | 'wrong') {
  const members = await diverged(t);
  const { cluster, wrong, right, third } = members;
  await third.stop();
  wrong.spawn();
  await serveInTie(wrong);
  for (const member of [wrong, right]) {
    await comes(/state differs from/, () => page(member, '/health'));
    await saveSnapshot(member);
  }
  await cluster.moveLeader(members[leader], [wrong, right]);
  return members;
}

/** Adds entries that change nothing, but whose replay could exceed an absent member's quota. */
async function outgrowReplay(cluster: LiveCluster, member: MemberProcess): Promise<void> {
  const failure = [{ requestPut: { key: Buffer.from('large'), value: Buffer.alloc(50_000) } }];
  for (let count = 0; count < 150; count++)
    await call(cluster.client(member), '/etcdserverpb.KV/Txn', { failure });
}

/** Only the outvoted member has the whole log, so it leads. `right` is down. */
async function outvotedLeader(t: TestContext) {
  const members = await outvoted(t);
  const { cluster, wrong, right, third } = members;
  await third.stop();
  await outgrowReplay(cluster, right);
  await right.kill();
  third.spawn();
  await comes(/withholding a snapshot.*start a member.*rebuild the cluster/, () => wrong.log);
  return members;
}

async function allServe(state: string, ...members: MemberProcess[]): Promise<void> {
  for (const member of members) {
    await comes(/^200 \{"health":"true","reason":""\}/, () => page(member, '/health'));
    assert.equal(await ctl(member, 'put', 'later', 'v'), 'OK\n');
    assert.equal(await modRevision(member), state);
  }
}

function startEmpty(member: MemberProcess, ...flags: string[]): Promise<void> {
  renameSync(member.dataDir, `${member.dataDir}.old`);
  return member.restart('--initial-cluster-state=existing', ...flags);
}

async function force({ members }: LiveCluster, member: MemberProcess): Promise<void> {
  await Promise.all(members.map((each) => each.stop()));
  await member.restart('--force-new-cluster');
  await member.stop();
  await member.restart();
}

describe('remedies', { skip: liveSkipReason('etcd', 'etcdctl', 'etcdutl'), concurrency: 2 }, () => {
  it('outvoted: etcdutl-ts member replace', async (t) => {
    const { wrong, right, third } = await outvoted(t);
    await wrong.stop();
    assert.match(await utl('member', 'replace', 'm0', `--endpoints=${right.endpoint}`), /^0 /);
    await startEmpty(wrong);
    await allServe(RIGHT, wrong, right, third);
  });

  it('outvoted: --force-new-cluster', async (t) => {
    const { cluster, wrong } = await outvoted(t);
    await force(cluster, wrong);
    await allServe(WRONG, wrong);
  });

  it('an outvoted leader withholds a snapshot: start a member that has the right data', async (t) => {
    const { wrong, right, third } = await outvotedLeader(t);
    await right.restart();
    await third.untilServing();
    assert.deepEqual([await modRevision(right), await modRevision(third)], [RIGHT, RIGHT]);
    assert.match(await page(wrong, '/readyz'), OUTVOTED);
  });

  it('an outvoted leader withholds a snapshot: force a new cluster from the member that waits', async (t) => {
    const { cluster, third } = await outvotedLeader(t);
    await force(cluster, third);
    await allServe(RIGHT, third);
  });

  for (const leader of ['right', 'wrong'] as const) {
    it(`a tie, the ${leader} member leads: start the third with its own data`, async (t) => {
      const { wrong, right, third } = await tied(t, leader);
      await third.restart();
      await comes(OUTVOTED, () => page(wrong, '/readyz'));
      await wrong.stop();
      await allServe(RIGHT, right, third);
    });

    it(`a tie, the ${leader} member withholds a snapshot: remove the wrong one while it runs`, async (t) => {
      const members = await tied(t, leader);
      const { cluster, wrong, right, third, remove } = members;
      await outgrowReplay(cluster, right);
      third.spawn();
      await comes(/withholding a snapshot.*remove the member/, () => members[leader].log);
      await remove(wrong);
      await allServe(RIGHT, right, third);
    });

    it(`a tie, the ${leader} member leads: remove the lost member, then the wrong one, and add one`, async (t) => {
      const { wrong, right, third, remove } = await tied(t, leader);
      await remove(third);
      await remove(wrong);
      await allServe(RIGHT, right);
      const added = await ctl(right, 'member', 'add', 'm2', `--peer-urls=${third.peerUrl}`);
      await startEmpty(
        third,
        `--initial-cluster=${/ETCD_INITIAL_CLUSTER="(.*)"/.exec(added)?.[1]}`,
      );
      await allServe(RIGHT, right, third);
    });
  }

  it('both sides have started into a tie: compare them, and force a new cluster from the right one', async (t) => {
    const { cluster, wrong, right, third } = await diverged(t);
    await Promise.all([right.kill(), third.kill()]);
    for (const member of [wrong, right]) member.spawn();
    for (const member of [wrong, right]) {
      await comes(STARTED_INTO_TIE, () => page(member, '/readyz'));
      await comes(/started into a tie.*etcdutl-ts diff.*--force-new-cluster/, () => member.log);
    }
    const endpoints = `--endpoints=${right.endpoint},${wrong.endpoint}`;
    assert.match(await utl('diff', endpoints), /modified at 3/);
    await force(cluster, right);
    await allServe(RIGHT, right);
  });

  it('a tie of five, one of two wrong members withholds snapshots: move the leader, and remove both', async (t) => {
    const cluster = await clusterWith(t, 5, ...LIMITS);
    const [first, second, right] = cluster.members as Three;
    const [wrong, waiting] = [[first, second], cluster.members.slice(3)];
    const statuses = await Promise.all(wrong.map((member) => cluster.status(member)));
    const remove = (at: number) =>
      ctl(right, 'member', 'remove', BigInt(statuses[at]?.id ?? 0).toString(16));
    await second.kill();
    await cluster.moveLeader(first, [first, right, ...waiting]);
    await ctl(right, 'put', 'k', 'v');
    await first.kill();
    const file = await saveSnapshot(right);
    for (const member of wrong) await restore(cluster, member, file);
    await Promise.all(waiting.map((member) => member.kill()));
    for (const member of wrong) member.spawn();
    await comes(STARTED_INTO_TIE, () => page(second, '/readyz'));
    for (const member of wrong) await serveInTie(member);
    await comes(/differs from that of m\d, m\d/, () => page(right, '/health'));
    await comes(/state differs from/, () => page(second, '/health'));
    await cluster.moveLeader(second, [...wrong, right]);
    await outgrowReplay(cluster, right);
    for (const member of waiting) member.spawn();
    await comes(/withholding a snapshot/, () => second.log);
    await comes(/rejecting member remove.*move-leader/, () => remove(0).then(() => right.log));
    await cluster.moveLeader(right, [...wrong, right]);
    await comes(/removed from cluster/, () => remove(0));
    // The quorum now needs a member that waits for a snapshot, which can outlast a request.
    await comes(/^OK$/m, () => ctl(right, 'put', 'between', 'v'));
    await comes(/removed from cluster/, () => remove(1));
    await allServe(RIGHT, right, ...waiting);
  });

  it('auto-repair finds no majority: force a new cluster from the correct member', async (t) => {
    const cluster = await clusterWith(t, 3, '--auto-repair-interval=1s');
    await restoreAll(cluster, await saveSnapshot(await cluster.leader()));
    const [wrong, right, third] = await restoreAlone(cluster);
    await third.stop();
    wrong.spawn();
    await comes(/raised the CORRUPT alarm/, () => right.log);
    assert.match(await ctl(right, 'snapshot', 'save', `${right.folder}/db`), /FailedPrecondition/);
    await force(cluster, right);
    await allServe(RIGHT, right);
  });

  it('DIVERGE-I4: a verdict ends if etcd forces a new cluster from the directory', async (t) => {
    const trial = etcdLine() === '3.7' ? [] : [`--max-cluster-version=${etcdLine()}`];
    const cluster = await clusterWith(t, 3, ...trial);
    const [wrong] = await restoreAlone(cluster);
    wrong.spawn();
    await comes(OUTVOTED, () => page(wrong, '/readyz'));
    await Promise.all(cluster.members.map((member) => member.stop()));
    const etcd = await MemberProcess.start({
      kind: 'etcd',
      folder: wrong.folder,
      flags: ['--force-new-cluster'],
    });
    await etcd.stop();
    await wrong.restart();
    await allServe(WRONG, wrong);
  });

  it('DIVERGE-I3: without a quorum, the peer port serves a serializable read and a snapshot', async (t) => {
    const { members } = await clusterWith(t, 3);
    const [member] = members as [MemberProcess];
    await ctl(member, 'put', 'k', 'v');
    await member.stop();
    await Promise.all(members.map((each) => each.kill()));
    member.spawn();
    const peerPort = { endpoint: member.peerUrl };
    assert.equal(await ctl(peerPort, 'get', 'k', '--consistency=s'), 'k\nv\n');
    assert.match(await ctl(peerPort, 'snapshot', 'save', `${member.folder}/db`), /Snapshot saved/);
  });
});
