/** Settings that would be ignored: what a start, the dry run and a reload do with them. */
import assert from 'node:assert/strict';
import { existsSync, renameSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, it, type TestContext } from 'node:test';
import {
  liveSkipReason,
  MemberProcess,
  ownCommand,
  realTool,
  run,
} from '../../support/processes.ts';
import { comes, ctl } from '../../support/self-healing.ts';
import { Authority } from '../../support/tls/certificates.ts';
import { TlsFiles } from '../../support/tls/tls-files.ts';

/** A stopped member with the key `k`, and a configuration file that repeats its flags. */
async function stoppedMember(t: TestContext) {
  const member = await MemberProcess.start({ kind: 'etcd-ts' });
  t.after(() => member.dispose());
  await ctl(member, 'put', 'k', 'kept');
  await member.stop();
  const { folder, endpoint, peerUrl, dataDir } = member;
  const file = join(folder, 'etcd.yaml');
  const write = (settings: object): void => {
    const own = {
      'data-dir': dataDir,
      'listen-client-urls': `http://${endpoint}`,
      'advertise-client-urls': `http://${endpoint}`,
      'listen-peer-urls': peerUrl,
      'initial-advertise-peer-urls': peerUrl,
      'initial-cluster': `default=${peerUrl}`,
    };
    writeFileSync(`${file}.new`, JSON.stringify({ ...own, ...settings }));
    renameSync(`${file}.new`, file);
  };
  const flag = `--config-file=${file}`;
  /** Checks that neither the dry run nor a start accepts the file and `flags`. */
  const assertStops = async (reason: RegExp, ...flags: string[]): Promise<void> => {
    const [program, ...script] = ownCommand('etcd-ts');
    const dry = await run(program, [...script, 'dry-run', flag, `--data-dir=${dataDir}`, ...flags]);
    assert.equal(dry.code, 1);
    assert.match(dry.stdout, reason);
    await assert.rejects(member.restart(flag, ...flags), reason);
    assert.equal(await member.exited, 1);
  };
  return { member, flag, write, assertStops };
}

describe('CFG-I6: ignored settings', { skip: liveSkipReason('etcdctl') }, () => {
  it('a misspelled recipient stops a start, and fails a reload of a running member', async (t) => {
    const { member, flag, write, assertStops } = await stoppedMember(t);
    const backups = join(member.folder, 'backups');
    const settings = { 'backup-url': backups, 'auto-reload': true };
    write({ ...settings, 'backup-age-recipient': 'age1' });
    await assertStops(/would be ignored: the key backup-age-recipient .*backup-age-recipients/s);
    assert.ok(!existsSync(backups));
    write(settings);
    await member.restart(flag);
    write({ ...settings, 'client-cert-auth': true });
    await comes(/failed to reload.*the key client-cert-auth.*client-transport/, () => member.log);
    assert.match(await ctl(member, 'get', 'k'), /kept/);
  });

  it('--root-password-file beside the file stops a start, until auth is enabled', async (t) => {
    const { member, flag, write, assertStops } = await stoppedMember(t);
    const password = `--root-password-file=${join(member.folder, 'password')}`;
    writeFileSync(join(member.folder, 'password'), 'secret');
    const empty = join(member.folder, 'empty');
    write({ 'data-dir': empty });
    await assertStops(/would be ignored: --root-password-file/, password);
    assert.ok(!existsSync(empty));
    write({});
    await assertStops(/would be ignored: --root-password-file/, password);
    await member.restart(password);
    await member.stop();
    await member.restart(flag, password);
    assert.match(await ctl(member, 'get', 'k'), /user name is empty/);
    assert.match(await ctl(member, '--user=root:secret', 'get', 'k'), /kept/);
  });

  it('FIRST-I3: the ignored --data-dir has data -> no new cluster', async (t) => {
    const { member, write, assertStops } = await stoppedMember(t);
    const other = join(member.folder, 'elsewhere', 'data');
    write({ 'data-dir': other });
    await assertStops(/data has a member's data, but the setting .* --data-dir .*key data-dir/s);
    assert.ok(!existsSync(other));
  });

  it('allowed-cn rejects other clients, as in etcd; etcdutl-ts uses TLS when etcdctl does', async (t) => {
    const { member, flag, write } = await stoppedMember(t);
    const files = new TlsFiles();
    t.after(() => files.remove());
    const authority = await Authority.make('ca');
    files.write(files.caFile, authority.certificate);
    files.writePair(
      await authority.sign({ commonName: 'app', ips: ['127.0.0.1'], usages: ['server', 'client'] }),
    );
    const other = await authority.sign({ commonName: 'other' });
    files.write(files.path('other.pem'), other.certificate + other.key);
    const pair = { 'cert-file': files.certFile, 'key-file': files.keyFile };
    const urls = { 'listen-client-urls': `https://${member.endpoint},http://${member.endpoint}` };
    write({
      ...urls,
      'client-transport-security': {
        ...pair,
        'trusted-ca-file': files.caFile,
        'allowed-cn': ['app'],
      },
    });
    await member.restart(flag);
    const get = (cert: string, key: string) =>
      run(realTool('etcdctl') ?? 'etcdctl', [
        `--endpoints=https://${member.endpoint}`,
        `--cacert=${files.caFile}`,
        `--cert=${cert}`,
        `--key=${key}`,
        '--command-timeout=2s',
        'get',
        'k',
      ]);
    assert.equal((await get(files.path('other.pem'), files.path('other.pem'))).stdout, '');
    assert.match(member.log, /rejected connection on client endpoint/);
    assert.match((await get(files.certFile, files.keyFile)).stdout, /kept/);
    await member.stop();

    write({
      'listen-client-urls': `https://${member.endpoint}`,
      'client-transport-security': pair,
    });
    member.spawn(flag);
    await comes(/ready to serve client requests/, () => member.log);
    const [program, ...script] = ownCommand('etcdutl-ts');
    const usage = await run(program, [...script, 'usage', `--endpoints=${member.endpoint}`], {
      env: { ETCDCTL_INSECURE_TRANSPORT: 'false', SSL_CERT_FILE: files.caFile },
    });
    assert.equal(usage.code, 0, usage.stderr);
  });
});
