import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { ClientConnection } from '../../../../../src/server/api/redirect/client-connection.ts';

const PUT = { content: 'put', timeoutMs: undefined, opensWatch: false };
const WATCH = { content: 'watch', timeoutMs: undefined, opensWatch: true };

/** Retries a call every 25 ms, as a client with one endpoint does. Returns when it is admitted. */
function admittedAt(connection: ClientConnection, startMs: number, call = PUT): number {
  let nowMs = startMs;
  while (connection.rejects(call, nowMs) && nowMs < startMs + 2500)
    connection.expire((nowMs += 25));
  return nowMs;
}

describe('a client connection of a redirecting member', () => {
  it('API-I24: a call keeps coming back -> admitted after 12 retries, with all others for a while', () => {
    const connection = new ClientConnection();
    assert.equal(admittedAt(connection, 0), 300);
    assert.equal(connection.rejects(WATCH, 2299), false);
    assert.equal(connection.rejects(WATCH, 2300), true);
  });

  it("API-I24: a call without a deadline outlasts ten minutes within the client's 100 attempts", () => {
    const connection = new ClientConnection();
    let attempts = 0;
    for (let nowMs = 0; nowMs < 600_000; nowMs += 100) {
      connection.expire(nowMs);
      if (connection.isStranded(nowMs)) continue;
      const startMs = nowMs;
      nowMs = admittedAt(connection, nowMs);
      attempts += (nowMs - startMs) / 25 + 1;
    }
    assert.ok(attempts < 100, String(attempts));
  });

  it('equal calls with deadlines of their own, at any rate -> all rejected', () => {
    for (const intervalMs of [1, 25, 150]) {
      const connection = new ClientConnection();
      for (let nowMs = 0; nowMs < 10_000; nowMs += intervalMs) {
        connection.expire(nowMs);
        assert.ok(connection.rejects({ ...PUT, timeoutMs: 5000 }, nowMs));
      }
    }
  });

  it('a burst of equal calls, of which one comes back late -> all rejected', () => {
    const connection = new ClientConnection();
    for (const nowMs of [...Array(100).keys(), 250])
      assert.ok(connection.rejects({ ...PUT, timeoutMs: 5000 - nowMs }, nowMs));
  });

  it('a call with a deadline comes back slowly, among very many others -> still recognized', () => {
    const connection = new ClientConnection();
    for (let round = 0; round <= 12; round++) {
      const nowMs = 1000 * round;
      connection.expire(nowMs);
      for (let n = 0; n < 10_000; n++)
        connection.rejects({ ...PUT, content: `put ${n}`, timeoutMs: 60_000 - nowMs }, nowMs);
    }
    assert.ok(connection.isStranded(12_000));
  });

  it('API-I24: one watch stream is ended as a trial, and the others once it has stayed away', () => {
    const connection = new ClientConnection();
    assert.deepEqual([connection.endsWatch(0), connection.endsWatch(0)], [true, false]);
    connection.rejects(WATCH, 100);
    assert.deepEqual(
      [300, 350, 350].map((ms) => connection.endsWatch(ms)),
      [false, true, true],
    );
  });

  it('API-I24: the trial stream keeps coming back -> no other is ended until the next trial', () => {
    const connection = new ClientConnection();
    connection.endsWatch(0);
    const strandedMs = admittedAt(connection, 0, WATCH);
    const ends = [9999, 10_000, 10_000].map((ms) => connection.endsWatch(strandedMs + ms));
    assert.deepEqual(ends, [false, true, false]);
  });

  it('a connection whose calls have stayed away -> can be forgotten', () => {
    const connection = new ClientConnection();
    connection.rejects(PUT, 0);
    assert.deepEqual([connection.expire(399), connection.expire(400)], [false, true]);
  });
});
