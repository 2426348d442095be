/** `etcdutl-ts bootstrap` with a backup location. */
import assert from 'node:assert/strict';
import { existsSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { it } from 'node:test';
import { liveSkipReason, MemberProcess, temporaryFolder } from '../../support/processes.ts';
import { comes, ctl, utl } from '../../support/self-healing.ts';

const skip = liveSkipReason('etcdctl');

it('BACKUP-I18: bootstrap waits for the listing, and needs --confirm-empty if that has keys', {
  skip,
}, async (t) => {
  const folder = temporaryFolder();
  const location = join(folder, 'backup');
  const flags = ['--auto-rejoin', '--initial-cluster-state=existing', `--backup-url=${location}`];
  writeFileSync(location, 'not a directory');
  const member = await MemberProcess.launch({ kind: 'etcd-ts', folder, flags });
  t.after(() => member.dispose());
  const bootstrap = (...more: string[]) =>
    utl('bootstrap', `--endpoints=${member.endpoint}`, ...more);
  const wipe = async (): Promise<void> => {
    await comes(/saved and verified a snapshot/, () => member.log);
    await member.stop();
    rmSync(member.dataDir, { recursive: true });
  };

  const waiting = bootstrap();
  await comes(/failed to check whether --backup-url holds.*ENOTDIR/, () => member.log);
  rmSync(location);
  assert.match(await waiting, /^0 .*failed to check whether.*permitted the member/s);

  await wipe();
  member.spawn();
  assert.match(await bootstrap(), /^0 /, 'the backup of a cluster without keys is no obstacle');
  assert.equal(await ctl(member, 'put', 'k', 'v'), 'OK\n');

  await wipe();
  const refusal = /--backup-url holds the keys .* etcdutl-ts restore .* --confirm-empty/;
  assert.match(await member.dryRun(), new RegExp(`^error +new member: ${refusal.source}`, 'm'));
  member.spawn();
  assert.match(await bootstrap(), new RegExp(`^1 .*${refusal.source}`, 's'));
  assert.equal(existsSync(member.dataDir), false);
  assert.match(await bootstrap('--confirm-empty'), /^0 /);
  assert.equal(await ctl(member, 'get', 'k'), '');
});
