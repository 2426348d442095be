import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { latin1 } from '../../../../src/base/bytes.ts';
import { utf8Bytes } from '../../../../src/base/utf8.ts';
import { ClusterService, KeyValue, KVService } from '../../../../src/pb/index.ts';
import type { Proxy } from '../../../../src/proxy/grpc/proxy.ts';
import { ProxyBench } from '../../../support/proxy/proxy-bench.ts';

const resolver = { prefix: 'proxies', ttlS: 5 };

async function members(bench: ProxyBench, proxy: Proxy = bench.proxy): Promise<string[]> {
  const response = await bench.call(ClusterService.methods.MemberList, {}, {}, proxy);
  return response.members.map(({ name, clientURLs }) => `${name} ${clientURLs.join()}`);
}

describe('proxy: MemberList', () => {
  it("lists the proxy if it advertises an address, else the cluster's members", async () => {
    const bench = await ProxyBench.start();
    assert.deepEqual(await members(bench), ['default http://localhost:2379']);
    const proxy = bench.another({ address: '127.0.0.1:23790' });
    assert.deepEqual(await members(bench, proxy), ['here 127.0.0.1:23790']);
  });

  it('PROXY-I9 with a resolver prefix, lists every registered proxy until it stops', async () => {
    const bench = await ProxyBench.start();
    const [one, two, three] = ['a:1', 'b:1', 'c:1'].map((address) =>
      bench.another({ resolver, address, hostName: `host-${address}` }),
    ) as [Proxy, Proxy, Proxy];
    assert.deepEqual(await members(bench, one), ['host-a:1 a:1']);
    for (const proxy of [one, two, three]) proxy.start();
    await bench.sim.pass(100);
    const all = ['host-a:1 a:1', 'host-b:1 b:1', 'host-c:1 c:1'];
    for (const proxy of [one, two, three]) assert.deepEqual(await members(bench, proxy), all);
    await bench.sim.settled(two.stop());
    await bench.sim.pass(100);
    assert.deepEqual(await members(bench, one), [all[0], all[2]]);
    await bench.sim.pass(3 * resolver.ttlS * 1000);
    assert.deepEqual(await members(bench, one), [all[0], all[2]], 'leases are kept alive');
  });

  it("the registration uses the format of etcd's client library", async () => {
    const bench = await ProxyBench.start();
    const proxy = bench.another({ resolver, address: 'a:1' });
    proxy.start();
    await bench.sim.pass(100);
    const { kvs } = await bench.call(KVService.methods.Range, { key: utf8Bytes('proxies/a:1') });
    const { value } = KeyValue.decode(kvs[0] ?? new Uint8Array(0));
    assert.equal(latin1(value), '{"Op":0,"Addr":"a:1","Metadata":"{\\"name\\":\\"here\\"}"}');
  });

  it('PROXY-I9 registers again after an outage longer than the lease TTL', async () => {
    const bench = await ProxyBench.start();
    const proxy = bench.another({ resolver, address: 'a:1' });
    const other = bench.another({ resolver, address: 'b:1' });
    proxy.start();
    other.start();
    await bench.sim.pass(100);
    bench.upstream.isDown = true;
    bench.upstream.lose();
    await bench.sim.pass(20_000);
    bench.upstream.isDown = false;
    await bench.sim.pass(3000);
    assert.deepEqual(await members(bench, proxy), ['here a:1', 'here b:1']);
    assert.deepEqual(await members(bench, other), ['here a:1', 'here b:1']);
  });

  it('malformed registrations are ignored', async () => {
    const bench = await ProxyBench.start();
    const proxy = bench.another({ resolver, address: 'a:1' });
    proxy.start();
    await bench.sim.pass(100);
    for (const [key, value] of [
      ['x', 'no JSON'],
      ['y', '[]'],
      ['z', '{"Addr":"z:1"}'],
    ] as const) {
      await bench.call(KVService.methods.Put, {
        key: utf8Bytes(`proxies/${key}`),
        value: utf8Bytes(value),
      });
    }
    await bench.sim.pass(100);
    assert.deepEqual(await members(bench, proxy), ['here a:1']);
  });
});
