/** The dry run and a start check what the migration guide requires. A mock plays an old etcd. */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { chmodSync, mkdirSync, rmSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { dirname, join } from 'node:path';
import { describe, it, type TestContext } from 'node:test';
import { call, grpcClient } from '../../support/clients/grpc-client.ts';
import {
  etcdLine,
  liveSkipReason,
  MemberProcess,
  ownCommand,
  run,
  temporaryFolder,
} from '../../support/processes.ts';
import { until } from '../../support/until.ts';

const DIVERGES = /with auth enabled, .*\(etcd 3\.5\.16\)/;

async function ownRun(program: 'etcd-ts' | 'etcdutl-ts', ...words: string[]): Promise<string> {
  const [command, ...args] = ownCommand(program);
  // The dry run would warn of the tests' own variable.
  const env = { ETCD_BIN_DIR: undefined };
  const { code, stdout, stderr } = await run(command, [...args, ...words], { env });
  return `${code}\n${stdout}${stderr}`;
}

/** One member, with a learner that only reports `mock.release`. */
async function start(t: TestContext, kind: 'etcd' | 'etcd-ts') {
  const mock = { release: '3.5.16', otherStatus: 404 };
  const learner = createServer(({ url }, response) => {
    if (url !== '/version') response.writeHead(mock.otherStatus).end();
    else response.end(JSON.stringify({ etcdserver: mock.release, etcdcluster: 'not_decided' }));
  }).listen(0, '127.0.0.1');
  t.after(() => learner.close().closeAllConnections());
  await once(learner, 'listening');
  const member = await MemberProcess.start({ kind, name: 'm', flags: ['--bcrypt-cost=4'] });
  const client = grpcClient(member.endpoint);
  t.after(() => {
    client.close();
    return member.dispose();
  });
  const send = (method: string, request = {}) => call(client, `/etcdserverpb.${method}`, request);
  const peerURLs = [`http://127.0.0.1:${(learner.address() as AddressInfo).port}`];
  await send('Cluster/MemberAdd', { peerURLs, isLearner: true });
  const enableAuth = async (): Promise<void> => {
    await send('Auth/UserAdd', { name: 'root', password: 'p' });
    await send('Auth/UserGrantRole', { user: 'root', role: 'root' });
    await send('Auth/AuthEnable');
  };
  const dryRun = (...flags: string[]) =>
    ownRun(
      'etcd-ts',
      'dry-run',
      '--name=m',
      `--data-dir=${member.dataDir}`,
      `--listen-peer-urls=${member.peerUrl}`,
      `--listen-client-urls=http://${member.endpoint}`,
      `--advertise-client-urls=http://${member.endpoint}`,
      `--max-cluster-version=${etcdLine()}`,
      ...flags,
    );
  return { mock, member, send, enableAuth, dryRun };
}

describe('preconditions of a migration', { skip: liveSkipReason('etcd') }, () => {
  it("the dry run compares each member's release with what auth needs", async (t) => {
    const { mock, enableAuth, dryRun } = await start(t, 'etcd');
    assert.doesNotMatch(await dryRun(), /^(warning|error)/m);
    await enableAuth();
    assert.match(await dryRun(), /^1\n.*^error +releases: with auth.*upgrade etcd to at least/ms);
    for (const [release, otherStatus, finding] of [
      ['3.6.10', 404, /^1\n.*\(etcd 3\.6\.10\)/s],
      ['3.6.0', 404, /^1\n.*\(etcd 3\.6\.0\)/s],
      ['3.6.11', 404, undefined],
      // etcd-ts in a trial period.
      ['3.5.0', 405, undefined],
      // Last, since etcd lowers the cluster version for good if it sees this release.
      ['3.4.30', 404, /^1\n.*"3\.4\.30"; upgrade it to etcd 3\.5/s],
    ] as const) {
      Object.assign(mock, { release, otherStatus });
      const output = await dryRun();
      if (finding === undefined) assert.match(output, /^0\n/);
      else assert.match(output, finding);
    }
  });

  it('the dry run warns of an alarm, a small quota, another name and a lost quorum', async (t) => {
    const { mock, send, dryRun } = await start(t, 'etcd');
    await send('KV/Put', { key: 'k', value: 'v'.repeat(100_000) });
    await send('Maintenance/Alarm', { action: 1, memberID: '1', alarm: 1 });
    await send('Maintenance/Hash');
    await send('Cluster/MemberAdd', { peerURLs: ['http://127.0.0.1:1'] });
    const output = await dryRun('--quota-backend-bytes=110000', '--name=other');
    for (const warning of [
      'alarms are active.*NOSPACE at 1',
      'quota: ',
      'settings: name is other, but etcd had m',
      'quorum: ',
    ])
      assert.match(output, new RegExp(`^warning +${warning}`, 'm'));
    assert.match(output, /^error +releases: alarms are active \(NOSPACE at 1\).*3\.5\.16/m);
    mock.release = '3.7.1';
    assert.doesNotMatch(await dryRun(), /^error +releases/m);
  });

  it('a member that has auth already only warns: at its start, and in the dry run of an upgrade', async (t) => {
    const { mock, member, send, enableAuth, dryRun } = await start(t, 'etcd-ts');
    await send('Maintenance/Alarm', { action: 1, memberID: '1', alarm: 1 });
    await assert.rejects(enableAuth(), DIVERGES);
    mock.release = '3.5.30';
    await send('Auth/AuthEnable');
    mock.release = '3.5.16';
    assert.match(await dryRun(), /^0\n.*^warning +releases: with auth enabled/ms);
    await member.stop();
    member.spawn();
    await until(
      'both warnings',
      () => /alarms are active/.test(member.log) && DIVERGES.test(member.log),
    );
    await until('the start', () => /ready to serve/.test(member.log));
  });

  it('an etcd-ts member in a trial period is not taken for an old etcd', async (t) => {
    const member = await MemberProcess.start({
      kind: 'etcd-ts',
      flags: ['--max-cluster-version=3.5'],
    });
    t.after(() => member.dispose());
    const output = await ownRun(
      'etcd-ts',
      'dry-run',
      `--data-dir=${member.dataDir}`,
      `--listen-peer-urls=${member.peerUrl}`,
    );
    assert.match(output, /reports version "3\.5\.0"/);
    assert.doesNotMatch(output, /with auth enabled/);
  });

  it("a data directory beside etcd's -> the dry run and migrate name the right one", async (t) => {
    const root = temporaryFolder();
    t.after(() => rmSync(root, { recursive: true }));
    const data = join(root, 'etcd', 'default');
    for (const directory of [data, join(root, 'other-member')]) {
      mkdirSync(join(directory, 'member/snap'), { recursive: true });
      writeFileSync(join(directory, 'member/snap/db'), '');
    }
    const dryRun = (wrong: string) => ownRun('etcd-ts', 'dry-run', `--data-dir=${wrong}`);
    for (const wrong of [dirname(data), join(data, 'member')])
      assert.deepEqual((await dryRun(wrong)).match(/(?<=^error .*: )\S+(?= has a member)/gm), [
        data,
      ]);
    for (const wrong of [join(root, 'etcd/new'), join(root, 'etcd-ts')])
      assert.deepEqual((await dryRun(wrong)).match(/(?<=EMPTY database, although )\S+/g), [data]);
    const migrated = await ownRun(
      'etcdutl-ts',
      'migrate',
      `--data-dir=${dirname(data)}`,
      '--target-version=3.5',
    );
    assert.ok(migrated.includes(`Hint: ${data} has a member's data`), migrated);
  });

  it('a rotated audit log that all users can read -> a warning', async (t) => {
    const root = temporaryFolder();
    t.after(() => rmSync(root, { recursive: true }));
    for (const [day, mode] of [
      [1, 0o604],
      [2, 0o600],
    ] as const) {
      const path = join(root, `audit-2026-01-0${day}T00-00-00.000.log.gz`);
      writeFileSync(path, '');
      chmodSync(path, mode);
    }
    const output = await ownRun(
      'etcd-ts',
      'dry-run',
      `--data-dir=${root}/data`,
      `--audit-log-path=${root}/audit.log`,
    );
    assert.match(output, /^warning .*chmod 600.*01-01T[^,]*$/m);
  });
});
