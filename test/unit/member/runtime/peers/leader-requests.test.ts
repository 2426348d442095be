import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { CodedError } from '../../../../../src/base/coded-error.ts';
import { LeaseError } from '../../../../../src/lease/index.ts';
import { Cluster } from '../../../../../src/member/cluster/cluster.ts';
import {
  type LeaderRequest,
  LeaderRequestHandler,
  type LeaderRequests,
  type LeaderResult,
} from '../../../../../src/member/runtime/peers/leader-requests.ts';
import { SeededRandom } from '../../../../sim/seeded-random.ts';
import { SimScheduler } from '../../../../sim/sim-scheduler.ts';

/** Member 1 of a cluster in which member 2 leads. */
function follower() {
  const scheduler = new SimScheduler(new SeededRandom(1));
  const cluster = new Cluster(
    { cluster: 9n, local: 1n },
    { put: () => undefined, remove: () => undefined },
  );
  for (const id of [1n, 2n]) {
    const peerURLs = [`http://${id}:2380`];
    cluster.add({ id, peerURLs, isLearner: false, name: '', clientURLs: [] });
  }
  const node = { isLeader: false, leader: 2n, term: 2 };
  const pending: (() => void)[] = [];
  const abortLeaseRequests = (): void => {
    for (const abort of pending.splice(0)) abort();
  };
  const handler = new LeaderRequestHandler(
    { requestTimeoutMs: 1000 },
    {
      node,
      state: { cluster },
      clock: scheduler,
      scheduler,
      requests: { abortLeaseRequests } as LeaderRequests,
    },
  );
  const results: string[] = [];
  const done = ({ value, error }: LeaderResult<string>): void => {
    results.push(error instanceof CodedError ? String(error.code) : String(value));
  };
  const ask = (request: LeaderRequest<string>): void => handler.ask(request, done);
  /** Advances simulated time, and yields to the event loop every 10 ms so that promises settle. */
  const pass = async (ms: number): Promise<void> => {
    const endMs = scheduler.monotonicMs() + ms;
    while (scheduler.monotonicMs() < endMs) {
      let isOver = false;
      scheduler.after(10, () => {
        isOver = true;
      });
      while (!isOver) await scheduler.step();
      await new Promise(setImmediate);
    }
  };
  return { node, pending, handler, results, ask, pass };
}

const NOT_PRIMARY = { error: new LeaseError('LEASE_NOT_PRIMARY', 'not yet') };

describe('requests that only the leader can serve', () => {
  it("on a follower -> forwarded to the leader's peer URLs; its result or error is returned", async () => {
    const { results, ask, pass } = follower();
    ask({ there: (_, urls) => Promise.resolve(urls.join()) });
    const lost = new LeaseError('LEASE_NOT_FOUND', 'gone');
    ask({ there: () => Promise.reject(lost) });
    await pass(20);
    assert.deepEqual(results, ['http://2:2380', 'LEASE_NOT_FOUND']);
  });

  it('API-I22: no response, and the caller has cancelled -> not retried', async () => {
    const { results, ask, pass } = follower();
    ask({ caller: { cancelled: true }, there: () => Promise.reject(new TypeError('refused')) });
    await pass(100);
    assert.deepEqual(results, ['SERVER_CANCELLED']);
  });

  it('no response -> retried every 50 ms until the request timeout', async () => {
    const { results, ask, pass } = follower();
    let attempts = 0;
    ask({
      there: () => {
        attempts++;
        return Promise.reject(new TypeError('connection refused'));
      },
    });
    await pass(900);
    assert.deepEqual([results, attempts >= 10], [[], true]);
    await pass(200);
    assert.deepEqual(results, ['SERVER_TIMEOUT']);
  });

  it('on a leader whose lessor is not primary yet -> retried until it is', async () => {
    const { node, results, ask, pass } = follower();
    node.isLeader = true;
    node.leader = 1n;
    let tries = 0;
    ask({
      here: (done) => done(++tries < 3 ? NOT_PRIMARY : { value: 'here' }),
      there: () => assert.fail(),
    });
    assert.deepEqual(results, []);
    await pass(200);
    assert.deepEqual([results, tries], [['here'], 3]);
  });

  it('no leader, or one that is not a known member, until the timeout -> SERVER_NO_LEADER', async () => {
    const { node, results, ask, pass } = follower();
    node.leader = 0n;
    ask({ there: () => assert.fail('there is no leader') });
    await pass(900);
    assert.deepEqual(results, []);
    node.leader = 7n;
    await pass(200);
    assert.deepEqual(results, ['SERVER_NO_LEADER']);
  });

  it('a forwarded request lasts until the timeout -> SERVER_TIMEOUT, even without a leader', async () => {
    const { node, results, ask, pass } = follower();
    let timeOut = (): void => assert.fail('no request was sent');
    ask({
      there: () =>
        new Promise((_resolve, reject) => {
          timeOut = () => reject(new TypeError('timed out'));
        }),
    });
    node.leader = 0n;
    await pass(990);
    assert.deepEqual(results, []);
    timeOut();
    await pass(100);
    assert.deepEqual(results, ['SERVER_TIMEOUT']);
  });

  it('forwarding fails, then there is no leader until the timeout -> SERVER_NO_LEADER', async () => {
    const { node, results, ask, pass } = follower();
    let attempts = 0;
    ask({
      there: () => {
        attempts++;
        node.leader = 0n;
        return Promise.reject(new TypeError('connection refused'));
      },
    });
    await pass(1100);
    assert.deepEqual([results, attempts], [['SERVER_NO_LEADER'], 1]);
  });

  it('NODE-I13: the member turns out to have lost leadership -> the request goes to the new leader', async () => {
    const { node, results, ask, pass } = follower();
    Object.assign(node, { isLeader: true, leader: 1n });
    ask({ here: (done) => done(NOT_PRIMARY), there: () => Promise.resolve('there') });
    assert.deepEqual(results, []);
    Object.assign(node, { isLeader: false, leader: 2n });
    await pass(100);
    assert.deepEqual(results, ['there']);
  });

  it('NODE-I27: another member becomes leader -> pending requests are retried there', async () => {
    const { node, pending, handler, results, ask, pass } = follower();
    handler.leaderIs(2n);
    ask({
      here: (done) => done({ value: 'here' }),
      there: () => new Promise((_, reject) => pending.push(() => reject(new TypeError('aborted')))),
    });
    handler.leaderIs(0n);
    handler.leaderIs(2n);
    assert.equal(pending.length, 1, 'the same leader may still respond');
    Object.assign(node, { isLeader: true, leader: 1n, term: 3 });
    handler.leaderIs(1n);
    await pass(100);
    assert.deepEqual(results, ['here']);
  });

  it('on a leader, a request without a local handler -> is sent to its own peer URL', async () => {
    const { node, results, ask, pass } = follower();
    Object.assign(node, { isLeader: true, leader: 1n });
    ask({ there: (_, urls) => Promise.resolve(urls.join()) });
    await pass(20);
    assert.deepEqual(results, ['http://1:2380']);
  });

  it('no leader -> forwarded after the election; a stop -> SERVER_STOPPED', async () => {
    const { node, handler, results, ask, pass } = follower();
    node.leader = 0n;
    ask({ there: () => Promise.resolve('there') });
    await pass(300);
    assert.deepEqual(results, []);
    node.leader = 2n;
    await pass(100);
    node.leader = 0n;
    ask({ there: () => Promise.resolve('never') });
    handler.stop();
    await pass(100);
    assert.deepEqual(results, ['there', 'SERVER_STOPPED']);
  });
});
