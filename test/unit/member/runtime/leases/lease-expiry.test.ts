import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { Lessor } from '../../../../../src/lease/index.ts';
import { LeaseExpiry } from '../../../../../src/member/runtime/leases/lease-expiry.ts';
import { keyOfSlot } from '../../../../support/core/lease/key-slots.ts';

/** A leader with `leases` leases, all expired, and the revocations that it proposes. */
function setUp(leases: number) {
  const lessor = new Lessor(
    { ttlSMin: 1 },
    { put: () => undefined, remove: () => undefined },
    keyOfSlot,
  );
  lessor.promote(0, 0);
  for (let id = 1; id <= leases; id++) lessor.grant(BigInt(id), 1, 0);
  let nowMs = 60_000;
  const waiting: { lease: bigint; done: () => void }[] = [];
  const expiry = new LeaseExpiry({
    state: { lessor },
    clock: { monotonicMs: () => nowMs, pausedMsSince: () => 0, wallMs: () => 0 },
    revoke: (lease, done) => waiting.push({ lease, done }),
  });
  /** Applies all revocations, and those that follow them; returns their number. */
  const finish = (): number => {
    let ended = 0;
    for (let next = waiting.shift(); next !== undefined; next = waiting.shift()) {
      lessor.revoke(next.lease);
      ended += 1;
      next.done();
    }
    return ended;
  };
  const pass = (ms: number): void => {
    nowMs += ms;
  };
  return { lessor, waiting, expiry, finish, pass };
}

describe('lease expiry', () => {
  it('NODE-I6: many leases expire -> 16 concurrent revocations, and 500 per loop', () => {
    const { waiting, expiry, finish, lessor } = setUp(1200);
    expiry.loop();
    assert.equal(waiting.length, 16);
    assert.deepEqual([finish(), lessor.size], [500, 700]);
    expiry.loop();
    assert.deepEqual([finish(), lessor.size], [500, 200]);
    expiry.loop();
    assert.deepEqual([finish(), lessor.size], [200, 0]);
  });

  it('NODE-I31: the process is paused -> leases age only by the duration passed to clock.run', () => {
    const { waiting, expiry, lessor, pass } = setUp(0);
    lessor.grant(1n, 1, 60_000);
    lessor.clock.run(60_000, 300);
    pass(10_000);
    expiry.loop();
    lessor.clock.run(70_000, 1000);
    pass(699);
    expiry.loop();
    assert.equal(waiting.length, 0);
    pass(1);
    expiry.loop();
    assert.equal(waiting.length, 1);
  });

  it('NODE-I6: elected again while revocations are pending -> no further lease is revoked', () => {
    const { waiting, expiry, lessor } = setUp(100);
    expiry.loop();
    lessor.demote();
    lessor.promote(60_000, 0);
    for (const { done } of waiting.splice(0)) done();
    assert.equal(waiting.length, 0);
  });

  for (const roundTripMs of [200, 1000]) {
    it(`NODE-I6: a commit takes ${roundTripMs} ms -> still 1,000 revocations a second`, () => {
      const { waiting, expiry, lessor, pass } = setUp(10_000);
      for (let ms = 0; ms <= 10_000 + roundTripMs; ms += 100) {
        if (ms % 500 === 0) expiry.loop();
        for (const { lease, done } of ms % roundTripMs === 0 ? waiting.splice(0) : []) {
          lessor.revoke(lease);
          done();
        }
        pass(100);
      }
      assert.equal(lessor.size, 0);
    });
  }

  it('NODE-I6: nothing is committed -> at most 2,000 revocations in flight', () => {
    const { waiting, expiry } = setUp(5000);
    for (let loops = 0; loops < 10; loops++) expiry.loop();
    assert.equal(waiting.length, 2000);
  });

  it('NODE-I6: re-elected -> leases found expired in the previous term are not revoked', () => {
    const { waiting, expiry, lessor } = setUp(100);
    expiry.loop();
    lessor.demote();
    expiry.loop();
    lessor.promote(60_000, 0);
    expiry.loop();
    assert.equal(waiting.length, 16);
  });

  it('a revocation that failed -> proposed again after 3 s', () => {
    const { waiting, expiry, pass } = setUp(1);
    expiry.loop();
    waiting.pop()?.done();
    pass(500);
    expiry.loop();
    assert.equal(waiting.length, 0);
    pass(2500);
    expiry.loop();
    assert.equal(waiting.length, 1);
  });

  it('NODE-I6: leadership is lost -> queued revocations are discarded', () => {
    const { waiting, expiry, lessor } = setUp(100);
    expiry.loop();
    lessor.demote();
    for (const { done } of waiting.splice(0)) done();
    assert.equal(waiting.length, 0);
    expiry.loop();
    assert.equal(waiting.length, 0);
  });
});
