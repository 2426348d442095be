import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { fromLatin1 as b, latin1 } from '../../../src/base/bytes.ts';
import { joinUnspooled } from '../../../src/base/spool.ts';
import { runSteps, type Steps } from '../../../src/base/steps.ts';
import { encodeResponse, MvccError, responseBytes, type Store } from '../../../src/mvcc/index.ts';
import { SharedRowsReader, SharedRowsWriter } from '../../../src/mvcc/shared-rows.ts';
import {
  CompactionRequest,
  Compare,
  CompareResult,
  CompareTarget,
  DeleteRangeRequest,
  DeleteRangeResponse,
  KeyValue,
  PutRequest,
  RangeRequest,
  RangeResponse,
  RequestOp,
  SortOrder,
  SortTarget,
  TxnRequest,
  TxnResponse,
} from '../../../src/pb/index.ts';
import { StoreHarness, turn, VALUE_BYTES_TINY } from '../../support/core/mvcc/store-harness.ts';

const KEYS = Array.from({ length: 9 }, (_, at) => `k${at}`);
const ALL = { key: b('k'), rangeEnd: b('l') };

const put = (key: string, more: Partial<PutRequest> = {}): RequestOp =>
  RequestOp.create({ requestPut: PutRequest.create({ key: b(key), value: b('new'), ...more }) });
const range = (more: Partial<RangeRequest> = {}): RequestOp =>
  RequestOp.create({ requestRange: RangeRequest.create({ ...ALL, ...more }) });
const remove = (more: Partial<DeleteRangeRequest> = {}): RequestOp =>
  RequestOp.create({ requestDeleteRange: DeleteRangeRequest.create({ ...ALL, ...more }) });
const nested = (fields: Partial<TxnRequest>): RequestOp =>
  RequestOp.create({ requestTxn: TxnRequest.create(fields) });
const noValueIs = (value: string): Compare =>
  Compare.create({
    ...ALL,
    target: CompareTarget.VALUE,
    result: CompareResult.NOT_EQUAL,
    value: b(value),
  });

function txnSteps(store: Store, fields: Partial<TxnRequest>): Steps<TxnResponse | MvccError> {
  const steps = store.txn(TxnRequest.create(fields));
  return steps;
}

const DELETIONS: Record<string, (store: Store) => Steps<unknown>> = {
  'a range': (store) => store.deleteRange(DeleteRangeRequest.create({ ...ALL, prevKv: true })),
  'the keys of a lease': (store) => store.deleteKeys(KEYS.toReversed().map(b)),
  'a range in a nested txn': (store) =>
    txnSteps(store, { success: [nested({ success: [remove({ prevKv: true })] })] }),
};

async function filled(sliceKeysMax = 2): Promise<StoreHarness> {
  const options = { store: { sliceKeysMax }, valueBytesMax: VALUE_BYTES_TINY };
  const harness = await StoreHarness.open(options);
  for (const key of KEYS) harness.put(key, key.repeat(50));
  await harness.now.buffer.flush();
  return harness;
}

async function listed(store: Store, fields: Partial<RangeRequest> = {}) {
  const response = await store.range(RangeRequest.create({ ...ALL, ...fields }));
  assert.ok(!(response instanceof MvccError));
  const keys = response.kvs.map((kv) => latin1(KeyValue.decode(kv).key));
  return { revision: response.header?.revision, count: response.count, keys };
}

/** Runs steps until the first keys are deleted. */
function begin({ now }: StoreHarness, steps: Steps<unknown>): void {
  while (now.index.liveKeys === KEYS.length) assert.equal(steps.next().done, false);
}

for (const [name, deletion] of Object.entries(DELETIONS)) {
  describe(`deleting ${name} in slices`, () => {
    it('MVCC-I13: ranges see all keys until the last slice, whenever they began', async () => {
      const harness = await filled();
      const { store } = harness;
      const before = { revision: 10, count: 9, keys: KEYS };
      const early = listed(store);
      const steps = deletion(store);
      begin(harness, steps);
      assert.deepEqual(await early, before);
      let slices = 1;
      do {
        assert.deepEqual(await listed(store), before);
        assert.deepEqual(await listed(store, { limit: 1 }), { ...before, keys: ['k0'] });
        assert.deepEqual(await listed(store, { keysOnly: true }), before);
        assert.deepEqual((await listed(store, { key: b('k0'), rangeEnd: b('') })).keys, ['k0']);
        assert.equal(harness.now.sink.commits.length, 9);
        slices++;
      } while (steps.next().done !== true);
      assert.equal(slices, 5);
      assert.deepEqual(await listed(store), { revision: 11, count: 0, keys: [] });
      const changes = harness.now.sink.commits.at(-1)?.changes ?? [];
      assert.deepEqual(
        changes.map(({ prevKv }) => latin1(KeyValue.decode(prevKv ?? b('')).value)),
        KEYS.map((key) => key.repeat(50)),
      );
      await harness.close();
    });

    it('MVCC-I13: flushes, compares and connection threads wait for the last slice', async () => {
      const harness = await filled();
      const { store, buffer } = harness.now;
      const rows = new SharedRowsWriter(1 << 16, { monotonicMs: () => 0 });
      const reader = new SharedRowsReader(rows.memory);
      store.shareRows(rows);
      const steps = deletion(store);
      begin(harness, steps);
      store.shareRow(b('k0'));
      assert.equal(reader.read(b('k0')), undefined);
      const compare = [
        Compare.create({
          ...ALL,
          target: CompareTarget.VERSION,
          result: CompareResult.EQUAL,
          version: 0,
        }),
      ];
      const waiting = [
        buffer.flush(),
        Promise.resolve(store.readTxn(TxnRequest.create({ compare }))),
      ] as const;
      assert.equal(await Promise.race([...waiting, turn().then(() => 'waits')]), 'waits');
      runSteps(steps);
      const [, response] = await Promise.all(waiting);
      assert.ok(!(response instanceof MvccError));
      assert.deepEqual([response.succeeded, response.header?.revision], [true, 11]);
      await harness.close();
    });

    it('if the write buffer is abandoned mid-delete, no key is deleted on disk, and pending calls fail', async () => {
      const harness = await filled();
      const { store, buffer } = harness.now;
      begin(harness, deletion(store));
      const [flushed, read] = [buffer.flush(), store.readTxn(TxnRequest.create())];
      buffer.abandon();
      await assert.rejects(flushed, { code: 'BACKEND_CLOSED' });
      assert.equal(((await read) as MvccError).code, 'MVCC_CLOSED');
      await harness.restart();
      assert.deepEqual((await listed(harness.store)).keys, KEYS);
    });
  });
}

it('a slice of a deletion also ends after a megabyte of previous values', async () => {
  const harness = await StoreHarness.open();
  for (const key of KEYS) harness.put(key, 'v'.repeat(400_000));
  assert.equal([...harness.store.deleteKeys(KEYS.map(b))].length, 2);
  await harness.close();
});

describe('a txn in slices', () => {
  const MIXED: Partial<TxnRequest> = {
    compare: [noValueIs('x'), noValueIs('y')],
    success: [
      put('k7', { prevKv: true, lease: 7n }),
      put('k9'),
      range(),
      nested({
        compare: [noValueIs('k8'.repeat(50))],
        failure: [remove({ rangeEnd: b('k6'), prevKv: true })],
      }),
      range({ revision: 10 }),
      range({ countOnly: true }),
      range({ limit: 2, sortTarget: SortTarget.MOD, sortOrder: SortOrder.DESCEND }),
      remove({ key: b('k6'), rangeEnd: b('') }),
    ],
  };

  /** Applies MIXED, calls `between` after each slice, and returns all effects of the txn. */
  async function applied(sliceKeysMax: number, between: (store: Store) => Promise<void>) {
    const harness = await filled(sliceKeysMax);
    const { store, sink, lessor } = harness.now;
    const steps = txnSteps(store, MIXED);
    let step = steps.next();
    for (; step.done !== true; step = steps.next()) await between(store);
    assert.ok(!(step.value instanceof MvccError));
    const { txns, puts, deletes } = store.counters;
    const effects = {
      response: TxnResponse.encode(step.value),
      commits: sink.commits,
      attached: lessor.attached,
      hash: await store.hashKv(0),
      counters: { txns, puts, deletes },
      after: await listed(store),
    };
    await harness.close();
    return effects;
  }

  it('MVCC-I13: readers see none of it until the last slice, then the same as without slices', async () => {
    const whole = await applied(1024, () => assert.fail('it fits into one slice'));
    assert.deepEqual(whole.after, { revision: 11, count: 3, keys: ['k7', 'k8', 'k9'] });
    assert.deepEqual(whole.counters, { txns: 2, puts: 11, deletes: 2 });
    for (const sliceKeysMax of [1, 2, 3]) {
      let slices = 0;
      const sliced = await applied(sliceKeysMax, async (store) => {
        slices++;
        assert.deepEqual(await listed(store), { revision: 10, count: 9, keys: KEYS });
        const changed = await store.range(RangeRequest.create({ key: b('k7') }));
        assert.ok(!(changed instanceof MvccError));
        assert.equal(KeyValue.decode(changed.kvs[0] ?? b('')).modRevision, 9);
      });
      assert.deepEqual(sliced, whole);
      assert.ok(slices >= 50 / sliceKeysMax, `${slices} slices`);
    }
  });

  it('compares, ranges and many single keys each yield; a small txn does not', async () => {
    const harness = await filled();
    const { store } = harness;
    for (const fields of [
      { compare: [noValueIs('x')] },
      { success: [range({ keysOnly: true })] },
      { success: KEYS.map((key) => put(key)) },
    ]) {
      assert.equal([...txnSteps(store, fields)].length, 4);
    }
    assert.equal(store.txn(TxnRequest.create({ success: [put('a'), put('b')] })).next().done, true);
    await harness.close();
  });

  it('an invalid operation after a long compare -> nothing has changed', async () => {
    const harness = await filled();
    const success = [remove(), put('x', { lease: 99n })];
    const result = runSteps(txnSteps(harness.store, { compare: [noValueIs('x')], success }));
    assert.equal((result as MvccError).code, 'MVCC_LEASE_NOT_FOUND');
    assert.deepEqual(await listed(harness.store), { revision: 10, count: 9, keys: KEYS });
    await harness.now.buffer.flush();
    await harness.close();
  });
});

describe('a response with many rows', () => {
  const MANY = Array.from({ length: 600 }, (_, at) => `k${1000 + at}`);

  async function withMany(): Promise<StoreHarness> {
    const harness = await StoreHarness.open();
    for (const key of MANY) harness.put(key, key.repeat(50));
    return harness;
  }

  const keysOf = (rows: readonly Uint8Array[] = []): string[] =>
    rows.map((row) => latin1(KeyValue.decode(row).key));

  it('txn -> the same bytes as the generated codec, without decoding a row', async (t) => {
    const harness = await withMany();
    const inner = nested({ success: [range({ limit: 1 }), remove({ prevKv: true })] });
    const response = harness.txn({ success: [range({ limit: 599 }), inner, put('x')] });
    assert.ok(!(response instanceof MvccError));
    const decodes = [RangeResponse, DeleteRangeResponse].map(
      (c) => t.mock.method(c, 'decode').mock,
    );
    const encoded = joinUnspooled(encodeResponse(TxnResponse, response));
    assert.equal(responseBytes(TxnResponse, response), encoded.length);
    // Only the short range goes through the generated codec.
    assert.deepEqual(
      decodes.map((mock) => mock.callCount()),
      [1, 0],
    );
    assert.deepEqual(encoded, TxnResponse.encode(response));
    const [read, txn] = TxnResponse.decode(encoded).responses;
    assert.deepEqual(keysOf(read?.responseRange?.kvs), MANY.slice(0, 599));
    assert.deepEqual(keysOf(txn?.responseTxn?.responses[1]?.responseDeleteRange?.prevKvs), MANY);
    await harness.close();
  });

  it('delete -> has the revision, count and previous values', async () => {
    const harness = await withMany();
    const encoded = joinUnspooled(
      encodeResponse(DeleteRangeResponse, harness.delete('k', 'l', true)),
    );
    const { header, deleted, prevKvs } = DeleteRangeResponse.decode(encoded);
    assert.deepEqual([header?.revision, deleted, keysOf(prevKvs)], [602, 600, MANY]);
    await harness.close();
  });
});

describe('visitKeys', () => {
  it('a delete, a compaction and new keys between its slices -> visits the keys as of its start', async () => {
    const harness = await filled();
    const { store, index, turns } = harness.now;
    const slots = KEYS.map((key) => index.find(b(key)));
    function* keys() {
      for (const slot of slots) yield index.key(slot);
    }
    const seen: string[] = [];
    turns.hold();
    const visiting = store.visitKeys(keys(), (key) => seen.push(latin1(key)));
    assert.ok(seen.length < KEYS.length);
    harness.delete('k', 'l');
    harness.put('after', 'v');
    harness.compact(store.currentRevision);
    // The visit waits longest, so only the compaction gets these turns.
    await turn();
    for (let step = 0; step < 20 && turns.waiting > 1; step++) await turns.stepNewest();
    for (const key of KEYS) harness.put(`new ${key}`, 'v');
    turns.release();
    await Promise.all([visiting, store.compactionsSettled()]);
    assert.deepEqual(seen, KEYS);
    await harness.close();
  });
});

describe('a long read', () => {
  it('runs to completion, or until its caller is cancelled', async () => {
    const harness = await filled();
    let taken = 0;
    function* steps(): Steps<string> {
      for (const _ of KEYS) {
        taken++;
        yield;
      }
      return 'done';
    }
    assert.equal(await harness.store.readInSlices(steps(), { cancelled: false }), 'done');
    const caller = { cancelled: false };
    const reading = harness.store.readInSlices(steps(), caller);
    caller.cancelled = true;
    assert.deepEqual([await reading, taken], [undefined, KEYS.length + 1]);
    await harness.close();
  });
});

describe('a read-only txn that compares a range', () => {
  it('writes and a compaction between its slices -> reads at its start revision', async () => {
    const harness = await filled();
    const { store } = harness;
    const request = { compare: [noValueIs('new')], success: [range(), range({ revision: 3 })] };
    const response = store.readTxn(TxnRequest.create(request));
    assert.ok(response instanceof Promise);
    for (const key of KEYS) harness.put(key, 'new');
    harness.apply({ compact: CompactionRequest.create({ revision: store.currentRevision }) });
    const [read] = await Promise.all([response, store.compactionsSettled()]);
    assert.ok(!(read instanceof MvccError));
    const ranges = read.responses.map(({ responseRange }) => [
      responseRange?.header?.revision,
      responseRange?.kvs.map((row) => latin1(KeyValue.decode(row).value)),
    ]);
    const values = KEYS.map((key) => key.repeat(50));
    assert.deepEqual([read.succeeded, read.header?.revision], [true, 10]);
    assert.deepEqual(ranges, [
      [10, values],
      [10, values.slice(0, 2)],
    ]);
    await harness.close();
  });

  const ALL_NEW = Compare.create({ ...ALL, target: CompareTarget.VERSION, version: 1 });
  const MEANWHILE: Record<string, (harness: StoreHarness) => unknown> = {
    'a key is updated': (harness) => harness.put('k6', 'new'),
    'a key is created': (harness) => [harness.put('k65', ''), harness.put('k65', '')],
    'all keys are deleted': (harness) => harness.delete('k', 'l'),
  };
  for (const [what, write] of Object.entries(MEANWHILE)) {
    it(`${what} between the slices -> compares the versions at its start revision`, async () => {
      const harness = await filled();
      harness.delete('k4');
      const lastIsOlder = { ...ALL, target: CompareTarget.MOD, result: CompareResult.LESS };
      const reads = [ALL_NEW, Compare.create({ ...lastIsOlder, modRevision: 10 })].map(
        async (compare) => harness.store.readTxn(TxnRequest.create({ compare: [compare] })),
      );
      write(harness);
      const results = (await Promise.all(reads)).map((read) => (read as TxnResponse).succeeded);
      assert.deepEqual(results, [true, false]);
      await harness.close();
    });
  }

  it('compares versions without decoding rows, also while other keys are written', async (t) => {
    const harness = await filled();
    const decode = t.mock.method(KeyValue, 'decode');
    const read = harness.store.readTxn(TxnRequest.create({ compare: [ALL_NEW] }));
    const decodedAtFirst = decode.mock.callCount();
    harness.put('other', 'new');
    decode.mock.resetCalls();
    assert.equal(((await read) as TxnResponse).succeeded, true);
    assert.equal(decodedAtFirst + decode.mock.callCount(), 0);
    await harness.close();
  });

  it('only the last key fails the compare -> the other branch', async () => {
    const harness = await filled();
    const compare = [noValueIs('k8'.repeat(50))];
    const read = await harness.store.readTxn(TxnRequest.create({ compare }));
    assert.equal((read as TxnResponse).succeeded, false);
    await harness.close();
  });
});

it('MVCC-I13: a long delete, and puts that reuse its memory in the same slice -> each event has its own prev_kv', async () => {
  const harness = await StoreHarness.open({ store: { sliceKeysMax: 200 }, valueBytesMax: 1 << 22 });
  const valueOf = (key: string): string => key.padEnd(20, key);
  const keys = Array.from({ length: 350 }, (_, at) => `k${1000 + at}`);
  // In this order, the cache's slabs become empty only in the second slice.
  for (const at of keys.keys()) {
    const key = keys[(at * 201) % keys.length] ?? '';
    harness.put(key, valueOf(key));
  }
  const puts = keys.slice(0, 40).map((key) => put(`other-${key}`, { value: new Uint8Array(20) }));
  runSteps(harness.store.txn(TxnRequest.create({ success: [remove(), ...puts] })));
  const events = harness.now.sink.commits.at(-1)?.changes.slice(0, keys.length) ?? [];
  assert.deepEqual(
    events.map(({ prevKv }) => latin1(KeyValue.decode(prevKv ?? assert.fail()).value)),
    keys.map(valueOf),
  );
  await harness.close();
});
