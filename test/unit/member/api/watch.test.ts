import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { NOBODY } from '../../../../src/auth/index.ts';
import { utf8Bytes } from '../../../../src/base/utf8.ts';
import { Callers } from '../../../../src/member/api/callers.ts';
import {
  CompactionRequest,
  CompactionResponse,
  Event,
  KeyValue,
  WatchCreateRequest,
  WatchRequest,
  WatchResponse,
} from '../../../../src/pb/index.ts';
import { SimMember } from '../../../sim/sim-member.ts';
import type { FakeBidiCall } from '../../../support/server/fake-calls.ts';
import { answered, written } from '../../../support/server/requests.ts';

const CREATE_ALL = { key: Uint8Array.of(0), rangeEnd: Uint8Array.of(0) };

async function started() {
  const sim = new SimMember(1);
  await sim.start();
  const call = sim.bidi('/etcdserverpb.Watch/Watch');
  const create = (fields: Partial<WatchCreateRequest>): void => {
    const createRequest = WatchCreateRequest.create(fields);
    call.receive(WatchRequest.encode(WatchRequest.create({ createRequest })));
  };
  return { sim, call, create };
}

const responses = (call: FakeBidiCall): WatchResponse[] =>
  call.take().map((bytes) => WatchResponse.decode(bytes));

const revisions = (taken: readonly WatchResponse[]): number[] =>
  taken
    .flatMap(({ events }) => events)
    .map((bytes) => KeyValue.decode(Event.decode(bytes).kv ?? new Uint8Array(0)).modRevision);

describe('watch service', () => {
  it('a watcher without a start revision -> a created response, then each new event', async () => {
    const { sim, call, create } = await started();
    create({ key: utf8Bytes('a') });
    const [created] = responses(call);
    assert.deepEqual(
      [created?.created, created?.watchId, created?.header?.revision],
      [true, 0n, 1],
    );
    await written(sim, 'a', '1');
    await written(sim, 'b', '1');
    await written(sim, 'a', '2');
    assert.deepEqual(revisions(responses(call)), [2, 4]);
  });

  it('API-I3: a past start revision after a restart -> every event, read from disk', async () => {
    const { sim } = await started();
    for (let i = 0; i < 100; i++) await written(sim, 'a', String(i));
    await sim.stop();
    await sim.start();
    const call = sim.bidi('/etcdserverpb.Watch/Watch');
    const createRequest = WatchCreateRequest.create({ ...CREATE_ALL, startRevision: 2 });
    call.receive(WatchRequest.encode(WatchRequest.create({ createRequest })));
    await sim.pass(500);
    assert.deepEqual(
      revisions(responses(call)),
      Array.from({ length: 100 }, (_, i) => i + 2),
    );
  });

  it('a compacted start revision -> created, then cancelled with compact_revision', async () => {
    const { sim, call, create } = await started();
    for (let i = 0; i < 5; i++) await written(sim, 'a', String(i));
    const request = CompactionRequest.create({ revision: 4 });
    const compact = sim.unary('/etcdserverpb.KV/Compact', CompactionRequest, request);
    await answered(sim, compact, CompactionResponse);
    create({ ...CREATE_ALL, startRevision: 2 });
    await sim.pass(500);
    const [created, canceled, ...rest] = responses(call);
    assert.deepEqual([created?.created, created?.canceled], [true, false]);
    assert.deepEqual(
      [canceled?.canceled, canceled?.compactRevision, canceled?.cancelReason],
      [true, 4, ''],
    );
    assert.equal(canceled?.header?.revision, 0);
    assert.deepEqual(rest, []);
    create({ ...CREATE_ALL, startRevision: 4 });
    await sim.pass(500);
    assert.deepEqual(revisions(responses(call)), [4, 5, 6]);
  });

  it('API-I3: a client that does not read gets backpressure, and catches up when it reads', async () => {
    const { sim, call, create } = await started();
    call.sendMax = 2;
    create(CREATE_ALL);
    for (let i = 0; i < 20; i++) await written(sim, 'a', String(i));
    assert.equal(call.sent.length, 2);
    create({ key: utf8Bytes('b') });
    create({ key: utf8Bytes('c') });
    assert.equal(call.isPaused, true, 'requests are paused under backpressure');
    const taken: WatchResponse[] = [];
    for (let i = 0; i < 20; i++) {
      taken.push(...responses(call));
      await sim.pass(100);
    }
    assert.deepEqual(
      revisions(taken),
      Array.from({ length: 20 }, (_, i) => i + 2),
    );
    assert.equal(taken.filter(({ created }) => created).length, 3);
    assert.equal(call.isPaused, false);
  });

  it('API-I5: cancellation, a malformed request or shutdown -> the stream is cleaned up', async () => {
    const { sim, call, create } = await started();
    const ended: FakeBidiCall[] = [
      call,
      ...[1, 2].map(() => sim.bidi('/etcdserverpb.Watch/Watch')),
    ];
    create({ ...CREATE_ALL, progressNotify: true });
    const tasks = sim.scheduler.size;
    ended[0]?.cancel();
    ended[1]?.receive(Uint8Array.of(0xff));
    assert.equal(ended[1]?.failure?.code, 'Internal');
    assert.equal(sim.scheduler.size, tasks - 2, 'their timers are gone');
    await written(sim, 'a', '1');
    assert.deepEqual(
      responses(call).map(({ created }) => created),
      [true],
    );
    sim.checkInvariants();
    await sim.stop();
    assert.equal(ended[2]?.failure?.message, 'etcdserver: server stopped');
  });

  it('progress_notify -> an idle watcher gets a progress notification', async () => {
    const { sim, call, create } = await started();
    create({ ...CREATE_ALL, progressNotify: true });
    await written(sim, 'a', '1');
    responses(call);
    await sim.pass(1_400_000);
    const [progress] = responses(call);
    assert.deepEqual([progress?.watchId, progress?.header?.revision], [0n, 2]);
    assert.deepEqual(progress?.events, []);
  });

  it('a drain during an asynchronous authentication -> requests stay in order', async (t) => {
    const { call, create } = await started();
    call.sendMax = 1;
    create({ ...CREATE_ALL, watchId: 1n });
    const find = t.mock.method(Callers.prototype, 'find', () => undefined);
    create({ ...CREATE_ALL, watchId: 2n });
    call.receive(WatchRequest.encode(WatchRequest.create({ cancelRequest: { watchId: 2n } })));
    call.sendMax = Infinity;
    call.take();
    find.mock.calls[0]?.arguments[1]?.(NOBODY);
    assert.deepEqual(
      responses(call).map(({ watchId, canceled }) => [watchId, canceled]),
      [
        [2n, false],
        [2n, true],
      ],
    );
  });
});
