import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { MEMORY_PLAN_DEFAULT } from '../../../../../src/member/config/memory-plan.ts';
import { RANGES_MAX } from '../../../../../src/mvcc/range/range-budget.ts';
import { PutRequest, RangeRequest } from '../../../../../src/pb/index.ts';
import {
  causeOf,
  get,
  key,
  REDIRECTED,
  start,
  unary,
} from '../../../../support/server/sick-member.ts';

describe('redirection: a member whose reads hang', () => {
  const shares = { ...MEMORY_PLAN_DEFAULT.shares, valueCache: 1024, writeBuffer: 1024 };

  /** The key's value is too long for the cache, and has left the write buffer. */
  async function startCold() {
    const on = await start({ memory: { ...MEMORY_PLAN_DEFAULT, shares } });
    await on.write('v'.repeat(5000));
    await on.sim.pass(1000);
    return on;
  }

  it('API-I27: waiting and new reads are redirected, and the operator sees a stall', async () => {
    const { sim, sick, other } = await startCold();
    sick.process.readMs = Infinity;
    const waiting = [get(sick), get(sick, true)];
    await sim.pass(1300);
    for (const call of [...waiting, get(sick), get(sick, true)])
      assert.deepEqual(call.failure, REDIRECTED);
    await sim.pass(2500);
    assert.equal(sick.process.member.health.disk.stall?.stage, 'read');
    assert.equal(other.process.member.health.spareVoters, 0);
    sick.process.readMs = 0;
    await sim.run(() => causeOf(sick) === undefined, 1000, 'the end of redirection');
  });

  it('API-I24: a serializable read that keeps coming back waits, as on etcd', async () => {
    const { sim, sick } = await startCold();
    sick.process.readMs = Infinity;
    let call = get(sick, true);
    await sim.pass(1300);
    for (let attempts = 0; call.isOver; attempts++) {
      assert.ok(attempts < 12);
      call = get(sick, true);
      await sim.pass(25);
    }
    await sim.pass(3000);
    sick.process.readMs = 0;
    await sim.run(() => call.response !== undefined, 100, 'the response');
  });

  it('API-I27: too many reads wait -> a further one is redirected, if the disk hangs and its client can move', async () => {
    const { sim, sick } = await startCold();
    const tooMany = { code: 'Unknown', message: 'etcdserver: too many requests' };
    const getOfOtherClient = () =>
      unary(sick, '/etcdserverpb.KV/Range', [RangeRequest, { key, serializable: true }], {});
    sick.process.readMs = Infinity;
    for (let reads = 0; reads < RANGES_MAX; reads++) getOfOtherClient();
    assert.deepEqual(get(sick, true).failure, tooMany);
    await sim.pass(1300);
    assert.deepEqual(get(sick, true).failure, REDIRECTED);
    assert.deepEqual(getOfOtherClient().failure, tooMany);
  });

  it('a snapshot arrives while an entry waits for a value -> no read blocks', async () => {
    const { sim, sick, write, isolate } = await startCold();
    const { backend, member } = sick.process;
    sick.process.readMs = Infinity;
    unary(sick, '/etcdserverpb.KV/Put', [PutRequest, { key, ignoreValue: true }]);
    await sim.pass(50);
    isolate(sick);
    for (let puts = 0; puts < 70; puts++) await write('v');
    isolate(sick, false);
    await sim.run(() => member.meters.isInstalling, 5000, 'a snapshot');
    await sim.pass(1000);
    sick.process.readMs = 0;
    await sim.run(() => !member.meters.isInstalling, 1000, 'the new state');
    assert.equal(backend.blockingReads, 0);
  });

  it('API-I27: a read that is only slow is served', async () => {
    const { sim, sick } = await startCold();
    sick.process.readMs = 800;
    const call = get(sick);
    await sim.run(() => call.response !== undefined, 1000, 'the response');
  });

  it('NODE-I33: a leader that waits for a previous value hands over, and responds later', async () => {
    const { sim, leader } = await startCold();
    leader.process.readMs = Infinity;
    const call = unary(leader, '/etcdserverpb.KV/Put', [PutRequest, { key, prevKv: true }]);
    await sim.run(() => sim.leaders.some((one) => one !== leader), 1600, 'a transfer');
    assert.equal(call.isOver, false);
    leader.process.readMs = 0;
    await sim.run(() => call.response !== undefined, 100, 'the response');
    assert.equal(leader.process.backend.blockingReads, 0);
  });
});
