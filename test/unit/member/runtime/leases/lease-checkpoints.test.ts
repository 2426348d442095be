import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { defined } from '../../../../../src/base/assert.ts';
import { type CheckpointMode, Lessor } from '../../../../../src/lease/index.ts';
import { LeaseCheckpoints } from '../../../../../src/member/runtime/leases/lease-checkpoints.ts';
import type { LeaseCheckpoint } from '../../../../../src/pb/index.ts';
import { SimCluster } from '../../../../sim/cluster/sim-cluster.ts';
import type { SimMachine } from '../../../../sim/cluster/sim-machine.ts';
import { SeededRandom } from '../../../../sim/seeded-random.ts';
import { OPTIONS_DEFAULT } from '../../../../sim/sim-member.ts';
import { keyOfSlot } from '../../../../support/core/lease/key-slots.ts';

const INTERVAL_MS = 300_000;

/** A leader with `leases` long leases, and the entries that it proposes. */
function setUp(leases: number) {
  const lessor = new Lessor(
    { ttlSMin: 1, checkpoints: 'scheduled' },
    { put: () => undefined, remove: () => undefined },
    keyOfSlot,
  );
  lessor.promote(0, 0);
  for (let id = 1; id <= leases; id++) lessor.grant(BigInt(id), 900, 0);
  const waiting: { checkpoints: LeaseCheckpoint[]; settle: (error?: Error) => void }[] = [];
  const checkpoints = new LeaseCheckpoints({
    state: { lessor },
    clock: { monotonicMs: () => INTERVAL_MS, pausedMsSince: () => 0, wallMs: () => 0 },
    writes: {
      proposeAsLeader: (_, request, done) => {
        const proposed = (request as { checkpoints: LeaseCheckpoint[] }).checkpoints;
        waiting.push({
          checkpoints: proposed,
          settle: (error) =>
            done(
              error === undefined ? { response: undefined as never } : { error: error as never },
            ),
        });
      },
    },
  });
  /** Applies the oldest proposal, and returns its number of checkpoints. */
  const apply = (): number => {
    const { checkpoints: applied, settle } = defined(waiting.shift(), 'something was proposed');
    for (const { ID, remainingTTL } of applied) lessor.checkpoint(ID, remainingTTL, false);
    settle();
    return applied.length;
  };
  return { lessor, waiting, checkpoints, apply };
}

describe('lease checkpoints', () => {
  it('many checkpoints are due -> 1000 per entry, one entry at a time', () => {
    const { checkpoints, waiting, apply } = setUp(2500);
    checkpoints.loop();
    checkpoints.loop();
    assert.equal(waiting.length, 1);
    assert.deepEqual([apply(), apply(), apply(), waiting.length], [1000, 1000, 500, 0]);
  });

  it('an entry fails -> the other leases wait for the next loop', () => {
    const { checkpoints, waiting } = setUp(1500);
    checkpoints.loop();
    waiting.pop()?.settle(new Error('not leader'));
    assert.equal(waiting.length, 0);
    checkpoints.loop();
    assert.equal(waiting[0]?.checkpoints.length, 500);
  });

  it('reset clears the checkpointed TTL, even if the checkpoint is still in flight', () => {
    const { checkpoints, waiting, apply, lessor } = setUp(1);
    const outcomes: (Error | undefined)[] = [];
    const reset = (): void => checkpoints.reset(1n, (error) => outcomes.push(error));
    reset();
    assert.deepEqual([outcomes.length, waiting.length], [1, 0]);
    checkpoints.loop();
    reset();
    assert.deepEqual([outcomes.length, waiting.length], [1, 2]);
    apply();
    assert.equal(lessor.isCheckpointed(1n), true);
    apply();
    assert.deepEqual([outcomes, lessor.isCheckpointed(1n)], [[undefined, undefined], false]);
  });
});

async function cluster(leaseCheckpoints: CheckpointMode | undefined): Promise<SimCluster> {
  const { snapshots, electionTicks, preVote } = OPTIONS_DEFAULT;
  const members = { snapshots, electionTicks, preVote, strictReconfigCheck: true };
  const sim = new SimCluster(
    new SeededRandom(7),
    { founders: 3, members: { ...members, leaseCheckpoints } },
    { events: { applied: () => {}, snapshotSaved: () => {}, ended: () => {} } },
  );
  sim.found(() => ({ rate: 1, wallOffsetMs: 0 }));
  await sim.run(() => sim.machines.every(({ isPublished }) => isPublished), 60_000, 'a cluster');
  await sim.run(
    () => sim.machines.every(({ member }) => member?.cluster.version === '3.7.0'),
    60_000,
    'its version',
  );
  return sim;
}

function leaderOf(sim: SimCluster): SimMachine {
  return defined(sim.leaders[0], 'somebody leads');
}

describe('a cluster whose leader is lost', () => {
  for (const [mode, expectedS] of [
    ['scheduled', 700],
    [undefined, 1000],
  ] as const) {
    it(`LEASE-I8 checkpoints: ${mode ?? 'none'} -> about ${expectedS} s are left of 1000`, async () => {
      const sim = await cluster(mode);
      const { member } = leaderOf(sim);
      await sim.settled(
        new Promise<void>((resolve) => {
          member?.propose('leaseGrant', { ID: 7n, TTL: 1000 }, () => resolve());
        }),
      );
      await sim.pass(INTERVAL_MS + 1000);
      leaderOf(sim).crash('power');
      const isReady = (): boolean => sim.leaders[0]?.member?.lessor.isPrimary === true;
      await sim.run(isReady, 10_000, 'a new leader');
      const { lessor, clock } = defined(leaderOf(sim).member, 'it runs');
      const left = lessor.timeToLive(7n, clock.monotonicMs(), false)?.remainingTtlS ?? 0;
      assert.ok(Math.abs(left - expectedS) <= 2, `${left} s are left`);
    });
  }
});
