// run: with threads

/** `--root-password-file` on a member that already has data. The Helm chart's tests cover a cluster. */
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, it } from 'node:test';
import {
  freePort,
  liveSkipReason,
  MemberProcess,
  temporaryFolder,
} from '../../support/processes.ts';
import { comes, ctl, page } from '../../support/self-healing.ts';

describe('--root-password-file', { skip: liveSkipReason('etcdctl') }, () => {
  it('sets the password while auth is disabled, and never once it is enabled', async (t) => {
    const open = await MemberProcess.start({ kind: 'etcd-ts' });
    await ctl(open, 'user', 'add', 'root:forgotten');
    await open.stop();

    const { folder } = open;
    const file = join(folder, 'password');
    writeFileSync(file, 'first\n');
    const flags = [`--root-password-file=${file}`];
    const member = await MemberProcess.start({ kind: 'etcd-ts', folder, flags });
    t.after(() => member.dispose());
    assert.match(await ctl(member, 'put', 'k', 'v'), /user name is empty/);
    assert.match(
      await ctl(member, '--user=root:forgotten', 'put', 'k', 'v'),
      /authentication failed/,
    );
    assert.equal(await ctl(member, '--user=root:first', 'put', 'k', 'v'), 'OK\n');

    await member.kill();
    writeFileSync(file, 'second\n');
    await member.restart();
    assert.equal(await ctl(member, '--user=root:first', 'put', 'k', 'v'), 'OK\n');
    assert.doesNotMatch(member.log, /enabled authentication/);

    await member.kill();
    writeFileSync(file, '');
    await member.restart();
    await ctl(member, '--user=root:first', 'auth', 'disable');
    await member.kill();
    member.spawn();
    assert.equal(await member.exited, 1);
    assert.match(member.log, /the file is empty/);

    writeFileSync(file, 'third \n');
    await member.restart();
    assert.match(member.log, /begins or ends with a space/);
  });

  it('the member has a quorum, and still waits for the password -> /readyz fails', async (t) => {
    const folder = temporaryFolder();
    const [file, metrics] = [join(folder, 'pipe'), { endpoint: `127.0.0.1:${await freePort()}` }];
    execFileSync('mkfifo', [file]);
    const flags = [
      `--root-password-file=${file}`,
      `--listen-metrics-urls=http://${metrics.endpoint}`,
    ];
    const starting = MemberProcess.start({ kind: 'etcd-ts', flags });
    t.after(async () => (await starting).dispose());
    t.after(() => rmSync(folder, { recursive: true }));
    await comes(/^200/, () => page(metrics, '/readyz/linearizable_read'));
    const early = await page(metrics, '/readyz');
    writeFileSync(file, 'secret');
    await starting;
    assert.match(early, /^503 .*\[-\]started failed/s);
    assert.match(await page(metrics, '/readyz'), /^200/);
  });
});
