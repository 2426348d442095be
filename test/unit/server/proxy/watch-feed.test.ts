import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { setImmediate as turn } from 'node:timers/promises';
import { RpcError, type RpcFailure } from '../../../../src/grpc/index.ts';
import {
  RangeRequest,
  RangeResponse,
  ResponseHeader,
  WatchCreateRequest,
  WatchRequest,
  WatchResponse,
} from '../../../../src/pb/index.ts';
import { failureOf } from '../../../../src/server/api/rpc-errors.ts';
import type { Upstream } from '../../../../src/server/proxy/upstream.ts';
import { type Follower, WatchFeed } from '../../../../src/server/proxy/watch-feed.ts';
import { ManualTime } from '../../../support/peer/manual-time.ts';

const NO_LEADER = failureOf('SERVER_NO_LEADER');
const ignore = (): void => undefined;

interface Stream {
  readonly requiresLeader: boolean;
  readonly requests: WatchRequest[];
  isOpen: boolean;
  respond(response: Partial<WatchResponse>): void;
  end(failure: RpcFailure): void;
}

/** A feed from revision 5 on, in front of a cluster that the test plays. */
function startFeed() {
  const time = new ManualTime();
  const streams: Stream[] = [];
  const cluster = { hasLeader: false, isLearner: false, compactRevision: 0, leaderLosses: 0 };
  const upstream: Upstream = {
    call: async (_path, bytes) => {
      const refusal = failureOf('API_NOT_FOR_LEARNER');
      if (cluster.isLearner) throw new RpcError(refusal.code, refusal.message);
      const { revision, serializable } = RangeRequest.decode(bytes);
      const isCompacted = !serializable && revision < cluster.compactRevision;
      const { code, message } = cluster.hasLeader ? failureOf('MVCC_COMPACTED') : NO_LEADER;
      if (isCompacted || !cluster.hasLeader) throw new RpcError(code, message);
      return RangeResponse.encode(RangeResponse.create({}));
    },
    open: (_path, { metadata }, events) => {
      const stream: Stream = {
        requiresLeader: metadata?.['hasleader'] === 'true',
        requests: [],
        isOpen: true,
        respond: (fields) => events.onMessage(WatchResponse.encode(WatchResponse.create(fields))),
        end: (failure) => {
          stream.isOpen = false;
          events.onEnd(failure);
        },
      };
      streams.push(stream);
      return {
        send: (bytes) => stream.requests.push(WatchRequest.decode(bytes)) > 0,
        cancel: () => void (stream.isOpen = false),
        halfClose: ignore,
        pause: ignore,
        resume: ignore,
      };
    },
  };
  const follower: Follower = {
    feed: undefined,
    at: 0,
    next: 5,
    metadata: {},
    isWritable: () => true,
    onUpdate: ignore,
    cancelled: () => assert.fail('cancelled'),
    onDenied: () => assert.fail('denied'),
    leaderLost: () => void cluster.leaderLosses++,
  };
  const feed = new WatchFeed(WatchCreateRequest.create({ key: Uint8Array.of(1) }), follower, {
    upstream,
    scheduler: time,
    onUpdate: ignore,
    onDrained: ignore,
    onEvicted: ignore,
    onEmpty: ignore,
  });
  const pass = async (): Promise<void> => {
    time.advance(250);
    await turn();
  };
  const last = () => streams.at(-1) as Stream;
  const loseLeader = async (): Promise<Stream> => {
    last().end(NO_LEADER);
    await pass();
    return last();
  };
  return { time, streams, cluster, pass, last, loseLeader, close: () => feed.remove(follower) };
}

describe('PROXY-I11: a feed whose member has no leader', () => {
  it('the next member has one -> moves there, each time, and fails no client', async () => {
    const { cluster, loseLeader } = startFeed();
    for (let round = 0; round < 3; round++) {
      const stream = await loseLeader();
      assert.ok(stream.requiresLeader);
      stream.respond({ created: true });
    }
    assert.equal(cluster.leaderLosses, 0);
  });

  for (const isFrozen of [true, false]) {
    it(`the next member ${isFrozen ? 'is frozen -> tells the clients' : 'accepts the watcher -> stays'}`, async () => {
      const { time, cluster, loseLeader } = startFeed();
      const stream = await loseLeader();
      if (!isFrozen) stream.respond({ created: true });
      time.advance(1000);
      assert.deepEqual([stream.isOpen, cluster.leaderLosses], isFrozen ? [false, 1] : [true, 0]);
    });
  }

  it('none has one -> keeps a watcher open until it has passed the missed compaction', async () => {
    const { streams, cluster, pass, last, loseLeader } = startFeed();
    await loseLeader();
    const waiting = await loseLeader();
    waiting.respond({ created: true });
    await pass();
    assert.deepEqual([waiting.requiresLeader, cluster.leaderLosses], [false, 2]);

    Object.assign(cluster, { hasLeader: true, compactRevision: 9 });
    await pass();
    assert.deepEqual([waiting.isOpen, streams.length], [true, 3]);
    assert.notEqual(waiting.requests.at(-1)?.progressRequest, undefined);

    waiting.respond({ header: ResponseHeader.create({ revision: 9 }), watchId: -1n });
    await pass();
    assert.deepEqual([waiting.isOpen, last().requiresLeader], [false, true]);
    assert.equal(last().requests[0]?.createRequest?.startRevision, 10);
  });

  it('its check reaches a learner -> keeps waiting', async () => {
    const { cluster, pass, loseLeader } = startFeed();
    await loseLeader();
    const waiting = await loseLeader();
    cluster.isLearner = true;
    await pass();
    assert.ok(waiting.isOpen);
  });

  it('closed while it waits -> leaves no stream and no timer', async () => {
    const { time, streams, loseLeader, close } = startFeed();
    await loseLeader();
    await loseLeader();
    time.advance(250);
    close();
    await turn();
    assert.deepEqual([streams.some(({ isOpen }) => isOpen), time.timers], [false, 0]);
  });
});
