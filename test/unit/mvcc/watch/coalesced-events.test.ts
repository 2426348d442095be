import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { COALESCED_BYTES_MAX } from '../../../../src/mvcc/watch/coalesced-events.ts';
import {
  type CreateText,
  createRequest,
  WatchBench,
} from '../../../support/core/watch/watch-bench.ts';

function watching(bench: WatchBench, create: CreateText = {}, capacity?: number) {
  const client = bench.client(capacity);
  client.create({ key: 'a', rangeEnd: 'c', ...create });
  client.drain();
  return client;
}

describe('coalesced events', () => {
  it('WATCH-I11 each stream gets the same bytes with and without coalescing', () => {
    const play = (gathers: boolean) => {
      const bench = new WatchBench(40);
      const kinds = [
        {},
        {},
        { watchId: 7n },
        { prevKv: true },
        { fragment: true },
        { filters: [0] },
        { startRevision: 3 },
      ];
      const clients = kinds.map((kind) => watching(bench, kind));
      clients[0]?.create({ key: 'x' });
      const commit = (): void => {
        for (const key of 'abaxab') bench.put(key, key);
        clients[1]?.requestProgress();
        bench.commit({ key: 'a', value: 'long enough for a fragment' }, { key: 'b' });
        bench.delete('a');
        clients[2]?.cancel(7n);
        bench.put('b', 'last');
      };
      if (gathers) bench.hub.coalesce(commit);
      else commit();
      assert.equal(clients[0]?.sink.runs.length, gathers ? 3 : 0);
      assert.equal(clients[0]?.sink.runs[0], clients[1]?.sink.runs[0]);
      return [bench.hub.eventsSent, clients.map(({ sink }) => sink.responses)];
    };
    assert.deepEqual(play(true), play(false));
  });

  it('a sink without sendMany -> has each event when its commit returns', () => {
    const bench = new WatchBench();
    let responses = 0;
    watching(bench);
    bench.hub
      .openStream({ send: () => ++responses > 0 })
      .handle(createRequest({ key: 'a', rangeEnd: 'c' }));
    bench.hub.coalesce(() => {
      bench.put('a', '1');
      assert.equal(responses, 2);
    });
  });

  it('a slow client -> gets at most COALESCED_BYTES_MAX beyond its capacity, and the rest from history', async () => {
    const bench = new WatchBench();
    const [slow] = [watching(bench, {}, 1), watching(bench)];
    bench.hub.coalesce(() => {
      for (let at = 0; at < 100; at++) bench.put('a', 'v'.repeat(1000));
    });
    const bytes = slow.sink.responses.reduce((sum, { length }) => sum + length, 0);
    assert.ok(bytes > COALESCED_BYTES_MAX / 2 && bytes <= COALESCED_BYTES_MAX, String(bytes));
    const first = slow.drain();
    await bench.catchUp();
    const revisions = [...first, ...slow.take()].flatMap(({ events = [] }) =>
      events.map((event) => Number(event.split('@')[1])),
    );
    assert.deepEqual(
      revisions,
      Array.from({ length: 100 }, (_, at) => at + 2),
    );
  });
});
