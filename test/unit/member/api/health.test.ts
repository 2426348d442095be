import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import {
  HealthCheckRequest,
  HealthCheckResponse,
  HealthListRequest,
  ServingStatus,
} from '../../../../src/pb/index.ts';
import { SimMember } from '../../../sim/sim-member.ts';
import { answered } from '../../../support/server/requests.ts';

const HEALTH = '/grpc.health.v1.Health/';

async function started(): Promise<SimMember> {
  const sim = new SimMember(1);
  await sim.start();
  return sim;
}

describe('health service', () => {
  it('Check -> SERVING for the whole server, NotFound for a named service', async () => {
    const sim = await started();
    const check = (service: string) => sim.unary(`${HEALTH}Check`, HealthCheckRequest, { service });
    const { status } = await answered(sim, check(''), HealthCheckResponse);
    assert.equal(status, ServingStatus.SERVING);
    const unknown = { code: 'NotFound', message: 'unknown service' };
    assert.deepEqual(check('etcdserverpb.KV').failure, unknown);
  });

  it('List -> the same bytes as grpc-go, which also encodes the empty map key', async () => {
    const sim = await started();
    const { response } = sim.unary(`${HEALTH}List`, HealthListRequest, {});
    assert.equal(Buffer.from(response ?? []).toString('hex'), '0a060a0012020801');
  });

  it('Watch -> sends the status immediately, and keeps the stream open', async () => {
    const sim = await started();
    for (const [service, expected] of [
      ['', ServingStatus.SERVING],
      ['x', ServingStatus.SERVICE_UNKNOWN],
    ] as const) {
      const call = sim.serverStream(`${HEALTH}Watch`, HealthCheckRequest, { service });
      const statuses = call.take().map((bytes) => HealthCheckResponse.decode(bytes).status);
      assert.deepEqual([statuses, call.isOver], [[expected], false]);
    }
  });
});
