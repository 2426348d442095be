/** `rebuild` against running peers. The guides run the recoveries that meet no objection. */
import assert from 'node:assert/strict';
import {
  lchownSync,
  mkdirSync,
  readdirSync,
  renameSync,
  rmSync,
  statSync,
  symlinkSync,
} from 'node:fs';
import { join } from 'node:path';
import { it } from 'node:test';
import { etcdutlTs } from '../../support/etcdutl-run.ts';
import { LiveCluster } from '../../support/live-cluster.ts';
import { skipWithout } from '../../support/prerequisites.ts';
import {
  ETCDCTL_TIMEOUTS,
  liveSkipReason,
  MemberProcess,
  realTool,
  run,
} from '../../support/processes.ts';

const skip = liveSkipReason('etcdctl');

async function ctl(member: MemberProcess, ...words: string[]): Promise<string> {
  const line = [`--endpoints=${member.endpoint}`, ...ETCDCTL_TIMEOUTS, ...words];
  const { code, stdout, stderr } = await run(realTool('etcdctl') ?? '', line);
  assert.equal(code, 0, stderr);
  return stdout;
}

const rebuild = (member: MemberProcess, ...words: string[]) =>
  etcdutlTs('rebuild', '--yes', ...member.settings, ...words);

it('REBUILD-I3: rebuilds only a stopped member, without a quorum, and a second time with a higher bump', {
  skip,
}, async (t) => {
  const cluster = await LiveCluster.start(3);
  t.after(() => cluster.dispose());
  const [a, b, c] = cluster.members as [MemberProcess, MemberProcess, MemberProcess];
  await ctl(a, 'put', 'k', 'old');
  const snapshot = join(a.folder, 'backup.db');
  await ctl(a, 'snapshot', 'save', snapshot);
  assert.match((await rebuild(a, '--timeout=1ms')).stderr, /is in use by another process/);
  await a.stop();
  await ctl(b, 'get', 'k');
  assert.match((await rebuild(a)).stderr, /a quorum still serves at m[12]/);
  await ctl(b, 'put', 'k', 'new');
  await c.kill();
  const refused = await rebuild(a, '--election-timeout=500');
  assert.match(refused.stdout, /Peer m1: has no quorum, cluster \w+, committed entry \d+/);
  assert.match(refused.stderr, /enough voters are left for a quorum/);

  await b.stop();
  assert.equal((await rebuild(b)).code, 0);
  assert.match((await rebuild(b)).stdout, /already rebuilt/);
  await b.restart();
  assert.equal(await ctl(b, 'get', 'k', '--print-value-only'), 'new\n');
  assert.match((await rebuild(a)).stderr, /a quorum still serves at m1/);
  assert.match((await rebuild(a, '--force')).stdout, /Rebuilt/);

  await b.stop();
  const back = await rebuild(b, `--snapshot=${snapshot}`);
  assert.match(back.stderr, /would go back from 1000000003 .*\n.*--bump-revision 2000000000/);
});

it("a linked WAL -> nothing changes; run by root -> the new files are the member's user's", {
  skip: process.getuid?.() === 0 ? skip : skipWithout('root', 'needs root, for chown'),
}, async (t) => {
  const member = await MemberProcess.start({ kind: 'etcd-ts' });
  t.after(() => member.dispose());
  const { dataDir, folder } = member;
  const [snapshot, wal, link] = [`${folder}/s.db`, `${folder}/wal`, `${dataDir}/member/wal`];
  await ctl(member, 'snapshot', 'save', snapshot);
  await member.stop();
  const treeOf = (root: string): string[] => [
    root,
    ...readdirSync(root, { recursive: true, encoding: 'utf8' }).map((name) => join(root, name)),
  ];
  renameSync(link, wal);
  symlinkSync(wal, link);
  assert.match(
    (await rebuild(member)).stderr,
    /member\/wal is a mount point or a link.*\n.*--wal-dir/,
  );
  assert.deepEqual(readdirSync(dataDir), ['member']);
  rmSync(link);

  const rootsAfter = async (...words: string[]): Promise<string[]> => {
    const { code, stderr } = await rebuild(member, `--wal-dir=${wal}`, ...words);
    assert.equal(code, 0, stderr);
    return [dataDir, wal].flatMap(treeOf).filter((path) => statSync(path).uid !== 999);
  };
  for (const path of [dataDir, wal].flatMap(treeOf)) lchownSync(path, 999, 999);
  assert.deepEqual(await rootsAfter(), []);
  for (const path of [dataDir, wal]) rmSync(path, { recursive: true });
  mkdirSync(dataDir);
  lchownSync(dataDir, 999, 999);
  assert.deepEqual(await rootsAfter(`--snapshot=${snapshot}`), []);
});
