// run: with threads

/** Members that need raft entries which are already compacted catch up from a leader's snapshot. */
import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { call, type Fields, KV } from '../../support/clients/grpc-client.ts';
import { LiveCluster } from '../../support/live-cluster.ts';
import { untilLogged } from '../../support/member-log.ts';
import {
  ETCDCTL_TIMEOUTS,
  etcdLine,
  freePort,
  liveSkipReason,
  MemberProcess,
  realTool,
  run,
} from '../../support/processes.ts';
import { STABLE_LEADER } from '../../support/stable-leader.ts';
import { until } from '../../support/until.ts';

/** Entries between two snapshots of the log, and those that are kept behind one. */
const SNAPSHOT_COUNT = 100;
const COMMON_FLAGS = [STABLE_LEADER, `--snapshot-count=${SNAPSHOT_COUNT}`];
const FLAGS = [...COMMON_FLAGS, '--snapshot-catchup-entries=10'];
/** The last flag lost its prefix in 3.6. */
const ETCD_FLAGS =
  etcdLine() === '3.5' ? [...COMMON_FLAGS, '--experimental-snapshot-catchup-entries=10'] : FLAGS;
/** More than any member can get from the log. */
const WRITES = 3 * SNAPSHOT_COUNT;

const bytes = (text: string): Uint8Array => Buffer.from(text);

/**
 * Resolves as soon as the member begins to install a snapshot: a new one, or the one that it had
 * received before it was killed. `until` polls too slowly to hit the installation.
 */
async function untilInstalling(member: MemberProcess, signal: AbortSignal): Promise<void> {
  while (!/applying snapshot|installing a received/.test(member.log)) {
    assert.ok(member.isRunning, member.log);
    await sleep(5, undefined, { signal });
  }
}

async function writeMany(
  cluster: LiveCluster,
  member: MemberProcess,
  { prefix, valueBytes = 100 }: { prefix: string; valueBytes?: number },
): Promise<void> {
  const client = cluster.client(member);
  for (let n = 0; n < WRITES; n += 10) {
    const batch = Array.from({ length: 10 }, (_, at) =>
      KV.put(client, bytes(`${prefix}/${n + at}`), Buffer.alloc(valueBytes, n + at)),
    );
    await Promise.all(batch);
  }
}

function othersThan(cluster: LiveCluster, ...absent: MemberProcess[]): MemberProcess[] {
  return cluster.members.filter((member) => !absent.includes(member));
}

async function memberList(cluster: LiveCluster, member: MemberProcess): Promise<unknown> {
  const { members } = await call(cluster.client(member), '/etcdserverpb.Cluster/MemberList', {});
  return (members as Fields[]).map(({ ID, name, peerURLs, clientURLs }) => [
    String(ID),
    name,
    peerURLs,
    clientURLs,
  ]);
}

describe('an etcd-ts follower that is far behind', { skip: liveSkipReason() }, () => {
  let cluster: LiveCluster;
  before(async () => {
    cluster = await LiveCluster.start(3, { flags: FLAGS });
  });
  after(async () => {
    await cluster.dispose();
  });

  it('catches up from a snapshot while the others accept writes', async () => {
    const [away = assert.fail()] = cluster.members;
    await away.stop();
    const leader = await cluster.leader(othersThan(cluster, away));
    await writeMany(cluster, leader, { prefix: 'away' });
    let isBack = false;
    const writing = (async () => {
      for (let n = 0; !isBack; n++) {
        await KV.put(cluster.client(leader), bytes(`meanwhile/${n}`), bytes('v'));
      }
    })();
    await away.restart();
    await untilLogged(away, 'applied snapshot');
    isBack = true;
    await writing;
    await cluster.equalHash();
    await KV.put(cluster.client(away), bytes('through it'), bytes('v'));
    await cluster.equalHash();
  });

  it('catches up despite repeated kills during the snapshot installation', {
    timeout: 180_000,
  }, async (t) => {
    const [away = assert.fail()] = cluster.members;
    await away.kill();
    const leader = await cluster.leader(othersThan(cluster, away));
    // Some 20 MB: it takes a while to put them in place.
    await writeMany(cluster, leader, { prefix: 'large', valueBytes: 64 * 1024 });
    for (const delayMs of [0, 10, 40, 120, 250]) {
      away.spawn();
      await untilInstalling(away, t.signal);
      await sleep(delayMs);
      await away.kill();
      await writeMany(cluster, leader, { prefix: `after ${delayMs}` });
    }
    await away.restart();
    await cluster.equalHash();
  });
});

describe('one etcd and two etcd-ts members', { skip: liveSkipReason('etcd', 'etcdctl') }, () => {
  const cluster = new LiveCluster();
  let real: MemberProcess;
  before(async () => {
    const ports = [await freePort(), await freePort(), await freePort()];
    const initialCluster = ports.map((port, at) => `m${at}=http://127.0.0.1:${port}`).join(',');
    const starting = ports.map((peerPort, at) => {
      const kind = at === 0 ? 'etcd' : 'etcd-ts';
      const flags = at === 0 ? ETCD_FLAGS : FLAGS;
      return MemberProcess.launch({ kind, name: `m${at}`, peerPort, initialCluster, flags });
    });
    cluster.members.push(...(await Promise.all(starting)));
    await Promise.all(cluster.members.map((member) => member.untilServing()));
    real = cluster.members[0] ?? assert.fail();
  });
  after(async () => {
    await cluster.dispose();
  });

  async function lead(member: MemberProcess): Promise<void> {
    const from = await cluster.leader();
    if (from === member) return;
    const id = BigInt((await cluster.status(member)).id).toString(16);
    const path = realTool('etcdctl') ?? 'etcdctl';
    const flags = [`--endpoints=${from.endpoint}`, ...ETCDCTL_TIMEOUTS];
    const moved = await run(path, [...flags, 'move-leader', id]);
    assert.equal(moved.code, 0, moved.stderr);
    assert.equal(await cluster.leader(), member);
  }

  async function assertSame(): Promise<void> {
    await cluster.equalHash();
    for (const member of cluster.members) {
      assert.deepEqual(await memberList(cluster, member), await memberList(cluster, real));
    }
  }

  it("etcd-ts catches up from an etcd leader's snapshot", async () => {
    await lead(real);
    const [, away = assert.fail()] = cluster.members;
    await away.stop();
    await writeMany(cluster, real, { prefix: 'real leads' });
    await away.restart();
    await untilLogged(away, 'applied snapshot');
    await assertSame();
    await away.stop();
    await away.restart();
    await assertSame();
  });

  it("etcd catches up from an etcd-ts leader's snapshot, and can restart on it", async () => {
    const [, ours = assert.fail()] = cluster.members;
    await lead(ours);
    await real.stop();
    await writeMany(cluster, ours, { prefix: 'ours leads' });
    await real.restart();
    await untilLogged(real, 'applied snapshot');
    await assertSame();
    await real.stop();
    await writeMany(cluster, ours, { prefix: 'and on' });
    await real.restart();
    await assertSame();
    await lead(real);
    await KV.put(cluster.client(real), bytes('at last'), bytes('v'));
    await assertSame();
  });
});

describe('new members of a cluster whose raft log is compacted', {
  skip: liveSkipReason('etcd', 'etcdctl'),
}, () => {
  for (const kind of ['etcd-ts', 'etcd'] as const) {
    it(`etcd-ts joins ${kind} as a learner, gets a snapshot, and is promoted`, async (t) => {
      const cluster = new LiveCluster();
      t.after(() => cluster.dispose());
      const flags = kind === 'etcd' ? ETCD_FLAGS : FLAGS;
      const founder = await MemberProcess.start({ kind, name: 'founder', flags });
      cluster.members.push(founder);
      await writeMany(cluster, founder, { prefix: 'before' });
      const etcdctl = async (...args: string[]): Promise<string> => {
        const path = realTool('etcdctl') ?? 'etcdctl';
        const endpoint = `--endpoints=${founder.endpoint}`;
        const done = await run(path, [endpoint, ...ETCDCTL_TIMEOUTS, ...args]);
        assert.equal(done.code, 0, done.stderr);
        return done.stdout;
      };
      const peerPort = await freePort();
      const peerUrl = `--peer-urls=http://127.0.0.1:${peerPort}`;
      const added = await etcdctl('member', 'add', 'newcomer', '--learner', peerUrl);
      const newcomer = await MemberProcess.start({
        kind: 'etcd-ts',
        name: 'newcomer',
        peerPort,
        initialCluster: /ETCD_INITIAL_CLUSTER="([^"]*)"/.exec(added)?.[1] ?? '',
        flags: ['--initial-cluster-state=existing', ...FLAGS],
      });
      cluster.members.push(newcomer);
      await untilLogged(newcomer, 'applied snapshot');
      const id = BigInt((await cluster.status(newcomer)).id).toString(16);
      const untilCaughtUp = async (): Promise<void> => {
        const { applied } = await cluster.status(founder);
        await until(
          'the newcomer catches up',
          async () => (await cluster.status(newcomer)).applied >= applied,
        );
      };
      await untilCaughtUp();
      await etcdctl('member', 'promote', id);
      await untilCaughtUp();
      await KV.put(cluster.client(newcomer), bytes('as a voter'), bytes('v'));
      await cluster.equalHash();
      assert.deepEqual(await memberList(cluster, newcomer), await memberList(cluster, founder));
    });
  }
});

describe('a follower that was away, with default flags', { skip: liveSkipReason('etcd') }, () => {
  it('etcd-ts gets the entries from the WAL of a restarted leader, and etcd a snapshot', async (t) => {
    const cluster = await LiveCluster.start(3, {
      kind: ['etcd-ts', 'etcd-ts', 'etcd'],
      flags: COMMON_FLAGS,
    });
    t.after(() => cluster.dispose());
    const [leader = assert.fail(), ...followers] = cluster.members;
    await writeMany(cluster, leader, { prefix: 'before', valueBytes: 10_000 });
    for (const away of followers) {
      await away.kill();
      const staying = othersThan(cluster, away);
      await writeMany(cluster, leader, { prefix: 'away', valueBytes: 4000 });
      // A restarted member has only the entries since its last raft snapshot in memory.
      await leader.kill();
      await leader.restart();
      await cluster.moveLeader(leader, staying);
      await away.restart();
      const isEtcd = away === followers[1];
      await untilLogged(leader, isEtcd ? 'has not shown that' : '"sending entries from the WAL');
      await cluster.equalHash();
      assert.equal(/applying snapshot/.test(away.log), isEtcd);
    }
  });
});
