/** An etcd-ts learner in a cluster of etcd: what it reports, and that its faults stay its own. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { call, KV } from '../../support/clients/grpc-client.ts';
import { alterOurs } from '../../support/faults/altered-state.ts';
import { etcdCluster, metric, page } from '../../support/learner-trial.ts';
import { untilLogged } from '../../support/member-log.ts';
import { etcdLine, liveSkipReason, type MemberProcess } from '../../support/processes.ts';
import { until } from '../../support/until.ts';

const skip = liveSkipReason('etcd');
const DIFFERS = "this member's data differs from that of an etcd member";
const key = (text: string): Buffer => Buffer.from(text);

describe('a learner of etcd-ts', { skip, concurrency: 2 }, () => {
  it('a small quota, automatic maintenance and a crash change nothing in the cluster', async (t) => {
    const { leader, follower, client, launchLearner, addLearner, fill, alarms } =
      await etcdCluster(t);
    const learner = await launchLearner({
      flags: [
        '--quota-backend-bytes=1000000',
        '--auto-reclaim-space',
        '--auto-reclaim-retention=1s',
        '--auto-compaction-retention=1s',
        '--auto-promote-learners',
      ],
    });
    await untilLogged(learner, 'ready to serve client requests');
    await fill(300, 10_000);
    await until('a comparison of all writes', async () =>
      /equal, 0 different\n.*revision 301\n/.test(await page(learner, '/trial')),
    );
    // Longer than etcd's version check, and than an automatic promotion takes.
    await sleep(5000);
    assert.match(await page(learner, '/trial'), /^role: +learner\n(.*\n)entries applied: 30\d\n/);
    assert.match(await page(leader, '/version'), new RegExp(`"etcdcluster":"${etcdLine()}.0"`));
    await call(client, '/etcdserverpb.KV/Range', { key: key('k0'), revision: 1 });
    const scans = (member: MemberProcess) =>
      metric(member, 'etcd_mvcc_hash_rev_duration_seconds_count');
    assert.deepEqual([await scans(leader), (await scans(follower)) > 0], [0, true]);
    await assert.rejects(addLearner(), /too many learner members/);
    await learner.kill();
    await fill(100, 10);
    assert.deepEqual(await alarms(), []);
  });

  it("other data -> reported; etcd's corruption checks raise no alarm, and let a member start", async (t) => {
    const checks =
      etcdLine() === '3.5'
        ? ['--experimental-corrupt-check-time=1s', '--experimental-initial-corrupt-check']
        : ['--corrupt-check-time=1s', '--feature-gates=InitialCorruptCheck=true'];
    const { leader, follower, client, launchLearner, alarms } = await etcdCluster(t, checks);
    const learner = await launchLearner({ flags: ['--feature-gates=DivergenceCheck=false'] });
    await untilLogged(learner, 'ready to serve client requests');
    await KV.put(client, key('k'), key('right'));
    await until(
      'the put',
      async () => (await metric(learner, 'etcd_debugging_mvcc_keys_total')) > 0,
    );
    assert.match(await page(learner, '/trial'), /DivergenceCheck is off/);
    await learner.stop();
    await alterOurs(learner.dataDir, { from: 'right', to: 'wrong' });
    learner.spawn('--feature-gates=DivergenceCheck=true');
    await untilLogged(learner, DIFFERS);
    assert.equal(await metric(learner, 'etcd_ts_etcd_differing_peers'), 1);
    assert.match(await page(learner, '/trial'), /^difference: .*m\d at revision 2$/m);
    leader.log = '';
    await untilLogged(leader, /finished peer corruption check[^]*finished peer corruption check/);
    assert.deepEqual(await alarms(), []);
    await follower.stop();
    await follower.restart();
    await KV.put(client, key('k'), key('still served'));
  });
});
