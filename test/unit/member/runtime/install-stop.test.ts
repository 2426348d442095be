import assert from 'node:assert/strict';
import { it } from 'node:test';
import { assertEqual, lagging } from '../../../support/server/installs.ts';

it('INSTALL-I9: a stop while kv/current is being switched -> the member stops with the new state', async (t) => {
  const pair = await lagging();
  const { follower } = pair;
  const { member, disks } = follower;
  const before = member.store;
  let stopping: Promise<void> | undefined;
  t.mock.method(disks.files.background, 'rename', async (from: string, to: string) => {
    if (to === '/data/member/kv/current') stopping ??= member.stop();
    disks.files.rename(from, to);
  });
  pair.isCut = false;
  await pair.until(() => stopping !== undefined);
  await follower.stop();
  assert.notEqual(member.store, before);
  await follower.start();
  await assertEqual(pair);
  assert.deepEqual([follower.fatals, pair.snapshotsSent], [[], 1]);
});

it('INSTALL-I9: a halt while kv/current is being switched -> the halted raft does not advance', async (t) => {
  const pair = await lagging();
  const { member, disks } = pair.follower;
  const [before, { appliedIndex }] = [member.store, member.raft];
  t.mock.method(disks.files.background, 'rename', async (from: string, to: string) => {
    if (to === '/data/member/kv/current') member.fatal(new Error('halted'));
    disks.files.rename(from, to);
  });
  pair.isCut = false;
  await pair.until(() => member.store !== before);
  assert.equal(member.raft.appliedIndex, appliedIndex);
});
