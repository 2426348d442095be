import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import {
  IDLE_PING_INTERVAL_MIN_MS,
  PING_STRIKES_MAX,
  PingPolicy,
} from '../../../src/http2/ping-policy.ts';

const INTERVAL_MS = 5000;

/** Sends up to 10 pings `everyMs` apart, and returns how many were accepted. */
function countAccepted(policy: PingPolicy, everyMs: number, hasStreams: boolean): number {
  for (let count = 0; count < 10; count++) {
    if (!policy.onPing(count * everyMs, hasStreams)) return count;
  }
  return 10;
}

describe('http2 ping policy', () => {
  it('with streams: pings at the minimum interval pass; faster pings are strikes', () => {
    assert.equal(countAccepted(new PingPolicy(INTERVAL_MS), INTERVAL_MS, true), 10);
    assert.equal(
      countAccepted(new PingPolicy(INTERVAL_MS), INTERVAL_MS - 1, true),
      1 + PING_STRIKES_MAX,
    );
  });

  it('without streams: the minimum ping interval is two hours', () => {
    assert.equal(countAccepted(new PingPolicy(INTERVAL_MS), IDLE_PING_INTERVAL_MIN_MS, false), 10);
    assert.equal(
      countAccepted(new PingPolicy(INTERVAL_MS), IDLE_PING_INTERVAL_MIN_MS - 1, false),
      1 + PING_STRIKES_MAX,
    );
  });

  it('a response -> the next ping is accepted and resets the strikes', () => {
    const policy = new PingPolicy(INTERVAL_MS);
    assert.equal(countAccepted(policy, 1, true), 1 + PING_STRIKES_MAX);
    policy.forgive();
    assert.ok(policy.onPing(20, true));
    assert.equal(countAccepted(policy, 1, true), PING_STRIKES_MAX);
  });
});
