/** Compactions that a crash interrupts, or whose batches are slow. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { Bucket, type ScanOptions } from '../../../../../src/base/ports/backend.ts';
import { utf8Bytes } from '../../../../../src/base/utf8.ts';
import { MetaKey } from '../../../../../src/mvcc/backend/meta.ts';
import { revisionKey } from '../../../../../src/mvcc/backend/revision-key.ts';
import {
  CompactionRequest,
  CompactionResponse,
  DeleteRangeRequest,
  DeleteRangeResponse,
  WatchCreateRequest,
  WatchRequest,
} from '../../../../../src/pb/index.ts';
import { SimMember } from '../../../../sim/sim-member.ts';
import { FakeSink } from '../../../../support/core/watch/fake-sink.ts';
import { answered, written } from '../../../../support/server/requests.ts';

/** Long enough for the backend to commit each batch before the next one starts. */
const SLEEP_MS = 1500;
const LAST_REVISION = 6;

/** A member with five rows, of which the last is the tombstone of `b`. */
async function startWithHistory(compactionBatchLimit: number): Promise<SimMember> {
  const sim = new SimMember(1, { compactionBatchLimit, compactionSleepIntervalMs: SLEEP_MS });
  await sim.start();
  for (const key of ['a', 'b', 'c']) await written(sim, key, 'v');
  for (const key of ['a', 'b']) {
    const request = DeleteRangeRequest.create({ key: utf8Bytes(key) });
    const call = sim.unary('/etcdserverpb.KV/DeleteRange', DeleteRangeRequest, request);
    await answered(sim, call, DeleteRangeResponse);
  }
  await sim.until(() => hasFirstRow(sim));
  return sim;
}

const compact = (sim: SimMember) =>
  sim.unary('/etcdserverpb.KV/Compact', CompactionRequest, {
    revision: LAST_REVISION,
    physical: true,
  });
const hasFirstRow = ({ backend }: SimMember) =>
  backend.getSync(Bucket.key, revisionKey(2, 0)) !== undefined;
const isFinished = ({ backend }: SimMember) =>
  backend.getSync(Bucket.meta, MetaKey.finishedCompactRev) !== undefined;

describe('a compaction at the revision of a delete', () => {
  for (const [batch, batchLimit] of [
    ['first', 1],
    ['last', 5],
  ] as const) {
    it(`a crash after its ${batch} batch -> the revision and the delete event survive`, async () => {
      const sim = await startWithHistory(batchLimit);
      compact(sim);
      await sim.until(() => !hasFirstRow(sim));
      assert.equal(isFinished(sim), false);
      sim.crash('kill');
      await sim.start();
      assert.equal(sim.member.store.currentRevision, LAST_REVISION);
      await sim.until(() => isFinished(sim));

      const sink = new FakeSink();
      const createRequest = WatchCreateRequest.create({
        key: utf8Bytes('b'),
        startRevision: LAST_REVISION,
      });
      sim.member.hub.openStream(sink).handle(WatchRequest.create({ createRequest }));
      sim.member.catchUp.kick();
      await sim.pass(100);
      assert.deepEqual(
        sink.take().flatMap(({ events = [] }) => events),
        ['delete b @6'],
      );
      assert.equal(await written(sim, 'd', 'v'), LAST_REVISION + 1);
    });
  }

  it('each batch takes as long as the sleep interval -> a whole interval still follows it', async (t) => {
    const sim = await startWithHistory(1);
    const { backend, scheduler } = sim;
    const scan = backend.scan.bind(backend);
    const startsMs: number[] = [];
    t.mock.method(backend, 'scan', (options: ScanOptions) => {
      startsMs.push(scheduler.monotonicMs());
      scheduler.skip(SLEEP_MS);
      return scan(options);
    });
    await answered(sim, compact(sim), CompactionResponse);
    const periodsMs = startsMs.slice(1).map((ms, at) => Math.round(ms - (startsMs[at] ?? 0)));
    assert.deepEqual(periodsMs, Array(5).fill(2 * SLEEP_MS));
  });
});
