// run: with threads
/** `etcdutl-ts diff` on members of both servers, under writes and compactions. */
import assert from 'node:assert/strict';
import { join } from 'node:path';
import { describe, it } from 'node:test';
import { call, KV } from '../../support/clients/grpc-client.ts';
import { etcdutlTs } from '../../support/etcdutl-run.ts';
import { alterOurs } from '../../support/faults/altered-state.ts';
import { etcdCluster, metric } from '../../support/learner-trial.ts';
import { LiveCluster } from '../../support/live-cluster.ts';
import { untilLogged } from '../../support/member-log.ts';
import {
  ETCDCTL_TIMEOUTS,
  liveSkipReason,
  type MemberProcess,
  realTool,
  run,
} from '../../support/processes.ts';
import { until } from '../../support/until.ts';

const bytes = (text: string): Buffer => Buffer.from(text);
const ctl = async (member: MemberProcess, ...words: string[]): Promise<void> => {
  const { code, stderr } = await run(realTool('etcdctl') ?? '', [
    `--endpoints=${member.endpoint}`,
    ...ETCDCTL_TIMEOUTS,
    ...words,
  ]);
  assert.equal(code, 0, stderr);
};

describe('etcdutl-ts diff', { skip: liveSkipReason('etcd', 'etcdctl'), concurrency: 2 }, () => {
  it('a learner with password auth: one wrong value is found, and nothing else', async (t) => {
    const { leader, client, launchLearner, fill } = await etcdCluster(t, ['--bcrypt-cost=4']);
    const learner = await launchLearner();
    await untilLogged(learner, 'ready to serve client requests');
    await fill(3000, 100);
    await KV.put(client, bytes('k1500x'), bytes('right'));
    let isWriting = true;
    const writes = (async () => {
      for (let at = 0; isWriting; at++) {
        const { header } = await call(client, '/etcdserverpb.KV/Put', {
          key: bytes(`k${(7 * at) % 4000}`),
          value: bytes(`${at}`),
        });
        if (at % 50 === 49)
          await call(client, '/etcdserverpb.KV/Compact', {
            revision: (header as { revision: string }).revision,
          });
      }
    })();
    const busy = await etcdutlTs('diff', '--cluster', `--endpoints=${leader.endpoint}`).finally(
      () => (isWriting = false),
    );
    await writes;
    assert.equal(busy.code, 0, busy.stdout + busy.stderr);
    assert.match(busy.stdout, /^(.*: revision \d+\n){3}Keys compared: 3\d{3}, different: 0\n$/);

    await learner.stop();
    await alterOurs(learner.dataDir, { from: 'right', to: 'wrong' });
    learner.spawn('--advertise-client-urls=none');
    await untilLogged(learner, 'ready to serve client requests');
    const partial = await etcdutlTs('diff', '--cluster', `--endpoints=${leader.endpoint}`);
    assert.deepEqual([partial.code, /not compared.*trial/.test(partial.stderr)], [2, true]);
    for (const words of ['user add root:pw', 'user grant-role root root', 'auth enable'])
      await ctl(leader, ...words.split(' '));
    const flags = [
      'diff',
      '--cluster',
      `--endpoints=${learner.endpoint},${leader.endpoint}`,
      '--user=root:pw',
    ];
    const found = await etcdutlTs(...flags);
    assert.equal(found.code, 1, found.stderr);
    assert.match(
      found.stdout,
      new RegExp(
        `^k1500x: different value\\n.*\\(majority\\).*\\n  ${learner.endpoint}: .*5 bytes\\n\\n[^]*different: 1\\n$`,
      ),
    );
    assert.match(
      (await etcdutlTs(...flags, '--show-values', '--prefix=k15')).stdout,
      /majority.*: right\n.*: wrong\n/,
    );
    assert.equal((await etcdutlTs(...flags, '--prefix=k2')).code, 0);
    for (const wrong of [
      flags.slice(0, -1),
      [...flags, '--no-such-flag'],
      ['diff', flags[2]?.split(',')[0] ?? ''],
    ])
      assert.equal((await etcdutlTs(...wrong)).code, 2, wrong.join(' '));
  });

  it('a member that is outvoted, and a snapshot file', async (t) => {
    const cluster = await LiveCluster.start(3, { kind: ['etcd-ts', 'etcd', 'etcd'] });
    t.after(() => cluster.dispose());
    const [own, etcd] = cluster.members as [MemberProcess, MemberProcess];
    await ctl(own, 'put', 'k', 'right');
    const file = join(etcd.folder, 'saved.db');
    await until('a snapshot with the key', async () => {
      await ctl(etcd, 'snapshot', 'save', file);
      return (
        /"totalKey":\d+/.test((await etcdutlTs('snapshot', 'status', file, '-w', 'json')).stdout) &&
        /Keys compared: 1,/.test(
          (await etcdutlTs('diff', file, `--endpoints=${etcd.endpoint}`)).stdout,
        )
      );
    });
    await ctl(etcd, 'put', 'later', 'v');
    assert.equal((await etcdutlTs('diff', file, `--endpoints=${own.endpoint}`)).code, 0);
    await own.stop();
    await alterOurs(own.dataDir, { from: 'right', to: 'wrong' });
    own.spawn();
    await until(
      'the verdict',
      async () => (await metric(own, 'etcd_ts_state_diverged').catch(() => 0)) === 1,
      60_000,
    );
    await assert.rejects(KV.get(cluster.client(own), bytes('k')));
    const found = await etcdutlTs('diff', '--cluster', `--endpoints=${own.endpoint}`, '-w', 'json');
    const [difference, summary] = found.stdout
      .trim()
      .split('\n')
      .map((line) => JSON.parse(line));
    assert.deepEqual(
      [found.code, difference.key, difference.variants[1].sides, summary.keys],
      [1, 'aw==', [own.endpoint], 2],
    );
    await ctl(etcd, 'compact', '3');
    const withFile = await etcdutlTs('diff', file, `--endpoints=${own.endpoint}`);
    assert.match(
      withFile.stdout,
      /^k: different value\n[^]*different: 1\nNot compared with the file: 1\./,
    );
    assert.equal((await etcdutlTs('diff', file, `--endpoints=${etcd.endpoint}`)).code, 2);
  });
});
