import assert from 'node:assert/strict';
import { it } from 'node:test';
import { utf8Bytes } from '../../../../../src/base/utf8.ts';
import { CampaignRequest, LeaseGrantRequest, LockRequest } from '../../../../../src/pb/index.ts';
import { SimMember } from '../../../../sim/sim-member.ts';
import { usedOf, useRules } from '../../../../support/server/sim-limits.ts';

const name = utf8Bytes('/a/name');
const CONTENDERS = {
  lock: (sim: SimMember, lease = 0n) =>
    sim.unary('/v3lockpb.Lock/Lock', LockRequest, { name, lease }),
  campaign: (sim: SimMember, lease = 0n) =>
    sim.unary(
      '/v3electionpb.Election/Campaign',
      CampaignRequest,
      CampaignRequest.create({ name, lease }),
    ),
};

for (const [kind, contend] of Object.entries(CONTENDERS)) {
  const withHolder = async (...rules: string[]) => {
    const sim = new SimMember(1);
    await sim.start();
    await useRules(sim.limits, ...rules);
    const holder = contend(sim);
    await sim.until(() => holder.isOver);
    return sim;
  };

  it(`a ${kind} that a quota rejects -> the lease that was granted for it is revoked`, async () => {
    const sim = await withHolder('max-leases: 2', 'prefix: /a/, max-keys: 1');
    for (let retry = 0; retry < 3; retry++) {
      const call = contend(sim);
      await sim.until(() => call.isOver);
      assert.match(call.failure?.message ?? '', /prefix quota reached/);
    }
    assert.equal(usedOf(sim.limits)['max-leases'], 1);
  });

  it(`a ${kind} that max-watchers keeps from waiting -> leaves the queue, and keeps its own lease`, async () => {
    const sim = await withHolder('max-watchers: 1');
    contend(sim);
    await sim.pass(100);
    sim.unary('/etcdserverpb.Lease/LeaseGrant', LeaseGrantRequest, { ID: 7n, TTL: 600 });
    await sim.until(() => sim.member.lessor.exists(7n));
    const call = contend(sim, 7n);
    await sim.until(() => call.isOver);
    assert.equal(sim.member.store.has(utf8Bytes('/a/name/7')), false);
    assert.ok(sim.member.lessor.exists(7n));
    assert.equal(call.failure?.code, 'ResourceExhausted');
    assert.match(call.failure.message, /^etcdserver: limit exceeded: .* allows 1 watchers/);
  });
}
