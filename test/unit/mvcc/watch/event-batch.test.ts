import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { fromLatin1 } from '../../../../src/base/bytes.ts';
import { joined } from '../../../../src/base/chunks.ts';
import { EventBatch } from '../../../../src/mvcc/watch/event-batch.ts';
import { WatchEvent } from '../../../../src/mvcc/watch/watch-event.ts';
import { Watcher } from '../../../../src/mvcc/watch/watcher.ts';
import type { WatcherOptions } from '../../../../src/mvcc/watch/watcher-spec.ts';
import { KeyValue, type ResponseHeader } from '../../../../src/pb/index.ts';
import { responseText } from '../../../support/core/watch/fake-sink.ts';

const key = fromLatin1('k');

function header(revision: number): ResponseHeader {
  return { clusterId: 1n, memberId: 2n, revision, raftTerm: 3 };
}

/** Puts of `k` at the revisions, each with its revision as value and a `prev_kv`. */
function batchOf(...revisions: number[]): EventBatch {
  const batch = new EventBatch();
  for (const revision of revisions) {
    const kv = (value: string): Uint8Array =>
      KeyValue.encode(KeyValue.create({ key, value: fromLatin1(value), modRevision: revision }));
    const change = { type: 'put', kv: kv(`${revision}`), prevKv: kv('former') } as const;
    batch.add(new WatchEvent(revision, change));
  }
  return batch;
}

function watcherOf(id: bigint, next: number, options: Partial<WatcherOptions> = {}): Watcher {
  const stream = {
    isFull: false,
    checkFull: () => false,
    unsynced: new Set<Watcher>(),
    paused: new Set<Watcher>(),
    pace: undefined,
    deliver() {},
    canCoalesce: false,
    readsEvents: false,
    deliverCoalesced() {},
    deliverCompacted() {},
  };
  const none = { dropsPuts: false, dropsDeletes: false, withPrevKv: false };
  const asked = { startRevision: 0, isFragmented: false, notifiesProgress: false };
  return new Watcher(
    id,
    { key: 'k', range: 'single', ...none, ...asked, ...options },
    stream,
    next,
  );
}

describe('event batch', () => {
  it('revisions: counts distinct revisions', () => {
    assert.equal(batchOf(2, 2, 3, 5, 5).revisions, 3);
  });

  it("filterFor keeps only the events that match a watcher's next revision and filters", () => {
    const batch = batchOf(2, 3, 3, 4);
    assert.equal(batch.filterFor(watcherOf(0n, 2)), batch);
    assert.deepEqual(batch.filterFor(watcherOf(0n, 3))?.events, batch.events.slice(1));
    assert.equal(batch.filterFor(watcherOf(0n, 3)), batch.filterFor(watcherOf(1n, 3)));
    assert.equal(batch.filterFor(watcherOf(0n, 5)), undefined);
    assert.equal(batch.filterFor(watcherOf(0n, 3, { dropsPuts: true })), undefined);
    const withoutDeletes = batch.filterFor(watcherOf(0n, 1, { dropsDeletes: true }));
    assert.deepEqual(withoutDeletes?.events, batch.events);
  });

  it('response reuses the encoded bytes for the same watch ID, and changes only the ID for others', () => {
    const batch = batchOf(2, 3);
    const at = header(9);
    const ids = [0n, 1n, 300n, -(2n ** 63n), 0n, 300n];
    const responses = ids.map((id) => batch.response(at, watcherOf(id, 2)));
    for (const [i, response] of responses.entries()) {
      const events = ['put k=2 @2', 'put k=3 @3'];
      assert.deepEqual(responseText(joined(response)), { id: Number(ids[i]), revision: 9, events });
    }
    assert.equal(responses[4], responses[0]);
    assert.equal(responses[5], responses[2]);
  });

  it('response: has prev_kv only if requested, and the current header', () => {
    const batch = batchOf(2);
    const plain = watcherOf(7n, 2);
    const curious = watcherOf(7n, 2, { withPrevKv: true });
    const told = (revision: number): unknown[] => {
      const at = header(revision);
      return [plain, curious].map((watcher) => responseText(joined(batch.response(at, watcher))));
    };
    for (const revision of [5, 6]) {
      assert.deepEqual(told(revision), [
        { id: 7, revision, events: ['put k=2 @2'] },
        { id: 7, revision, events: ['put k=2 @2 was former'] },
      ]);
    }
  });
});
