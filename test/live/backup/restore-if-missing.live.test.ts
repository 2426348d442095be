/** `etcdutl-ts restore --if-missing` runs before every start, also after a volume was lost. */
import assert from 'node:assert/strict';
import { existsSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { it } from 'node:test';
import { MemberProcess, temporaryFolder } from '../../support/processes.ts';
import { comes, page, utl } from '../../support/self-healing.ts';

it('--if-missing never gives a member the IDs that it had before', async (t) => {
  const folder = temporaryFolder();
  const [backup, data] = [`--backup-url=${join(folder, 'backup')}`, join(folder, 'data')];
  const member = await MemberProcess.start({ kind: 'etcd-ts', flags: [backup] });
  t.after(() => member.dispose());
  t.after(() => rmSync(folder, { recursive: true }));
  await comes(/^etcd_ts_backup_snapshot_timestamp_seconds [1-9]/m, () => page(member, '/metrics'));
  await member.stop();
  const restore = (...flags: string[]) =>
    utl('restore', '--if-missing', backup, `--data-dir=${data}`, `--work-dir=${folder}`, ...flags);

  const two = '--initial-cluster=default=http://localhost:2380,b=http://localhost:2390';
  assert.match(await restore(two), /^128 .*--initial-cluster of one member/s);
  assert.equal(existsSync(data), false);
  const first = await restore();
  assert.match(await restore(two), /^0 .*nothing was restored/);
  rmSync(data, { recursive: true });
  const second = await restore();
  for (const id of [/"cluster-id": ?"\w+"/, /"added-peer-id": ?"\w+"/])
    assert.notEqual(id.exec(first)?.[0], id.exec(second)?.[0] ?? assert.fail(second));
});
