import assert from 'node:assert/strict';
import { describe, it, type TestContext } from 'node:test';
import { Bucket } from '../../../../src/base/ports/backend.ts';
import { utf8Bytes } from '../../../../src/base/utf8.ts';
import { revisionKey } from '../../../../src/mvcc/backend/revision-key.ts';
import {
  CompactionRequest,
  CompactionResponse,
  Compare,
  KeyValue,
  PutRequest,
  RangeRequest,
  RangeResponse,
  RequestOp,
  TxnRequest,
  TxnResponse,
} from '../../../../src/pb/index.ts';
import { SimMember } from '../../../sim/sim-member.ts';
import { answered, put, range, written } from '../../../support/server/requests.ts';

async function started(options: ConstructorParameters<typeof SimMember>[1] = {}) {
  const sim = new SimMember(1, options);
  await sim.start();
  return sim;
}

const compact = (sim: SimMember, revision: number, physical: boolean) =>
  sim.unary('/etcdserverpb.KV/Compact', CompactionRequest, { revision, physical });

describe('kv service', () => {
  it('a write that is not persisted within the request timeout -> Unavailable; it may still be applied', async () => {
    const sim = await started();
    sim.log.isStalled = true;
    const write = put(sim, 'a', '1');
    await sim.pass(6900);
    assert.equal(write.isOver, false);
    await sim.pass(600);
    assert.deepEqual(write.failure, {
      code: 'Unavailable',
      message: 'etcdserver: request timed out',
    });
    sim.log.isStalled = false;
    await sim.until(() => sim.member.store.currentRevision === 2);
  });

  it('a read that cannot be served within the request timeout -> Unavailable; a serializable read succeeds', async () => {
    const sim = await started({ backendBatchLimit: 5 });
    sim.holdsCommits = true;
    const { raft } = sim.member;
    while (raft.appliedIndex === raft.committedIndex) {
      put(sim, 'a', 'x');
      await sim.pass(10);
    }
    const read = range(sim, 'a');
    await answered(sim, range(sim, 'a', { serializable: true }), RangeResponse);
    await sim.pass(7500);
    assert.equal(read.failure?.message, 'etcdserver: request timed out');
  });

  it('a read that is cancelled while it waits for ReadIndex is not executed', async () => {
    const sim = await started();
    await written(sim, 'a', '1');
    const cancelled = [range(sim, 'a'), range(sim, 'a')];
    const kept = range(sim, 'a');
    const { ranges } = sim.member.store.counters;
    for (const read of cancelled) read.cancel();
    await answered(sim, kept, RangeResponse);
    assert.equal(sim.member.store.counters.ranges - ranges, 1);
  });

  it('a request larger than --max-request-bytes -> InvalidArgument', async () => {
    const sim = await started({ maxRequestBytes: 1000 });
    const write = put(sim, 'a', 'x'.repeat(1000));
    assert.deepEqual(write.failure, {
      code: 'InvalidArgument',
      message: 'etcdserver: request is too large',
    });
  });

  it('API-I7: invalid requests are rejected before they reach the raft log', async () => {
    const sim = await started();
    const last = sim.member.raft.lastIndex;
    assert.equal(put(sim, '', 'x').failure?.message, 'etcdserver: key is not provided');
    assert.equal(range(sim, '').failure?.message, 'etcdserver: key is not provided');
    const broken = sim.unary(
      '/etcdserverpb.KV/Put',
      { encode: () => Uint8Array.of(0xff) } as never,
      {},
    );
    assert.equal(broken.failure?.code, 'Internal');
    assert.equal(sim.member.raft.lastIndex, last);
  });

  it('a read-only txn bypasses the raft log; one with a put is proposed, with a full header', async () => {
    const sim = await started();
    await written(sim, 'a', '1');
    const last = sim.member.raft.lastIndex;
    const requestRange = RangeRequest.create({ key: utf8Bytes('a') });
    const success = [RequestOp.create({ requestRange })];
    const txn = (fields: Partial<TxnRequest>) =>
      answered(
        sim,
        sim.unary('/etcdserverpb.KV/Txn', TxnRequest, TxnRequest.create(fields)),
        TxnResponse,
      );
    const read = await txn({ success });
    assert.deepEqual([read.succeeded, read.header?.revision], [true, 2]);
    assert.equal(sim.member.raft.lastIndex, last);
    const requestPut = PutRequest.create({ key: utf8Bytes('a'), value: utf8Bytes('2') });
    const compares = [Compare.create({ key: utf8Bytes('a'), version: 1 })];
    const write = await txn({ compare: compares, failure: [RequestOp.create({ requestPut })] });
    assert.equal(write.succeeded, true);
    assert.equal(write.header?.revision, 2, 'nothing was changed');
    assert.equal(write.header.memberId, sim.member.cluster.localId);
    assert.equal(write.header.clusterId, sim.member.cluster.id);
    assert.equal(write.header.raftTerm, sim.member.raft.term);
    assert.equal(sim.member.raft.lastIndex, last + 1);
  });
});

describe('kv service: a range in a txn that writes, below cluster version 3.7', () => {
  const key = utf8Bytes('a');
  const write = RequestOp.create({ requestPut: PutRequest.create({ key }) });
  const read = (revision: number) =>
    RequestOp.create({ requestRange: RangeRequest.create({ key, revision }) });

  async function compacted(t: TestContext) {
    const sim = await started();
    for (const value of ['2', 'x'.repeat(300_000), '4']) await written(sim, 'a', value);
    await answered(sim, compact(sim, 3, true), CompactionResponse);
    t.mock.getter(sim.member.cluster, 'version', () => '3.6.0');
    const txn = (fields: Partial<TxnRequest>) =>
      sim.unary('/etcdserverpb.KV/Txn', TxnRequest, TxnRequest.create(fields));
    return { sim, txn };
  }

  it('the chosen branch cannot be read -> rejected, and not proposed', async (t) => {
    const { sim, txn } = await compacted(t);
    const { lastIndex } = sim.member.raft;
    for (const [fields, message] of [
      [{ success: [write, read(2)] }, /has been compacted/],
      [{ success: [read(5), write] }, /is a future revision/],
      [{ compare: [Compare.create({ key, version: 0 })], failure: [write, read(2)] }, /compacted/],
    ] satisfies [Partial<TxnRequest>, RegExp][]) {
      const call = txn(fields);
      await sim.until(() => call.isOver);
      assert.match(call.failure?.message ?? '', message);
    }
    assert.equal(sim.member.raft.lastIndex, lastIndex);
  });

  it('only the other branch cannot -> applied, with the response that was asked for', async (t) => {
    const { sim, txn } = await compacted(t);
    const call = txn({ success: [write, read(3), read(4)], failure: [write, read(2)] });
    const { responses } = await answered(sim, call, TxnResponse);
    assert.deepEqual(
      responses.map(({ responseRange }) =>
        responseRange?.kvs.map((row) => KeyValue.decode(row).value.length),
      ),
      [undefined, [300_000], [1]],
    );
    assert.equal(sim.member.store.currentRevision, 5);
  });

  it('an earlier nested txn fails too -> its error, as in etcd', async (t) => {
    const { sim, txn } = await compacted(t);
    const success = [RequestOp.create({ requestPut: PutRequest.create({ key, lease: 5n }) })];
    const nested = RequestOp.create({ requestTxn: TxnRequest.create({ success }) });
    const call = txn({ success: [nested, read(2)] });
    await sim.until(() => call.isOver);
    assert.match(call.failure?.message ?? '', /lease not found/);
  });

  it('a write creates the revision, and chooses its branch, while the compares wait -> applied', async (t) => {
    const { sim, txn } = await compacted(t);
    const { store } = sim.member;
    const readTxn = store.readTxn.bind(store);
    const release = Promise.withResolvers<void>();
    const waiting = t.mock.method(store, 'readTxn', (request: TxnRequest) =>
      release.promise.then(() => readTxn(request)),
    );
    const compare = [Compare.create({ key, version: 4 })];
    const call = txn({ compare, success: [write, read(5)] });
    await sim.until(() => waiting.mock.callCount() > 0);
    await written(sim, 'a', '5');
    release.resolve();
    assert.equal((await answered(sim, call, TxnResponse)).succeeded, true);
  });

  it('--max-request-bytes -> applies to the txn as the client has sent it', async (t) => {
    const { sim, txn } = await compacted(t);
    const reads = Array.from({ length: 100 }, () => read(4));
    const ofSize = (bytes: number) => {
      const withValue = (length: number) => {
        const requestPut = PutRequest.create({ key, value: new Uint8Array(length) });
        return TxnRequest.create({ success: [...reads, RequestOp.create({ requestPut })] });
      };
      return txn(withValue(2 * bytes - TxnRequest.encode(withValue(bytes)).length));
    };
    const limit = 1.5 * 2 ** 20;
    // The entry's header takes less than 30 bytes.
    await answered(sim, ofSize(limit - 30), TxnResponse);
    const tooLarge = ofSize(limit);
    await sim.until(() => tooLarge.isOver);
    assert.match(tooLarge.failure?.message ?? '', /request is too large/);
  });
});

describe('kv service: compaction', () => {
  it('API-I6: logical and physical compactions remove history from disk; a physical one responds only afterwards', async () => {
    const sim = await started();
    for (let i = 0; i < 60; i++) await written(sim, 'a', String(i));
    await sim.pass(1000);
    const logical = compact(sim, 30, false);
    await answered(sim, logical, CompactionResponse);
    const { backend } = sim;
    await sim.until(() => rowsBelow(backend, 30) === 0);
    const physical = compact(sim, 50, true);
    const { header } = await answered(sim, physical, CompactionResponse);
    assert.equal(header?.revision, 61);
    assert.equal(rowsBelow(backend, 50), 0);
  });

  it('a revision that is compacted or in the future -> OutOfRange', async () => {
    const sim = await started();
    await written(sim, 'a', '1');
    for (const [revision, message] of [
      [99, 'etcdserver: mvcc: required revision is a future revision'],
      [2, undefined],
      [2, 'etcdserver: mvcc: required revision has been compacted'],
    ] as const) {
      const call = compact(sim, revision, true);
      await sim.until(() => call.isOver);
      assert.equal(call.failure?.message, message);
    }
    const old = range(sim, 'a', { revision: 1 });
    await sim.until(() => old.isOver);
    assert.equal(old.failure?.code, 'OutOfRange');
  });
});

/** The number of revisions below `revision` that bucket `key` still has. */
function rowsBelow(backend: SimMember['backend'], revision: number): number {
  let rows = 0;
  for (let main = 2; main < revision; main++) {
    if (backend.getSync(Bucket.key, revisionKey(main, 0)) !== undefined) rows += 1;
  }
  return rows;
}
