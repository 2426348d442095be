import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { fromLatin1, latin1, u64BeBytes } from '../../../src/base/bytes.ts';
import { Bucket } from '../../../src/base/ports/backend.ts';
import { runSteps } from '../../../src/base/steps.ts';
import {
  LEASE_TTL_S_MAX,
  LeaseError,
  type LeaseErrorCode,
  Lessor,
  REVOKES_PER_SECOND_MAX,
} from '../../../src/lease/index.ts';
import { type KeyCheck, SORTED_KEYS_MAX } from '../../../src/lease/lessor.ts';
import { Lease as LeaseRow, WireError } from '../../../src/pb/index.ts';
import { attach, keyOfSlot, slotOf } from '../../support/core/lease/key-slots.ts';
import { FakeBucket } from '../../support/fakes/fake-bucket.ts';

function newLessor(): { lessor: Lessor; bucket: FakeBucket } {
  const bucket = new FakeBucket(Bucket.lease);
  return { lessor: new Lessor({ ttlSMin: 2 }, bucket, keyOfSlot), bucket };
}

function newPrimary(nowMs = 0): { lessor: Lessor; bucket: FakeBucket } {
  const made = newLessor();
  made.lessor.promote(nowMs, 0);
  return made;
}

function keysOf(lessor: Lessor, id: bigint): string[] {
  return Array.from(lessor.keys(id), latin1);
}

function assertFails(code: LeaseErrorCode, call: () => unknown): void {
  assert.throws(call, (error) => error instanceof LeaseError && error.code === code);
}

describe('lessor: grant', () => {
  it('a valid TTL is kept; one below the minimum, even 0 or negative, is raised', () => {
    const { lessor } = newLessor();
    const requested = [LEASE_TTL_S_MAX, 3, 2, 1, 0, -5, Number.MIN_SAFE_INTEGER];
    assert.deepEqual(
      requested.map((ttlS, i) => lessor.grant(BigInt(i + 1), ttlS, 0)),
      [LEASE_TTL_S_MAX, 3, 2, 2, 2, 2, 2],
    );
  });

  it('TTL above LEASE_TTL_S_MAX -> LEASE_TTL_TOO_LARGE, even for a duplicate ID', () => {
    const { lessor } = newLessor();
    lessor.grant(1n, 10, 0);
    assertFails('LEASE_TTL_TOO_LARGE', () => lessor.grant(1n, LEASE_TTL_S_MAX + 1, 0));
    assertFails('LEASE_TTL_TOO_LARGE', () => lessor.grant(2n, Number.MAX_SAFE_INTEGER, 0));
    assert.equal(lessor.size, 1);
  });

  it('a duplicate ID -> LEASE_EXISTS, and the existing lease is unchanged', () => {
    const { lessor } = newPrimary();
    lessor.grant(1n, 10, 0);
    assertFails('LEASE_EXISTS', () => lessor.grant(1n, 20, 0));
    assert.equal(lessor.timeToLive(1n, 0, false)?.grantedTtlS, 10);
  });

  it('ID 0 -> LEASE_NOT_FOUND; a negative ID is valid', () => {
    const { lessor, bucket } = newLessor();
    assertFails('LEASE_NOT_FOUND', () => lessor.grant(0n, 10, 0));
    lessor.grant(-1n, 10, 0);
    assert.ok(lessor.exists(-1n));
    assert.deepEqual([...bucket.rows.keys()], ['\xff'.repeat(8)]);
  });

  it('LEASE-I2 each lease is stored as a leasepb.Lease under its 8-byte ID', () => {
    const { lessor, bucket } = newLessor();
    lessor.grant(0x0102n, 1, 0);
    const value = bucket.rows.get(latin1(u64BeBytes(0x0102n)));
    assert.deepEqual(LeaseRow.decode(value ?? new Uint8Array()), {
      ID: 0x0102n,
      TTL: 2,
      remainingTTL: 0,
    });
    lessor.revoke(0x0102n);
    assert.equal(bucket.rows.size, 0);
  });
});

describe('lessor: keys', () => {
  it('LEASE-I3 a key has one lease: the last it was attached to', () => {
    const { lessor } = newLessor();
    lessor.grant(1n, 10, 0);
    lessor.grant(2n, 10, 0);
    attach(lessor, 1n, 'a', 'b', 'a');
    attach(lessor, 2n, 'b');
    assert.deepEqual([keysOf(lessor, 1n), keysOf(lessor, 2n)], [['a'], ['b']]);
    lessor.detach(slotOf('a'));
    lessor.detach(slotOf('unknown'));
    assert.deepEqual([keysOf(lessor, 1n), keysOf(lessor, 2n)], [[], ['b']]);
    lessor.checkInvariants();
  });

  it('keys: sorted in byte order, and independent of the buffer passed to attach', () => {
    const { lessor } = newLessor();
    lessor.grant(1n, 10, 0);
    const key = fromLatin1('\xff');
    lessor.attach(1n, slotOf('\xff'), key);
    key[0] = 0;
    attach(lessor, 1n, 'b', '\x80', 'a', 'aa');
    assert.deepEqual(keysOf(lessor, 1n), ['a', 'aa', 'b', '\x80', '\xff']);
  });

  it('keys: sorted up to SORTED_KEYS_MAX; beyond, each is still listed once', () => {
    const nameOf = (slot: number): string => String(slot).padStart(6, '0');
    const keyOf = (slot: number): Uint8Array => fromLatin1(nameOf(slot));
    const lessor = new Lessor({ ttlSMin: 2 }, new FakeBucket(Bucket.lease), keyOf);
    lessor.grant(1n, 10, 0);
    const names = Array.from({ length: SORTED_KEYS_MAX + 1 }, (_, slot) => nameOf(slot));
    for (const slot of names.keys()) lessor.attach(1n, slot, keyOf(slot));
    assert.deepEqual(keysOf(lessor, 1n).sort(), names);
    lessor.detach(0);
    assert.deepEqual(keysOf(lessor, 1n), names.slice(1));
  });

  it('a lent key is not kept: the key index may reuse its memory', () => {
    const lent = new Uint8Array(1);
    const keyOf = (slot: number): Uint8Array => lent.fill(slot);
    const lessor = new Lessor({ ttlSMin: 2 }, new FakeBucket(Bucket.lease), keyOf);
    lessor.grant(1n, 10, 0);
    for (const slot of [1, 2]) lessor.attach(1n, slot, Uint8Array.of(slot));
    assert.deepEqual([...lessor.unsortedKeys(1n)], [Uint8Array.of(2), Uint8Array.of(1)]);
    lent.fill(9);
    const checked: unknown[] = [];
    lessor.keysDenial(1n, (range) => void checked.push(range));
    assert.deepEqual(checked, [{ key: Uint8Array.of(1), rangeEnd: Uint8Array.of(2, 0) }]);
  });

  it('revoke: deletes the lease; its keys can be attached to another lease', () => {
    const { lessor } = newPrimary();
    lessor.grant(1n, 10, 0);
    lessor.grant(2n, 10, 0);
    attach(lessor, 1n, 'a', 'b');
    lessor.revoke(1n);
    attach(lessor, 2n, 'a');
    lessor.checkInvariants();
    assert.equal(lessor.exists(1n), false);
    assert.deepEqual(keysOf(lessor, 2n), ['a']);
  });

  it('revoke and keys of an unknown lease -> LEASE_NOT_FOUND', () => {
    const { lessor } = newLessor();
    assertFails('LEASE_NOT_FOUND', () => lessor.revoke(7n));
    assertFails('LEASE_NOT_FOUND', () => lessor.keys(7n));
  });
});

describe('lessor: time', () => {
  it('renew: restores the full TTL; returns 0 for an unknown or expired lease', () => {
    const { lessor } = newPrimary();
    lessor.grant(1n, 10, 1000);
    assert.equal(lessor.renew(1n, 10_999), 10);
    assert.equal(lessor.renew(1n, 20_998), 10);
    assert.equal(lessor.renew(1n, 30_998), 0);
    assert.equal(lessor.renew(2n, 0), 0);
    assert.deepEqual(lessor.expired(30_997, 9), []);
    assert.deepEqual(lessor.expired(30_998, 9), [1n]);
  });

  it('renew just after a promotion may bring the expiry forward', () => {
    const { lessor } = newLessor();
    lessor.grant(1n, 10, 0);
    lessor.promote(0, 5000);
    lessor.renew(1n, 1000);
    assert.deepEqual(lessor.expired(11_000, 9), [1n]);
    lessor.checkInvariants();
  });

  it('timeToLive: whole seconds, rounded towards zero; unknown -> undefined', () => {
    const { lessor } = newPrimary();
    lessor.grant(1n, 10, 0);
    attach(lessor, 1n, 'b', 'a');
    const remaining = (nowMs: number): number | undefined =>
      lessor.timeToLive(1n, nowMs, false)?.remainingTtlS;
    assert.deepEqual([0, 1, 9000, 9001, 10_999, 11_000].map(remaining), [10, 9, 1, 0, 0, -1]);
    assert.deepEqual(lessor.timeToLive(1n, 0, true)?.keys, [fromLatin1('a'), fromLatin1('b')]);
    assert.deepEqual(lessor.timeToLive(1n, 0, false)?.keys, []);
    assert.equal(lessor.timeToLive(2n, 0, true), undefined);
  });

  it('LEASE-I4 only the primary lessor expires and renews leases', () => {
    const { lessor } = newLessor();
    lessor.grant(1n, 10, 0);
    assert.deepEqual(lessor.expired(1e9, 9), []);
    assertFails('LEASE_NOT_PRIMARY', () => lessor.renew(1n, 0));
    assertFails('LEASE_NOT_PRIMARY', () => lessor.timeToLive(2n, 0, false));
    lessor.promote(0, 0);
    assert.equal(lessor.isPrimary, true);
    lessor.demote();
    assert.equal(lessor.isPrimary, false);
    lessor.grant(2n, 10, 0);
    lessor.revoke(1n);
    assert.deepEqual(lessor.expired(1e9, 9), []);
    lessor.checkInvariants();
  });

  it('list: ordered by expiry on the primary, otherwise in grant order', () => {
    const { lessor } = newLessor();
    for (const [id, ttlS] of [30, 10, 20].entries()) lessor.grant(BigInt(id + 1), ttlS, 0);
    assert.deepEqual(runSteps(lessor.list()), [1n, 2n, 3n]);
    lessor.promote(0, 0);
    assert.deepEqual(runSteps(lessor.list()), [2n, 3n, 1n]);
    lessor.renew(2n, 9000);
    assert.deepEqual(runSteps(lessor.list()), [2n, 3n, 1n]);
    lessor.renew(2n, 15_000);
    assert.deepEqual(runSteps(lessor.list()), [3n, 2n, 1n]);
  });

  it('expired: returns leases in expiry order up to the limit, and the rest next time', () => {
    const { lessor } = newPrimary();
    for (let id = 1; id <= 5; id++) lessor.grant(BigInt(id), 10 - id, 0);
    assert.deepEqual(lessor.expired(4999, 9), []);
    assert.deepEqual(lessor.expired(9000, 3), [5n, 4n, 3n]);
    assert.deepEqual(lessor.expired(9000, 3), [2n, 1n]);
    assert.deepEqual(lessor.expired(9000, 3), []);
  });

  it('LEASE-I5 expired: reported once, again after 3 s if it still exists', () => {
    const { lessor } = newPrimary();
    lessor.grant(1n, 10, 0);
    lessor.grant(2n, 10, 0);
    assert.deepEqual(lessor.expired(10_000, 9), [1n, 2n]);
    lessor.revoke(1n);
    assert.deepEqual(lessor.expired(12_999, 9), []);
    assert.deepEqual(lessor.expired(13_000, 9), [2n]);
    assert.equal(lessor.renew(2n, 13_000), 0);
    lessor.checkInvariants();
  });
});

describe('lessor: promotion', () => {
  it('each lease gets its full TTL plus the extension', () => {
    const { lessor } = newPrimary();
    lessor.grant(1n, 10, 0);
    lessor.grant(2n, 20, 0);
    lessor.demote();
    lessor.promote(100_000, 1500);
    assert.deepEqual(lessor.expired(111_499, 9), []);
    assert.deepEqual(lessor.expired(111_500, 9), [1n]);
    lessor.revoke(1n);
    assert.deepEqual(lessor.expired(121_499, 9), []);
    assert.deepEqual(lessor.expired(121_500, 9), [2n]);
  });

  it('a checkpointed lease gets its remaining TTL, until it is renewed or reset', () => {
    const { lessor } = newLessor();
    lessor.grant(1n, 60, 0);
    assert.equal(lessor.isCheckpointed(1n), false);
    lessor.checkpoint(1n, 7, true);
    lessor.checkpoint(99n, 7, true);
    assert.equal(lessor.isCheckpointed(1n), true);
    lessor.promote(0, 0);
    assert.equal(lessor.timeToLive(1n, 0, false)?.remainingTtlS, 7);
    assert.equal(lessor.renew(1n, 1000), 60);
    assert.equal(lessor.timeToLive(1n, 1000, false)?.remainingTtlS, 60);
    lessor.checkpoint(1n, 0, true);
    lessor.promote(0, 0);
    assert.equal(lessor.timeToLive(1n, 0, false)?.remainingTtlS, 60);
  });

  it('LEASE-I6 simultaneous expiries are spread to 750 per second, and none is early', () => {
    const { lessor } = newLessor();
    for (let id = 1; id <= 2000; id++) lessor.grant(BigInt(id), id % 2 === 0 ? 10 : 11, 0);
    lessor.promote(0, 0);
    lessor.checkInvariants();
    const perSecond = [9_999, 10_999, 11_999, 12_999].map((ms) => lessor.expired(ms, 9999).length);
    assert.deepEqual(perSecond, [0, 750, 750, 500]);
  });

  it('expiries are not spread if all leases can be revoked in one second', () => {
    const { lessor } = newLessor();
    const leases = REVOKES_PER_SECOND_MAX - 1;
    for (let id = 1; id <= leases; id++) lessor.grant(BigInt(id), 10, 0);
    lessor.promote(0, 0);
    assert.equal(lessor.expired(10_000, 9999).length, leases);
  });
});

describe('lessor: promotion in slices', () => {
  const LEASES = 15_000;

  /** Starts a promotion. The leases still have expiry times from an earlier term, all past. */
  function startPromotion(): Lessor {
    const { lessor } = newPrimary();
    for (let id = 1; id <= LEASES; id++) lessor.grant(BigInt(id), 10 + (id % 3), -100_000);
    lessor.demote();
    lessor.promote(0, 0);
    return lessor;
  }

  function finish(lessor: Lessor): void {
    while (lessor.continuePromotion()) lessor.checkInvariants();
    lessor.checkInvariants();
  }

  it('LEASE-I9 no step schedules more than a slice, and all leases are scheduled', () => {
    const lessor = startPromotion();
    const counts = [lessor.expired(1e6, Infinity).length];
    for (let hasMore = true; hasMore; counts.push(lessor.expired(1e6, Infinity).length))
      hasMore = lessor.continuePromotion();
    assert.deepEqual(
      counts.filter((count) => count > 0),
      [4096, 4096, 4096, 2712],
    );
  });

  it('LEASE-I6 750 expire in each second, across the slices', () => {
    const lessor = startPromotion();
    finish(lessor);
    assert.deepEqual(lessor.expired(9999, Infinity), []);
    for (let nowMs = 10_000; lessor.size > 0; nowMs += 1000) {
      const expired = lessor.expired(nowMs, Infinity);
      assert.equal(expired.length, 750);
      for (const id of expired) lessor.revoke(id);
    }
  });

  it('LEASE-I9 an unscheduled lease is alive, and can be renewed, revoked and regranted', () => {
    const lessor = startPromotion();
    const left = (id: bigint, nowMs = 0) => lessor.timeToLive(id, nowMs, false)?.remainingTtlS;
    assert.deepEqual([left(1n), left(1n, 50_000), lessor.isExpired(1n, 50_000)], [11, 1, false]);
    assert.equal(lessor.renew(1n, 50_000), 11);
    lessor.revoke(2n);
    lessor.revoke(3n);
    lessor.grant(3n, 100, 50_000);
    lessor.checkpoint(6n, 5000, false);
    finish(lessor);
    assert.deepEqual([left(1n), left(2n), left(3n)], [61, undefined, 150]);
    assert.equal(lessor.expired(50_000, Infinity).length, LEASES - 3);
  });

  it('LEASE-I4 a demotion aborts a promotion in progress', () => {
    const lessor = startPromotion();
    lessor.demote();
    assert.deepEqual([lessor.continuePromotion(), lessor.expired(1e6, 1)], [false, []]);
  });
});

describe('lessor: restore', () => {
  it('LEASE-I2 restores leases and checkpoints, not keys, and raises TTLs to the minimum', () => {
    const { lessor, bucket } = newLessor();
    lessor.grant(1n, 10, 0);
    lessor.grant(-2n, 20, 0);
    lessor.checkpoint(1n, 4, true);
    lessor.checkpoint(-2n, 4, false);
    attach(lessor, 1n, 'a');
    const other = new Lessor({ ttlSMin: 15 }, bucket, keyOfSlot);
    for (const row of bucket.rows.values()) other.restore(row);
    other.promote(0, 0);
    other.checkInvariants();
    assert.deepEqual(runSteps(other.list()), [1n, -2n]);
    assert.deepEqual(other.timeToLive(1n, 0, true), {
      grantedTtlS: 15,
      remainingTtlS: 4,
      keys: [],
    });
    assert.equal(other.timeToLive(-2n, 0, true)?.remainingTtlS, 20);
  });

  it('a malformed lease row -> WireError', () => {
    const { lessor } = newLessor();
    assert.throws(() => lessor.restore(Uint8Array.of(8)), WireError);
  });
});

describe('lessor: counters', () => {
  it('counts successful grants, renewals and revocations, and records the granted TTLs', () => {
    const { lessor } = newPrimary();
    lessor.grant(1n, 1, 0);
    lessor.grant(2n, 5, 0);
    assertFails('LEASE_EXISTS', () => lessor.grant(2n, 9, 0));
    lessor.renew(2n, 1000);
    assert.equal(lessor.renew(3n, 1000), 0);
    assert.equal(lessor.renew(1n, 2000), 0, 'expired');
    lessor.revoke(1n);
    assertFails('LEASE_NOT_FOUND', () => lessor.revoke(1n));
    const { granted, renewed, revoked, grantedTtlsS } = lessor.counters;
    assert.deepEqual({ granted, renewed, revoked }, { granted: 2, renewed: 1, revoked: 1 });
    assert.deepEqual(grantedTtlsS.cumulativeCounts().slice(0, 4), [0, 1, 1, 2]);
    assert.equal(grantedTtlsS.sum, 2 + 5);
  });
});

describe('lessor: keysDenial', () => {
  /** A check that denies every range and the key `x`, and records the single keys it sees. */
  function recordingCheck() {
    const seen: string[] = [];
    const check: KeyCheck<string> = ({ key, rangeEnd }) => {
      if (rangeEnd.length > 0) return 'range';
      seen.push(latin1(key));
      return latin1(key) === 'x' ? 'denied' : undefined;
    };
    return { seen, check };
  }

  it('checks only the keys attached since the same check last passed', () => {
    const { lessor } = newLessor();
    const [one, other] = [recordingCheck(), recordingCheck()];
    lessor.grant(1n, 10, 0);
    attach(lessor, 1n, 'a', 'b');
    assert.equal(lessor.keysDenial(1n, one.check), undefined);
    attach(lessor, 1n, 'a', 'c');
    for (const { check } of [one, one, other])
      assert.equal(lessor.keysDenial(1n, check), undefined);
    assert.deepEqual([one.seen.join(''), other.seen.join('')], ['bac', 'cba']);
  });

  it('a denied key fails every check until it is detached, even as other keys change', () => {
    const { lessor } = newLessor();
    const { check } = recordingCheck();
    lessor.grant(1n, 10, 0);
    attach(lessor, 1n, 'a', 'b');
    assert.equal(lessor.keysDenial(1n, check), undefined);
    attach(lessor, 1n, 'x', 'c');
    lessor.detach(slotOf('a'));
    assert.equal(lessor.keysDenial(1n, check), 'denied');
    assert.equal(lessor.keysDenial(1n, check), 'denied');
    lessor.detach(slotOf('x'));
    assert.equal(lessor.keysDenial(1n, check), undefined);
    lessor.revoke(1n);
    lessor.grant(1n, 10, 0);
    attach(lessor, 1n, 'x', 'a');
    assert.equal(lessor.keysDenial(1n, check), 'denied');
  });
});
