import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { ReturningCalls } from '../../../../../src/member/api/redirect/returning-calls.ts';

const TIMEOUT_MS = 7000;
const PUT = { peer: 'a:1', content: 'put', timeoutMs: undefined, isStream: false };
const WATCH = { ...PUT, content: 'watch', isStream: true };

let ports = 1;
const direct =
  (call = PUT) =>
  () =>
    call;
const proxied =
  (call = PUT) =>
  () => ({ ...call, peer: `a:${++ports}` });

/** Retries a call every 25 ms, as a client with one endpoint does. Returns when it is admitted. */
function admittedAt(calls: ReturningCalls, startMs: number, attempt = direct()): number {
  let nowMs = startMs;
  while (!calls.add(attempt(), nowMs) && nowMs < startMs + 2500) nowMs += 25;
  return nowMs;
}

describe('calls that return to a redirecting member', () => {
  it('API-I24: a call keeps coming back -> admitted after 10 retries, with its connection for a while', () => {
    const calls = new ReturningCalls(TIMEOUT_MS);
    assert.equal(admittedAt(calls, 0), 250);
    assert.equal(calls.add({ ...WATCH, peer: 'a:2' }, 300), false);
    assert.equal(calls.add(WATCH, 7249), true);
    assert.equal(calls.add(WATCH, 7250), false);
  });

  it('API-I24: each attempt has a new connection -> admitted after 18 retries', () => {
    for (const call of [PUT, WATCH])
      assert.equal(admittedAt(new ReturningCalls(TIMEOUT_MS), 0, proxied(call)), 450);
  });

  it("API-I24: a read without a deadline outlasts nine minutes within the client's 100 attempts", () => {
    for (const attempt of [direct(), proxied()]) {
      const calls = new ReturningCalls(TIMEOUT_MS);
      let attempts = 0;
      for (let nowMs = 0; nowMs < 540_000; nowMs += TIMEOUT_MS) {
        const startMs = nowMs;
        nowMs = admittedAt(calls, nowMs, attempt);
        attempts += (nowMs - startMs) / 25 + 1;
      }
      assert.ok(attempts < 100, String(attempts));
    }
  });

  it('equal calls with deadlines of their own, at any rate -> all rejected', () => {
    for (const intervalMs of [1, 25, 150]) {
      const calls = new ReturningCalls(TIMEOUT_MS);
      for (let nowMs = 0; nowMs < 10_000; nowMs += intervalMs)
        assert.ok(!calls.add({ ...PUT, timeoutMs: 5000 }, nowMs));
    }
  });

  it('a burst of equal calls, of which one comes back late -> all rejected', () => {
    const calls = new ReturningCalls(TIMEOUT_MS);
    for (const nowMs of [...Array(100).keys(), 250])
      assert.ok(!calls.add({ ...PUT, timeoutMs: 5000 - nowMs }, nowMs));
  });

  it('a call comes back slowly, among very many others -> still recognized', () => {
    const calls = new ReturningCalls(TIMEOUT_MS);
    for (let round = 0; round <= 10; round++) {
      const nowMs = 450 * round;
      assert.ok(!calls.isStranded(PUT.peer, nowMs));
      for (let n = 0; n < 10_000; n++)
        calls.add({ ...PUT, content: `put ${n}`, timeoutMs: 60_000 - nowMs }, nowMs);
    }
    assert.ok(calls.isStranded(PUT.peer, 4500));
  });

  it('more calls than can be remembered -> admitted, until the others have stayed away', () => {
    const calls = new ReturningCalls(TIMEOUT_MS);
    for (let n = 0; n < 50_000; n++) assert.ok(!calls.add({ ...PUT, content: `put ${n}` }, 0));
    assert.deepEqual([calls.add(PUT, 499), calls.add(PUT, 500)], [true, false]);
  });
});
