/** Defragmentations that are slow, fail, or overlap the install of a snapshot. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { BackendError } from '../../../../../src/base/ports/backend.ts';
import { FileError } from '../../../../../src/base/ports/file-system.ts';
import {
  DefragmentRequest,
  DefragmentResponse,
  RangeResponse,
} from '../../../../../src/pb/index.ts';
import { SimMember } from '../../../../sim/sim-member.ts';
import { assertEqual, lagging, writeMany } from '../../../../support/server/installs.ts';
import { answered, range, written } from '../../../../support/server/requests.ts';

const defragment = (sim: SimMember) =>
  sim.unary('/etcdserverpb.Maintenance/Defragment', DefragmentRequest, {});

async function assertServes(sim: SimMember, key: string): Promise<void> {
  await written(sim, key, 'v');
  assert.equal((await answered(sim, range(sim, key), RangeResponse)).count, 1);
  assert.deepEqual([sim.fatals, sim.member.conditions.stall], [[], undefined]);
}

describe('a defragmentation', () => {
  it('takes 10 s -> writes and linearizable reads succeed throughout', async (t) => {
    const sim = new SimMember(1);
    await sim.start();
    const { mock } = t.mock.method(
      sim.backend,
      'compact',
      () => new Promise<void>((done) => sim.scheduler.after(10_000, done)),
    );
    const call = defragment(sim);
    await sim.until(() => mock.callCount() === 1);
    for (let second = 0; second < 9; second++) {
      await sim.pass(1000);
      await assertServes(sim, `k${second}`);
    }
    assert.equal(call.isOver, false);
    await answered(sim, call, DefragmentResponse);
  });

  for (const [error, code] of [
    [new BackendError('BACKEND_NO_SPACE', 'a full disk'), 'Unknown'],
    [
      new FileError('FILE_IO', { path: '1.rows', message: 'a row file cannot be created' }),
      'Internal',
    ],
  ] as const) {
    it(`${error.message} -> only the Defragment call fails`, async (t) => {
      const sim = new SimMember(1);
      await sim.start();
      t.mock.method(sim.backend, 'compact', () => Promise.reject(error), { times: 1 });
      const call = defragment(sim);
      await sim.until(() => call.isOver);
      assert.equal(call.failure?.code, code);
      await assertServes(sim, 'k');
      await answered(sim, defragment(sim), DefragmentResponse);
    });
  }

  for (const format of ['bbolt', 'rows'] as const) {
    it(`overlaps the install of a snapshot (${format}) -> succeeds, and later writes survive a restart`, async (t) => {
      const pair = await lagging();
      const { follower } = pair;
      const { member, backend } = follower;
      const { store } = member;
      const delay = () => new Promise<void>((done) => pair.time.after(1000, done));
      const { mock } = t.mock.method(backend, 'compact', () => delay().then(delay));
      follower.beforeStage = delay;
      pair.format = format;
      pair.isCut = false;
      await pair.until(() => member.meters.isInstalling);
      const running = member.defragment();
      await pair.until(() => mock.callCount() === 1);
      const queued = member.defragment();
      await pair.until(() => member.store !== store);
      assert.ok(store.tasks.some(({ kind }) => kind === 'defragmentation'));
      await pair.settled(Promise.all([running, queued]));

      await writeMany(pair, 30);
      await pair.caughtUp();
      await follower.stop();
      pair.isCut = true;
      await follower.start();
      await assertEqual(pair);
    });
  }
});
