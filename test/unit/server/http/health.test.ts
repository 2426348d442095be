import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { memberHealth } from '../../../../src/server/http/health.ts';
import { SimMember } from '../../../sim/sim-member.ts';
import { RecordingLogger } from '../../../support/fakes/recording-logger.ts';

describe('health of a member', () => {
  it('probe reads succeed on a running member, and fail once it has stopped', async () => {
    const sim = new SimMember(1);
    await sim.start();
    const { member } = sim;
    const health = memberHealth(member, new RecordingLogger());
    assert.deepEqual([health.hasLeader, health.isLearner, health.alarms], [true, false, []]);
    const readBoth = async (): Promise<(string | undefined)[]> => {
      const found: (string | undefined)[] = [];
      health.read(false, (failure) => found.push(failure));
      health.read(true, (failure) => found.push(failure));
      while (found.length < 2) await sim.scheduler.step();
      return found;
    };
    assert.deepEqual(await readBoth(), [undefined, undefined]);
    await sim.stop();
    const stopped = 'etcdserver: server stopped';
    assert.deepEqual(await readBoth(), [stopped, stopped]);
  });
});
