import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { RESPONSE_BYTES_MAX } from '../../../../src/mvcc/index.ts';
import { Event, KeyValue, WatchResponse } from '../../../../src/pb/index.ts';
import { boundedResponses, wholeRevisions } from '../../../../src/proxy/grpc/watch-update.ts';

/** A response at revision 99. Each event has a revision, and a size in tenths of the limit. */
function response(events: [revision: number, tenths: number][], fragment = false): WatchResponse {
  return WatchResponse.create({
    header: { clusterId: 1n, memberId: 2n, revision: 99, raftTerm: 3 },
    fragment,
    events: events.map(([modRevision, tenths]) => {
      const value = new Uint8Array((tenths * RESPONSE_BYTES_MAX) / 10);
      const kv = KeyValue.encode(KeyValue.create({ modRevision, value }));
      return Event.encode(Event.create({ kv }));
    }),
  });
}

const shape = (responses: readonly WatchResponse[]): unknown =>
  responses.map(({ header, events }) => [header?.revision, events.length]);

describe('proxy: the responses of a member’s catch-up', () => {
  it('revisions that are passed on before the last fragment -> the header covers only them', () => {
    const [whole, rest] = wholeRevisions([
      response(
        [
          [2, 0],
          [3, 0],
          [7, 0],
        ],
        true,
      ),
    ]);
    assert.deepEqual([shape(whole), shape(rest)], [[[6, 2]], [[99, 1]]]);
  });

  it('merged fragments stay within RESPONSE_BYTES_MAX, unless they are one revision', () => {
    const fragments = [
      response([[2, 6]], true),
      response([
        [2, 6],
        [3, 1],
        [4, 4],
        [5, 3],
        [5, 3],
      ]),
    ];
    assert.deepEqual(boundedResponses(fragments).map(shape), [[[2, 2]], [[4, 2]], [[99, 2]]]);
  });
});
