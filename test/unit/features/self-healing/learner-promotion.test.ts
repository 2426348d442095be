import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { checkLearnerState } from '../../../../src/features/self-healing/learner-promotion.ts';
import { RpcError } from '../../../../src/grpc/index.ts';
import { reconfigure } from '../../../../src/member/runtime/tasks/async-calls.ts';
import { SimMember } from '../../../sim/sim-member.ts';
import { REPORT } from '../../../support/server/member-reports.ts';

describe('checkLearnerState', () => {
  it('HEAL-I10: rejects a learner under repair or unreachable; accepts an etcd one', async () => {
    const sim = new SimMember(1);
    await sim.start();
    const { member } = sim;
    const { reconfiguration } = member;
    const learner = reconfiguration.newMember(['http://10.0.0.2:2380'], true);
    await sim.settled(reconfigure((done) => reconfiguration.add(learner, done)));
    const check = (callPeer: () => Promise<string>) =>
      checkLearnerState(learner.id, { member, callPeer });
    const report = (isTrusted: boolean) => () =>
      Promise.resolve(JSON.stringify({ ...REPORT, id: learner.id.toString(16), isTrusted }));
    const fail = (code: RpcError['code']) => () => Promise.reject(new RpcError(code, 'no'));
    assert.equal(await check(report(true)), undefined);
    assert.equal(await check(fail('Unimplemented')), undefined);
    assert.equal((await check(fail('Unavailable')))?.code, 'SERVER_LEARNER_NOT_READY');
    reconfiguration.checkLearner = () => check(report(false));
    const promoting = reconfigure((done) => reconfiguration.promote(learner.id, done));
    await assert.rejects(sim.settled(promoting), /has not compared its KV hash yet/);
  });
});
