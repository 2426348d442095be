import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { latin1 } from '../../../../src/base/bytes.ts';
import { utf8Bytes } from '../../../../src/base/utf8.ts';
import {
  KVService,
  LeaseService,
  LockRequest,
  LockService,
  RangeRequest,
  RangeStreamResponse,
  SERVICES,
} from '../../../../src/pb/index.ts';
import { ProxyBench } from '../../../support/proxy/proxy-bench.ts';
import { FakeBidiCall, FakeUnaryCall } from '../../../support/server/fake-calls.ts';
import { written } from '../../../support/server/requests.ts';

const { Lock, Unlock } = LockService.methods;
const name = utf8Bytes('lock');

describe('proxy: forwarded calls', () => {
  it('every method of etcd’s services is served', async () => {
    const { proxy } = await ProxyBench.start();
    const paths = SERVICES.filter(({ typeName }) => !typeName.startsWith('grpc.')).flatMap(
      ({ methods }) => Object.values(methods).map(({ path }) => path),
    );
    assert.deepEqual(
      paths.filter((path) => !proxy.table.has(path)),
      [],
    );
  });

  it('errors keep their code and text', async () => {
    const bench = await ProxyBench.start();
    await assert.rejects(
      bench.call(LeaseService.methods.LeaseRevoke, { ID: 5n }),
      /NotFound etcdserver: requested lease not found/,
    );
  });

  it('cancelling a pending Lock call also cancels it upstream', async () => {
    const bench = await ProxyBench.start();
    const grant = async (): Promise<bigint> =>
      (await bench.call(LeaseService.methods.LeaseGrant, { TTL: 60 })).ID;
    const [first, second, third] = [await grant(), await grant(), await grant()];
    const { key } = await bench.call(Lock, { name, lease: first });
    const method = bench.proxy.table.get(Lock.path);
    assert.ok(method?.kind === 'unary');
    const waiting = new FakeUnaryCall();
    method.handler(waiting, LockRequest.encode({ name, lease: second }));
    await bench.sim.pass(100);
    assert.equal(waiting.isOver, false);
    waiting.cancel();
    await bench.sim.pass(100);
    await bench.call(Unlock, { key });
    const next = await bench.call(Lock, { name, lease: third });
    assert.equal(latin1(next.key), `lock/${third.toString(16)}`);
  });

  it('a response stream propagates client backpressure to the member', async () => {
    const bench = await ProxyBench.start();
    const value = 'x'.repeat(1_000_000);
    for (let n = 0; n < 12; n++) await written(bench.sim, `a${n}`, value);
    const { path } = KVService.methods.RangeStream;
    const method = bench.proxy.table.get(path);
    assert.ok(method?.kind === 'server-stream');
    const call = new FakeBidiCall();
    call.sendMax = 1;
    const all = RangeRequest.create({ key: utf8Bytes('a'), rangeEnd: utf8Bytes('b') });
    method.handler(call, RangeRequest.encode(all));
    await bench.sim.until(() => call.sent.length > 0);
    await bench.sim.pass(100);
    assert.equal(call.sent.length, 1);
    assert.equal(bench.upstream.streamsOf(path)[0]?.isPaused, true);
    const rows: Uint8Array[] = [];
    await bench.sim.until(() => {
      for (const bytes of call.take()) {
        rows.push(...(RangeStreamResponse.decode(bytes).rangeResponse?.kvs ?? []));
      }
      return call.isOver;
    });
    assert.equal(rows.length, 12);
    assert.equal(call.failure, undefined);
  });
});
