// run: with threads

/** Members whose disks are slow or hang, while their processes and the network stay healthy. */
import assert from 'node:assert/strict';
import { rmSync } from 'node:fs';
import { join } from 'node:path';
import { describe, it, type TestContext } from 'node:test';
import { call, KV } from '../../support/clients/grpc-client.ts';
import { SteadyWriters } from '../../support/clients/steady-writers.ts';
import { grant, keepAlive, renew } from '../../support/core/lease/live-leases.ts';
import { FreezableDisk, freezableDiskSkipReason } from '../../support/faults/freezable-disk.ts';
import { type ClusterOptions, LiveCluster } from '../../support/live-cluster.ts';
import {
  liveSkipReason,
  type MemberProcess,
  realTool,
  run,
  temporaryFolder,
} from '../../support/processes.ts';
import { comes, page } from '../../support/self-healing.ts';
import { STABLE_LEADER } from '../../support/stable-leader.ts';
import { until } from '../../support/until.ts';

const TTL_S = 5;

/** A cluster with syncs of 5 ms, whose first member leads. The first `sick` members can hang. */
async function start(t: TestContext, size: number, sick: number, options: ClusterOptions = {}) {
  const disks = Array.from({ length: sick }, () => new FreezableDisk());
  const freeze = () => disks.forEach((disk) => disk.freeze());
  const thaw = () => disks.forEach((disk) => disk.thaw());
  const folders = disks.map(({ folder }) => folder);
  const starting = LiveCluster.start(size, { syncDelayMs: 5, folders, ...options });
  t.after(async () => {
    thaw();
    await starting
      .then((started) => started.dispose())
      .finally(() => disks.forEach((disk) => disk.dispose()));
  });
  const cluster = await starting;
  const [leader, ...followers] = cluster.members as [MemberProcess, ...MemberProcess[]];
  await cluster.moveLeader(leader);
  const client = cluster.client(followers.at(-1) ?? leader);
  const writers = new SteadyWriters([client], 'steady/', 200);
  t.after(() => writers.abandon());
  return { cluster, leader, followers, client, writers, freeze, thaw };
}

const get = (member: MemberProcess, path: string) => fetch(`http://${member.endpoint}${path}`);

/** What an operator, a playbook or Kubernetes checks before it stops another member. */
async function checkIsReported(
  cluster: LiveCluster,
  sick: MemberProcess,
  exporters: readonly MemberProcess[],
): Promise<void> {
  // The sick member must fail at any timeout, so only the others need a generous one.
  const checks = cluster.members.map(async (member) => {
    const timeout = `--command-timeout=${member === sick ? 2 : 20}s`;
    const args = [`--endpoints=${member.endpoint}`, timeout, 'endpoint', 'health'];
    return (await run(realTool('etcdctl') ?? 'etcdctl', args)).code === 0;
  });
  assert.deepEqual(
    await Promise.all(checks),
    cluster.members.map((member) => member !== sick),
  );
  for (const member of exporters) {
    const metrics = () => page(member, '/metrics');
    const stall = `etcd_ts_health_condition{condition="stall"} ${Number(member === sick)}\n`;
    await until(stall, async () => (await metrics()).includes(stall));
    await comes(/^etcd_ts_spare_voters 0$/m, metrics);
    assert.match(await metrics(), /^etcd_ts_voters 3$/m);
  }
  // The Helm chart's readiness probe, on which its PodDisruptionBudget and quorum guard rely.
  assert.match(await page(sick, '/readyz?exclude=space'), /^503 .*stall failed/s);
}

describe('a disk that hangs', { skip: freezableDiskSkipReason() }, () => {
  for (const [stage, others] of [
    ['WAL', 'etcd-ts'],
    ['WAL', 'etcd'],
    ['backend', 'etcd-ts'],
  ] as const) {
    const skip = others === 'etcd' && liveSkipReason('etcd');
    it(`NODE-I33: the leader's ${stage} -> an ${others} member leads, and only abandoned leases expire`, {
      skip,
    }, async (t) => {
      const walParent = temporaryFolder();
      const { cluster, leader, followers, client, writers, freeze, thaw } = await start(t, 3, 1, {
        kind: ['etcd-ts', others, others],
        memberFlags: stage === 'backend' ? [[`--wal-dir=${join(walParent, 'wal')}`]] : [],
      });
      t.after(() => rmSync(walParent, { recursive: true }));
      const ids = await grant(client, 10, TTL_S);
      const stop = new AbortController();
      const holders = Promise.all([
        keepAlive(client, ids.slice(0, 5), stop.signal),
        keepAlive(cluster.client(leader), ids.slice(5), stop.signal),
      ]);

      freeze();
      await cluster.leader(followers);
      const key = Buffer.from('lock');
      await call(client, '/etcdserverpb.Lease/LeaseGrant', { ID: 99, TTL: TTL_S + 2 });
      await call(client, '/etcdserverpb.KV/Put', { key, value: key, lease: 99 });
      assert.deepEqual(await renew(client, [99]), [TTL_S + 2]);
      await until(
        'the abandoned lease expires',
        async () => (await KV.get(client, key)) === undefined,
      );
      const readiness = await get(leader, '/readyz');
      assert.equal(readiness.status, 503);
      assert.match(
        await readiness.text(),
        new RegExp(`stall failed: ${stage} has made no progress`),
      );
      for (const path of ['/livez', '/metrics'])
        assert.equal((await get(leader, path)).status, 200);
      assert.match(leader.log, /member is stalled/);

      // By its own state, the recovered member would find the leases expired.
      thaw();
      await until('it is ready again', async () => (await get(leader, '/readyz')).ok);
      await writers.untilAcknowledged(5);
      stop.abort();
      await holders;
      await writers.stop();
      await writers.checkNoneLost(cluster.client(leader));
      await cluster.equalHash();
    });
  }

  for (const others of ['etcd-ts', 'etcd'] as const) {
    it(`RAFT-I15: the member serves its own clients, under one ${others} leader after the other, but is reported`, {
      skip: liveSkipReason('etcd', 'etcdctl'),
    }, async (t) => {
      const kind = ['etcd-ts', others, others] as const;
      const { cluster, leader: sick, followers, freeze, thaw } = await start(t, 3, 1, { kind });
      const key = Buffer.from('own');
      const serve = async (): Promise<void> => {
        for (let serial = 0; serial < 50; serial++) {
          await KV.put(cluster.client(sick), key, Buffer.from(String(serial)));
          assert.equal(await KV.get(cluster.client(sick), key), String(serial));
        }
      };
      freeze();
      const successor = await cluster.leader(followers);
      await serve();
      await cluster.moveLeader(followers.find((member) => member !== successor) ?? assert.fail());
      await serve();
      await checkIsReported(cluster, sick, others === 'etcd' ? [sick] : cluster.members);
      thaw();
      await until('it is ready again', async () => (await get(sick, '/readyz')).ok);
      await comes(/^etcd_ts_spare_voters 1$/m, () => page(sick, '/metrics'));
    });
  }

  it("NODE-I33: the leader's, beside a follower with syncs of 1.2 s -> the other follower leads", async (t) => {
    const { cluster, followers, writers, freeze } = await start(t, 3, 1, {
      syncDelayMs: [5, 1200, 5],
    });
    await writers.untilAcknowledged(5);
    freeze();
    assert.equal(await cluster.leader(followers), followers[1]);
  });

  for (const [sick, size] of [
    [1, 1],
    [2, 3],
  ] as const) {
    it(`NODE-I31: on ${sick} of ${size} members, beyond the TTL -> renewals succeed throughout`, async (t) => {
      const { leader, client, writers, freeze, thaw } = await start(t, size, sick);
      const ids = await grant(client, 10, TTL_S);
      await renew(client, ids);
      freeze();
      await keepAlive(client, ids, AbortSignal.timeout(1000 * (TTL_S + 2)));
      assert.doesNotMatch(leader.log, /transferring leadership, since/);
      thaw();
      await writers.untilResumed(performance.now());
      assert.deepEqual(await renew(client, ids), Array(10).fill(TTL_S));
    });
  }
});

describe('a leader whose disk is slower than those of its followers', () => {
  it('NODE-I30: does not renew a lease whose revocation a follower has acknowledged', async (t) => {
    const options = { syncDelayMs: [30, 0, 0], flags: [STABLE_LEADER] };
    const { cluster, leader, client } = await start(t, 3, 0, options);
    const atLeader = cluster.client(leader);
    for (const ID of await grant(atLeader, 40, 600)) {
      await call(client, '/etcdserverpb.Lease/LeaseRevoke', { ID });
      assert.deepEqual(await renew(ID % 2 === 0 ? atLeader : client, [ID]), [0]);
    }
  });
});
