/** `etcd-ts dry-run` beside a running etcd. `procedures.live.test.ts` runs it in a cluster with mTLS. */
import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { after, before, describe, it } from 'node:test';
import { directoryDigests } from '../support/directory-digests.ts';
import { call, type GrpcClient, grpcClient } from '../support/grpc-client.ts';
import { etcdLine, liveSkipReason, MemberProcess, ownCommand, run } from '../support/processes.ts';

describe('dry run', { skip: liveSkipReason('etcd') }, () => {
  let etcd: MemberProcess;
  let client: GrpcClient;
  const putKeys = (round: number) => {
    const put = (at: number) => ({
      requestPut: { key: `k${round}/${at}`, value: 'v'.repeat(200) },
    });
    return call(client, '/etcdserverpb.KV/Txn', {
      success: Array.from({ length: 100 }, (_, at) => put(at)),
    });
  };
  const dryRun = async (...flags: string[]): Promise<string> => {
    const [command, ...args] = ownCommand('etcd-ts');
    const own = [`--data-dir=${etcd.dataDir}`, `--listen-peer-urls=${etcd.peerUrl}`];
    const { code, stdout, stderr } = await run(command, [...args, 'dry-run', ...own, ...flags]);
    return `${code}\n${stdout}${stderr}`;
  };

  before(async () => {
    etcd = await MemberProcess.start({ kind: 'etcd', flags: ['--backend-batch-limit=100'] });
    client = grpcClient(etcd.endpoint);
    for (let round = 0; round < 50; round++) await putKeys(round);
  });
  after(() => {
    client.close();
    return etcd.dispose();
  });

  it('reads the data while etcd writes, and needs none of its ports', async () => {
    let output: string | undefined;
    void dryRun(`--max-cluster-version=${etcdLine()}`).then((text) => (output = text));
    while (output === undefined) await putKeys(0);
    assert.match(
      output,
      /^0\n.*keys: 5000, .*disk: .*memory: .*stays there\netcd-ts would start.\n$/s,
    );
  });

  it('warns of ignored and cluster-wide settings, and writes nothing', async () => {
    await etcd.kill();
    const password = join(etcd.folder, 'password');
    writeFileSync(password, 'secret');
    writeFileSync(join(etcd.dataDir, 'member/snap/0000000000000009-0000000000000009.snap'), 'torn');
    const files = directoryDigests(etcd.folder);
    const writing = ['--auto-tls', '--peer-auto-tls', `--log-outputs=${etcd.folder}/new.log`];
    const output = await dryRun(...writing, '--memory-mlock', `--root-password-file=${password}`);
    assert.match(
      output,
      /^0\n.*memory-mlock has no effect.*whole cluster: root-password-file sets/s,
    );
    assert.equal(output.includes('will rise to 3.7'), etcdLine() !== '3.7');
    assert.deepEqual(directoryDigests(etcd.folder), files);
  });

  for (const [flags, error] of [
    ['--no-such-flag', /settings: .*no-such-flag/],
    ['--experimental-enable-v2v3=x', /settings: refused to start/],
    ['--peer-cert-file=/no/crt --peer-key-file=/no/key', /peer certificate.*\/no\/crt/],
    ['--wal-dir=/no/wal', /data: .* there is no WAL/],
    ['--log-outputs=/no/directory/log', /permissions: .*\/no\/directory/],
    ['--root-password-file=/no/file', /settings: --root-password-file/],
  ] as const) {
    it(`${flags} -> exits with 1`, async () => {
      const output = await dryRun(...flags.split(' '));
      assert.match(output, /^1\n.*would not start/s);
      assert.match(output, error);
    });
  }
});
