import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { METHODS } from '../../../../src/member/api/methods.ts';
import { SERVICES } from '../../../../src/pb/index.ts';
import { SimMember } from '../../../sim/sim-member.ts';

describe('service table', () => {
  it('API-I8: every etcd method has a handler of the right kind: unary, stream or bidi', async () => {
    const sim = new SimMember(1);
    await sim.start();
    const expected = new Map<string, string>();
    for (const { path, ...method } of SERVICES.flatMap(({ methods }) => Object.values(methods))) {
      const responseKind = method.responseStream ? 'server-stream' : 'unary';
      expected.set(path, method.requestStream ? 'bidi' : responseKind);
    }
    assert.deepEqual(new Map([...sim.services].map(([path, { kind }]) => [path, kind])), expected);
    await sim.stop();
  });

  it('API-I8: every service has its rows in the table of methods, and no HTTP route is used twice', () => {
    const paths = SERVICES.flatMap(({ methods }) => Object.values(methods).map(({ path }) => path));
    assert.deepEqual(METHODS.map(({ path }) => path).sort(), paths.sort());
    const routes = METHODS.flatMap(({ http }) => http);
    assert.equal(new Set(routes).size, routes.length);
  });
});
