// run: with threads

/** The clients of the other members do not notice a leader's failure, and no write is repeated. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { CountingClients, versionOf } from '../../support/clients/counting-clients.ts';
import { encodeRequest, KV } from '../../support/clients/grpc-client.ts';
import { LiveCluster } from '../../support/live-cluster.ts';
import { liveSkipReason, type MemberProcess } from '../../support/processes.ts';
import { until } from '../../support/until.ts';

const FAULTS = {
  killed: { times: 50, begin: 'SIGKILL' },
  stopped: { times: 2, begin: 'SIGTERM' },
  paused: { times: 2, begin: 'SIGSTOP' },
} as const;

describe('failover', () => {
  for (const [name, { times, begin }] of Object.entries(FAULTS)) {
    it(`NODE-I34: leader ${name} ${times} times -> no failures or duplicate puts`, async (t) => {
      const cluster = await LiveCluster.start(3);
      t.after(() => cluster.dispose());
      const load = new CountingClients();
      for (let round = 0; round < times; round++) {
        const leader = await cluster.leader();
        const others = cluster.members.filter((member) => member !== leader);
        await load.during(
          others.map((member) => cluster.client(member)),
          async () => {
            leader.signal(begin);
            await cluster.leader(others);
          },
        );
        if (begin === 'SIGSTOP') leader.signal('SIGCONT');
        else await leader.exited.then(() => leader.restart());
      }
      for (const member of cluster.members) await load.checkVersions(cluster.client(member));
    });
  }

  it('NODE-I34: a lost write whose call was cancelled -> is not proposed again', async (t) => {
    const cluster = await LiveCluster.start(3, { flags: ['--election-timeout=3000'] });
    t.after(() => cluster.dispose());
    const leader = await cluster.leader();
    const follower = cluster.members.find((member) => member !== leader) as MemberProcess;
    const client = cluster.client(follower);
    const [kept, cancelled] = [Buffer.from('kept'), Buffer.from('cancelled')];
    const path = '/etcdserverpb.KV/Put';
    const same = (bytes: Buffer) => bytes;
    leader.signal('SIGSTOP');
    const doomed = client.makeUnaryRequest(
      path,
      same,
      same,
      encodeRequest(path, { key: cancelled }),
      () => undefined,
    );
    const put = KV.put(client, kept, kept);
    await until('both are forwarded', async () => {
      const metrics = await (await fetch(`http://${follower.endpoint}/metrics`)).text();
      return /^etcd_server_proposals_pending 2$/m.test(metrics);
    });
    doomed.cancel();
    await cluster.status(follower);
    await leader.kill();
    await put;
    assert.deepEqual([await versionOf(client, kept), await versionOf(client, cancelled)], [1, 0]);
  });

  it('NODE-I34: leadership moves to an etcd member -> each put is applied once', {
    skip: liveSkipReason('etcd'),
  }, async (t) => {
    const cluster = await LiveCluster.start(3, { kind: ['etcd-ts', 'etcd-ts', 'etcd'] });
    t.after(() => cluster.dispose());
    const [leader, follower, etcd] = cluster.members as [
      MemberProcess,
      MemberProcess,
      MemberProcess,
    ];
    await cluster.moveLeader(leader);
    const load = new CountingClients();
    await load.during([cluster.client(follower)], () => cluster.moveLeader(etcd));
    await load.checkVersions(cluster.client(etcd));
  });
});
