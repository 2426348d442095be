/** An offline command that rejects its job changes no byte of the data directory. */
import assert from 'node:assert/strict';
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { it } from 'node:test';
import { call, grpcClient } from '../../support/clients/grpc-client.ts';
import { directoryDigests } from '../../support/directory-digests.ts';
import { LiveCluster } from '../../support/live-cluster.ts';
import {
  etcdLine,
  freePort,
  liveSkipReason,
  MemberProcess,
  ownCommand,
  realTool,
  run,
} from '../../support/processes.ts';
import { until } from '../../support/until.ts';

const PUT = '/etcdserverpb.KV/Put';

function etcdutl(line: string) {
  const [command, ...args] = ownCommand('etcdutl-ts');
  return run(command, [...args, ...line.split(' ')]);
}

async function assertRejected({ dataDir }: MemberProcess, cases: [line: string, error: RegExp][]) {
  const before = directoryDigests(dataDir);
  for (const [line, error] of cases) {
    const { code, stdout, stderr } = await etcdutl(`${line} --data-dir=${dataDir}`);
    assert.notEqual(code, 0, line);
    assert.match(stdout + stderr, error);
    assert.deepEqual(directoryDigests(dataDir), before, line);
  }
}

it('rejected commands leave a stopped and a killed member unchanged', async (t) => {
  const cluster = await LiveCluster.start(2);
  t.after(() => cluster.dispose());
  const [stopped, killed] = cluster.members as [MemberProcess, MemberProcess];
  const version = async () => (await fetch(`http://${killed.endpoint}/version`)).text();
  await until('the version is decided', async () => (await version()).includes('cluster":"3.7'));
  await call(cluster.client(killed), PUT, { key: 'k' });
  await killed.kill();
  await stopped.stop();
  const database = join(stopped.dataDir, 'member/snap/db');
  assert.ok(existsSync(database));
  await assertRejected(killed, [
    ['migrate --target-version=3.6', /downgrade the cluster first.*Hint: without/s],
  ]);
  await assertRejected(stopped, [
    ['migrate --target-version=3.6', /downgrade the cluster first/],
    ['migrate --target-version=3.5 --force', /downgrade the cluster first/],
    ['migrate --target-version=3.9', /is not supported/],
    [`migrate --target-version=3.7 --wal-dir=${stopped.dataDir}/no/wal`, /there is no WAL/],
    [`snapshot save ${stopped.folder}/no/file`, /existing directory/],
    [`snapshot save ${stopped.folder}/file --wal-dir=${stopped.dataDir}/no/wal`, /there is no WAL/],
    [`snapshot restore ${database} --skip-hash-check`, /not empty/],
    [`backup --backup-dir=${killed.dataDir}`, /not empty/],
    [`restore --backup-url=${stopped.folder}/none`, /not empty|no backup/],
  ]);
});

it('commands leave the directory of a running etcd unchanged', {
  skip: liveSkipReason('etcd'),
}, async (t) => {
  const etcd = await MemberProcess.start({ kind: 'etcd' });
  t.after(() => etcd.dispose());
  etcd.signal('SIGSTOP');
  const lines = [
    'defrag',
    'check',
    'migrate --target-version=3.7',
    `backup --backup-dir=${etcd.folder}/b`,
  ];
  await assertRejected(
    etcd,
    lines.map((line) => [`${line} --timeout=10ms`, /timeout|in use|lock/]),
  );
  await etcd.kill();
  await assertRejected(etcd, [
    ['migrate --target-version=3.9', /is not supported|missing term/],
    [`snapshot save ${etcd.folder}/file`, /an etcd data directory/],
  ]);
});

for (const next of ['migrate', 'etcd-ts']) {
  it(`etcd fails on an old export -> ${next} still works`, {
    skip: liveSkipReason('etcd'),
  }, async (t) => {
    const flags = ['--snapshot-count=10', '--write-db-interval=1h'];
    const member = await MemberProcess.start({ kind: 'etcd-ts', flags });
    t.after(() => member.dispose());
    await member.stop();
    await member.restart();
    await until('the export after the start', () =>
      /removed the database file.*wrote the database file/s.test(member.log),
    );
    const client = grpcClient(member.endpoint);
    t.after(() => client.close());
    for (let at = 0; at < 50; at++) await call(client, PUT, { key: `k${at}` });
    await until('a raft snapshot', () => /saved snapshot/.test(member.log));
    await member.kill();
    assert.ok(existsSync(join(member.dataDir, 'member/snap/db')));
    const url = `http://127.0.0.1:${await freePort()}`;
    const urls = [
      `--listen-client-urls=${url}`,
      `--advertise-client-urls=${url}`,
      `--listen-peer-urls=${member.peerUrl}`,
    ];
    const etcd = await run(realTool('etcd') ?? 'etcd', [`--data-dir=${member.dataDir}`, ...urls]);
    assert.match(etcd.stderr, /failed to find database snapshot file/);
    if (next === 'migrate') {
      const { code, stderr } = await etcdutl(
        `migrate --data-dir=${member.dataDir} --target-version=${etcdLine()}`,
      );
      assert.equal(code, 0, stderr);
    }
    await member.restart();
    const body = JSON.stringify({ key: btoa('k'), range_end: btoa('l'), count_only: true });
    const response = await fetch(`http://${member.endpoint}/v3/kv/range`, { method: 'POST', body });
    assert.match(await response.text(), /"count":"50"/);
  });
}
