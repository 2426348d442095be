/** Revisions near and above 2^53, which only `--bump-revision` produces. */
import assert from 'node:assert/strict';
import { existsSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { it } from 'node:test';
import { etcdutlTs } from '../../support/etcdutl-run.ts';
import { liveSkipReason, MemberProcess, realTool, run } from '../../support/processes.ts';

const skip = liveSkipReason('etcdutl');

it('a revision that etcdutl has bumped too far is named, and 2^52 works', { skip }, async (t) => {
  const member = await MemberProcess.start({ kind: 'etcd-ts' });
  t.after(() => member.dispose());
  const put = () =>
    fetch(`http://${member.endpoint}/v3/kv/put`, { method: 'POST', body: '{"key":"YQ=="}' });
  await put();
  await member.stop();
  const { dataDir, folder, peerUrl } = member;
  const [file, database] = [join(folder, 's.db'), join(dataDir, 'member/snap/db')];
  await etcdutlTs('snapshot', 'save', file, `--data-dir=${dataDir}`);
  const restoreTo = (revision: bigint): string[] => {
    rmSync(dataDir, { recursive: true });
    const peers = [
      `--initial-cluster=default=${peerUrl}`,
      `--initial-advertise-peer-urls=${peerUrl}`,
    ];
    const bump = [`--bump-revision=${revision - 2n}`, '--mark-compacted'];
    return ['snapshot', 'restore', file, `--data-dir=${dataDir}`, ...peers, ...bump];
  };

  for (const revision of [2n ** 53n - 20n, 2n ** 53n + 1n, 2n ** 63n - 1n]) {
    assert.equal((await run(realTool('etcdutl') ?? '', restoreTo(revision))).code, 0);
    const named = new RegExp(`revision ${revision} is too high for etcd-ts`);
    member.spawn();
    assert.equal(await member.exited, 1);
    assert.match(member.log, named);
    assert.doesNotMatch(member.log, /mixed into it/);
    assert.match((await etcdutlTs('check', `--data-dir=${dataDir}`)).stdout, named);
    assert.ok(!existsSync(join(dataDir, 'member/kv')));
    const copy = `--data-dir=${join(folder, 'copy')}`;
    assert.match(
      (await etcdutlTs('snapshot', 'restore', database, copy, '--skip-hash-check')).stderr,
      named,
    );
    if (revision > 2n ** 53n) assert.match((await etcdutlTs('hashkv', database)).stderr, named);
  }

  assert.equal((await etcdutlTs(...restoreTo(2n ** 52n))).code, 0);
  await member.restart();
  assert.match(await (await put()).text(), /"revision":"4503599627370497"/);
});
