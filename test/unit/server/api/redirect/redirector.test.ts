/** What the clients of a sick member see, in a simulated cluster. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { defined } from '../../../../../src/base/assert.ts';
import { utf8Bytes } from '../../../../../src/base/utf8.ts';
import {
  CompactionRequest,
  HealthCheckResponse,
  LeaseKeepAliveRequest,
  LeaseTimeToLiveRequest,
  LockRequest,
  MemberListRequest,
  type MessageCodec,
  PutRequest,
  RangeRequest,
  ServingStatus,
  WatchCreateRequest,
  WatchRequest,
  WatchResponse,
} from '../../../../../src/pb/index.ts';
import { SimCluster } from '../../../../sim/cluster/sim-cluster.ts';
import type { SimMachine } from '../../../../sim/cluster/sim-machine.ts';
import { SeededRandom } from '../../../../sim/seeded-random.ts';
import { OPTIONS_DEFAULT } from '../../../../sim/sim-member.ts';
import { FakeBidiCall, FakeUnaryCall } from '../../../../support/server/fake-calls.ts';

const GO = { 'client-api-version': '3.7' };
const REDIRECTED = { code: 'Unavailable', message: 'there is no connection available' };
const key = utf8Bytes('k');

function unary<T>(
  at: SimMachine,
  path: string,
  [codec, fields]: [MessageCodec<T>, Partial<T>],
  headers: Record<string, string> = GO,
) {
  const method = at.process.services.get(path);
  assert.ok(method?.kind === 'unary');
  const call = new FakeUnaryCall(headers);
  method.handler(call, codec.encode(codec.create(fields)));
  return call;
}

function stream(
  at: SimMachine,
  path: string,
  request: Uint8Array,
  headers: Record<string, string> = GO,
) {
  const method = defined(at.process.services.get(path), path);
  const call = new FakeBidiCall(headers);
  if (method.kind === 'server-stream') method.handler(call, request);
  if (method.kind === 'bidi') method.handler(call);
  if (method.kind === 'bidi') call.receive(request);
  return call;
}

const put = (at: SimMachine, value: string, headers?: Record<string, string>) =>
  unary(at, '/etcdserverpb.KV/Put', [PutRequest, { key, value: utf8Bytes(value) }], headers);
const get = (at: SimMachine, serializable = false) =>
  unary(at, '/etcdserverpb.KV/Range', [RangeRequest, { key, serializable }]);
const watchRequest = (fields: Partial<WatchCreateRequest>) =>
  WatchRequest.encode(
    WatchRequest.create({ createRequest: WatchCreateRequest.create({ key, ...fields }) }),
  );
const watch = (at: SimMachine, fields = {}, headers?: Record<string, string>) =>
  stream(at, '/etcdserverpb.Watch/Watch', watchRequest(fields), headers);
const healthOf = ({ sent }: FakeBidiCall) =>
  sent.map((bytes) => HealthCheckResponse.decode(bytes).status);
const causeOf = ({ process }: SimMachine) => process.member.redirection.cause;

async function start(options = {}, { founders = 3, threads = 0 } = {}) {
  const sim = new SimCluster(
    new SeededRandom(1),
    { founders, threads, members: { ...OPTIONS_DEFAULT, ...options } },
    { events: { applied: () => {}, snapshotSaved: () => {}, ended: () => {} } },
  );
  sim.found(() => ({ rate: 1, wallOffsetMs: 0 }));
  await sim.run(() => sim.machines.every(({ isPublished }) => isPublished), 20_000, 'a cluster');
  const leader = defined(sim.leaders[0], 'a member leads');
  const [sick, other] = sim.machines.filter((machine) => machine !== leader) as [
    SimMachine,
    SimMachine,
  ];
  const write = async (value: string): Promise<void> => {
    const call = put(leader, value);
    await sim.run(() => call.response !== undefined, 5000, 'a put');
  };
  await write('first');
  await sim.pass(1000);
  const link = (a: SimMachine, b: SimMachine, isCut: boolean): void => {
    for (const [from, to] of [
      [a.host, b.host],
      [b.host, a.host],
    ] as const) {
      if (isCut) sim.network.cut(from, to, 'silent');
      else sim.network.heal(from, to);
    }
  };
  const isolate = (machine: SimMachine, isCut = true): void => {
    for (const peer of sim.machines) if (peer !== machine) link(machine, peer, isCut);
  };
  const redirects = (machine: SimMachine) =>
    sim.run(() => causeOf(machine) !== undefined, 1200, 'redirection');
  return { sim, leader, sick, other, write, link, isolate, redirects };
}

describe('redirection: a member that is cut off', () => {
  for (const threads of [0, 1]) {
    it(`API-I23: rejects the calls that have not left it, and no other (${threads} threads)`, async () => {
      const { sim, leader, sick, isolate, redirects } = await start({}, { threads });
      for (const warmUp of [get(sick)]) await sim.run(() => warmUp.isOver, 1000, 'a get');
      isolate(sick);
      const [forwarded, read] = [put(sick, 'forwarded'), get(sick)];
      await sim.pass(550);
      const [queued, foreign] = [put(sick, 'queued'), put(sick, 'foreign', {})];
      await redirects(sick);
      const late = put(sick, 'late');
      await sim.pass(500);
      assert.deepEqual(
        [read, queued, late].map(({ failure }) => failure),
        Array(3).fill(REDIRECTED),
      );
      assert.deepEqual([forwarded.isOver, foreign.isOver], [false, false]);

      const revision = leader.process.member.store.currentRevision;
      isolate(sick, false);
      await sim.run(() => foreign.response !== undefined && forwarded.isOver, 10_000, 'the heal');
      const applied = 1 + Number(forwarded.response !== undefined);
      assert.equal(leader.process.member.store.currentRevision, revision + applied);
      assert.notDeepEqual(forwarded.failure, REDIRECTED);
      assert.equal(causeOf(sick), undefined);
    });
  }

  it('the leader is heard again before it can be reached -> a held write stays until it can', async () => {
    const { sim, leader, sick, isolate } = await start();
    isolate(sick);
    await sim.run(() => sick.process.member.raft.leader === 0n, 3000, 'the leader is lost');
    const held = put(sick, 'held', {});
    sim.network.heal(leader.host, sick.host);
    await sim.run(() => sick.process.member.raft.leader !== 0n, 1000, 'a heartbeat');
    await sim.pass(500);
    isolate(sick, false);
    await sim.run(() => held.response !== undefined, 2000, 'the put');
  });

  it('API-I23: a step of a Lock call is never redirected, since earlier steps may have had an effect', async () => {
    const { sim, sick, isolate, redirects } = await start();
    isolate(sick);
    await redirects(sick);
    const lock = unary(sick, '/v3lockpb.Lock/Lock', [LockRequest, { name: key }]);
    await sim.pass(1000);
    assert.equal(lock.isOver, false);
  });

  it('API-I24: still serves local reads, and a write whose client keeps coming back', async () => {
    const { sim, sick, isolate, redirects } = await start();
    isolate(sick);
    await redirects(sick);
    assert.ok(get(sick, true).response);
    assert.ok(unary(sick, '/etcdserverpb.Cluster/MemberList', [MemberListRequest, {}]).response);
    let [call, attempts] = [put(sick, 'v'), 1];
    sick.host.time.after(5000, () => isolate(sick, false));
    sick.host.time.every(25, () => {
      if (call.failure?.message === REDIRECTED.message)
        [call, attempts] = [put(sick, 'v'), attempts + 1];
    });
    await sim.pass(7000);
    assert.ok(call.response !== undefined && attempts < 30, String(attempts));
  });

  it("ends the Go client's watch and keep-alive streams and its TTL queries, but no other client's", async () => {
    const { sim, sick, isolate, redirects } = await start();
    const keepAlive = (headers?: Record<string, string>) =>
      stream(
        sick,
        '/etcdserverpb.Lease/LeaseKeepAlive',
        LeaseKeepAliveRequest.encode({ ID: 7n }),
        headers,
      );
    const moved = [watch(sick), watch(sick), keepAlive()];
    const kept = [watch(sick, {}, {}), keepAlive({})];
    await sim.pass(100);
    isolate(sick);
    const ttl = unary(sick, '/etcdserverpb.Lease/LeaseTimeToLive', [
      LeaseTimeToLiveRequest,
      { ID: 7n },
    ]);
    await redirects(sick);
    await sim.pass(400);
    assert.deepEqual(
      [...moved, ttl].map(({ failure }) => failure),
      Array(4).fill(REDIRECTED),
    );
    assert.ok(kept.every(({ isOver }) => !isOver));
  });

  it('API-I25: a progress notification goes only to watchers that need it to resume correctly', async () => {
    const { sim, leader, sick, write, isolate, redirects } = await start();
    const idle = { key: utf8Bytes('idle') };
    const watches = { compacted: watch(sick, idle), active: watch(sick) };
    for (const value of 'abc') await write(value);
    const revision = leader.process.member.store.currentRevision;
    unary(leader, '/etcdserverpb.KV/Compact', [CompactionRequest, { revision: revision - 1 }]);
    await sim.pass(500);
    const all = {
      ...watches,
      recent: watch(sick, idle),
      repeating: watch(sick),
      asked: watch(sick, { ...idle, progressNotify: true }),
      future: watch(sick, { startRevision: revision + 9, progressNotify: true }),
    };
    for (const call of Object.values(all)) call.sent.length = 0;
    isolate(sick);
    await redirects(sick);
    await sim.run(() => Object.values(all).every(({ isOver }) => isOver), 1000, 'the streams end');
    const notified = Object.entries(all).flatMap(([name, { sent }]) =>
      sent.map((bytes) => `${name} ${WatchResponse.decode(bytes).header?.revision}`),
    );
    assert.deepEqual(
      notified,
      ['compacted', 'repeating', 'asked'].map((name) => `${name} ${revision}`),
    );
  });

  it('NODE-I40: gRPC health is NOT_SERVING only while a peer confirms that it serves', async () => {
    const { sim, leader, sick, other, link, redirects } = await start();
    const health = stream(sick, '/grpc.health.v1.Health/Watch', new Uint8Array());
    link(sick, leader, true);
    await redirects(sick);
    assert.deepEqual(causeOf(sick), { trouble: 'cut-off', verdict: 'confirmed' });
    assert.match(sick.process.member.conditions.redirect ?? '', /cut off/);
    link(sick, other, true);
    await sim.run(() => causeOf(sick)?.verdict === 'isolated', 3000, 'isolation');
    await sim.pass(10_000);
    const { SERVING, NOT_SERVING } = ServingStatus;
    assert.deepEqual(
      [healthOf(health), causeOf(sick)?.verdict],
      [[SERVING, NOT_SERVING, SERVING], 'isolated'],
    );
  });

  it('NODE-I40: two of five members are cut off together -> both redirect', async () => {
    const { sim, sick, other, link, redirects } = await start({}, { founders: 5 });
    for (const peer of sim.machines.filter((machine) => machine !== sick && machine !== other))
      for (const machine of [sick, other]) link(machine, peer, true);
    await redirects(sick);
    await redirects(other);
  });

  it('RedirectClients=false -> calls wait', async () => {
    const { sim, sick, isolate } = await start({ redirectClients: false });
    isolate(sick);
    await sim.pass(2000);
    const call = get(sick);
    await sim.pass(2000);
    assert.deepEqual([call.isOver, causeOf(sick)], [false, undefined]);
  });
});

describe('redirection: a member that cannot apply', () => {
  it('NODE-I40: redirects calls, but keeps renewing leases', async () => {
    const { sim, sick, write, redirects } = await start({ backendBatchLimit: 5 });
    sick.hangBackend(true);
    const { raft } = sick.process.member;
    while (raft.committedIndex < raft.appliedIndex + 3) await write('v');
    await redirects(sick);
    const renewal = stream(
      sick,
      '/etcdserverpb.Lease/LeaseKeepAlive',
      LeaseKeepAliveRequest.encode({ ID: 7n }),
    );
    assert.deepEqual(get(sick).failure, REDIRECTED);
    await sim.pass(500);
    assert.deepEqual(
      [renewal.sent.length, renewal.isOver, causeOf(sick)?.verdict],
      [1, false, 'confirmed'],
    );
    sick.hangBackend(false);
    await sim.run(() => causeOf(sick) === undefined, 1000, 'the recovery');
  });
});

describe('redirection: when the other members are no better', () => {
  type Setting = Awaited<ReturnType<typeof start>>;
  const FAULTS: Record<string, (on: Setting) => void> = {
    'the leader is paused': ({ leader }) => leader.host.time.pause(),
    'the leader is killed': ({ leader }) => leader.crash('kill'),
    'the leader is paused, and the other follower killed': ({ leader, other }) => {
      leader.host.time.pause();
      other.crash('kill');
    },
    'all backends hang': ({ sim }) => sim.machines.forEach((machine) => machine.hangBackend(true)),
    'all WALs hang': ({ sim }) => sim.machines.forEach((machine) => machine.hangDisk(true)),
  };
  for (const [name, inject] of Object.entries(FAULTS)) {
    it(`NODE-I40: ${name} -> a follower holds its calls`, async () => {
      const on = await start({ backendBatchLimit: 5 });
      inject(on);
      for (let tick = 0; tick < 60; tick++) {
        put(on.sick, `v${tick}`);
        await on.sim.pass(100);
      }
      assert.equal(on.sick.process.member.redirection.redirectedCalls, 0);
    });
  }
});
