/** Which watchers the catch-up passes serve, and how much history they read for that. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { PASS_REVISIONS } from '../../../../src/mvcc/watch/catch-up-queue.ts';
import { WatchBench } from '../../../support/core/watch/watch-bench.ts';

const REVISIONS = 10 * PASS_REVISIONS;
const WATCHERS = 400;

const scattered = (watcher: number): number => 2 + ((watcher * 7919) % REVISIONS);

/** A history whose last change is the only one to the key `w`. */
function longHistory(): WatchBench {
  const bench = new WatchBench(undefined, REVISIONS);
  bench.put('w', 'v');
  return bench;
}

describe('watch catch-up: planning', () => {
  for (const streams of [1, 200]) {
    for (const rangeEnd of ['', 'x']) {
      const kind = rangeEnd === '' ? 'key' : 'range';
      it(`WATCH-I7 scattered ${kind} watchers on ${streams} streams share their reads`, async () => {
        const bench = longHistory();
        const clients = Array.from({ length: streams }, () => bench.client());
        for (let at = 0; at < WATCHERS; at++)
          clients[at % streams]?.create({ key: 'w', rangeEnd, startRevision: scattered(at) });
        await bench.catchUp();
        const events = clients.flatMap((client) => client.take().flatMap((r) => r.events ?? []));
        assert.deepEqual(events, Array(WATCHERS).fill(`put w=v @${REVISIONS + 1}`));
        assert.ok(bench.store.rowsRead < 1.4 * REVISIONS, `${bench.store.rowsRead} rows`);
      });
    }
  }

  it('WATCH-I7 a stream that fills after every pass does not make history be read again', async () => {
    const bench = longHistory();
    const client = bench.client();
    client.create({ key: 'old', startRevision: 2 });
    for (let at = 0; at < WATCHERS; at++) client.create({ key: 'w', startRevision: scattered(at) });
    client.sink.capacity = 1;
    let events = 0;
    while (client.stream.unsynced.size > 0) {
      await bench.catchUp();
      for (const response of client.drain()) events += response.events?.length ?? 0;
    }
    assert.equal(events, REVISIONS - 1 + WATCHERS);
    assert.ok(bench.store.rowsRead < 2 * REVISIONS, `${bench.store.rowsRead} rows`);
  });

  for (const together of [1, 3]) {
    it(`watchers that resume ${together} at a time read only their own changes`, async () => {
      const bench = new WatchBench();
      bench.store.skips = true;
      const keys = ['a', 'b', 'c'];
      const expected = [...keys, ...keys].map((key) => {
        bench.put(key, 'v');
        const event = `put ${key}=v @${bench.store.currentRevision}`;
        for (let at = 0; at < 100; at++) bench.put('other', 'v');
        return event;
      });
      const client = bench.client();
      for (const [at, key] of keys.entries()) {
        client.create({ key, rangeEnd: key === 'b' ? 'c' : '', startRevision: 2 });
        if ((at + 1) % together === 0) await bench.catchUp();
      }
      assert.deepEqual(
        client.take().flatMap(({ events }) => events ?? []),
        expected.toSorted(),
      );
      assert.deepEqual([bench.store.rowsRead, client.stream.unsynced.size], [6, 0]);
    });
  }

  it('WATCH-I7 nothing is read for a stalled stream', async () => {
    const bench = longHistory();
    const [stalled, other] = [bench.client(1), bench.client()];
    stalled.create({ key: 'w', startRevision: 2 });
    other.create({ key: 'w', startRevision: REVISIONS + 1 });
    assert.equal(await bench.catchUp(), 1);
    assert.deepEqual([stalled.take().length, other.take().length, bench.store.rowsRead], [1, 2, 1]);
  });

  it('WATCH-I7 a watcher far behind does not delay those that have nearly caught up', async () => {
    const bench = longHistory();
    const client = bench.client();
    for (const startRevision of [2, REVISIONS - 100, REVISIONS])
      client.create({ key: 'w', startRevision });
    client.take();
    await bench.hub.catchUp();
    await bench.hub.catchUp();
    assert.deepEqual(
      client.take().map(({ id }) => id),
      [1, 2],
    );
  });

  it('WATCH-I7 watchers that keep arriving at both ends do not starve one in between', async () => {
    const bench = longHistory();
    const [patient, busy] = [bench.client(), bench.client()];
    patient.create({ key: 'w', startRevision: REVISIONS - 2 * PASS_REVISIONS });
    for (let passes = 0; passes < 24; passes++) {
      for (const startRevision of [2, REVISIONS]) busy.create({ key: 'w', startRevision });
      await bench.hub.catchUp();
    }
    assert.equal(patient.take().length, 2);
  });

  it('WATCH-I7 watchers that start later do not shorten the passes of one that starts earlier', async () => {
    const bench = new WatchBench();
    for (let at = 0; at < 500; at++) bench.put('k', 'v'.repeat(4000));
    const client = bench.client();
    for (let at = 0; at < 1000; at++)
      client.create({ key: 'k', startRevision: at === 0 ? 2 : 501 });
    assert.equal(await bench.catchUp(), 1);
  });

  it('a stream that closes while it receives its events is not requeued', async () => {
    const bench = new WatchBench(undefined, 3);
    const client = bench.client();
    client.create({ key: 'old', startRevision: 2 });
    client.sink.send = () => {
      client.stream.close();
      return false;
    };
    await bench.catchUp();
    assert.equal(bench.hub.interest(Buffer.from('old')), 'none');
  });

  it('watchers at scattered compacted revisions are cancelled in one pass', async () => {
    const bench = longHistory();
    bench.compact(REVISIONS + 1);
    const client = bench.client();
    for (let at = 0; at < WATCHERS; at++) client.create({ key: 'w', startRevision: scattered(at) });
    assert.equal(await bench.catchUp(), 1);
    assert.equal(client.take().filter(({ canceled }) => canceled).length, WATCHERS);
  });
});
