import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { latin1 } from '../../../../src/base/bytes.ts';
import { utf8Bytes } from '../../../../src/base/utf8.ts';
import {
  KeyValue,
  KVService,
  LeaseService,
  PutRequest,
  RequestOp,
} from '../../../../src/pb/index.ts';
import { CLAIM_TTL_S } from '../../../../src/proxy/grpc/leasing/claims.ts';
import { CLAIMS_MAX } from '../../../../src/proxy/grpc/leasing/owned-keys.ts';
import { MemberUpstream } from '../../../support/proxy/member-upstream.ts';
import { ProxyBench } from '../../../support/proxy/proxy-bench.ts';

const { Range, Put, DeleteRange, Txn } = KVService.methods;

const putOp = (key: string, fields: Partial<PutRequest>) =>
  RequestOp.create({ requestPut: PutRequest.create({ key: utf8Bytes(key), ...fields }) });

/** A leasing proxy with a connection of its own. */
function leasing(bench: ProxyBench, namespace: string) {
  const link = new MemberUpstream(bench.sim);
  const proxy = bench.another({ leasingPrefix: 'own/', namespace }, link);
  proxy.start();
  return {
    link,
    proxy,
    put: (key: string, value: string, fields: Partial<PutRequest> = {}) =>
      bench.call(Put, { key: utf8Bytes(key), value: utf8Bytes(value), ...fields }, {}, proxy),
    get: async (key: string, headers = {}) => {
      const { kvs } = await bench.call(Range, { key: utf8Bytes(key) }, headers, proxy);
      return kvs.map((kv) => latin1(KeyValue.decode(kv).value)).join();
    },
    partition: () => {
      link.isDown = true;
      link.lose();
    },
  };
}

async function twoProxies(namespace = '') {
  const bench = await ProxyBench.start({ namespace });
  const [one, two] = [leasing(bench, namespace), leasing(bench, namespace)];
  await bench.sim.pass(100);
  const claims = async () => {
    const range = { key: utf8Bytes('own/'), rangeEnd: utf8Bytes('own0') };
    return (await bench.call(Range, range)).kvs.map((kv) => KeyValue.decode(kv));
  };
  const claimed = async () => (await claims()).map(({ key }) => latin1(key));
  return { bench, one, two, claims, claimed };
}

describe('proxy: leased keys', () => {
  for (const namespace of ['', 'shop/']) {
    it(`PROXY-I10 a leased key is served from the cache until any proxy writes it, in namespace "${namespace}"`, async () => {
      const { bench, one, two, claimed } = await twoProxies(namespace);
      let value = '';
      for (const writer of [two, one, two]) {
        assert.equal(await one.get('a'), value);
        assert.equal(await two.get('a'), value);
        assert.deepEqual(await claimed(), ['own/a']);
        const calls = one.link.calls.length;
        assert.equal(await one.get('a'), value);
        assert.equal(one.link.calls.length, calls);
        value += 'x';
        await writer.put('a', value);
        assert.deepEqual([await one.get('a'), await two.get('a')], [value, value]);
        await bench.sim.pass(3000);
      }
    });
  }

  it('PROXY-I10 a partitioned owner serves reads and writers wait until lease expiry', async () => {
    const { bench, one, two } = await twoProxies();
    await one.put('a', '1');
    await one.get('a');
    await bench.sim.pass(2 * CLAIM_TTL_S * 1000);
    one.partition();
    await bench.sim.pass(35_000);
    assert.equal(await one.get('a'), '1');
    await two.put('a', '2');
    await assert.rejects(one.get('a'), /Unavailable/);
    one.link.isDown = false;
    await bench.sim.pass(5000);
    assert.equal(await one.get('a'), '2');
  });

  it('a serializable read of a leased key does not wait for a member', async () => {
    const { bench, one } = await twoProxies();
    await one.put('a', '1');
    await one.get('a');
    const calls = one.link.calls.length;
    const { count } = await bench.call(
      Range,
      { key: utf8Bytes('a'), serializable: true },
      {},
      one.proxy,
    );
    assert.deepEqual([count, one.link.calls.length], [1, calls]);
  });

  it('a range delete or a txn of 127 puts revokes only the claims on its keys', async () => {
    const { bench, one, two, claimed } = await twoProxies();
    for (const key of ['k1', 'k1x', 'x', 'y']) await one.put(key, 'old');
    for (const key of ['k1', 'k1x', 'x', 'y']) await one.get(key);
    const rest = { key: utf8Bytes('x'), rangeEnd: Uint8Array.of(0) };
    assert.equal((await bench.call(DeleteRange, rest, {}, two.proxy)).deleted, 2);
    const value = utf8Bytes('new');
    const success = Array.from({ length: 127 }, (_, at) => putOp(`k${at}`, { value }));
    assert.equal((await bench.call(Txn, { success }, {}, two.proxy)).responses.length, 127);
    assert.deepEqual(await claimed(), ['own/k1x']);
    assert.deepEqual([await one.get('k1'), await one.get('y')], ['new', '']);
  });

  it("write responses and errors match the cluster's", async () => {
    const { one } = await twoProxies();
    await one.put('a', '1');
    const { header, prevKv } = await one.put('a', '2', { prevKv: true });
    assert.equal(header?.revision, 3);
    assert.equal(KeyValue.decode(prevKv ?? new Uint8Array(0)).version, 1);
    await assert.rejects(one.put('', '1'), /key is not provided/);
    await assert.rejects(one.get(''), /key is not provided/);
    await assert.rejects(one.put('a', '1', { lease: 7n }), /requested lease not found/);
  });

  it('PROXY-I5 never claims keys with a lease, claim keys, or keys read with a token', async () => {
    const { bench, one, claimed } = await twoProxies();
    const { ID } = await bench.call(LeaseService.methods.LeaseGrant, { TTL: 100 });
    await one.put('a', '1', { lease: ID });
    assert.equal(await one.get('a'), '1');
    await one.get('own/a');
    await one.get('b', { token: 'of somebody' });
    assert.deepEqual(await claimed(), []);
  });

  it('a proxy releases its claims when it stops', async () => {
    const { bench, one, claimed } = await twoProxies();
    await one.get('a');
    await bench.sim.settled(one.proxy.stop());
    assert.deepEqual(await claimed(), []);
  });

  it('CLAIMS_MAX keys are claimed -> others are read without a claim', async () => {
    const { bench, one, claims } = await twoProxies();
    await one.get('0');
    const lease = (await claims())[0]?.lease ?? 0n;
    for (let first = 0; first < CLAIMS_MAX; first += 100) {
      const success = Array.from({ length: 100 }, (_, at) => putOp(`own/${first + at}`, { lease }));
      await bench.call(Txn, { success });
    }
    await one.put('more', '1');
    await bench.sim.pass(1000);
    assert.equal(await one.get('more'), '1');
    assert.equal((await claims()).length, CLAIMS_MAX);
  });
});
