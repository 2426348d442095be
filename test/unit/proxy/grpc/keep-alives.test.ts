import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { KEEP_ALIVES_WAITING_MAX } from '../../../../src/member/api/lease.ts';
import {
  LeaseKeepAliveRequest,
  LeaseKeepAliveResponse,
  LeaseService,
  ResponseHeader,
} from '../../../../src/pb/index.ts';
import { ProxyBench } from '../../../support/proxy/proxy-bench.ts';
import type { FakeBidiCall } from '../../../support/server/fake-calls.ts';

const { LeaseGrant, LeaseKeepAlive } = LeaseService.methods;
const keepAlive = (ID: bigint): Uint8Array => LeaseKeepAliveRequest.encode({ ID });

async function grant(bench: ProxyBench, TTL = 60): Promise<bigint> {
  return (await bench.call(LeaseGrant, { TTL })).ID;
}

function takeResponses(call: FakeBidiCall): string[] {
  return call.take().map((bytes) => {
    const { ID, TTL } = LeaseKeepAliveResponse.decode(bytes);
    return `${ID}: ${TTL}`;
  });
}

const streamsOf = ({ upstream }: ProxyBench) => upstream.streamsOf(LeaseKeepAlive.path);

describe('proxy: keep-alives', () => {
  it('PROXY-I8 clients share one upstream stream, and keep-alives per lease coalesce', async () => {
    const bench = await ProxyBench.start();
    const [one, two] = [await grant(bench), await grant(bench)];
    const calls = [1, 2, 3].map(() => bench.open(LeaseKeepAlive.path));
    for (const call of calls) for (const ID of [one, two, one]) call.receive(keepAlive(ID));
    await bench.sim.until(() => calls.every((call) => call.sent.length === 3));
    assert.deepEqual(
      streamsOf(bench).map(({ messages }) => messages),
      [2],
    );
    for (const call of calls) {
      assert.deepEqual(
        takeResponses(call).sort(),
        [`${one}: 60`, `${one}: 60`, `${two}: 60`].sort(),
      );
    }
    for (const call of calls) call.halfClose();
    assert.ok(calls.every((call) => call.hasEnded));
    assert.equal(streamsOf(bench).length, 0);
  });

  it('PROXY-I5 each user has a separate upstream stream', async () => {
    const bench = await ProxyBench.start();
    for (const token of ['a.1', 'b.1']) {
      bench.open(LeaseKeepAlive.path, { token }).receive(keepAlive(1n));
    }
    assert.equal(streamsOf(bench).length, 2);
  });

  it('PROXY-I8 the member is lost with a keep-alive in flight -> retried once', async () => {
    const bench = await ProxyBench.start();
    const lease = await grant(bench);
    const call = bench.open(LeaseKeepAlive.path);
    call.receive(keepAlive(lease));
    await bench.sim.until(() => call.sent.length === 1);
    call.receive(keepAlive(lease));
    bench.upstream.lose();
    await bench.sim.until(() => call.sent.length === 2);
    call.receive(keepAlive(lease));
    bench.upstream.isDown = true;
    bench.upstream.lose();
    await bench.sim.until(() => call.isOver);
    assert.equal(call.failure?.code, 'Unavailable');
  });

  it('PROXY-I8 no response for a second -> a second stream, of which only one is kept', async () => {
    const bench = await ProxyBench.start();
    const lease = await grant(bench);
    const call = bench.open(LeaseKeepAlive.path);
    call.receive(keepAlive(lease));
    const [stuck] = streamsOf(bench);
    stuck?.pause();
    bench.upstream.isDown = true;
    await bench.sim.pass(3000);
    assert.deepEqual([call.isOver, call.sent.length], [false, 0]);
    bench.upstream.isDown = false;
    await bench.sim.until(() => call.sent.length > 0);
    stuck?.resume();
    await bench.sim.pass(3000);
    assert.deepEqual(takeResponses(call), [`${lease}: 60`]);
    assert.deepEqual(
      streamsOf(bench).map((one) => one === stuck),
      [false],
    );
  });

  for (const isPending of [true, false]) {
    for (const isAccepted of [true, false]) {
      it(`PROXY-I13 advised to move ${isPending ? 'during' : 'before'} a keep-alive, and the token is ${isAccepted ? 'valid' : 'unknown'} elsewhere -> ${isAccepted ? 'moves' : 'stays'}`, async () => {
        const bench = await ProxyBench.start();
        const lease = await grant(bench);
        const call = bench.open(LeaseKeepAlive.path, { token: 't' });
        call.receive(keepAlive(lease));
        await bench.sim.until(() => call.sent.length === 1);
        if (!isAccepted) bench.upstream.expiredTokens.add('t');
        const [frozen] = streamsOf(bench);
        frozen?.pause();
        if (!isPending) frozen?.avoid();
        call.receive(keepAlive(lease));
        if (isPending) frozen?.avoid();
        await bench.wait(500);
        assert.equal(call.sent.length, isAccepted ? 2 : 1);
        await bench.wait(2000);
        frozen?.resume();
        await bench.wait(10);
        assert.deepEqual(
          [call.isOver, call.sent.length, streamsOf(bench).map((one) => one === frozen)],
          [false, 2, [!isAccepted]],
        );
      });
    }
  }

  it('PROXY-I14 a member responds with an older revision -> the client gets the newest so far', async () => {
    const bench = await ProxyBench.start();
    const call = bench.open(LeaseKeepAlive.path);
    for (const revision of [7, 5, 8]) {
      call.receive(keepAlive(1n));
      const header = ResponseHeader.create({ revision });
      streamsOf(bench)[0]?.inject(LeaseKeepAliveResponse.encode({ header, ID: 1n, TTL: 60 }));
    }
    assert.deepEqual(
      call.take().map((bytes) => LeaseKeepAliveResponse.decode(bytes).header?.revision),
      [7, 7, 8],
    );
  });

  it('a call that is cancelled while it waits is forgotten, and the others get their response', async (t) => {
    const bench = await ProxyBench.start();
    const lease = await grant(bench);
    const [gone, staying] = [bench.open(LeaseKeepAlive.path), bench.open(LeaseKeepAlive.path)];
    const { mock } = t.mock.method(gone, 'send');
    for (const call of [gone, staying]) call.receive(keepAlive(lease));
    gone.cancel();
    await bench.sim.until(() => staying.sent.length > 0);
    assert.equal(mock.callCount(), 0);
  });

  it('KEEP_ALIVES_WAITING_MAX pending keep-alives -> the client stream is paused', async () => {
    const bench = await ProxyBench.start();
    const call = bench.open(LeaseKeepAlive.path);
    for (let n = 0; n < KEEP_ALIVES_WAITING_MAX + 5; n++) call.receive(keepAlive(1n));
    assert.equal(call.waiting, 5);
    await bench.sim.until(() => call.sent.length === KEEP_ALIVES_WAITING_MAX + 5);
  });
});
