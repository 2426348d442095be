// run: with and without threads

/**
 * A cluster of three etcd-ts processes: requests through any member, and the failures that it
 * survives. `cluster.clock.test.ts` measures how long those failures interrupt writes.
 */
import assert from 'node:assert/strict';
import { after, before, describe, it, type TestContext } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import {
  call,
  decodeResponse,
  encodeRequest,
  KV,
  openStream,
} from '../../support/clients/grpc-client.ts';
import { SteadyWriters } from '../../support/clients/steady-writers.ts';
import { LiveCluster } from '../../support/live-cluster.ts';
import {
  freePort,
  liveSkipReason,
  MemberProcess,
  type RunResult,
  realTool,
  run,
} from '../../support/processes.ts';
import { STABLE_LEADER } from '../../support/stable-leader.ts';
import { until } from '../../support/until.ts';

const skip = liveSkipReason('etcdctl');

const KILLS = 3;

const bytes = (text: string): Uint8Array => Buffer.from(text);

describe('a cluster of three', { skip }, () => {
  let cluster: LiveCluster;
  before(async () => {
    cluster = await LiveCluster.start(3, { flags: [STABLE_LEADER] });
  });
  after(async () => {
    await cluster.dispose();
  });

  async function etcdctl(...args: string[]): Promise<RunResult> {
    return run(realTool('etcdctl') ?? 'etcdctl', [`--endpoints=${cluster.endpoints}`, ...args]);
  }

  /** Membership changes are rejected until the peers have been connected for 5 s. */
  async function changeMembers(...args: string[]): Promise<string> {
    const { code, stdout, stderr } = await until('the cluster is healthy', async () => {
      const result = await etcdctl('member', ...args);
      return !result.stderr.includes('Error: etcdserver: unhealthy cluster') && result;
    });
    assert.equal(code, 0, stderr);
    return stdout;
  }

  async function startWriters(
    t: TestContext,
    members: readonly MemberProcess[],
    prefix: string,
    paceMs = 50,
  ): Promise<SteadyWriters> {
    const writers = new SteadyWriters(
      members.map((member) => cluster.client(member)),
      prefix,
      paceMs,
    );
    t.after(() => writers.abandon());
    await writers.untilAcknowledged(20);
    return writers;
  }

  async function follower(): Promise<MemberProcess> {
    const leader = await cluster.leader();
    const found = cluster.members.find((member) => member !== leader);
    assert.ok(found !== undefined);
    return found;
  }

  it('a put via any member is visible to linearizable and serializable reads', async () => {
    for (const [at, member] of cluster.members.entries()) {
      await KV.put(cluster.client(member), bytes(`any/${at}`), bytes('v'));
      for (const other of cluster.members) {
        assert.equal(await KV.get(cluster.client(other), bytes(`any/${at}`)), 'v');
      }
    }
    await cluster.equalHash();
    for (const member of cluster.members) {
      const request = { key: bytes('any/0'), serializable: true };
      const answer = await call(cluster.client(member), '/etcdserverpb.KV/Range', request);
      assert.equal(answer['count'], '1');
    }
  });

  it('watch through a follower -> sees what was put through the leader', async () => {
    const path = '/etcdserverpb.Watch/Watch';
    const stream = openStream(cluster.client(await follower()), path);
    stream.on('error', () => undefined);
    const seen = new Promise<string>((resolve) => {
      stream.on('data', (message: Buffer) => {
        const { events } = decodeResponse(path, message) as { events: { kv: { value: Buffer } }[] };
        for (const { kv } of events) resolve(kv.value.toString());
      });
    });
    const created = new Promise((resolve) => stream.once('data', resolve));
    stream.write(encodeRequest(path, { createRequest: { key: 'watched' } }));
    await created;
    await KV.put(cluster.client(await cluster.leader()), bytes('watched'), bytes('news'));
    assert.equal(await seen, 'news');
    stream.cancel();
  });

  it('a lease is granted, renewed and queried via a follower, and then ends', async () => {
    const client = cluster.client(await follower());
    const granted = await call(client, '/etcdserverpb.Lease/LeaseGrant', { TTL: 5 });
    const ID = String(granted['ID']);
    await call(client, '/etcdserverpb.KV/Put', { key: 'leased', value: 'v', lease: ID });
    const path = '/etcdserverpb.Lease/LeaseKeepAlive';
    const stream = openStream(client, path);
    stream.on('error', () => undefined);
    const ttls: string[] = [];
    stream.on('data', (answer: Buffer) => ttls.push(String(decodeResponse(path, answer)['TTL'])));
    // Longer than the TTL in total.
    for (let sent = 1; sent <= 7; sent++) {
      if (sent > 1) await sleep(1000);
      stream.write(encodeRequest(path, { ID }));
      await until('the keep-alive response', () => ttls.length === sent);
    }
    stream.end();
    assert.deepEqual(ttls, Array(7).fill('5'));
    const left = await call(client, '/etcdserverpb.Lease/LeaseTimeToLive', { ID, keys: true });
    assert.equal(left['grantedTTL'], '5');
    assert.deepEqual((left['keys'] as Buffer[]).map(String), ['leased']);
    await until(
      'the key expires',
      async () => (await KV.get(client, bytes('leased'))) === undefined,
    );
    const gone = await call(client, '/etcdserverpb.Lease/LeaseTimeToLive', { ID });
    assert.equal(gone['TTL'], '-1');
  });

  it('member list and endpoint status -> three started members, one of them leads', async () => {
    const list = await etcdctl('member', 'list');
    assert.equal(list.stdout.match(/ started,/g)?.length, 3, list.stdout);
    const status = await etcdctl('endpoint', 'status');
    assert.equal(status.stdout.match(/, true, false,/g)?.length, 1, status.stdout);
  });

  it('move-leader -> the target becomes the leader', async () => {
    const target = await follower();
    const { id } = await cluster.status(target);
    const moved = await etcdctl('move-leader', BigInt(id).toString(16));
    assert.equal(moved.code, 0, moved.stderr);
    assert.equal(await cluster.leader(), target);
  });

  it('kill -9 of the leader under puts -> writes resume, and no acknowledged put is lost', async (t) => {
    const writers = await startWriters(t, cluster.members, 'kill/leader/', 100);
    for (let kill = 0; kill < KILLS; kill++) {
      const leader = await cluster.leader();
      await leader.kill();
      await writers.untilResumed(performance.now());
      await leader.restart();
      await writers.untilAcknowledged(10);
    }
    writers.abandon();
    await cluster.equalHash();
    for (const member of cluster.members) await writers.checkNoneLost(cluster.client(member));
  });

  it('kill -9 of a follower under puts -> no put fails, and the term stays the same', async (t) => {
    const leader = await cluster.leader();
    const { term } = await cluster.status(leader);
    const victim = await follower();
    const survivors = cluster.members.filter((member) => member !== victim);
    const writers = await startWriters(t, survivors, 'kill/follower/');
    await victim.kill();
    await writers.untilAcknowledged(40);
    await victim.restart();
    await writers.untilAcknowledged(20);
    await writers.stop();
    assert.equal(writers.failedPuts, 0);
    assert.equal(await cluster.leader(), leader);
    assert.equal((await cluster.status(leader)).term, term);
    await cluster.equalHash();
    await writers.checkNoneLost(cluster.client(victim));
  });

  it('SIGTERM of the leader under puts -> it transfers leadership, and no election timeout elapses', async (t) => {
    const leader = await cluster.leader();
    const { term } = await cluster.status(leader);
    const survivors = cluster.members.filter((member) => member !== leader);
    const writers = await startWriters(t, survivors, 'term/');
    for (const member of cluster.members) member.log = '';
    assert.equal(await leader.stop(), -15);
    await writers.untilResumed(performance.now());
    assert.match(leader.log, /starts to transfer leadership/);
    // An election timeout leads to a pre-vote; a transfer skips it.
    for (const { log } of survivors) assert.doesNotMatch(log, /became pre-candidate/);
    await leader.restart();
    writers.abandon();
    assert.equal((await cluster.status(await cluster.leader())).term, term + 1);
    await cluster.equalHash();
    await writers.checkNoneLost(cluster.client(leader));
  });

  it('all killed at once under puts, and restarted -> no acknowledged put is lost', async (t) => {
    // A high rate, so that puts are in flight at the kill.
    const writers = await startWriters(t, cluster.members, 'all/', 10);
    await writers.untilAcknowledged(100);
    await Promise.all(cluster.members.map((member) => member.kill()));
    await writers.stop();
    await Promise.all(cluster.members.map((member) => member.restart()));
    await cluster.leader();
    await cluster.equalHash();
    for (const member of cluster.members) await writers.checkNoneLost(cluster.client(member));
  });

  it('two of three stopped -> writes fail, and resume after their restart', async () => {
    const [one, two, three] = cluster.members;
    assert.ok(one !== undefined && two !== undefined && three !== undefined);
    await Promise.all([one.stop(), two.stop()]);
    await assert.rejects(KV.put(cluster.client(three), bytes('alone'), bytes('v')));
    await Promise.all([one.restart(), two.restart()]);
    await cluster.leader();
    await KV.put(cluster.client(three), bytes('together'), bytes('v'));
    await cluster.equalHash();
  });

  it('a restart of all members keeps the KV hash', async () => {
    const hash = await cluster.equalHash();
    const codes = await Promise.all(cluster.members.map((member) => member.stop()));
    assert.deepEqual(codes, [-15, -15, -15]);
    await Promise.all(cluster.members.map((member) => member.restart()));
    assert.equal(await cluster.equalHash(), hash);
    await KV.put(cluster.client(await cluster.leader()), bytes('after'), bytes('v'));
  });

  it('an added member catches up, and exits when it is removed', async () => {
    const peerPort = await freePort();
    const added = await changeMembers('add', 'm3', `--peer-urls=http://127.0.0.1:${peerPort}`);
    // The new member exits if the peer that it asks has yet to apply the addition.
    for (const peer of cluster.members) {
      await call(cluster.client(peer), '/etcdserverpb.Cluster/MemberList', { linearizable: true });
    }
    const fourth = await MemberProcess.start({
      kind: 'etcd-ts',
      name: 'm3',
      peerPort,
      initialCluster: /ETCD_INITIAL_CLUSTER="([^"]*)"/.exec(added)?.[1] ?? '',
      flags: [STABLE_LEADER, '--initial-cluster-state=existing'],
    });
    cluster.members.push(fourth);
    await cluster.equalHash();
    const { id } = await cluster.status(fourth);
    await changeMembers('remove', BigInt(id).toString(16));
    assert.equal(await fourth.exited, 0);
    cluster.members.pop();
    await fourth.dispose();
    await KV.put(cluster.client(await cluster.leader()), bytes('three'), bytes('v'));
    await cluster.equalHash();
  });
});

describe('etcd-ts in an etcd cluster', { skip: liveSkipReason('etcd', 'etcdctl') }, () => {
  const cluster = new LiveCluster();
  after(async () => {
    await cluster.dispose();
  });

  it('joins as a learner, is promoted, becomes leader, and has the same data', async () => {
    const real = await MemberProcess.start({ kind: 'etcd', name: 'real', flags: [STABLE_LEADER] });
    cluster.members.push(real);
    const etcdctl = async (member: MemberProcess, ...args: string[]): Promise<string> => {
      const path = realTool('etcdctl') ?? 'etcdctl';
      const { code, stdout, stderr } = await run(path, [`--endpoints=${member.endpoint}`, ...args]);
      assert.equal(code, 0, stderr);
      return stdout;
    };
    const putMany = async (member: MemberProcess, prefix: string): Promise<void> => {
      for (let n = 0; n < 200; n += 4) {
        await KV.put(cluster.client(member), bytes(`${prefix}/${n}`), bytes('v'.repeat(n)));
      }
    };
    await putMany(real, 'before');
    const peerPort = await freePort();
    const peerURLs = `--peer-urls=http://127.0.0.1:${peerPort}`;
    const added = await etcdctl(real, 'member', 'add', 'ours', '--learner', peerURLs);
    const ours = await MemberProcess.start({
      kind: 'etcd-ts',
      name: 'ours',
      peerPort,
      initialCluster: /ETCD_INITIAL_CLUSTER="([^"]*)"/.exec(added)?.[1] ?? '',
      flags: [STABLE_LEADER, '--initial-cluster-state=existing'],
    });
    cluster.members.push(ours);
    const hex = async (member: MemberProcess): Promise<string> =>
      BigInt((await cluster.status(member)).id).toString(16);
    const isLearner = async (member: MemberProcess): Promise<boolean> => {
      const path = '/etcdserverpb.Maintenance/Status';
      return (await call(cluster.client(member), path, {}))['isLearner'] === true;
    };
    await putMany(real, 'learning');
    // Only a learner that has caught up can be promoted.
    const { applied } = await cluster.status(real);
    await until(
      'the learner catches up',
      async () => (await cluster.status(ours)).applied >= applied,
    );
    await etcdctl(real, 'member', 'promote', await hex(ours));
    await until('the learner applies its promotion', async () => !(await isLearner(ours)));
    await putMany(ours, 'through ours');
    await cluster.equalHash();
    await etcdctl(real, 'move-leader', await hex(ours));
    assert.equal(await cluster.leader(), ours);
    await putMany(real, 'through the real one');
    await putMany(ours, 'led by ours');
    await cluster.equalHash();
    const { ID } = await call(cluster.client(real), '/etcdserverpb.Lease/LeaseGrant', { TTL: 30 });
    const lease = BigInt(String(ID)).toString(16);
    assert.match(await etcdctl(real, 'lease', 'keep-alive', '--once', lease), /TTL\(30\)/);
    assert.match(await etcdctl(real, 'lease', 'timetolive', lease), /granted with TTL\(30s\)/);
    await etcdctl(ours, 'move-leader', await hex(real));
    assert.match(await etcdctl(ours, 'lease', 'keep-alive', '--once', lease), /TTL\(30\)/);
    assert.match(await etcdctl(ours, 'lease', 'timetolive', lease), /granted with TTL\(30s\)/);
    await cluster.equalHash();
  });
});
