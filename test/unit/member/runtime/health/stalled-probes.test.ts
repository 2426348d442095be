/** The HTTP probes of a sole member whose WAL or apply makes no progress. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { memberHealth } from '../../../../../src/server/http/health.ts';
import { monitoringHandler } from '../../../../../src/server/http/monitoring-routes.ts';
import { SimMember } from '../../../../sim/sim-member.ts';
import { RecordingLogger } from '../../../../support/fakes/recording-logger.ts';
import { put } from '../../../../support/server/requests.ts';
import { ServedHttp } from '../../../../support/server/served-http.ts';

const PATHS = ['/livez', '/health?serializable=true', '/readyz', '/health'];

/** The status of each of {@link PATHS}. Simulated time passes only while a request is served. */
async function probe(sim: SimMember): Promise<(number | undefined)[]> {
  const health = memberHealth(sim.member, new RecordingLogger());
  const handler = monitoringHandler({ health, metrics: { text: () => Promise.resolve('') } });
  let stepping = Promise.resolve();
  const served = await ServedHttp.open((request, response) => {
    handler(request, response);
    stepping = sim.until(() => response.writableEnded);
  });
  try {
    const statuses = [];
    for (const path of PATHS) {
      statuses.push((await served.ask(path)).status);
      await stepping;
    }
    return statuses;
  } finally {
    served.close();
  }
}

describe('the probes of a stalled member', () => {
  for (const stage of ['WAL', 'apply'] as const) {
    it(`${stage} -> live, but neither ready nor healthy from a request timeout until it recovers`, async () => {
      const sim = new SimMember(1, { backendBatchLimit: 5 });
      await sim.start();
      sim.log.isStalled = stage === 'WAL';
      sim.holdsCommits = stage === 'apply';
      for (let count = 0; count < 20; count++) put(sim, 'k', 'v');
      await sim.until(() => sim.member.health.disk.stall?.stage === stage);
      if (stage === 'WAL') assert.deepEqual(await probe(sim), [200, 200, 200, 200]);
      await sim.until(() => (sim.member.health.disk.stall?.durationMs ?? 0) >= 7000);
      assert.deepEqual(await probe(sim), [200, 200, 503, 503]);

      sim.log.isStalled = false;
      sim.holdsCommits = false;
      await sim.until(() => sim.member.health.disk.stall === undefined);
      assert.deepEqual(await probe(sim), [200, 200, 200, 200]);
    });
  }
});
