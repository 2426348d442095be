import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { latin1 } from '../../../../src/base/bytes.ts';
import { BackendError } from '../../../../src/base/ports/backend.ts';
import { utf8Bytes } from '../../../../src/base/utf8.ts';
import {
  CompactionRequest,
  CompactionResponse,
  DeleteRangeRequest,
  DeleteRangeResponse,
  KeyValue,
  type RangeRequest,
  RangeResponse,
  SortOrder,
  SortTarget,
} from '../../../../src/pb/index.ts';
import { SimMember } from '../../../sim/sim-member.ts';
import { FakeBidiCall } from '../../../support/server/fake-calls.ts';
import {
  merged,
  RANGE_STREAM,
  rangeStream,
  takeChunks,
} from '../../../support/server/range-streams.ts';
import { answered, put, range, written } from '../../../support/server/requests.ts';

const RANGE_END = utf8Bytes('l');

/** Starts a member with `count` keys, from `k100` on. */
async function withKeys(
  count: number,
  value = 'v',
  options: ConstructorParameters<typeof SimMember>[1] = {},
): Promise<SimMember> {
  const sim = new SimMember(1, options);
  await sim.start();
  for (let n = 0; n < count; n++) await written(sim, `k${100 + n}`, value);
  return sim;
}

/** All chunks of a stream, which must end without an error. */
async function chunksOf(sim: SimMember, call: FakeBidiCall): Promise<RangeResponse[]> {
  const chunks: RangeResponse[] = [];
  while (!call.isOver) {
    await sim.until(() => call.isOver || call.sent.length > 0);
    chunks.push(...takeChunks(call));
  }
  chunks.push(...takeChunks(call));
  assert.equal(call.failure, undefined);
  return chunks;
}

const rowsIn = (chunks: readonly RangeResponse[]): number[] => chunks.map(({ kvs }) => kvs.length);

const keysIn = (chunks: readonly RangeResponse[]): string[] =>
  chunks.flatMap(({ kvs }) => kvs.map((row) => latin1(KeyValue.decode(row).key)));

const keys = (from: number, to: number): string[] =>
  Array.from({ length: to - from }, (_, n) => `k${from + n}`);

describe('range stream', () => {
  it('API-I19: chunks start at 10 rows and double; only the last has header, more and count', async () => {
    const sim = await withKeys(75);
    const chunks = await chunksOf(sim, rangeStream(sim));
    assert.deepEqual(rowsIn(chunks), [10, 20, 40, 5]);
    for (const { header, more, count } of chunks.slice(0, -1)) {
      assert.deepEqual([header, more, count], [undefined, false, 0]);
    }
    const all = await answered(sim, range(sim, 'k', { rangeEnd: RANGE_END }), RangeResponse);
    assert.deepEqual(merged(chunks), all);
    await sim.stop();
  });

  // The numbers of rows in the chunks that etcd 3.7.1 sends for these requests.
  const REQUESTS: [name: string, fields: Partial<RangeRequest>, rows: number[]][] = [
    ['a limit within the first chunk', { limit: 5 }, [5]],
    ['a limit equal to the first chunk', { limit: 10 }, [10]],
    ['a limit within another chunk', { limit: 12 }, [10, 2]],
    ['a limit equal to the key count', { limit: 25 }, [10, 15]],
    ['a limit above the key count', { limit: 100 }, [10, 15]],
    ['a limit below zero', { limit: -1 }, [10, 15]],
    ['a past revision', { revision: 15 }, [10, 4]],
    ['a past revision with a limit', { revision: 15, limit: 3 }, [3]],
    ['a revision below zero', { revision: -1 }, [10, 15]],
    ['keys only', { keysOnly: true }, [10, 15]],
    ['a count, whatever the limit', { countOnly: true, limit: 1 }, [0]],
    ['a single key', { key: utf8Bytes('k110'), rangeEnd: new Uint8Array() }, [1]],
    ['a key that is not there', { key: utf8Bytes('k1'), rangeEnd: new Uint8Array() }, [0]],
    ['nothing in the range', { key: utf8Bytes('l'), rangeEnd: utf8Bytes('m') }, [0]],
    ['an end before the beginning', { rangeEnd: utf8Bytes('a') }, [0]],
    ['no end', { rangeEnd: Uint8Array.of(0) }, [10, 16]],
    ['explicit key order', { sortOrder: SortOrder.ASCEND }, [10, 15]],
    ['a sort target without an order', { sortTarget: SortTarget.VALUE }, [10, 15]],
    ['a sort target and a limit', { sortTarget: SortTarget.MOD, limit: 5 }, [5]],
    ['a sort target and a count', { sortTarget: SortTarget.MOD, countOnly: true }, [0]],
  ];
  it("every kind of request -> etcd's chunk sizes, which merge into the Range response", async () => {
    const sim = await withKeys(25);
    await written(sim, 'z', '');
    for (const [name, fields, rows] of REQUESTS) {
      const chunks = await chunksOf(sim, rangeStream(sim, fields));
      assert.deepEqual(rowsIn(chunks), rows, name);
      const request = range(sim, 'k', { rangeEnd: RANGE_END, ...fields });
      assert.deepEqual(merged(chunks), await answered(sim, request, RangeResponse), name);
    }
    await sim.stop();
  });

  it('large values -> the rows per chunk adapt to --max-request-bytes', async () => {
    const sim = await withKeys(40, 'v'.repeat(900), { maxRequestBytes: 5000 });
    await written(sim, 'k120', 'v'.repeat(4900));
    assert.deepEqual(rowsIn(await chunksOf(sim, rangeStream(sim))), [10, 10, 10, 5, 5]);
    await sim.stop();
  });

  it('API-I19: very large values -> a chunk ends at the row that reaches the size limit', async () => {
    const sim = await withKeys(5, 'v'.repeat(1_000_000));
    assert.deepEqual(rowsIn(await chunksOf(sim, rangeStream(sim))), [2, 2, 1]);
    await sim.stop();
  });

  it('API-I19: a stalled client pauses the reads, and still gets all chunks at one revision', async () => {
    const sim = await withKeys(60);
    const { store } = sim.member;
    const call = rangeStream(sim);
    call.sendMax = 1;
    await sim.until(() => call.sent.length === 1);
    const reads = store.counters.ranges;
    await written(sim, 'k115', 'changed');
    await written(sim, 'k1155', 'new');
    const deletion = DeleteRangeRequest.create({ key: utf8Bytes('k140'), rangeEnd: RANGE_END });
    const deleted = sim.unary('/etcdserverpb.KV/DeleteRange', DeleteRangeRequest, deletion);
    await answered(sim, deleted, DeleteRangeResponse);
    await sim.pass(1000);
    assert.equal(call.sent.length, 1);
    assert.equal(store.counters.ranges, reads);
    assert.equal(sim.backend.openViews, 0);
    const chunks = await chunksOf(sim, call);
    assert.deepEqual(keysIn(chunks), keys(100, 160));
    assert.deepEqual([chunks.at(-1)?.header?.revision, chunks.at(-1)?.count], [61, 60]);
    await sim.stop();
  });

  it("a compaction above the stream's revision is not blocked; the stream gets OutOfRange", async () => {
    const sim = await withKeys(60);
    const call = rangeStream(sim);
    call.sendMax = 1;
    await sim.until(() => call.sent.length === 1);
    const revision = await written(sim, 'z', '');
    const compaction = CompactionRequest.create({ revision, physical: true });
    const compacted = sim.unary('/etcdserverpb.KV/Compact', CompactionRequest, compaction);
    await answered(sim, compacted, CompactionResponse);
    assert.deepEqual(rowsIn(takeChunks(call)), [10]);
    await sim.until(() => call.isOver);
    assert.deepEqual(call.failure, {
      code: 'OutOfRange',
      message: 'etcdserver: mvcc: required revision has been compacted',
    });
    assert.deepEqual(call.sent, []);
    await sim.stop();
  });

  it("invalid or unsupported request -> etcd's code and text, and no chunk", async () => {
    const sim = await withKeys(1);
    for (const [fields, code, message] of [
      [{ revision: 99 }, 'OutOfRange', 'etcdserver: mvcc: required revision is a future revision'],
      [{ key: new Uint8Array() }, 'InvalidArgument', 'etcdserver: key is not provided'],
      [{ sortOrder: 2 }, 'Unimplemented', 'RangeStream does not support custom sort orders'],
      [{ minModRevision: 1 }, 'Unimplemented', 'RangeStream does not support revision filters'],
    ] as const) {
      const call = rangeStream(sim, fields);
      await sim.until(() => call.isOver);
      assert.deepEqual(call.failure, { code, message });
      assert.deepEqual(call.sent, []);
    }
    const method = sim.services.get(RANGE_STREAM);
    const call = new FakeBidiCall();
    if (method?.kind === 'server-stream') method.handler(call, Uint8Array.of(0xff));
    assert.match(call.failure?.message ?? '', /^grpc: failed to unmarshal the received message: /);
    await sim.stop();
  });

  it('the member lags behind -> a linearizable stream waits, a serializable one does not', async () => {
    const sim = await withKeys(1, 'v', { backendBatchLimit: 5 });
    sim.holdsCommits = true;
    const { raft } = sim.member;
    while (raft.appliedIndex === raft.committedIndex) {
      put(sim, 'a', 'x');
      await sim.pass(10);
    }
    const waiting = rangeStream(sim);
    const cancelled = rangeStream(sim);
    assert.deepEqual(rowsIn(await chunksOf(sim, rangeStream(sim, { serializable: true }))), [1]);
    assert.deepEqual(waiting.sent, []);
    cancelled.cancel();
    sim.holdsCommits = false;
    assert.deepEqual(rowsIn(await chunksOf(sim, waiting)), [1]);
    assert.deepEqual(cancelled.sent, []);
    await sim.stop();
  });

  it('the client cancels, or the server stops -> no further chunk is read', async () => {
    const sim = await withKeys(60);
    const [left, stopped] = [rangeStream(sim), rangeStream(sim)];
    for (const call of [left, stopped]) call.sendMax = 1;
    await sim.until(() => left.sent.length === 1 && stopped.sent.length === 1);
    const { counters } = sim.member.store;
    const { ranges } = counters;
    left.cancel();
    await sim.pass(100);
    await sim.stop();
    assert.equal(stopped.failure?.message, 'etcdserver: server stopped');
    assert.equal(counters.ranges, ranges);
    assert.deepEqual(sim.fatals, []);
  });

  it('the disk fails -> Internal, and the member exits', async () => {
    const sim = await withKeys(1);
    const { store } = sim.member;
    store.range = () => Promise.reject(new BackendError('BACKEND_CORRUPT', 'a damaged row'));
    const call = rangeStream(sim);
    await sim.until(() => call.isOver);
    assert.equal(call.failure?.code, 'Internal');
    assert.equal(sim.fatals.length, 1);
  });
});
