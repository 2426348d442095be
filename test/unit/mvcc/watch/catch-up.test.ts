import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import {
  PASS_BYTES_MAX,
  SMALL_PASS_BYTES_MAX,
  TURN_WATCHERS_MAX,
} from '../../../../src/mvcc/watch/catch-up.ts';
import {
  RESPONSE_BYTES_MAX,
  RESPONSE_REVISIONS_MAX,
} from '../../../../src/mvcc/watch/pass-events.ts';
import { FilterType } from '../../../../src/pb/index.ts';
import { WatchBench } from '../../../support/core/watch/watch-bench.ts';

const ALL = { key: '', rangeEnd: '\0' };

describe('watch catch-up: history', () => {
  it('a past start revision -> created, then all events in one response at the current revision', async () => {
    const bench = new WatchBench();
    bench.put('a', '1');
    bench.commit({ key: 'a', value: '2' }, { key: 'b', value: '3' });
    bench.delete('a');
    const client = bench.client();
    client.create({ ...ALL, startRevision: 2 });
    assert.equal(await bench.catchUp(), 1);
    bench.put('c', '4');
    assert.deepEqual(client.take(), [
      { id: 0, revision: 4, created: true },
      {
        id: 0,
        revision: 4,
        events: ['put a=1 @2', 'put a=2 @3', 'put b=3 @3', 'delete a @4'],
      },
      { id: 0, revision: 5, events: ['put c=4 @5'] },
    ]);
  });

  it('sends only matching keys, event types and revisions; no match -> no response', async () => {
    const bench = new WatchBench();
    bench.put('a', '1');
    bench.put('b', '2');
    bench.delete('b');
    const client = bench.client();
    client.create({ key: 'b', startRevision: 2, filters: [FilterType.NODELETE] });
    client.create({ key: 'b', startRevision: 4, filters: [FilterType.NODELETE] });
    client.create({ key: 'a', startRevision: 3 });
    client.take();
    await bench.catchUp();
    assert.deepEqual(client.take(), [{ id: 0, revision: 4, events: ['put b=2 @3'] }]);
    client.requestProgress();
    assert.deepEqual(client.take(), [{ id: -1, revision: 4 }]);
  });

  it('prev_kv: sent only to watchers that requested it, and absent for a create', async () => {
    const bench = new WatchBench();
    bench.put('k', '1');
    bench.put('k', '2');
    bench.delete('k');
    bench.put('k', '3');
    for (const memoryFrom of [0, 100]) {
      bench.store.memoryFrom = memoryFrom;
      const client = bench.client();
      client.create({ key: 'k', startRevision: 1, prevKv: true });
      client.create({ key: 'k', startRevision: 4 });
      client.take();
      await bench.catchUp();
      assert.deepEqual(client.take(), [
        {
          id: 0,
          revision: 5,
          events: ['put k=1 @2', 'put k=2 @3 was 1', 'delete k @4 was 2', 'put k=3 @5'],
        },
        { id: 1, revision: 5, events: ['delete k @4', 'put k=3 @5'] },
      ]);
    }
  });

  it('prev_kv: absent if the previous value is compacted', async () => {
    const bench = new WatchBench();
    bench.put('k', '1');
    bench.put('k', '2');
    bench.put('k', '3');
    bench.compact(3);
    const client = bench.client();
    client.create({ key: 'k', startRevision: 3, prevKv: true });
    await bench.catchUp();
    assert.deepEqual(client.take()[1]?.events, ['put k=2 @3', 'put k=3 @4 was 2']);
  });
});

describe('watch catch-up: bounds', () => {
  it('a response has at most RESPONSE_REVISIONS_MAX revisions, each complete', async () => {
    const bench = new WatchBench();
    for (let i = 0; i < 2.5 * RESPONSE_REVISIONS_MAX; i++) {
      bench.store.commit([
        { key: 'a', value: '' },
        { key: 'b', value: '' },
      ]);
      bench.hub.committed(bench.store.currentRevision, []);
    }
    const client = bench.client();
    client.create({ ...ALL, startRevision: 2 });
    client.take();
    await bench.catchUp();
    const responses = client.take();
    assert.deepEqual(
      responses.map(({ events = [] }) => events.length),
      [2000, 2000, 1000],
    );
    assert.deepEqual(
      responses.map(({ revision }) => revision),
      [1001, 2001, 2501],
      'each header has the last revision that its response covers',
    );
  });

  it('PASS_BYTES_MAX of changes collected -> the rest comes in the next response', async () => {
    const bench = new WatchBench();
    const value = 'v'.repeat(PASS_BYTES_MAX / 64);
    for (let i = 0; i < 66; i++) bench.put('k', value);
    const client = bench.client();
    const ids = [0, 1, 2, 3];
    for (const _ of ids) client.create({ key: 'k', startRevision: 2 });
    client.take();
    await bench.catchUp();
    // The changes count once for each watcher that gets them.
    assert.deepEqual(
      client.take().map(({ id, events = [] }) => [id, events.length]),
      [16, 16, 16, 16, 2].flatMap((count) => ids.map((id) => [id, count])),
    );
  });

  it('WATCH-I13 a revision that would exceed RESPONSE_BYTES_MAX begins the next response', async () => {
    const bench = new WatchBench();
    const tenths = [4, 4, 4, 1, 15, 1, 1, 60, 9];
    for (const size of tenths) bench.put('k', 'v'.repeat((size * RESPONSE_BYTES_MAX) / 10));
    const client = bench.client();
    client.create({ key: 'k', startRevision: 2 });
    client.take();
    await bench.catchUp();
    assert.deepEqual(
      client.take().map(({ revision, events = [] }) => [revision, events.length]),
      [
        [3, 2],
        [5, 2],
        [6, 1],
        [8, 2],
        [9, 1],
        [10, 1],
      ],
    );
  });

  for (const prevKv of [false, true]) {
    it(`passes that fill their responses read few rows twice; prev_kv: ${prevKv}`, async () => {
      const bench = new WatchBench();
      const updates = 1000;
      for (let i = 0; i < updates; i++) bench.put('k', 'v'.repeat(20_000));
      bench.client().create({ key: 'k', startRevision: 2, prevKv });
      await bench.catchUp();
      const { rowsRead } = bench.store;
      assert.ok(rowsRead >= updates && rowsRead < 1.1 * updates, `${rowsRead}`);
    });
  }

  it('WATCH-I13 the envelopes of tiny events count towards RESPONSE_BYTES_MAX', async () => {
    const bench = new WatchBench();
    const writes = Array.from({ length: 250 }, (_, at) => ({ key: `${at}`, value: '' }));
    for (let i = 0; i < 900; i++) bench.hub.committed(bench.store.commit(writes), []);
    const client = bench.client();
    client.create({ ...ALL, startRevision: 2 });
    await bench.catchUp();
    const sizes = client.sink.responses.map(({ length }) => length);
    assert.ok(Math.max(...sizes) <= RESPONSE_BYTES_MAX, sizes.join());
  });

  for (const [hasRoom, bytesMax] of [
    [true, RESPONSE_BYTES_MAX - 1000],
    [false, SMALL_PASS_BYTES_MAX],
  ] as const) {
    it(`deletes with prev_kv -> their values count towards a pass of ${bytesMax} bytes`, async () => {
      const bench = new WatchBench();
      bench.responses.hasRoomFor = () => hasRoom;
      const keys = Array.from({ length: 20 }, (_, at) => `k${at}`);
      for (const key of keys) bench.put(key, 'v'.repeat(bytesMax / 8));
      const [startRevision = 0] = keys.map((key) => bench.delete(key));
      const client = bench.client();
      client.create({ ...ALL, startRevision, prevKv: true });
      client.take();
      await bench.catchUp();
      assert.deepEqual(
        client.take().map(({ events = [] }) => events.length),
        [8, 8, 4],
      );
    });
  }

  it('TURN_WATCHERS_MAX responses in a turn; a write or a cancellation may come before the rest', async () => {
    const bench = new WatchBench(undefined, 2);
    const client = bench.client();
    for (let i = 0; i < TURN_WATCHERS_MAX + 2; i++) client.create({ key: 'old', startRevision: 2 });
    client.take();
    const pass = bench.hub.catchUp();
    assert.equal(client.take().length, TURN_WATCHERS_MAX);
    client.cancel(BigInt(TURN_WATCHERS_MAX + 1));
    bench.put('old', 'y');
    client.take();
    await bench.resolveReads();
    await pass;
    await bench.catchUp();
    assert.deepEqual(client.take(), [
      { id: TURN_WATCHERS_MAX, revision: 2, events: ['put old=x @2'] },
      { id: TURN_WATCHERS_MAX, revision: 3, events: ['put old=y @3'] },
    ]);
  });
});

describe('watch catch-up: concurrent operations', () => {
  it('WATCH-I8 writes during the read -> none lost, none duplicated, synced in the same pass', async () => {
    const bench = new WatchBench();
    for (let i = 2; i <= 100; i++) bench.put('k', String(i));
    bench.store.memoryFrom = 101;
    const client = bench.client();
    client.create({ key: 'k', startRevision: 2 });
    client.take();
    const pass = bench.hub.catchUp();
    bench.put('k', '101');
    await bench.store.resolveReads();
    bench.put('k', '102');
    while (bench.store.readsWaiting > 0) await bench.store.resolveReads();
    await pass;
    assert.equal(bench.hub.needsCatchUp, false);
    bench.put('k', '103');
    const responses = client.take();
    assert.deepEqual(
      responses.map(({ revision, events = [] }) => [revision, events.length]),
      [
        [101, 100],
        [102, 1],
        [103, 1],
      ],
    );
    assert.deepEqual(
      responses.flatMap(({ events = [] }) => events),
      Array.from({ length: 102 }, (_, i) => `put k=${i + 2} @${i + 2}`),
    );
  });

  it('does not start a second catch-up pass while one is in progress', async () => {
    const bench = new WatchBench(undefined, 3);
    bench.store.memoryFrom = 100;
    const client = bench.client();
    client.create({ key: 'old', startRevision: 2 });
    const pass = bench.hub.catchUp();
    client.create({ key: 'old', startRevision: 2 });
    assert.equal(bench.hub.needsCatchUp, false);
    await bench.hub.catchUp();
    assert.equal(bench.store.readsWaiting, 1);
    await bench.store.resolveReads();
    await pass;
    assert.equal(bench.hub.needsCatchUp, true);
  });

  it('cancelled during the read -> no event after the cancel response', async () => {
    const bench = new WatchBench(undefined, 3);
    bench.store.memoryFrom = 100;
    const client = bench.client();
    client.create({ key: 'old', startRevision: 2 });
    const pass = bench.hub.catchUp();
    client.cancel(0n);
    client.create({ key: 'old', watchId: 9n });
    await bench.store.resolveReads();
    await pass;
    assert.deepEqual(client.take(), [
      { id: 0, revision: 3, created: true },
      { id: 0, revision: 3, canceled: true },
      { id: 9, revision: 3, created: true },
    ]);
    bench.hub.checkInvariants();
  });

  it('the sink fills during a pass -> it gets the events already read, and no more', async () => {
    const bench = new WatchBench(undefined, 3);
    const client = bench.client(3);
    client.create({ key: 'old', startRevision: 2 });
    client.create({ key: 'old', startRevision: 3 });
    await bench.catchUp();
    bench.put('old', 'y');
    assert.equal(client.stream.unsynced.size, 2);
    assert.deepEqual(client.drain().slice(2), [
      { id: 0, revision: 3, events: ['put old=x @2', 'put old=x @3'] },
      { id: 1, revision: 3, events: ['put old=x @3'] },
    ]);
    await bench.catchUp();
    assert.deepEqual(
      client.take().map(({ id, events }) => [id, events]),
      [
        [0, ['put old=y @4']],
        [1, ['put old=y @4']],
      ],
    );
  });

  it('the sink fills, and a revision is much larger than a pass -> the remaining watchers lag', async () => {
    const bench = new WatchBench();
    const value = 'v'.repeat(PASS_BYTES_MAX / 8);
    bench.commit({ key: 'a', value }, { key: 'b', value }, { key: 'c', value });
    const client = bench.client(9);
    for (let i = 0; i < 8; i++) client.create({ ...ALL, startRevision: 2 });
    await bench.hub.catchUp();
    assert.equal(client.stream.unsynced.size, 7);
    assert.equal(client.drain().length, 9);
    client.sink.capacity = Number.POSITIVE_INFINITY;
    await bench.catchUp();
    assert.deepEqual(
      client.take().map(({ id, events = [] }) => [id, events.length]),
      Array.from({ length: 7 }, (_, i) => [i + 1, 3]),
    );
  });

  it('a history read fails -> the pass rejects, and its watchers are requeued', async () => {
    const bench = new WatchBench(undefined, 3);
    const client = bench.client();
    client.create({ key: 'old', startRevision: 2 });
    client.take();
    const failure = new RangeError('disk');
    bench.store.failure = failure;
    await assert.rejects(bench.hub.catchUp(), failure);
    bench.hub.checkInvariants();
    bench.store.failure = undefined;
    await bench.catchUp();
    assert.equal(client.take().length, 1);
  });

  it('the store is replaced by a newer one -> the missed events are read from it', async () => {
    const bench = new WatchBench();
    const client = bench.client();
    client.create({ key: 'k' });
    client.create({ key: 'k', startRevision: 4 });
    client.create({ key: 'k', startRevision: 9 });
    bench.put('k', '2');
    client.take();
    for (let i = 3; i <= 5; i++) bench.store.commit([{ key: 'k', value: String(i) }]);
    bench.hub.restored(bench.store);
    bench.hub.checkInvariants();
    await bench.catchUp();
    assert.deepEqual(client.take(), [
      { id: 0, revision: 5, events: ['put k=3 @3', 'put k=4 @4', 'put k=5 @5'] },
      { id: 1, revision: 5, events: ['put k=4 @4', 'put k=5 @5'] },
    ]);
  });
});

describe('watch catch-up: the store is replaced during a pass', () => {
  it('the read completes on the old store, and the next uses the new one -> each event once', async () => {
    const bench = new WatchBench(undefined, 40);
    bench.store.memoryFrom = 100;
    const client = bench.client();
    client.create({ key: 'old', startRevision: 2 });
    const pass = bench.hub.catchUp();
    bench.replace((store) => {
      for (let n = 0; n < 5; n++) store.commit([{ key: 'old', value: 'y' }]);
    });
    while (bench.readsWaiting > 0) await bench.resolveReads();
    await pass;
    await bench.catchUp();
    const events = client.take().flatMap((response) => response.events ?? []);
    assert.deepEqual(
      events,
      Array.from({ length: 44 }, (_, at) => `put old=${at < 39 ? 'x' : 'y'} @${at + 2}`),
    );
  });

  it('what was read is compacted in the new store -> cancelled, without events', async () => {
    const bench = new WatchBench(undefined, 10);
    bench.store.memoryFrom = 100;
    const client = bench.client();
    client.create({ key: 'old', startRevision: 2 });
    client.take();
    const pass = bench.hub.catchUp();
    bench.replace((store) => store.compact(9));
    while (bench.readsWaiting > 0) await bench.resolveReads();
    await pass;
    assert.deepEqual(client.take(), [{ id: 0, revision: 0, canceled: true, compactRevision: 9 }]);
  });
});

describe('watch catch-up: compaction', () => {
  it('a compacted start revision -> created, then canceled with revision 0 and no reason', async () => {
    const bench = new WatchBench(undefined, 6);
    bench.compact(4);
    const client = bench.client();
    client.create({ key: 'old', startRevision: 3 });
    client.create({ key: 'old', startRevision: 4 });
    await bench.catchUp();
    assert.deepEqual(client.take(), [
      { id: 0, revision: 6, created: true },
      { id: 1, revision: 6, created: true },
      { id: 0, revision: 0, canceled: true, compactRevision: 4 },
      { id: 1, revision: 6, events: ['put old=x @4', 'put old=x @5', 'put old=x @6'] },
    ]);
  });

  it('a compacted watcher keeps its ID, and blocks progress responses, until the client cancels it', async () => {
    const bench = new WatchBench(undefined, 6);
    bench.compact(4);
    const client = bench.client();
    client.create({ key: 'old', startRevision: 3, watchId: 8n });
    await bench.catchUp();
    client.take();
    client.create({ key: 'old', watchId: 8n });
    client.requestProgress();
    client.cancel(8n);
    client.cancel(8n);
    assert.deepEqual(client.take(), [
      {
        id: -1,
        revision: 6,
        created: true,
        canceled: true,
        reason: 'mvcc: duplicate watch ID provided on the WatchStream',
      },
      { id: 8, revision: 6, canceled: true },
    ]);
  });

  it('compacted while lagging -> cancelled after the drain', async () => {
    const bench = new WatchBench();
    const client = bench.client(1);
    client.create({ key: 'k' });
    bench.put('k', '1');
    bench.put('k', '2');
    bench.compact(3);
    assert.equal(bench.hub.needsCatchUp, false);
    client.drain();
    await bench.catchUp();
    assert.deepEqual(client.take(), [{ id: 0, revision: 0, canceled: true, compactRevision: 3 }]);
  });

  it('compacted during the read -> watchers below the compact revision are cancelled, the others get their events', async () => {
    const bench = new WatchBench(undefined, 6);
    bench.store.memoryFrom = 100;
    const client = bench.client();
    client.create({ key: 'old', startRevision: 2 });
    client.create({ key: 'old', startRevision: 5, prevKv: true });
    client.take();
    const pass = bench.hub.catchUp();
    bench.compact(5);
    await bench.store.resolveReads();
    await bench.store.resolveReads();
    await pass;
    assert.deepEqual(client.take(), [
      { id: 0, revision: 0, canceled: true, compactRevision: 5 },
      { id: 1, revision: 6, events: ['put old=x @5', 'put old=x @6 was x'] },
    ]);
  });

  it('compacted during the first of several reads -> the later reads are not skipped', async () => {
    const bench = new WatchBench(undefined, 200);
    bench.store.memoryFrom = 1000;
    const client = bench.client();
    client.create({ key: 'old', startRevision: 2 });
    client.create({ key: 'old', startRevision: 60 });
    client.take();
    const pass = bench.hub.catchUp();
    bench.compact(60);
    while (bench.store.readsWaiting > 0) await bench.store.resolveReads();
    await pass;
    await bench.catchUp();
    const [canceled, response] = client.take();
    assert.equal(canceled?.compactRevision, 60);
    assert.deepEqual(
      response?.events,
      Array.from({ length: 141 }, (_, i) => `put old=x @${60 + i}`),
    );
  });

  it('synced watchers are not affected', async () => {
    const bench = new WatchBench(undefined, 6);
    const client = bench.client();
    client.create({ key: 'old' });
    bench.compact(6);
    bench.put('old', 'y');
    await bench.catchUp();
    assert.equal(client.take()[1]?.revision, 7);
  });
});
