import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, it } from 'node:test';
import {
  CONDITION_NAMES,
  CONDITIONS,
} from '../../../../../src/member/runtime/health/conditions.ts';
import { StatusResponse } from '../../../../../src/pb/index.ts';
import { memberHealth } from '../../../../../src/server/http/health.ts';
import { monitoringHandler } from '../../../../../src/server/http/monitoring-routes.ts';
import { SimMember } from '../../../../sim/sim-member.ts';
import { RecordingLogger } from '../../../../support/fakes/recording-logger.ts';
import { ROOT } from '../../../../support/project.ts';
import { FakeUnaryCall } from '../../../../support/server/fake-calls.ts';
import { ServedHttp } from '../../../../support/server/served-http.ts';

const MANUAL = join(ROOT, 'docs/monitoring.md');

/** The cells of the manual's row for a condition, after its name and meaning. */
function documented(name: string): string[] {
  const row = readFileSync(MANUAL, 'utf8')
    .split('\n')
    .find((line) => line.startsWith(`| \`${name}\` `));
  return (
    row
      ?.split('|')
      .slice(3, -1)
      .map((cell) => cell.trim()) ?? []
  );
}

describe('health conditions', () => {
  for (const name of CONDITION_NAMES) {
    it(`HEALTH-I4: ${name} shows where the manual says`, async (t) => {
      const sim = new SimMember(1);
      await sim.start();
      const health = {
        ...memberHealth(sim.member, new RecordingLogger()),
        conditions: { [name]: 'its text' },
      };
      health.read = (_, done) => done(undefined);
      const served = await ServedHttp.open(
        monitoringHandler({ health, metrics: { text: () => Promise.resolve('') } }),
      );
      t.after(() => served.close());
      const fails = async (path: string) => (await served.ask(path)).status === 503;
      sim.member.conditions[name] = 'its text';
      const status = new FakeUnaryCall();
      const method = sim.services.get('/etcdserverpb.Maintenance/Status');
      if (method?.kind === 'unary') method.handler(status, new Uint8Array());
      const { errors } = StatusResponse.decode(status.response ?? new Uint8Array());
      const withQuorum = (await fails('/readyz')) ? 'fails¹' : '';
      assert.equal(await fails('/livez'), false);
      assert.deepEqual(documented(name), [
        (await fails('/readyz?exclude=linearizable_read')) ? 'fails' : withQuorum,
        (await fails('/health')) ? 'fails' : 'reason',
        CONDITIONS[name].grpc ? 'fails²' : '',
        errors.includes('its text') ? 'error' : '',
        { bad: 'error', warn: 'warning' }[CONDITIONS[name].console],
        `\`${CONDITIONS[name].log}\``,
      ]);
    });
  }
});
