import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { utf8Bytes } from '../../../../src/base/utf8.ts';
import { ProxyBench, type WatchClient } from '../../../support/proxy/proxy-bench.ts';
import { written } from '../../../support/server/requests.ts';

async function startWatchers(bench: ProxyBench, count: number, key = 'a'): Promise<WatchClient[]> {
  const clients = Array.from({ length: count }, () => bench.watcher());
  for (const client of clients) await client.watch(key);
  return clients;
}

describe('proxy: watches', () => {
  it('PROXY-I1 watchers of one key -> one watcher upstream, and all get its events', async () => {
    const bench = await ProxyBench.start();
    const clients = await startWatchers(bench, 50);
    assert.equal(bench.upstreamWatchers, 1);
    const revision = await written(bench.sim, 'a', '1');
    for (const client of clients) {
      await client.until(({ events }) => events.length > 0);
      assert.deepEqual(client.events(), [`a@${revision}`]);
    }
    assert.equal(bench.proxy.watches.sharedWatchers, 49);
    assert.equal(bench.proxy.watches.sharedEvents, 49);
  });

  it('cancelling the last client watcher closes the upstream watcher', async () => {
    const bench = await ProxyBench.start();
    const [first, second] = await startWatchers(bench, 2);
    first?.call.cancel();
    assert.equal(bench.upstreamWatchers, 1);
    second?.request({ cancelRequest: { watchId: 0n } });
    const response = await second?.until(({ canceled }) => canceled);
    assert.equal(response?.cancelReason, '');
    assert.equal(bench.upstreamWatchers, 0);
  });

  it('a watcher from an old revision catches up separately, then is coalesced', async () => {
    const bench = await ProxyBench.start();
    const first = await written(bench.sim, 'a', '1');
    await written(bench.sim, 'b', '1');
    const second = await written(bench.sim, 'a', '2');
    const [now] = await startWatchers(bench, 1);
    const late = bench.watcher();
    await late.watch('a', { startRevision: first });
    await late.until(({ events }) => events.length > 0);
    await bench.sim.pass(1000);
    assert.equal(bench.upstreamWatchers, 1, 'without any further event');
    const third = await written(bench.sim, 'a', '3');
    await late.until(({ events }) => events.length > 0);
    assert.deepEqual(late.events(), [`a@${first}`, `a@${second}`, `a@${third}`]);
    await now?.until(({ events }) => events.length > 0);
    assert.deepEqual(now?.events(), [`a@${third}`]);
  });

  it('a future start revision -> no earlier events', async () => {
    const bench = await ProxyBench.start();
    await startWatchers(bench, 1);
    const later = bench.watcher();
    const { header } = await later.watch('a', { startRevision: 4 });
    assert.equal(header?.revision, 1);
    for (const value of ['1', '2', '3', '4']) await written(bench.sim, 'a', value);
    await bench.sim.pass(100);
    later.read();
    assert.deepEqual(later.events(), ['a@4', 'a@5']);
    assert.equal(bench.upstreamWatchers, 1);
  });

  it('PROXY-I4 watches resume without a gap after the member is lost', async () => {
    const bench = await ProxyBench.start();
    const [client] = await startWatchers(bench, 1);
    await written(bench.sim, 'a', '1');
    await client?.until(({ events }) => events.length > 0);
    bench.upstream.isDown = true;
    bench.upstream.lose();
    await bench.sim.pass(2000);
    await written(bench.sim, 'a', '2');
    bench.upstream.isDown = false;
    await written(bench.sim, 'a', '3');
    await bench.sim.pass(2000);
    client?.read();
    assert.deepEqual(client?.events(), ['a@2', 'a@3', 'a@4']);
  });

  it('invalid create requests get the same cancel reasons as from a member', async () => {
    const bench = await ProxyBench.start();
    const client = bench.watcher();
    const reasonOf = async (key: string, fields: object): Promise<string> => {
      const { created, canceled, watchId, cancelReason } = await client.watch(key, fields);
      assert.deepEqual([created, canceled, watchId], [true, true, -1n]);
      return cancelReason;
    };
    assert.equal(
      await reasonOf('a', { startRevision: -1 }),
      'etcdserver: mvcc: required revision has been compacted',
    );
    assert.equal(await reasonOf('b', { rangeEnd: utf8Bytes('a') }), 'mvcc: watcher range is empty');
    await client.watch('a', { watchId: 7n });
    assert.equal(
      await reasonOf('a', { watchId: 7n }),
      'mvcc: duplicate watch ID provided on the WatchStream',
    );
  });
});
