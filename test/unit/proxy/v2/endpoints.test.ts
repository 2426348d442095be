import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { Endpoints } from '../../../../src/proxy/v2/endpoints.ts';
import { SeededRandom } from '../../../sim/seeded-random.ts';
import { RecordingLogger } from '../../../support/fakes/recording-logger.ts';

const URLS = ['http://10.0.0.1:2379', 'http://10.0.0.2:2379', 'http://10.0.0.3:2379'];

function setUp() {
  const time = { nowMs: 0 };
  const logger = new RecordingLogger();
  const clock = { monotonicMs: () => time.nowMs };
  const endpoints = new Endpoints(5000, { clock, random: new SeededRandom(1), logger });
  const texts = (): string[] => endpoints.available.map(({ text }) => text);
  return { time, logger, endpoints, texts };
}

describe('Endpoints', () => {
  it('shuffles the endpoints, so that each can be first', () => {
    const { endpoints, texts } = setUp();
    const first = new Set<string | undefined>();
    for (let tries = 0; tries < 50; tries++) {
      endpoints.replace(URLS);
      assert.deepEqual(texts().sort(), URLS);
      first.add(texts()[0]);
    }
    assert.equal(first.size, URLS.length);
  });

  it('a failed endpoint is skipped for failureWaitMs, even across a refresh', () => {
    const { time, logger, endpoints, texts } = setUp();
    endpoints.replace(URLS);
    const [failed] = endpoints.available;
    assert.ok(failed !== undefined);
    endpoints.failed(failed, new TypeError('refused'));
    endpoints.failed(failed, new TypeError('refused'));
    assert.deepEqual(logger.warnings, ['TypeError: refused']);
    time.nowMs = 4999;
    endpoints.replace(URLS);
    assert.equal(texts().includes(failed.text), false);
    time.nowMs = 5000;
    assert.equal(texts().includes(failed.text), true);
  });

  it('`known` resolves after the first member lookup, even an empty one', async () => {
    const { endpoints } = setUp();
    let isKnown = false;
    void endpoints.known.then(() => {
      isKnown = true;
    });
    await Promise.resolve();
    assert.equal(isKnown, false);
    endpoints.replace([]);
    await endpoints.known;
    assert.equal(endpoints.areKnown, false);
  });

  it('an invalid URL is logged and skipped', () => {
    const { logger, endpoints, texts } = setUp();
    endpoints.replace(['ftp://x:1', 'http://10.0.0.1:2379']);
    assert.deepEqual(texts(), ['http://10.0.0.1:2379']);
    assert.equal(logger.lines[0]?.message, 'upstream URL invalid');
  });
});
