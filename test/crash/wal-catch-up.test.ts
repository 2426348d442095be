/** Either member loses power while a follower catches up from the leader's WAL. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { PowerLossError } from '../sim/memory-file-system.ts';
import { SeededRandom } from '../sim/seeded-random.ts';
import { AMPLE_SPACE } from '../sim/sim-row-files.ts';
import { assertEqual, away, FROM_WAL, writeMany } from '../support/server/installs.ts';
import type { MemberPair } from '../support/server/member-pair.ts';

async function catchUp(pair: MemberPair): Promise<void> {
  pair.isCut = false;
  await writeMany(pair, 3);
  await pair.caughtUp();
  await pair.pass(300);
}

describe('crash: a follower catches up from the WAL', () => {
  for (const role of ['follower', 'leader'] as const) {
    it(`CATCHUP-I1: the ${role} loses power at any call -> the catch-up completes without a snapshot`, async () => {
      const probe = await away(FROM_WAL, AMPLE_SPACE);
      const first = probe[role].disks.files.calls;
      await catchUp(probe);
      const calls = probe[role].disks.files.calls - first;
      assert.ok(calls > 5, `${calls} calls`);
      for (let count = 0; count < calls; count++) {
        const pair = await away(FROM_WAL, AMPLE_SPACE);
        pair[role].disks.files.losePowerAfter(count);
        await assert.rejects(catchUp(pair), PowerLossError, `call ${count}`);
        pair[role].losePower(new SeededRandom(count));
        await pair[role].start();
        await pair.settled(pair.leader.member.published);
        await catchUp(pair);
        await assertEqual(pair);
        assert.equal(pair.snapshotsSent, 0, `call ${count}`);
      }
    });
  }
});
