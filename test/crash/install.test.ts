/**
 * A follower that loses power, or whose disk fails, at any call of taking in its leader's state: the
 * next start has the former state or the new one, whole, and goes on.
 */

import assert from 'node:assert/strict';
import { before, describe, it } from 'node:test';
import type { SnapshotFormat } from '../../src/base/ports/peer-transport.ts';
import { PowerLossError } from '../sim/memory-file-system.ts';
import { SeededRandom } from '../sim/seeded-random.ts';
import type { SimDisks } from '../sim/sim-disks.ts';
import { AMPLE_SPACE } from '../sim/sim-row-files.ts';
import { assertEqual, lagging, writeMany } from '../support/server/installs.ts';
import { MemberPair } from '../support/server/member-pair.ts';

const KV = '/data/member/kv';
const SNAP = '/data/member/snap';

interface Left {
  readonly leader: SimDisks;
  readonly follower: SimDisks;
}

let left: Left;
/** Calls to the follower's disks from its start until nothing of the former state is there. */
let calls: readonly string[];

/** Starts the follower, which gets the leader's state at once. */
async function install(pair: MemberPair): Promise<void> {
  await pair.follower.start();
  await pair.caughtUp();
  await pair.until(() => isTidy(pair.follower.disks));
}

function isTidy({ files }: SimDisks): boolean {
  const hasSnapshot = files.list(SNAP).some((name) => name.endsWith('.db'));
  return !hasSnapshot && files.list(KV).filter((name) => /^\d+$/.test(name)).length === 1;
}

describe("crash: the leader's state is installed from a bbolt file", () => installTests('bbolt'));
describe("crash: the leader's state is installed from a row stream", () => installTests('rows'));

async function resume(format: SnapshotFormat): Promise<MemberPair> {
  const pair = await MemberPair.resume(left);
  pair.format = format;
  return pair;
}

/** The positions in {@link calls} of the calls that store a snapshot while it arrives. */
function arrivalCalls(format: SnapshotFormat): number[] {
  const positions = (text: string): number[] =>
    calls.flatMap((call, at) => (call.includes(text) ? [at] : []));
  if (format === 'bbolt') return positions('tmp-image');
  const [marked = 0] = positions(`${KV}/2/snapshot-`);
  return positions(`${KV}/2`).filter((at) => at <= marked + 2);
}

function installTests(format: SnapshotFormat): void {
  before(async () => {
    const pair = await lagging(1, AMPLE_SPACE);
    await pair.follower.stop();
    await pair.leader.stop();
    left = { leader: pair.leader.disks, follower: pair.follower.disks };
    const probe = await resume(format);
    const { files } = probe.follower.disks;
    const first = files.calls;
    await install(probe);
    assert.equal(probe.snapshotsSent, 1);
    calls = files.trace.slice(first);
  });

  it('INSTALL-I11: power loss at any call -> after a restart, the install completes or starts over', async () => {
    assert.ok(
      calls.some((call) => call.startsWith(`rename ${KV}`)),
      calls.join('\n'),
    );
    const found = new Map<string, number>();
    for (let count = 0; count < calls.length; count++) {
      const pair = await resume(format);
      const { follower } = pair;
      follower.disks.files.losePowerAfter(count);
      await assert.rejects(install(pair), PowerLossError, `call ${count}`);
      follower.losePower(new SeededRandom(count));
      const files = follower.disks.files.list(KV);
      found.set(files.join(), (found.get(files.join()) ?? 0) + 1);
      await install(pair);
      await writeMany(pair, 3);
      await assertEqual(pair);
    }
    assert.ok(found.size > 1, [...found.keys()].join(' '));
  });

  it('INSTALL-I11: after ENOSPC or EIO while receiving a snapshot, the member keeps running and receives it again', async () => {
    const arriving = arrivalCalls(format);
    for (const at of arriving) {
      for (const code of ['FILE_NO_SPACE', 'FILE_IO'] as const) {
        const pair = await resume(format);
        const { follower } = pair;
        follower.disks.files.failCall(at + 1, code);
        await install(pair);
        assert.deepEqual(follower.disks.files.refused, [calls[at]]);
        await writeMany(pair, 3);
        await assertEqual(pair);
      }
    }
    assert.ok(arriving.length > 3, calls.join('\n'));
  });

  it('INSTALL-I11: after EIO at any disk call and a power loss, the restarted member catches up', async () => {
    let fatals = 0;
    for (let nth = 1; nth <= calls.length; nth++) {
      const pair = await resume(format);
      const { follower } = pair;
      follower.disks.files.failCall(nth, 'FILE_IO');
      // A failed cleanup is left to the next start.
      const hasLeftFiles = (): boolean =>
        follower.logger.lines.some(({ message }) =>
          message.startsWith('failed to remove the previous'),
        );
      await follower.start().then(
        () => pair.until(() => follower.fatals.length > 0 || hasLeftFiles() || isCaughtUp(pair)),
        () => undefined,
      );
      fatals += follower.fatals.length;
      assert.ok(follower.fatals.length <= 1, `call ${nth}`);
      follower.losePower(new SeededRandom(nth));
      follower.fatals.length = 0;
      follower.logger.lines.length = 0;
      await follower.start();
      await pair.caughtUp();
      // A delayed rejection can cause a second snapshot. Raft ignores it, and a start removes it.
      if (follower.logger.lines.some(({ message }) => message === 'ignored a snapshot')) {
        await follower.stop();
        await follower.start();
      }
      await pair.until(() => isTidy(follower.disks));
      await assertEqual(pair);
    }
    assert.ok(fatals > 10, String(fatals));
  });
}

function isCaughtUp({ leader, follower }: MemberPair): boolean {
  return (
    leader.member.raft.appliedIndex === follower.member.raft.appliedIndex && isTidy(follower.disks)
  );
}
