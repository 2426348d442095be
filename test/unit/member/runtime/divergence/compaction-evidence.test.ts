/** DIVERGE-I9, in a simulated cluster of three. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import {
  haveSameValues,
  isCompactionEvidence,
} from '../../../../../src/member/runtime/divergence/compaction-evidence.ts';
import { propose } from '../../../../../src/member/runtime/tasks/async-calls.ts';
import { Store } from '../../../../../src/mvcc/index.ts';
import { AlarmType, CompactionRequest } from '../../../../../src/pb/index.ts';
import type { SimMachine } from '../../../../sim/cluster/sim-machine.ts';
import { alterBackend } from '../../../../support/faults/altered-state.ts';
import { threeMembers } from '../../../../support/server/restored-alone.ts';

const VALUE = { from: 'balance=100', to: 'balance=900' };

async function cluster() {
  const members = await threeMembers();
  const { sim, wrong, right, put, boot } = members;
  await put('account', VALUE.from);
  await sim.pass(3000);
  return {
    ...members,
    trust: () => sim.machines.map(({ member }) => member?.verdict.trust ?? 'down').join(),
    alter: async () => {
      wrong.crash('kill');
      await sim.settled(
        wrong.disks.openBackend('/data/member/kv').then((backend) => alterBackend(backend, VALUE)),
      );
      await boot(wrong);
    },
    compact: async (waitMs = 8000) => {
      await put('other');
      const { member } = right.process;
      const revision = member.store.currentRevision;
      await sim.settled(propose(member, 'compaction', CompactionRequest.create({ revision })));
      await sim.pass(waitMs);
    },
    /** Brings back a stopped member by a snapshot from the leader. */
    copyTo: async (machine: SimMachine) => {
      await members.fill();
      await boot(machine);
      assert.equal(machine.provenance?.isCopy('hashes'), true);
    },
  };
}

describe('DIVERGE-I9 the hash of a compaction', () => {
  it('outvotes a changed value without a scan or an alarm, until that value is gone', async (t) => {
    const { sim, wrong, right, alter, compact, trust, put, boot } = await cluster();
    await alter();
    assert.equal(trust(), 'trusted,trusted,trusted');
    const scans = t.mock.method(Store.prototype, 'scanHashKv');
    await compact(20_000);
    assert.equal(trust(), 'outvoted,trusted,trusted');
    assert.equal(scans.mock.callCount(), 0);
    assert.deepEqual(right.member?.alarms.list(AlarmType.NONE), []);
    wrong.crash('power');
    await boot(wrong);
    assert.equal(trust(), 'outvoted,trusted,trusted');
    await put('account');
    await compact();
    await sim.run(() => trust() === 'trusted,trusted,trusted', 20_000, 'equal hashes');
  });

  it('stops no member for a value that the compaction has removed', async () => {
    const { alter, compact, put, lines } = await cluster();
    await alter();
    await put('account');
    await compact();
    assert.equal(lines('differs from'), 0);
  });

  it('starts a tie without a third member, in which both sides serve until it returns', async () => {
    const { sim, third, alter, compact, trust, boot } = await cluster();
    await alter();
    third.crash('kill');
    await sim.pass(5000);
    await compact();
    assert.equal(trust(), 'tied,tied,down');
    await boot(third);
    assert.equal(trust(), 'outvoted,trusted,trusted');
  });

  it('lets no copy of the changed value outvote the right member', async () => {
    const { sim, wrong, right, third, alter, compact, copyTo, lead } = await cluster();
    await alter();
    await lead(wrong);
    third.crash('kill');
    await copyTo(third);
    assert.equal(third.provenance?.isCopy('summaries'), false);
    await compact();
    await compact();
    for (const { member } of sim.machines) assert.equal(member?.conditions.state, undefined);
    assert.equal(right.member?.verdict.differing.size, 2);
  });

  it('confirms a copy, which then counts', async () => {
    const { right, third, alter, compact, copyTo, lead, trust } = await cluster();
    await lead(right);
    third.crash('kill');
    await copyTo(third);
    await compact();
    assert.equal(third.provenance?.isCopy('hashes'), false);
    await alter();
    await compact();
    assert.equal(trust(), 'outvoted,trusted,trusted');
  });

  it('finds nothing after restarts, snapshots and overlapping compactions', async () => {
    const { sim, wrong, right, third, compact, copyTo, lead, boot, lines } = await cluster();
    await lead(right);
    for (const waitMs of [0, 2, 5, 20, 1500]) {
      await compact(waitMs);
      wrong.crash('kill');
      await compact(0);
      await compact(0);
      await boot(wrong);
    }
    third.crash('kill');
    await compact();
    await copyTo(third);
    await compact();
    assert.equal(
      new Set(sim.machines.map(({ member }) => member?.store.compactor.keptHash?.hash)).size,
      1,
    );
    assert.notEqual(right.member?.store.compactor.keptHash, undefined);
    assert.equal(lines('differs from'), 0);
  });

  it('is compared only with a valid one of the same range', () => {
    const own = { compactRevision: 3, revision: 9, hash: 1, isCopy: false };
    const others = [{}, { hash: 2 }, { hash: 2, revision: 8 }, { hash: 2, compactRevision: -1 }];
    assert.deepEqual(
      [...others.map((other) => ({ ...own, ...other })), undefined].map((peer) =>
        haveSameValues(own, peer),
      ),
      [true, false, undefined, undefined, undefined],
    );
    assert.deepEqual([own, undefined, null, {}, { ...own, hash: 0.5 }].map(isCompactionEvidence), [
      true,
      true,
      false,
      false,
      false,
    ]);
  });
});
