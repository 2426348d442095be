import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { Bucket } from '../../../src/base/ports/backend.ts';
import { type CheckpointMode, Lessor } from '../../../src/lease/index.ts';
import { Lease as LeaseRow } from '../../../src/pb/index.ts';
import { keyOfSlot } from '../../support/core/lease/key-slots.ts';
import { FakeBucket } from '../../support/fakes/fake-bucket.ts';

const INTERVAL_MS = 300_000;

function newLessor(checkpoints?: CheckpointMode): { lessor: Lessor; bucket: FakeBucket } {
  const bucket = new FakeBucket(Bucket.lease);
  return { lessor: new Lessor({ ttlSMin: 2, checkpoints }, bucket, keyOfSlot), bucket };
}

describe('lessor: checkpoints', () => {
  it('LEASE-I8 a lease over 300 s is checkpointed every 300 s, with its TTL rounded up', () => {
    const { lessor } = newLessor('scheduled');
    lessor.promote(0, 0);
    for (const ttlS of [300, 301, 1000]) lessor.grant(BigInt(ttlS), ttlS, 500);
    assert.deepEqual(lessor.dueCheckpoints(INTERVAL_MS + 499, 9), []);
    assert.deepEqual(lessor.dueCheckpoints(INTERVAL_MS + 501, 9), [
      { ID: 301n, remainingTTL: 1 },
      { ID: 1000n, remainingTTL: 700 },
    ]);
    assert.deepEqual(lessor.dueCheckpoints(INTERVAL_MS + 999, 9), []);
    assert.deepEqual(lessor.dueCheckpoints(2 * INTERVAL_MS + 501, 9), [
      { ID: 1000n, remainingTTL: 400 },
    ]);
  });

  it('with more leases due than the limit, the earliest come first and the rest next time', () => {
    const { lessor } = newLessor('scheduled');
    lessor.promote(0, 0);
    for (let id = 1n; id <= 5n; id++) lessor.grant(id, 900, Number(id));
    lessor.revoke(2n);
    const ids = (max: number): bigint[] =>
      lessor.dueCheckpoints(INTERVAL_MS + 1000, max).map(({ ID }) => ID);
    assert.deepEqual([ids(3), ids(3), ids(3)], [[1n, 3n, 4n], [5n], []]);
  });

  it('a lease that was just renewed skips one checkpoint and stays scheduled', () => {
    const { lessor } = newLessor('scheduled');
    lessor.promote(0, 0);
    lessor.grant(1n, 900, 0);
    lessor.renew(1n, INTERVAL_MS);
    assert.deepEqual(lessor.dueCheckpoints(INTERVAL_MS, 9), []);
    assert.deepEqual(lessor.dueCheckpoints(2 * INTERVAL_MS, 9), [{ ID: 1n, remainingTTL: 600 }]);
  });

  it('a new leader resumes from the checkpointed TTL; a follower makes no checkpoints', () => {
    const { lessor } = newLessor('scheduled');
    lessor.grant(1n, 1000, 0);
    lessor.checkpoint(1n, 700, false);
    assert.deepEqual(lessor.dueCheckpoints(9 * INTERVAL_MS, 9), []);
    lessor.promote(0, 0);
    assert.deepEqual(lessor.dueCheckpoints(INTERVAL_MS, 9), [{ ID: 1n, remainingTTL: 400 }]);
    lessor.demote();
    assert.deepEqual(lessor.dueCheckpoints(9 * INTERVAL_MS, 9), []);
  });

  it('with checkpoints disabled, none are made, but those of other leaders are honored', () => {
    const { lessor } = newLessor();
    lessor.promote(0, 0);
    lessor.grant(1n, 1000, 0);
    assert.deepEqual(lessor.dueCheckpoints(INTERVAL_MS, 9), []);
    lessor.checkpoint(1n, 700, false);
    lessor.promote(INTERVAL_MS, 0);
    assert.equal(lessor.timeToLive(1n, INTERVAL_MS, false)?.remainingTtlS, 700);
  });

  it('the remaining TTL is persisted if the cluster version or the local mode requires it', () => {
    const remainders = (['scheduled', 'persisted'] as const).map((mode) => {
      const { lessor, bucket } = newLessor(mode);
      lessor.grant(1n, 1000, 0);
      const row = (): number => {
        const [value = new Uint8Array()] = bucket.rows.values();
        return LeaseRow.decode(value).remainingTTL;
      };
      lessor.checkpoint(1n, 700, false);
      const byMember = row();
      lessor.checkpoint(1n, 400, true);
      return [byMember, row()];
    });
    assert.deepEqual(remainders, [
      [0, 400],
      [700, 400],
    ]);
  });
});
