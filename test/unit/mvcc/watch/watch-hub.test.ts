import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { WatchBench } from '../../../support/core/watch/watch-bench.ts';

describe('watch hub: counts', () => {
  it('counts streams, watchers, slow watchers and events sent', async () => {
    const bench = new WatchBench();
    const { hub } = bench;
    assert.deepEqual(hub.counts(), { streams: 0, watchers: 0, slowWatchers: 0, pendingEvents: 0 });
    bench.put('a', '1');
    const [one, two] = [bench.client(), bench.client()];
    one.create({ key: 'a' });
    one.create({ key: 'a' });
    two.create({ key: 'a', startRevision: 1 });
    assert.deepEqual(hub.counts(), { streams: 2, watchers: 3, slowWatchers: 1, pendingEvents: 0 });
    assert.equal(hub.eventsSent, 0);
    await bench.catchUp();
    assert.deepEqual(hub.counts(), { streams: 2, watchers: 3, slowWatchers: 0, pendingEvents: 0 });
    assert.equal(hub.eventsSent, 1);
    bench.put('a', '2');
    bench.put('b', '2');
    assert.equal(hub.eventsSent, 4);
    one.stream.close();
    assert.deepEqual(hub.counts(), { streams: 1, watchers: 1, slowWatchers: 0, pendingEvents: 0 });
    assert.equal(hub.eventsSent, 4);
  });

  it('events are pending from the response that fills a stream until it drains or closes', async () => {
    const bench = new WatchBench();
    const pending = (): number => bench.hub.counts().pendingEvents;
    const [fast, slow, stalled] = [bench.client(), bench.client(2), bench.client(2)];
    for (const client of [fast, slow, stalled]) client.create({ key: 'a', rangeEnd: 'z' });
    assert.equal(pending(), 0);
    bench.commit({ key: 'a', value: '1' }, { key: 'b', value: '1' }, { key: 'c', value: '1' });
    assert.equal(pending(), 6);
    stalled.stream.close();
    assert.equal(pending(), 3);
    bench.put('a', '2');
    slow.drain();
    await bench.catchUp();
    assert.equal(slow.take().length, 1);
    assert.equal(pending(), 0);
  });
});
