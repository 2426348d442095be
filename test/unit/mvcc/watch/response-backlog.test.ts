import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import {
  BACKLOG_RESPONSES_MAX,
  BacklogMemory,
  ResponseBacklog,
} from '../../../../src/mvcc/watch/response-backlog.ts';
import type { ResponseText } from '../../../support/core/watch/fake-sink.ts';
import { type Client, WatchBench } from '../../../support/core/watch/watch-bench.ts';

function benchWith(backlogBytesMax: number): WatchBench {
  const bench = new WatchBench();
  bench.backlogBytesMax = backlogBytesMax;
  return bench;
}

/** A watcher of `k` whose sink applies backpressure at every response. */
function slowWatcher(bench: WatchBench, startRevision = 0): Client {
  const client = bench.client(1);
  client.create({ key: 'k', startRevision });
  return client;
}

async function readAll(bench: WatchBench, client: Client): Promise<ResponseText[]> {
  const responses: ResponseText[] = [];
  for (let read = client.drain(); read.length > 0; read = client.drain()) {
    responses.push(...read);
    await bench.catchUp();
  }
  return responses.slice(1);
}

function write(bench: WatchBench, count: number, value = 'v'): number[] {
  return Array.from({ length: count }, () => bench.put('k', value));
}

const revisionsOf = (responses: ResponseText[]): number[] =>
  responses.map(({ revision }) => revision);

describe('WATCH-I14 the backlog of a slow stream', () => {
  it('as many responses as etcd holds -> the watcher survives a compaction', async () => {
    const bench = benchWith(Infinity);
    const client = slowWatcher(bench);
    const revisions = write(bench, BACKLOG_RESPONSES_MAX + 1);
    bench.compact(bench.put('other', 'v'));
    assert.equal(bench.hub.counts().pendingEvents, revisions.length);
    assert.deepEqual(revisionsOf(await readAll(bench, client)), revisions);
    assert.equal(bench.responses.backlogs.bytes, 0);
  });

  it('more than that -> the rest stays in the store, and follows in order', async () => {
    const bench = benchWith(Infinity);
    const client = slowWatcher(bench);
    const revisions = write(bench, 3 * BACKLOG_RESPONSES_MAX);
    assert.equal(bench.hub.counts().slowWatchers, 1);
    const events = (await readAll(bench, client)).flatMap((response) => response.events);
    assert.deepEqual(
      events,
      revisions.map((revision) => `put k=v @${revision}`),
    );
  });

  it('a catch-up continues into the backlog, and survives a compaction', async () => {
    const bench = benchWith(Infinity);
    const revisions = write(bench, 9, 'v'.repeat(1_000_000));
    const client = slowWatcher(bench, 2);
    await bench.catchUp();
    bench.compact(bench.put('other', 'v'));
    const events = (await readAll(bench, client)).flatMap((response) => response.events);
    assert.equal(events.length, revisions.length);
  });

  it('streams share a response, and stop at the memory limit', async () => {
    const bench = benchWith(100_000);
    const clients = Array.from({ length: 20 }, () => slowWatcher(bench));
    write(bench, 9, 'v'.repeat(10_000));
    assert.equal(bench.hub.counts().slowWatchers, 0);
    write(bench, 9, 'v'.repeat(10_000));
    assert.equal(bench.hub.counts().slowWatchers, clients.length);
    assert.ok(bench.responses.backlogs.bytes < 111_000, `${bench.responses.backlogs.bytes} bytes`);
    for (const client of clients) client.stream.close();
    assert.equal(bench.responses.backlogs.bytes, 0);
  });

  it('other streams have taken the memory -> a short backlog takes no further response', async () => {
    const bench = benchWith(100_000);
    const keys = Array.from({ length: 20 }, (_, at) => `own${at}`);
    const clients = keys.map((key) => {
      const client = slowWatcher(bench);
      client.create({ key });
      return client;
    });
    for (const key of keys) bench.put(key, 'v'.repeat(50_000));
    assert.ok(bench.responses.backlogs.bytes < 151_000, `${bench.responses.backlogs.bytes} bytes`);
    for (const client of clients)
      assert.equal((await readAll(bench, client)).flatMap(({ events }) => events ?? []).length, 1);
  });

  it('no memory -> a batch still waits for a blocked sink', () => {
    const sent: string[] = [];
    const sink = { send: () => sent.push('one') < 0, sendMany: () => sent.push('batch') < 0 };
    const backlog = new ResponseBacklog(sink, new BacklogMemory(() => 0));
    backlog.send(Uint8Array.of(1));
    backlog.send({ frames: new Uint8Array(10), count: 2 });
    assert.deepEqual(sent, ['one']);
    backlog.drained();
    assert.deepEqual(sent, ['one', 'batch']);
  });

  it('coalesced events and control responses keep their order', async () => {
    const bench = benchWith(Infinity);
    const client = slowWatcher(bench);
    slowWatcher(bench);
    bench.hub.coalesce(() => write(bench, 2));
    client.requestProgress();
    write(bench, 1);
    client.cancel(0n);
    assert.deepEqual(await readAll(bench, client), [
      { id: 0, revision: 2, events: ['put k=v @2'] },
      { id: 0, revision: 3, events: ['put k=v @3'] },
      { id: -1, revision: 3 },
      { id: 0, revision: 4, events: ['put k=v @4'] },
      { id: 0, revision: 4, canceled: true },
    ]);
  });

  it('a stream that is redirected gets its backlog first', () => {
    const bench = benchWith(Infinity);
    const client = slowWatcher(bench);
    const revisions = write(bench, 3);
    assert.ok(client.stream.prepareResumption({ recentRevision: 0, compactRevision: undefined }));
    assert.deepEqual(revisionsOf(client.take().slice(1)), revisions);
  });
});
