/** `etcd-ts dry-run` beside a running etcd. `procedures.live.test.ts` runs it in a cluster with mTLS. */
import assert from 'node:assert/strict';
import { chownSync, mkdirSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { after, before, describe, it } from 'node:test';
import { directoryDigests } from '../support/directory-digests.ts';
import { call, type GrpcClient, grpcClient } from '../support/grpc-client.ts';
import { skipWithout } from '../support/prerequisites.ts';
import { etcdLine, liveSkipReason, MemberProcess, ownCommand, run } from '../support/processes.ts';
import { Authority } from '../support/tls/certificates.ts';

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
    ['--listen-metrics-urls=http://0.0.0.0:2379', /listen URLs: .* need the same port/],
    ['--listen-metrics-urls=unix:///no/directory/socket', /listen URLs: .*\/no\/directory/],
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

  it('only expired CAs -> exits with 1; one valid CA among them -> with 0', async () => {
    const ca = await Authority.make('ca');
    const { certificate, key } = await ca.signServer();
    const expired = (await ca.sign({ commonName: 'old', validDays: [-2, -1] })).certificate;
    const withCas = (cas: string): Promise<string> => {
      const flags = Object.entries({ cert: certificate, key, 'trusted-ca': cas }).map(
        ([name, pem]) => {
          writeFileSync(join(etcd.folder, name), pem);
          return `--${name}-file=${join(etcd.folder, name)}`;
        },
      );
      return dryRun(...flags, '--listen-metrics-urls=https://127.0.0.1:0');
    };
    assert.match(await withCas(expired), /^1\n.*every CA in .* has expired/s);
    assert.match(await withCas(`${expired}\n${ca.certificate}`), /^0\n/);
  });

  const skip = process.getuid?.() !== 0 && skipWithout('root', 'needs root, for chown');
  it('a backend of another user -> exits with 1', { skip }, async (t) => {
    const backend = join(etcd.dataDir, 'member/kv');
    mkdirSync(join(backend, '1'), { recursive: true });
    t.after(() => rmSync(backend, { recursive: true }));
    chownSync(join(backend, '1'), 1234, 1234);
    const command = [...ownCommand('etcd-ts'), 'dry-run', `--data-dir=${etcd.dataDir}`];
    const { code, stdout } = await run('setpriv', ['--bounding-set=-dac_override', ...command]);
    assert.match(`${code} ${stdout}`, /^1 .*permissions: EACCES.*member\/kv\/1/s);
  });

  it("as root on another user's data -> the dry run and migrate warn", { skip }, async () => {
    chownSync(join(etcd.dataDir, 'member'), 1234, 1234);
    assert.match(await dryRun(), /^0\n.*the data belongs to user 1234/s);
    const [command, ...args] = ownCommand('etcdutl-ts');
    const flags = [`--data-dir=${etcd.dataDir}`, `--target-version=${etcdLine()}`];
    assert.match((await run(command, [...args, 'migrate', ...flags])).stderr, /chown -R 1234 /);
  });
});
