/** The commands that only read, while a member is down or its disk cannot be written. */
import assert from 'node:assert/strict';
import { cpSync } from 'node:fs';
import { join } from 'node:path';
import { it, type TestContext } from 'node:test';
import { grpcClient, KV } from '../../support/clients/grpc-client.ts';
import { directoryDigests } from '../../support/directory-digests.ts';
import { SmallDisk, smallDiskSkipReason } from '../../support/faults/small-disk.ts';
import { freePort, MemberProcess, ownCommand, run } from '../../support/processes.ts';
import { utl } from '../../support/self-healing.ts';

async function memberWithKey(t: TestContext, ...flags: string[]): Promise<MemberProcess> {
  const member = await MemberProcess.start({ kind: 'etcd-ts', flags });
  t.after(() => member.dispose());
  const client = grpcClient(member.endpoint);
  await KV.put(client, Buffer.from('/app/key'), Buffer.alloc(50_000)).finally(() => client.close());
  return member;
}

it('usage tries the next endpoint, shows the quota, and suggests --endpoints for a directory in use', async (t) => {
  const member = await memberWithKey(t, '--quota-backend-bytes=50000000');
  const [down, dataDir] = [
    `--endpoints=127.0.0.1:${await freePort()}`,
    `--data-dir=${member.dataDir}`,
  ];
  assert.match(
    await utl('usage', `${down},${member.endpoint}`, '--user=root:a'),
    /^0 .*0% of its quota of 50 MB\n.*\/app\/key.*trying the next endpoint.*ECONNREFUSED/s,
  );
  assert.match(await utl('usage', down), /^1 Error: .*ECONNREFUSED/);
  assert.match(await utl('usage', down, dataDir), /^128 .*exclude each other/);
  assert.match(await utl('usage', dataDir, '--timeout=1ms'), /^1 .*in use.*\nHint: .*--endpoints/);
  await member.stop();
  assert.match(await utl('usage', dataDir), /^0 .*at revision 2\n.*\/app\/key/s);
});

const skip = smallDiskSkipReason();

it('OFFLINE-I5: they work on a full and on a read-only disk, which also holds TMPDIR', {
  skip,
}, async (t) => {
  // The put stays in the WAL, so that `snapshot save` has to apply it.
  const member = await memberWithKey(t, '--backend-batch-interval=1h');
  await member.kill();
  const disk = new SmallDisk(200);
  t.after(() => disk.dispose());
  const data = join(disk.folder, 'data');
  cpSync(member.dataDir, data, { recursive: true });
  const digests = directoryDigests(disk.folder);
  for (const [at, fault] of [() => disk.leaveFree(0), () => disk.makeReadOnly()].entries()) {
    fault();
    const saved = join(member.folder, `saved-${at}`);
    for (const args of [
      ['usage', data],
      ['hashkv', data],
      ['check', '--data-dir', data],
      ['check', 'v2store', '--data-dir', data],
      ['backup', '--data-dir', data, '--backup-dir', `${saved}.etcd`],
      ['snapshot', 'save', saved, '--data-dir', data],
    ]) {
      const { code, stdout, stderr } = await run('env', [
        `TMPDIR=${disk.folder}`,
        ...ownCommand('etcdutl-ts'),
        ...args,
      ]);
      assert.equal(code, 0, `${args.join(' ')}: ${stdout}${stderr}`);
    }
    assert.match(await utl('usage', saved), /\/app\/key/);
  }
  assert.deepEqual(directoryDigests(disk.folder), digests);
});
