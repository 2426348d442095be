/** A leader whose stored data is corrupt does not keep a follower from catching up. */
import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { open, stat } from 'node:fs/promises';
import { join } from 'node:path';
import { it } from 'node:test';
import { KV } from '../support/grpc-client.ts';
import { LiveCluster } from '../support/live-cluster.ts';
import { liveSkipReason, type MemberProcess } from '../support/processes.ts';
import { STABLE_LEADER } from '../support/stable-leader.ts';
import { until } from '../support/until.ts';

const FLAGS = [STABLE_LEADER, '--snapshot-count=10', '--snapshot-catchup-entries=2'];
const OFFSET = 100_000;

it('MEMBER-I7: a snapshot meets a corrupt value -> the leader transfers leadership and exits', {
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
  const rows = join(leader.dataDir, 'member/kv/1/1.rows');
  await until('the values are stored', async () => {
    await KV.put(cluster.client(leader), Buffer.from('k'), Buffer.from('v'));
    return (await stat(rows).catch(() => ({ size: 0 }))).size > 400_000;
  });
  const file = await open(rows, 'r+');
  await file.write(Buffer.alloc(64), 0, 64, OFFSET);
  await file.close();

  lagging.spawn();
  await until('the leader exits', () => !leader.isRunning);
  assert.equal(await leader.exited, 1);
  assert.match(leader.log, new RegExp(`transfer leadership to ${BigInt(id).toString(16)}`));
  assert.match(leader.log, /the member failed.*rows in 1\.rows.* are corrupt/);
  await lagging.untilServing();
  await KV.put(cluster.client(lagging), Buffer.from('k'), Buffer.from('w'));
  await cluster.equalHash(others);
});
