/** A running member that reads a corrupt value exits, instead of retrying or only logging it. */
import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { open, stat } from 'node:fs/promises';
import { join } from 'node:path';
import { it } from 'node:test';
import { KV } from '../../support/clients/grpc-client.ts';
import { ConsoleMember } from '../../support/console/console-member.ts';
import { LiveCluster } from '../../support/live-cluster.ts';
import { liveSkipReason, type MemberProcess } from '../../support/processes.ts';
import { STABLE_LEADER } from '../../support/stable-leader.ts';
import { until } from '../../support/until.ts';

const FLAGS = [STABLE_LEADER, '--snapshot-count=10', '--snapshot-catchup-entries=2'];

/** Overwrites a part of the member's history, once `write` has made enough of it reach the disk. */
async function corruptRows(
  { dataDir }: MemberProcess,
  write: () => Promise<unknown>,
): Promise<void> {
  const rows = join(dataDir, 'member/kv/1/1.rows');
  await until('the values are stored', async () => {
    await write();
    return (await stat(rows).catch(() => ({ size: 0 }))).size > 400_000;
  });
  const file = await open(rows, 'r+');
  await file.write(Buffer.alloc(64), 0, 64, 100_000);
  await file.close();
}

it('MEMBER-I7: a snapshot reads a corrupt value -> the leader transfers leadership and exits', {
  skip: liveSkipReason(),
}, async (t) => {
  const cluster = await LiveCluster.start(3, { flags: FLAGS });
  t.after(() => cluster.dispose());
  const leader = await cluster.leader();
  const others = cluster.members.filter((member) => member !== leader);
  const [lagging, intact] = others as [MemberProcess, MemberProcess];
  const { id } = await cluster.status(intact);
  await lagging.kill();
  await Promise.all(
    Array.from({ length: 40 }, (_, n) =>
      KV.put(cluster.client(leader), Buffer.from(`k${n}`), randomBytes(10_000)),
    ),
  );
  await corruptRows(leader, () =>
    KV.put(cluster.client(leader), Buffer.from('k'), Buffer.from('v')),
  );

  lagging.spawn();
  await until('the leader exits', () => !leader.isRunning);
  assert.equal(await leader.exited, 1);
  assert.match(leader.log, new RegExp(`transfer leadership to ${BigInt(id).toString(16)}`));
  assert.match(leader.log, /the member failed.*rows in 1\.rows.* are corrupt/);
  await lagging.untilServing();
  await KV.put(cluster.client(lagging), Buffer.from('k'), Buffer.from('w'));
  await cluster.equalHash(others);
});

it('the console reads a corrupt value -> the member exits', {
  skip: liveSkipReason(),
}, async (t) => {
  const member = await ConsoleMember.start(t);
  for (let n = 0; n < 3; n++) await member.api('kv/put', { key: 'k', value: randomBytes(200_000) });
  // Otherwise the values would be read from memory.
  await member.process.stop();
  await member.process.restart();
  await corruptRows(member.process, () => Promise.resolve());
  await assert.rejects(member.call('History', { key: 'k', revision: 2 }));
  await until('the member exits', () => !member.process.isRunning);
  assert.match(member.process.log, /the member failed.*rows in 1\.rows.* are corrupt/);
  assert.equal(await member.process.exited, 1);
});
