import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { latin1 } from '../../../../src/base/bytes.ts';
import { utf8Bytes } from '../../../../src/base/utf8.ts';
import {
  Compare,
  CompareTarget,
  ElectionService,
  KeyValue,
  KVService,
  LeaderRequest,
  LeaderResponse,
  LeaseService,
  LockService,
  RequestOp,
} from '../../../../src/pb/index.ts';
import { KeySpace } from '../../../../src/proxy/grpc/key-space.ts';
import { ProxyBench } from '../../../support/proxy/proxy-bench.ts';
import { written } from '../../../support/server/requests.ts';

const { Range, Put, DeleteRange, Txn } = KVService.methods;
const bytes = utf8Bytes;
const ALL = { key: Uint8Array.of(0), rangeEnd: Uint8Array.of(0) };

const keysOf = (kvs: readonly Uint8Array[]): string[] =>
  kvs.map((kv) => latin1(KeyValue.decode(kv).key));

/** Starts a proxy with namespace `n/`. The member has keys before and after that prefix. */
async function startProxy(): Promise<ProxyBench> {
  const bench = await ProxyBench.start({ namespace: 'n/' });
  for (const key of ['a', 'n', 'n/', 'n0', 'z']) await written(bench.sim, key, 'outside');
  return bench;
}

/** The keys that the member has. */
async function membersKeys(bench: ProxyBench): Promise<string[]> {
  const { kvs } = await bench.call(Range, ALL, {}, bench.another({}));
  return keysOf(kvs);
}

describe('proxy: namespace', () => {
  it('PROXY-I7 puts, ranges and deletes stay inside the namespace', async () => {
    const bench = await startProxy();
    await bench.call(Put, { key: bytes('a'), value: bytes('1') });
    await bench.call(Put, { key: bytes('b'), value: bytes('1') });
    assert.deepEqual(await membersKeys(bench), ['a', 'n', 'n/', 'n/a', 'n/b', 'n0', 'z']);
    const all = await bench.call(Range, { ...ALL, key: Uint8Array.of(1) });
    assert.deepEqual(keysOf(all.kvs), ['a', 'b']);
    const some = await bench.call(Range, { key: bytes('a'), rangeEnd: bytes('b') });
    assert.deepEqual(keysOf(some.kvs), ['a']);
    const { prevKv } = await bench.call(Put, { key: bytes('a'), prevKv: true });
    assert.deepEqual(keysOf(prevKv === undefined ? [] : [prevKv]), ['a']);
    const deleted = await bench.call(DeleteRange, {
      key: bytes('a'),
      rangeEnd: ALL.rangeEnd,
      prevKv: true,
    });
    assert.deepEqual(keysOf(deleted.prevKvs), ['a', 'b']);
    assert.deepEqual(await membersKeys(bench), ['a', 'n', 'n/', 'n0', 'z']);
    await assert.rejects(bench.call(Put, {}), /InvalidArgument .*key is not provided/);
  });

  it('PROXY-I7 txn comparisons, operations and responses are namespaced, also nested', async () => {
    const bench = await startProxy();
    const put = RequestOp.create({
      requestPut: Put.request.create({ key: bytes('a'), value: bytes('1') }),
    });
    const get = RequestOp.create({ requestRange: Range.request.create(ALL) });
    const isNew = Compare.create({ key: bytes('a'), target: CompareTarget.VERSION, version: 0 });
    const inner = { compare: [], success: [put, get], failure: [] };
    const txn = { compare: [isNew], success: [RequestOp.create({ requestTxn: inner })] };
    const { succeeded, responses } = await bench.call(Txn, txn);
    assert.equal(succeeded, true, 'the key outside is not compared');
    const [, read] = responses[0]?.responseTxn?.responses ?? [];
    assert.deepEqual(keysOf(read?.responseRange?.kvs ?? []), ['a']);
    assert.equal((await bench.call(Txn, txn)).succeeded, false);
  });

  it('PROXY-I7 a watch sees only keys in the namespace, without the prefix', async () => {
    const bench = await startProxy();
    const client = bench.watcher();
    await client.watch('', { rangeEnd: ALL.rangeEnd });
    await written(bench.sim, 'n0', 'outside');
    const { header } = await bench.call(Put, { key: bytes('a') });
    await client.until(({ events }) => events.length > 0);
    assert.deepEqual(client.events(), [`a@${header?.revision}`]);
  });

  it('PROXY-I7 LeaseTimeToLive lists only keys in the namespace', async () => {
    const bench = await startProxy();
    const { ID } = await bench.call(LeaseService.methods.LeaseGrant, { TTL: 60 });
    await bench.call(Put, { key: bytes('a'), lease: ID });
    await bench.call(Put, { key: bytes('z'), lease: ID }, {}, bench.another({}));
    const response = await bench.call(LeaseService.methods.LeaseTimeToLive, { ID, keys: true });
    assert.deepEqual(response.keys.map(latin1), ['a']);
  });

  it('PROXY-I7 lock and election names are namespaced', async () => {
    const bench = await startProxy();
    const { ID: lease } = await bench.call(LeaseService.methods.LeaseGrant, { TTL: 60 });
    const { Lock, Unlock } = LockService.methods;
    const { key } = await bench.call(Lock, { name: bytes('lock'), lease });
    assert.equal(latin1(key), `lock/${lease.toString(16)}`);
    assert.ok((await membersKeys(bench)).includes(`n/${latin1(key)}`));
    await bench.call(Unlock, { key });
    assert.ok(!(await membersKeys(bench)).includes(`n/${latin1(key)}`));
    const { Campaign, Proclaim, Leader, Observe, Resign } = ElectionService.methods;
    const name = bytes('vote');
    const { leader } = await bench.call(Campaign, { name, lease, value: bytes('me') });
    assert.equal(latin1(leader?.name ?? name), 'vote');
    await bench.call(Proclaim, { leader, value: bytes('still me') });
    const { kv } = await bench.call(Leader, { name });
    assert.equal(latin1(kv?.key ?? name), latin1(leader?.key ?? name));
    const observe = bench.proxy.table.get(Observe.path);
    assert.ok(observe?.kind === 'server-stream');
    const observer = bench.open('/etcdserverpb.Watch/Watch');
    observe.handler(observer, LeaderRequest.encode({ name }));
    await bench.sim.until(() => observer.sent.length > 0);
    const observed = LeaderResponse.decode(observer.sent[0] ?? name).kv;
    assert.equal(latin1(observed?.value ?? name), 'still me');
    await bench.call(Resign, { leader });
    await assert.rejects(bench.call(Leader, { name }), /no leader/);
  });

  it('a malformed request gets the same error as from a member', async () => {
    const bench = await startProxy();
    const method = bench.proxy.table.get(LockService.methods.Unlock.path);
    assert.ok(method?.kind === 'unary');
    await assert.rejects(
      bench.call(
        {
          ...LockService.methods.Unlock,
          request: { ...Put.request, encode: () => Uint8Array.of(0xff) },
        },
        {},
      ),
      /Internal grpc: error unmarshalling request: unexpected EOF/,
    );
  });
});

describe('KeySpace', () => {
  it('the range end of a prefix increments its last byte', () => {
    const endOf = (prefix: string): string => latin1(new KeySpace(prefix).everything.rangeEnd);
    assert.equal(endOf('ab'), 'ac');
    assert.equal(new KeySpace('').everything.rangeEnd.length, 1);
    assert.equal(endOf('é'), '\u00c3\u00aa');
  });
});
