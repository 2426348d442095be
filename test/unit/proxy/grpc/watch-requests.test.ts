import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { utf8Bytes } from '../../../../src/base/utf8.ts';
import { RpcError } from '../../../../src/grpc/index.ts';
import { KVService, RangeResponse, ResponseHeader } from '../../../../src/pb/index.ts';
import { ProxyBench } from '../../../support/proxy/proxy-bench.ts';
import { written } from '../../../support/server/requests.ts';

const PROGRESS = { progressRequest: {} };

describe('proxy: watch requests', () => {
  it('a compacted start revision -> cancelled with the compact revision', async () => {
    const bench = await ProxyBench.start();
    for (const value of ['1', '2', '3']) await written(bench.sim, 'a', value);
    await bench.call(KVService.methods.Compact, { revision: 3 });
    const client = bench.watcher();
    await client.watch('a', { startRevision: 2 });
    const response = await client.until(({ canceled }) => canceled);
    assert.equal(response.compactRevision, 3);
    assert.equal(response.watchId, 0n);
    assert.equal(bench.upstreamWatchers, 0);
  });

  for (const hasLeader of [true, false]) {
    it(`no start revision -> takes that of a member ${hasLeader ? 'with a leader' : 'without a leader, if none has one'}`, async (t) => {
      const bench = await ProxyBench.start();
      const current = await written(bench.sim, 'a', '1');
      const stale = current - 1;
      const call = bench.upstream.call.bind(bench.upstream);
      const withCutOffMember: typeof call = async (path, request, options) => {
        if (options.metadata?.['hasleader'] === undefined) {
          const header = ResponseHeader.create({ revision: stale });
          return RangeResponse.encode(RangeResponse.create({ header }));
        }
        if (hasLeader) return call(path, request, options);
        throw new RpcError('Unavailable', 'etcdserver: no leader');
      };
      t.mock.method(bench.upstream, 'call', withCutOffMember);
      const { header } = await bench.watcher().watch('a');
      assert.equal(header?.revision, hasLeader ? current : stale);
    });
  }

  it('PROXY-I6 progress is reported once all watchers of the stream have caught up', async () => {
    const bench = await ProxyBench.start();
    const client = bench.watcher();
    await client.watch('a');
    await client.watch('b');
    await written(bench.sim, 'c', '1');
    const revision = await written(bench.sim, 'a', '1');
    client.request(PROGRESS);
    const response = await client.until(({ watchId }) => watchId === -1n);
    assert.ok((response.header?.revision ?? 0) >= revision);
    assert.deepEqual(client.events(), [`a@${revision}`]);
  });

  it('progress is reported without any write, although another client watches a future revision', async () => {
    const bench = await ProxyBench.start();
    const [client, early] = [bench.watcher(), bench.watcher()];
    await early.watch('b', { startRevision: 3 });
    await client.watch('a');
    client.request(PROGRESS);
    assert.equal((await client.until(({ watchId }) => watchId === -1n)).header?.revision, 1);
    for (const value of ['1', '2']) await written(bench.sim, 'b', value);
    await early.until(({ events }) => events.length > 0);
    assert.deepEqual(early.events(), ['b@3']);
  });

  it('a progress request without watchers -> no response, as on a member', async () => {
    const bench = await ProxyBench.start();
    const client = bench.watcher();
    client.request(PROGRESS);
    await bench.sim.pass(1000);
    client.read();
    assert.deepEqual(client.responses, []);
  });

  it('watches with different filters or prev_kv use separate upstream watchers', async () => {
    const bench = await ProxyBench.start();
    const client = bench.watcher();
    await client.watch('a', { filters: [0] });
    await client.watch('a', { prevKv: true });
    const put = await written(bench.sim, 'a', '1');
    await bench.call(KVService.methods.DeleteRange, { key: utf8Bytes('a') });
    await bench.sim.pass(100);
    client.read();
    assert.deepEqual(client.events(0n), [`a@${put + 1}`]);
    assert.deepEqual(client.events(1n), [`a@${put}`, `a@${put + 1}`]);
    assert.equal(bench.upstreamWatchers, 2);
  });

  it('a malformed request fails the stream and cancels its watchers', async () => {
    const bench = await ProxyBench.start();
    const client = bench.watcher();
    await client.watch('a');
    client.call.receive(Uint8Array.of(0xff));
    assert.equal(client.call.failure?.code, 'Internal');
    assert.equal(bench.upstreamWatchers, 0);
  });
});
