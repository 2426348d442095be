/** An operator's mistakes after a disaster, while the leader still has its whole log in memory. */
import assert from 'node:assert/strict';
import { existsSync, readFileSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { describe, it, type TestContext } from 'node:test';
import { call } from '../../support/clients/grpc-client.ts';
import { LiveCluster } from '../../support/live-cluster.ts';
import { liveSkipReason } from '../../support/processes.ts';
import { clusterWith, comes, ctl, page } from '../../support/self-healing.ts';
import {
  modRevision,
  OUTVOTED,
  restore,
  restoreAll,
  restoreAlone,
  STARTED_INTO_TIE,
  saveSnapshot,
  serveInTie,
  type Three,
} from './restores.ts';

async function clusterOf(t: TestContext, kind: ('etcd' | 'etcd-ts')[]): Promise<LiveCluster> {
  const cluster = await LiveCluster.start(kind.length, { kind });
  t.after(() => cluster.dispose());
  return cluster;
}

// One test sets --connection-threads, and a flag together with its variable is an error.
delete process.env['ETCD_CONNECTION_THREADS'];

describe('divergence', { skip: liveSkipReason('etcd', 'etcdctl', 'etcdutl') }, () => {
  it('on etcd, a member that is restored alone serves another state', async (t) => {
    const [restored, b] = await restoreAlone(await clusterOf(t, ['etcd', 'etcd', 'etcd']));
    await restored.restart();
    assert.deepEqual([await modRevision(restored), await modRevision(b)], ['3', '2']);
  });

  it('DIVERGE-I3, DIVERGE-I5: here it never serves or leads, but still votes', async (t) => {
    const cluster = await clusterWith(t, 3);
    const [restored, b, c] = await restoreAlone(cluster);
    restored.spawn();
    await comes(/has diverged and needs a repair/, async () => {
      const response = await fetch(`http://${restored.endpoint}/v3/kv/range`, {
        method: 'POST',
        body: JSON.stringify({ key: 'aw==' }),
      }).then((range) => range.text(), String);
      assert.doesNotMatch(response, /mod_revision/);
      return response;
    });
    assert.match(await page(restored, '/readyz'), OUTVOTED);
    assert.match(await page(restored, '/livez'), /^200/);
    assert.match(await page(restored, '/metrics'), /^etcd_ts_state_diverged 1$/m);
    assert.match(
      restored.log,
      /"local":\{"revision":3,"keys":1,.*"revision":2,"keys":1,.*"remedy"/,
    );
    for (const member of [b, c])
      await comes(/^etcd_ts_state_differing_peers 1$/m, () => page(member, '/metrics'));
    const leader = await cluster.leader();
    const id = BigInt((await cluster.status(restored)).id).toString(16);
    await comes(/bad leader transferee/, () => ctl(leader, 'move-leader', id));
    await leader.kill();
    const survivor = leader === b ? c : b;
    assert.equal(await ctl(survivor, 'put', 'k', 'w'), 'OK\n');
    await comes(/true/, async () =>
      String((await cluster.leader([restored, survivor])) === survivor),
    );
    assert.match(await page(restored, '/readyz'), OUTVOTED);
    const file = join(restored.folder, 'snapshot.db');
    assert.match(await ctl(restored, 'snapshot', 'save', file), /has diverged/);
    await restored.stop();
    restored.spawn();
    await comes(OUTVOTED, () => page(restored, '/readyz'));
  });

  it('DIVERGE-I2: without a quorum for either state, two sides that were serving report it and continue, until the third returns', async (t) => {
    const cluster = await clusterWith(t, 3);
    const [restored, b, c] = await restoreAlone(cluster);
    await c.stop();
    restored.spawn();
    await serveInTie(restored);
    for (const member of [restored, b]) {
      await comes(/^200 .*state differs from that of m[01]/, () => page(member, '/health'));
      assert.equal(await ctl(member, 'put', 'other', 'v'), 'OK\n');
    }
    await cluster.moveLeader(restored, [restored, b]);
    await c.restart();
    await comes(OUTVOTED, () => page(restored, '/readyz'));
    await comes(/false/, async () => String((await cluster.leader()) === restored));
    assert.equal(await ctl(b, 'alarm', 'list'), '');
  });

  it('DIVERGE-I8: a member that starts into a tie serves no API, and the other side continues', async (t) => {
    const cluster = await clusterWith(t, 3, '--enable-v2', '--connection-threads=1');
    const [restored, b, c] = await restoreAlone(cluster);
    await c.stop();
    for (const restarted of [restored, b, restored]) {
      await restarted.stop();
      restarted.spawn();
      await comes(STARTED_INTO_TIE, () => page(restored, '/readyz'));
      await comes(/^OK$/m, () => ctl(b, 'put', 'other', 'v'));
      // If it restarted before its next comparison, it would start into the tie too.
      await comes(/^200 .*state differs from that of m0/, () => page(b, '/health'));
      assert.match(await page(restored, '/v2/keys/'), /^503 .*has diverged/);
      for (const path of ['kv/range', 'kv/put', 'watch', 'lease/grant', 'lock/lock']) {
        const init = { method: 'POST', body: '{"key":"aw==","name":"aw=="}' };
        const response = await fetch(`http://${restored.endpoint}/v3/${path}`, init);
        assert.match(await response.text(), /has diverged/, path);
      }
      const range = call(cluster.client(restored), '/etcdserverpb.KV/Range', { key: 'k' });
      await assert.rejects(range, /has diverged/);
    }
    const both = { endpoint: `${restored.endpoint},${b.endpoint}` };
    for (let count = 0; count < 4; count++) assert.match(await ctl(both, 'put', 'k', 'w'), /^OK$/m);
    await c.restart();
    await comes(OUTVOTED, () => page(restored, '/readyz'));
  });

  it('DIVERGE-I2: a received snapshot is recorded as a copy, and confirmed by the others', async (t) => {
    const cluster = await clusterWith(t, 3, '--snapshot-count=2', '--snapshot-catchup-entries=1');
    const [a, b, late] = cluster.members as Three;
    await late.stop();
    for (const key of 'abcdef') await ctl(a, 'put', key, 'v');
    // A restarted leader has no entries queued for the member.
    await Promise.all([a.stop(), b.stop()]);
    await Promise.all(cluster.members.map((member) => member.restart()));
    await comes(/"copyIndex":([1-9]\d*),.*"confirmedCopyIndex":\1/, () =>
      readFileSync(join(late.dataDir, 'member/provenance.json'), 'utf8'),
    );
  });

  it('with auto-repair, it saves its state and gets the right one', async (t) => {
    const cluster = await clusterWith(t, 3, '--auto-repair-interval=1h');
    // Only a restored or migrated cluster has the ID that a later restore derives from the flags.
    await restoreAll(cluster, await saveSnapshot(await cluster.leader()));
    const [restored, b] = await restoreAlone(cluster);
    restored.spawn();
    await comes(/repair finished/, () => restored.log);
    assert.deepEqual([await modRevision(restored), await modRevision(b)], ['2', '2']);
    assert.ok(existsSync(join(restored.dataDir, 'wrong-state.db')));
  });

  it('members that are restored from different snapshots are told apart, although revisions and key counts match', async (t) => {
    const cluster = await clusterWith(t, 3);
    const [a, b, c] = cluster.members as Three;
    const empty = await saveSnapshot(c);
    await ctl(a, 'put', 'one', 'v');
    const one = await saveSnapshot(a);
    await restoreAll(cluster, empty);
    await ctl(b, 'put', 'another', 'v');
    const another = await saveSnapshot(b);
    await Promise.all(cluster.members.map((member) => member.kill()));
    for (const member of cluster.members)
      await restore(cluster, member, member === a ? one : another);
    a.spawn();
    await Promise.all([b.restart(), c.restart()]);
    await comes(OUTVOTED, () => page(a, '/readyz'));
    assert.match(a.log, /"local":\{"revision":2,"keys":1,.*"revision":2,"keys":1,/);
  });

  it('a member that starts empty beside two restored ones is not ready, and says why', async (t) => {
    const cluster = await clusterWith(t, 3);
    const [late, b, c] = cluster.members as Three;
    await ctl(b, 'put', 'k', 'v');
    const file = await saveSnapshot(b);
    await Promise.all(cluster.members.map((member) => member.kill()));
    rmSync(late.dataDir, { recursive: true });
    for (const member of [b, c]) await restore(cluster, member, file);
    await Promise.all([b.restart(), c.restart()]);
    late.spawn();
    await comes(OUTVOTED, () => page(late, '/readyz'));
  });

  it('the feature gate turns the check off', async (t) => {
    const memberFlags = [['--feature-gates=DivergenceCheck=false']];
    const cluster = await LiveCluster.start(3, { memberFlags });
    t.after(() => cluster.dispose());
    const [restored] = await restoreAlone(cluster);
    await restored.restart();
    assert.equal(await modRevision(restored), '3');
  });

  it('DIVERGE-I2: a member of etcd counts towards the quorum', async (t) => {
    const cluster = await clusterOf(t, ['etcd-ts', 'etcd-ts', 'etcd']);
    const [restored, b] = await restoreAlone(cluster);
    restored.spawn();
    await comes(OUTVOTED, () => page(restored, '/readyz'));
    assert.match(await page(restored, '/readyz'), /quorum: m[12], m[12]/);
    assert.equal(await modRevision(b), '2');
  });
});
