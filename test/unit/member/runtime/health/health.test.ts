/** What the members of a simulated cluster know about each other. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { defined } from '../../../../../src/base/assert.ts';
import { RpcError } from '../../../../../src/grpc/index.ts';
import { activeConditions } from '../../../../../src/member/runtime/health/conditions.ts';
import { requestReport } from '../../../../../src/member/runtime/health/peer-report.ts';
import { AlarmRequest, PutRequest } from '../../../../../src/pb/index.ts';
import { SimCluster } from '../../../../sim/cluster/sim-cluster.ts';
import type { SimMachine } from '../../../../sim/cluster/sim-machine.ts';
import { SeededRandom } from '../../../../sim/seeded-random.ts';
import { OPTIONS_DEFAULT } from '../../../../sim/sim-member.ts';
import { FakeUnaryCall } from '../../../../support/server/fake-calls.ts';

async function start(founders = 3) {
  const sim = new SimCluster(
    new SeededRandom(1),
    { founders, members: OPTIONS_DEFAULT },
    { events: { applied: () => {}, snapshotSaved: () => {}, ended: () => {} } },
  );
  sim.found(() => ({ rate: 1, wallOffsetMs: 0 }));
  await sim.run(() => sim.machines.every(({ isPublished }) => isPublished), 20_000, 'a cluster');
  await sim.pass(1500);
  const leader = defined(sim.leaders[0], 'a member leads');
  const [sick, other] = sim.machines.filter((one) => one !== leader) as [SimMachine, SimMachine];
  const spare = (...machines: SimMachine[]) =>
    machines.map(({ process }) => process.member.health.spareVoters);
  const write = async (ms: number): Promise<void> => {
    for (let passedMs = 0; passedMs < ms; passedMs += 500) {
      other.process.member.propose('put', PutRequest.create({ key: Uint8Array.of(1) }), () => {});
      await sim.pass(500);
    }
  };
  return { sim, leader, sick, other, spare, write };
}

type Setting = Awaited<ReturnType<typeof start>>;

function listAlarms({ process }: SimMachine): FakeUnaryCall {
  const method = process.services.get('/etcdserverpb.Maintenance/Alarm');
  assert.ok(method?.kind === 'unary');
  const call = new FakeUnaryCall();
  method.handler(call, AlarmRequest.encode(AlarmRequest.create({})));
  return call;
}

/** Makes a member respond only to the peer requests `rpcs`; etcd responds to none. */
function serveOnly({ host }: SimMachine, rpcs: readonly string[]): void {
  const services = defined(host.services, 'it serves its peers');
  const respond: typeof services.respond = (rpc, text) =>
    rpcs.includes(rpc) ? services.respond(rpc, text) : undefined;
  host.services = { ...services, respond };
}

describe('a member that resumes after a long pause (HEALTH-I5)', () => {
  function put({ process }: SimMachine): { outcome?: string } {
    const write: { outcome?: string } = {};
    process.member.propose('put', PutRequest.create({ key: Uint8Array.of(1) }), ({ error }) => {
      write.outcome = error?.message ?? 'applied';
    });
    return write;
  }

  for (const pauseMs of [3500, 6000]) {
    it(`holds a write for less than a heartbeat interval, after ${pauseMs} ms`, async () => {
      const { sim, sick } = await start();
      sick.host.time.pause();
      await sim.pass(pauseMs);
      sick.host.time.resume();
      const write = put(sick);
      await sim.pass(OPTIONS_DEFAULT.heartbeatIntervalMs / 2);
      assert.equal(write.outcome, 'applied');
    });
  }

  it('holds writes until a request from after the pause has a response', async () => {
    const { sim, sick, leader } = await start();
    const { raft, health } = sick.process.member;
    const earlier = raft.ping();
    sick.host.time.pause();
    await sim.pass(3500);
    leader.host.time.pause();
    sick.host.time.resume();
    const write = put(sick);
    await sim.pass(OPTIONS_DEFAULT.heartbeatIntervalMs + 10);
    health.self.noteReadIndex(earlier, 1);
    await sim.pass(1);
    assert.notEqual(sick.process.member.writes.queuedBytes, 0);
    leader.host.time.resume();
    await sim.pass(50);
    assert.equal(write.outcome, 'applied');
  });
});

describe('the voters that a cluster can lose', () => {
  const FAULTS: Record<string, (on: Setting, isOn: boolean) => void> = {
    'a WAL hangs': ({ sick }, isOn) => sick.hangDisk(isOn),
    'a backend hangs': ({ sick }, isOn) => sick.hangBackend(isOn),
    "the leader's WAL hangs": ({ leader }, isOn) => leader.hangDisk(isOn),
    'a member is paused': ({ sick: { host } }, isOn) =>
      isOn ? host.time.pause() : host.time.resume(),
    'a member cannot send to the leader': ({ sim, sick, leader }, isOn) =>
      isOn
        ? sim.network.cut(sick.host, leader.host, 'silent')
        : sim.network.heal(sick.host, leader.host),
  };
  for (const [name, set] of Object.entries(FAULTS)) {
    for (const size of [3, 5]) {
      it(`HEALTH-I2: ${name} -> one less of ${size}, until it recovers`, async () => {
        const on = await start(size);
        const { leader, other, spare, write } = on;
        const healthy = size >> 1;
        await write(2000);
        assert.deepEqual(spare(leader, other), [healthy, healthy]);
        set(on, true);
        await write(4500);
        assert.deepEqual(spare(leader, other), [healthy - 1, healthy - 1]);
        set(on, false);
        await write(6000);
        assert.deepEqual(spare(...on.sim.machines), Array(size).fill(healthy));
      });
    }
  }

  it('HEALTH-I2: 0 for a sole member, and negative without a quorum', async () => {
    const sole = await start(1);
    assert.deepEqual(sole.spare(sole.leader), [0]);
    const { sim, leader, sick, other, spare } = await start();
    for (const machine of [leader, sick]) machine.crash('kill');
    await sim.pass(2000);
    assert.ok((spare(other)[0] ?? 0) < 0);
  });

  it('HEALTH-I2: a hung disk of etcd-ts shows everywhere, and of etcd at the leader', async () => {
    for (const [rpcs, expected] of [
      [['health'], [0, 0]],
      [[], [0, 1]],
    ] as const) {
      const { leader, sick, other, spare, write } = await start();
      serveOnly(sick, rpcs);
      await write(2000);
      assert.deepEqual(spare(leader, other), [1, 1]);
      sick.hangDisk(true);
      await write(3500);
      assert.deepEqual(spare(leader, other), expected);
    }
  });
});

describe('the readiness of a stalled member', () => {
  const isReady = ({ process }: SimMachine): boolean =>
    activeConditions(process.member.conditions, ({ readyz }) => readyz !== 'passes').length === 0;

  for (const role of ['sick', 'leader'] as const) {
    it(`only the disk of the ${role} member hangs -> unready within 1.5 s`, async () => {
      const on = await start();
      on[role].hangDisk(true);
      await on.write(1500);
      assert.deepEqual([on[role], on.other].map(isReady), [false, true]);
    });
  }

  it('only its disk hangs, beside members of etcd -> unready within 1.5 s', async () => {
    const { leader, sick, other, write } = await start();
    for (const machine of [leader, other]) serveOnly(machine, []);
    sick.hangDisk(true);
    await write(1500);
    assert.equal(isReady(sick), false);
  });

  it('all disks hang -> all report the stall, and are ready until a request timeout', async () => {
    const { sim, write } = await start();
    for (const machine of sim.machines) machine.hangDisk(true);
    await write(500);
    await sim.stepUntil(() => !sim.machines.every(isReady), 6000);
    assert.ok(sim.machines.every(isReady));
    assert.ok(sim.machines.every(({ member }) => member?.conditions.stall !== undefined));
    await sim.run(() => !sim.machines.some(isReady), 1000, 'no ready member');
  });
});

describe('the list of alarms, which etcdctl endpoint health requests', () => {
  it('HEALTH-I3: fails at a member whose WAL hangs, even in an idle cluster', async () => {
    const { sim, sick, other } = await start();
    sick.hangDisk(true);
    const calls = [listAlarms(sick), listAlarms(other)];
    await sim.run(() => calls.every(({ isOver }) => isOver), 8000, 'the responses');
    assert.deepEqual(
      calls.map(({ failure }) => failure?.message),
      ['etcdserver: request timed out', undefined],
    );
  });

  it('HEALTH-I3: waits out a stall, as on etcd', async () => {
    const { sim, sick, write } = await start();
    sick.hangBackend(true);
    await write(3000);
    const call = listAlarms(sick);
    await sim.pass(3000);
    assert.equal(call.isOver, false);
    sick.hangBackend(false);
    await sim.run(() => call.response !== undefined, 500, 'the response');
  });
});

describe('the report of a peer', () => {
  const PEER = { id: 2n, name: '', peerURLs: [], clientURLs: [], isLearner: false };

  it('the condition `state` -> infinite durations', async () => {
    const { sim, leader, sick } = await start();
    sick.process.member.health.stateCondition.set('differs');
    await sim.pass(1500);
    const { report } = defined(
      leader.process.member.health.peers.get(sick.process.member.raft.id),
      'a peer',
    );
    assert.deepEqual([report.waitMs, report.syncMs], [Infinity, Infinity]);
  });

  it('its pings take long, as between regions -> it counts until half an election timeout', async (t) => {
    const { sim, leader, sick, spare } = await start();
    let silenceMs = 400;
    t.mock.getter(sick.process.member.health.self, 'silenceMs', () => silenceMs);
    await sim.pass(2500);
    assert.deepEqual(spare(leader), [1]);
    silenceMs = 500;
    await sim.pass(2500);
    assert.deepEqual(spare(leader), [0]);
  });

  it('etcd has none, but is reachable; any other failure rejects', async () => {
    const failing = (code: RpcError['code']) => () => Promise.reject(new RpcError(code, ''));
    assert.deepEqual(await requestReport(failing('Unimplemented'), PEER), {});
    await assert.rejects(requestReport(failing('Unavailable'), PEER));
  });
});
