/**
 * Injects a power loss or a disk failure at every call of an in-place migration. The next start
 * must find either etcd's files, intact, or the imported backend, and lose nothing.
 */

import assert from 'node:assert/strict';
import { before, describe, it } from 'node:test';
import { PowerLossError } from '../sim/memory-file-system.ts';
import { SeededRandom } from '../sim/seeded-random.ts';
import { SimDisks } from '../sim/sim-disks.ts';
import { SimMember } from '../sim/sim-member.ts';
import { AMPLE_SPACE } from '../sim/sim-row-files.ts';
import {
  asOf34,
  DATABASE,
  type EtcdLeft,
  etcdLeft,
  hashKv,
  KV,
  SNAP,
  takenOver,
  writeFile,
} from '../support/server/etcd-left.ts';
import { written } from '../support/server/requests.ts';

const SEED = 5;
const RESTART_GAP_MS = 3_600_000;

/** Starts, writes once, and runs until etcd's files are removed. Returns the write's revision. */
async function life(disks: SimDisks): Promise<SimMember> {
  const sim = new SimMember(SEED, {}, disks);
  await sim.start();
  await written(sim, 'acknowledged', 'v');
  await sim.until(() => disks.files.stat(DATABASE) === undefined || sim.fatals.length > 0);
  return sim;
}

/**
 * Restarts on `disks`, and checks that no data is lost, including the write if it was acknowledged.
 */
async function assertNothingLost(
  disks: SimDisks,
  left: EtcdLeft,
  acknowledged: boolean,
): Promise<void> {
  const sim = new SimMember(SEED + 1, {}, disks);
  // Request IDs are derived from the time, and must not repeat after a restart.
  sim.scheduler.skip(RESTART_GAP_MS);
  await sim.start();
  const { currentRevision } = sim.member.store;
  const hasWrite = currentRevision === left.revision + 1;
  assert.ok(
    hasWrite || (!acknowledged && currentRevision === left.revision),
    String(currentRevision),
  );
  if (!hasWrite) assert.equal(await hashKv(sim), left.hash);
  await sim.until(() => disks.files.stat(DATABASE) === undefined);
  assert.deepEqual(sim.fatals, []);
  sim.checkInvariants();
  await sim.stop();
  const kept = disks.files.list(SNAP).filter((name) => !/^[0-9a-f-]{33}\.snap$/.test(name));
  assert.deepEqual(kept, [], 'nothing of the database is left');
  assert.equal(disks.files.list(KV).length, 2, 'one state and its pointer');
}

describe('crash: in-place migration of an etcd data directory', () => {
  let left: EtcdLeft;
  let calls: readonly string[];

  before(async () => {
    left = await etcdLeft({ database: asOf34 });
    left = { ...left, disks: new SimDisks(left.disks.files, AMPLE_SPACE) };
    // Left over from a snapshot install that was interrupted.
    writeFile(left.disks, `${SNAP}/0000000000000003.snap.db`, new Uint8Array(9));
    const probe = left.disks.afterProcessDeath();
    const sim = await life(probe);
    calls = [...probe.files.trace];
    await sim.stop();
    await assertNothingLost(probe, left, true);
  });

  it('STORAGE-I14: power loss at any call -> the next start repeats or resumes the takeover', async (t) => {
    const found = new Set<string>();
    for (let count = 0; count < calls.length; count++) {
      for (const seed of [count, count + 1_000_000]) {
        const disks = left.disks.afterProcessDeath();
        disks.files.losePowerAfter(count);
        let acknowledged = false;
        const sim = new SimMember(SEED, {}, disks);
        await assert.rejects(async () => {
          await sim.start();
          await written(sim, 'acknowledged', 'v');
          acknowledged = true;
          await sim.until(() => sim.fatals.length > 0);
          throw sim.fatals[0];
        }, PowerLossError);
        const after = disks.afterPowerLoss(new SeededRandom(seed));
        const hasOld = after.files.stat(DATABASE) !== undefined;
        found.add(`${hasOld} ${after.files.list('/data/member').join()}`);
        await assertNothingLost(after, left, acknowledged);
      }
    }
    t.diagnostic(`${calls.length} calls: ${calls.length * 2} losses`);
    assert.ok(found.size >= 3, [...found].join('\n'));
  });

  it('STORAGE-I14: any call fails -> the start fails, or the member exits or continues; nothing is lost', async (t) => {
    let ends = 0;
    for (let nth = 1; nth <= calls.length; nth++) {
      for (const code of ['FILE_NO_SPACE', 'FILE_IO'] as const) {
        const disks = left.disks.afterProcessDeath();
        disks.files.failCall(nth, code);
        const sim = new SimMember(SEED, {}, disks);
        let acknowledged = false;
        try {
          await sim.start();
          await written(sim, 'acknowledged', 'v');
          acknowledged = true;
          await sim.pass(1000);
        } catch {
          ends++;
        }
        // After a failed sync, unsynced data must be assumed lost.
        await assertNothingLost(disks.afterPowerLoss(new SeededRandom(nth)), left, acknowledged);
      }
    }
    t.diagnostic(`${calls.length} calls, each failed twice: ${ends} failures end the start`);
    assert.ok(ends > 20, String(ends));
  });

  it('STORAGE-I14: any read fails -> the start fails, and the next one succeeds', async () => {
    const probe = left.disks.afterProcessDeath();
    const prober = new SimMember(SEED, {}, probe);
    await prober.settled((await prober.open()).backend.close());
    const { reads } = probe.files;
    assert.ok(reads > 20);
    for (let nth = 1; nth <= reads; nth++) {
      const disks = left.disks.afterProcessDeath();
      disks.files.failRead(nth, 'FILE_IO');
      await assert.rejects(new SimMember(SEED, {}, disks).open(), `read ${nth}`);
      const sim = await takenOver({ ...left, disks: disks.afterProcessDeath() });
      await sim.stop();
    }
  });

  it("etcd's database is corrupt -> rejected, and no file is changed", async () => {
    const disks = left.disks.afterProcessDeath();
    disks.files.open(DATABASE, 'write').truncate(4096 * 3);
    const before = disks.files.readFile(DATABASE);
    await assert.rejects(new SimMember(SEED, {}, disks).start());
    assert.deepEqual(disks.files.readFile(DATABASE), before);
    assert.equal(disks.files.stat(KV), undefined);
  });
});
