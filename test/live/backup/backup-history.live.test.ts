/**
 * Continuous backup to a directory: shutdowns, restore drills, multi-member restores, encryption,
 * and older backup formats.
 */

import assert from 'node:assert/strict';
import { mkdirSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, it, type TestContext } from 'node:test';
import { markName, seriesName } from '../../../src/features/backup/catalog.ts';
import { KV } from '../../support/clients/grpc-client.ts';
import { liveSkipReason, MemberProcess, run, temporaryFolder } from '../../support/processes.ts';
import { ROOT } from '../../support/project.ts';
import { clusterWith, comes, ctl, page, utl } from '../../support/self-healing.ts';
import { STABLE_LEADER } from '../../support/stable-leader.ts';

const skip = liveSkipReason('etcdctl');

/** A directory for backups and restores, the members' flag for it, and `etcdutl-ts restore` on it. */
function location(t: TestContext) {
  const folder = temporaryFolder();
  t.after(() => rmSync(folder, { recursive: true, force: true }));
  const url = `--backup-url=${join(folder, 'backups')}`;
  const restore = (...flags: string[]) => utl('restore', url, `--work-dir=${folder}`, ...flags);
  return { folder, url, restore };
}

async function startIn(t: TestContext, folder: string, ...flags: string[]) {
  const member = await MemberProcess.start({ kind: 'etcd-ts', folder, flags });
  t.after(() => member.dispose());
  await comes(/verified a snapshot/, () => member.log);
  return member;
}

/** Unpacks the backup of a release, and restores each revision that was recorded with it. */
async function checkedArchive(t: TestContext, archive: string) {
  const { folder, url, restore } = location(t);
  await run('tar', ['-xzf', join(ROOT, 'test/golden/own-backups', archive), '-C', folder]);
  const moments = JSON.parse(readFileSync(join(folder, 'expected.json'), 'utf8')) as Record<
    string,
    number
  >[];
  assert.equal(moments.length, 6);
  for (const { revision, keys, hash } of moments) {
    assert.match(
      await restore('--trial', `--to-revision=${revision}`),
      new RegExp(
        `^0 The state of revision ${revision} .* has ${keys} keys and the hash ${hash}\\.`,
      ),
    );
  }
  return { folder, url, restore };
}

describe('backup histories', { skip }, () => {
  it('BACKUP-I11: all members stop at once, twice -> one history with every write', async (t) => {
    const { url, restore } = location(t);
    const cluster = await clusterWith(t, 3, url, STABLE_LEADER, '--backup-log-interval=1h');
    for (const round of [1, 2]) {
      if (round === 2) await Promise.all(cluster.members.map((member) => member.restart()));
      const leader = await cluster.leader();
      await comes(/^etcd_ts_backup_snapshot_timestamp_seconds [1-9]/m, () =>
        page(leader, '/metrics'),
      );
      for (const member of cluster.members) await ctl(member, 'put', 'k', 'v');
      await Promise.all(cluster.members.map((member) => member.stop()));
      assert.match(
        await restore('--trial'),
        new RegExp(`^0 The state of revision ${1 + 3 * round} `),
      );
    }
    assert.match(
      await restore('--list'),
      /^0 \S+-0002-\S+ from revision 1 .* to revision 7 [^\n]*\n$/,
    );
  });

  it('BACKUP-I10: each restore point gets its own cluster ID; the revision is bumped by default', async (t) => {
    const { folder, url, restore } = location(t);
    const member = await (await clusterWith(t, 1, url)).leader();
    await comes(/verified a snapshot/, () => member.log);
    for (const value of ['2', '3']) await ctl(member, 'put', 'k', value);
    await member.stop();
    const initial = '--initial-cluster=a=http://127.0.0.1:1,b=http://127.0.0.1:2';
    const [a, b, other, unbumped] = await Promise.all(
      [
        ['--name=a', '--to-revision=2'],
        ['--name=b', '--to-revision=2'],
        ['--name=b', '--to-revision=3'],
        ['--name=b', '--to-revision=2', '--bump-revision=0'],
      ].map((flags, at) => {
        const own = `--initial-advertise-peer-urls=http://127.0.0.1:${at === 0 ? 1 : 2}`;
        return restore(`--data-dir=${join(folder, String(at))}`, initial, own, ...flags);
      }),
    );
    const ids = [a, b, other, unbumped].map(
      (text = '') => /"cluster-id": ?"(\w+)"/.exec(text)?.[1] ?? assert.fail(text),
    );
    assert.deepEqual(
      ids.map((id) => id === ids[0]),
      [true, true, false, false],
    );
    assert.match(a ?? '', /marking revision compacted.*1000000002/);
    assert.doesNotMatch(a ?? '', /warn/);
    assert.match(unbumped ?? '', /warn.*--bump-revision 1000000000/);
    assert.match(
      await restore('--trial', '--to-time=0s'),
      /^1 .*before --to-time.*--to-revision 3/,
    );
  });

  it("BACKUP-I14: a member restored late gets its cluster's revision bump, and a new cluster token raises the bump", async (t) => {
    const { folder, url, restore } = location(t);
    await (await startIn(t, join(folder, 'original'), url)).stop();
    const restoreInto = (directory: string, token: string) =>
      restore(
        `--data-dir=${join(folder, directory)}`,
        `--initial-cluster-token=${token}`,
        '--initial-cluster=default=http://localhost:2380,b=http://127.0.0.1:2',
        '--to-revision=1',
        '--bump-revision=1000',
        '--mark-compacted',
      );
    const idIn = (text: string) => /"cluster-id": ?"(\w+)"/.exec(text)?.[1] ?? assert.fail(text);
    const id = idIn(await restoreInto('first', 'one'));
    const series = seriesName(id, 2, 0, 0);
    const stamp = { index: 9, revision: 1005, atMs: 0, uptimeMs: 0 };
    mkdirSync(join(folder, 'backups', series));
    writeFileSync(join(folder, 'backups', markName(series, stamp)), '');
    assert.equal(idIn(await restoreInto('late', 'one')), id);
    assert.match(await restoreInto('again', 'two'), /^0 .*raised --bump-revision to 2000/s);
  });

  it('BACKUP-I14: a restore of several members is repeated with the same token -> the revision still rises', async (t) => {
    const { url, restore } = location(t);
    const cluster = await clusterWith(t, 2, url, '--backup-log-interval=100ms');
    const leader = await cluster.leader();
    await comes(/verified a snapshot/, () => leader.log);
    const urls = cluster.members.map(({ peerUrl }, at) => `m${at}=${peerUrl}`).join();
    for (const bumped of [1e9, 2e9]) {
      await Promise.all(cluster.members.map((member) => member.stop()));
      for (const [at, { peerUrl, dataDir }] of cluster.members.entries()) {
        rmSync(dataDir, { recursive: true });
        const flags = [`--name=m${at}`, `--initial-advertise-peer-urls=${peerUrl}`];
        flags.push(`--data-dir=${dataDir}`, `--initial-cluster=${urls}`, '--to-revision=1');
        assert.match(await restore(...flags), /^0 /);
      }
      await Promise.all(cluster.members.map((member) => member.restart()));
      const next = await cluster.leader();
      await comes(/^etcd_ts_backup_snapshot_timestamp_seconds [1-9]/m, () =>
        page(next, '/metrics'),
      );
      assert.match(
        await ctl(next, 'put', 'k', 'v', '-w', 'json'),
        RegExp(`"revision":${bumped + 1},`),
      );
    }
  });

  it('BACKUP-I14: a second restore with the same bump -> the revision still rises; a leftover --series is reported', async (t) => {
    const { folder, url, restore } = location(t);
    await (await startIn(t, join(folder, 'original'), url)).stop();
    const flags = ['--to-revision=1', '--bump-revision=1000', '--mark-compacted'];
    for (const bumped of [1000, 2000]) {
      const home = join(folder, String(bumped));
      assert.match(await restore(`--data-dir=${join(home, 'data')}`, ...flags), /^0 /);
      const member = await startIn(t, home, url);
      assert.match(await ctl(member, 'get', 'k', '-w', 'json'), RegExp(`"revision":${bumped},`));
      await member.stop();
    }
    const series = `--series=${readdirSync(join(folder, 'backups')).find((name) => name.includes('-0001-'))}`;
    const [unattended, trial] = await Promise.all([
      restore(series, '--if-missing', `--data-dir=${join(folder, 'again')}`),
      restore(series, '--trial'),
    ]);
    assert.match(unattended, /^1 Error: the backup continues after --series.*--to-revision 1:/);
    assert.match(trial, /^0 .*--series selects an older state/s);
  });

  it('if a restored cluster shares the backup URL, a restore lists both histories and requires --series', async (t) => {
    const { folder, url, restore } = location(t);
    const production = await (await clusterWith(t, 1, url, '--backup-log-interval=100ms')).leader();
    await comes(/verified a snapshot/, () => production.log);
    assert.match(await restore(`--data-dir=${join(folder, 'drill', 'data')}`), /^0 /);
    const drill = await startIn(t, join(folder, 'drill'), url);
    await ctl(drill, 'put', 'k', 'drill');
    await drill.stop();
    await comes(/another cluster is writing/, () => production.log);
    const [, series] =
      /^1 Error: several cluster histories overlap.*\n(\S+): .*\n.* restored from \1 at r1\n$/.exec(
        await restore('--trial'),
      ) ?? assert.fail();
    assert.match(await restore('--trial', `--series=${series}`), /^0 The state of revision 1 /);
  });

  it('an encrypted backup can be decrypted by age, and restored with the identity', async (t) => {
    const { folder, url, restore } = location(t);
    const [key, plain] = [join(folder, 'key'), join(folder, 'plain.db')];
    await run('age-keygen', ['-o', key]);
    const recipient = (await run('age-keygen', ['-y', key])).stdout.trim();
    const cluster = await clusterWith(
      t,
      1,
      url,
      `--backup-age-recipients=${recipient}`,
      '--backup-interval=1s',
    );
    const member = await cluster.leader();
    await KV.put(cluster.client(member), Buffer.from('large'), Buffer.alloc(1e6, 'secret'));
    await comes(/-r2-.*db\.age/, () => member.log);
    await ctl(member, 'put', 'k', 'secret');
    await member.stop();
    const paths = readdirSync(join(folder, 'backups'), { recursive: true, withFileTypes: true })
      .filter((entry) => entry.isFile())
      .map((entry) => join(entry.parentPath, entry.name));
    assert.deepEqual(
      paths.filter((path) => readFileSync(path).includes('secret')),
      [],
    );
    const snapshot = paths.find((path) => /-r2-.*age$/.test(path)) ?? assert.fail();
    assert.equal((await run('age', ['-d', '-i', key, '-o', plain, snapshot])).code, 0);
    assert.match(await utl('snapshot', 'restore', plain, `--data-dir=${join(folder, 'd')}`), /^0 /);
    assert.match(
      await restore('--trial'),
      /^1 .*is encrypted: pass the private key with --age-identity/s,
    );
    assert.match(await restore('--trial', `--age-identity=${key}`), /^0 The state of revision 3 /);
  });

  it('BACKUP-I12: format 1 restores with the recorded hashes, and a restored member deletes none of it', async (t) => {
    const { folder, url, restore } = await checkedArchive(t, 'format-1.tar.gz');
    await restore('--to-revision=41', `--data-dir=${join(folder, 'new', 'data')}`);
    const member = await startIn(
      t,
      join(folder, 'new'),
      url,
      '--backup-retention=1ms',
      '--backup-interval=1s',
    );
    await ctl(member, 'put', 'k', 'v');
    await comes(/removed backup files/, () => member.log);
    await member.stop();
    assert.match(await restore('--trial'), /^0 The state of revision 1000000042 /);
    assert.match(await restore('--list'), /-0001-\S+ from revision 3 .* to revision 80 /);
  });

  for (const archive of readdirSync(join(ROOT, 'test/golden/own-backups')).filter((name) =>
    /^format-\d+-/.test(name),
  )) {
    it(`${archive} -> each recorded revision has its hash; a restored member continues the backup`, async (t) => {
      const { folder, url, restore } = await checkedArchive(t, archive);
      assert.match(
        await restore('--to-revision=41', `--data-dir=${join(folder, 'new', 'data')}`),
        /^0 /,
      );
      const member = await startIn(t, join(folder, 'new'), url);
      await ctl(member, 'put', 'k', 'v');
      await member.stop();
      // By name, since this machine's clock may be behind the archive's.
      const series = readdirSync(join(folder, 'backups')).find((name) => name.includes('-0003-'));
      assert.match(
        await restore('--trial', `--series=${series}`),
        /^0 The state of revision 1000000042 /,
      );
    });
  }
});
