/** The clients of the other members do not notice a leader's failure, and no write is repeated. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { Metadata } from '@grpc/grpc-js';
import { call, encodeRequest, type Fields, type GrpcClient, KV } from '../support/grpc-client.ts';
import { renew } from '../support/lease/live-leases.ts';
import { LiveCluster } from '../support/live-cluster.ts';
import { liveSkipReason, type MemberProcess } from '../support/processes.ts';
import { until } from '../support/until.ts';

const REQUIRE_LEADER = new Metadata({ waitForReady: true });
REQUIRE_LEADER.set('hasleader', 'true');

const ask = (client: GrpcClient, path: string, request: Fields) =>
  call(client, path, request, REQUIRE_LEADER);

async function versionOf(client: GrpcClient, key: Buffer): Promise<number> {
  const { kvs = [] } = await ask(client, '/etcdserverpb.KV/Range', { key });
  return Number((kvs as Fields[])[0]?.['version'] ?? 0);
}

/** Clients that never retry, and count the acknowledged puts of each key. */
class CountingClients {
  readonly #puts = new Map<string, number>();

  /** Works through `clients` before, during and after `fault`. Rejects if any request fails. */
  async during(clients: GrpcClient[], fault: () => Promise<unknown>): Promise<void> {
    const steps = clients.flatMap((client, at) => [
      ...[0, 1, 2, 3].map((writer) => () => this.#put(client, `key-${at}-${writer}`)),
      () => this.#read(client, `key-${at}-0`),
      () => this.#lock(client, at + 1),
    ]);
    await Promise.all(steps.map((step) => step()));
    const done = new AbortController();
    const loops = steps.map(async (step) => {
      while (!done.signal.aborted) await step().then(() => sleep(2));
    });
    await Promise.all([
      ...loops,
      sleep(20)
        .then(fault)
        .finally(() => done.abort()),
    ]);
  }

  async checkVersions(client: GrpcClient): Promise<void> {
    assert.ok(this.#puts.size > 0);
    for (const [key, puts] of this.#puts)
      assert.equal(await versionOf(client, Buffer.from(key)), puts, key);
  }

  async #put(client: GrpcClient, key: string): Promise<void> {
    await ask(client, '/etcdserverpb.KV/Put', { key: Buffer.from(key) });
    this.#puts.set(key, (this.#puts.get(key) ?? 0) + 1);
  }

  async #read(client: GrpcClient, key: string): Promise<void> {
    const acknowledged = this.#puts.get(key) ?? 0;
    assert.ok((await versionOf(client, Buffer.from(key))) >= acknowledged, 'a stale read');
  }

  async #lock(client: GrpcClient, ID: number): Promise<void> {
    await ask(client, '/etcdserverpb.Lease/LeaseGrant', { ID, TTL: 60 });
    await ask(client, '/v3lockpb.Lock/Lock', { name: Buffer.from('lock'), lease: ID });
    assert.deepEqual(await renew(client, [ID]), [60]);
    await ask(client, '/etcdserverpb.Lease/LeaseRevoke', { ID });
  }
}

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
