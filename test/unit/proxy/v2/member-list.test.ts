import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import type { ClusterMember } from '../../../../src/member/cluster/member.ts';
import { Endpoints } from '../../../../src/proxy/v2/endpoints.ts';
import { MemberList } from '../../../../src/proxy/v2/member-list.ts';
import { SeededRandom } from '../../../sim/seeded-random.ts';
import { SimScheduler } from '../../../sim/sim-scheduler.ts';
import { RecordingLogger } from '../../../support/fakes/recording-logger.ts';

const member = (host: string): ClusterMember => ({
  id: 1n,
  name: host,
  isLearner: false,
  peerURLs: [`http://${host}:2380`],
  clientURLs: [`http://${host}:2379`],
});

/** A proxy that knows members a and b. `responses` sets the member list that each returns. */
function setUp(intervalMs: number) {
  const scheduler = new SimScheduler(new SeededRandom(1));
  const logger = new RecordingLogger();
  const state = {
    responses: new Map<string, readonly ClusterMember[]>(),
    /** The time in seconds and the URL of each request. */
    requests: [] as [number, string][],
    written: [] as (readonly string[])[],
    isDiskFull: false,
    logger,
  };
  const endpoints = new Endpoints(5000, { clock: scheduler, random: new SeededRandom(1), logger });
  const list = new MemberList(['http://a:2380', 'http://b:2380'], intervalMs, {
    remote: {
      cluster: (url) => {
        state.requests.push([scheduler.monotonicMs() / 1000, url]);
        const members = state.responses.get(url);
        return members === undefined
          ? Promise.reject(new TypeError('refused'))
          : Promise.resolve({ id: 1n, members });
      },
    },
    endpoints,
    file: {
      write: (urls) => {
        if (state.isDiskFull) throw new TypeError('full');
        state.written.push(urls);
      },
    },
    scheduler,
    logger,
  });
  const passTo = async (seconds: number): Promise<void> => {
    // The first request does not go through the simulated scheduler.
    await new Promise((resolve) => setImmediate(resolve));
    scheduler.after(seconds * 1000 - scheduler.monotonicMs(), () => undefined);
    while (scheduler.monotonicMs() < seconds * 1000) await scheduler.step();
  };
  const texts = (): string[] => endpoints.available.map(({ text }) => text).sort();
  return { state, list, passTo, texts };
}

describe('MemberList', () => {
  it('polls every second until a member responds, then at the configured interval', async () => {
    const { state, list, passTo, texts } = setUp(30_000);
    list.start();
    await passTo(2.5);
    assert.deepEqual(texts(), []);
    state.responses.set('http://b:2380', [member('b'), member('c')]);
    await passTo(40);
    list.stop();
    await passTo(100);
    const times = [...new Set(state.requests.map(([time]) => time))];
    assert.deepEqual(times, [0, 1, 2, 3, 33]);
    assert.deepEqual(texts(), ['http://b:2379', 'http://c:2379']);
    // The returned peer URLs are used for later polls, and saved for the next start.
    assert.deepEqual(state.requests.slice(-2), [
      [33, 'http://b:2380'],
      [33, 'http://c:2380'],
    ]);
    assert.deepEqual(state.written, Array(2).fill(['http://b:2380', 'http://c:2380']));
    const lost = state.logger.lines.filter(({ message }) => message.startsWith('failed to get'));
    assert.equal(lost.length, 1);
  });

  it('an interval below the default also applies while no member responds', async () => {
    const { state, list, passTo } = setUp(200);
    list.start();
    await passTo(0.5);
    list.stop();
    assert.deepEqual([...new Set(state.requests.map(([time]) => time))], [0, 0.2, 0.4]);
  });

  it('tolerates a failed file write, and clears the endpoints if no member responds', async () => {
    const { state, list, passTo, texts } = setUp(1000);
    state.responses.set('http://a:2380', [member('a')]);
    state.isDiskFull = true;
    list.start();
    await passTo(0.5);
    assert.deepEqual(texts(), ['http://a:2379']);
    state.responses.clear();
    await passTo(1.5);
    assert.deepEqual(texts(), []);
    list.stop();
  });
});
