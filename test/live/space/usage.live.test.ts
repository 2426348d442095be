/** `etcdutl-ts usage` on running members and on files, and its estimates against what then happens. */
import assert from 'node:assert/strict';
import { join } from 'node:path';
import { describe, it, type TestContext } from 'node:test';
import { grpcClient, KV } from '../../support/clients/grpc-client.ts';
import { freePort, liveSkipReason, MemberProcess } from '../../support/processes.ts';
import { comes, ctl, utl } from '../../support/self-healing.ts';
import { Authority } from '../../support/tls/certificates.ts';
import { TlsFiles } from '../../support/tls/tls-files.ts';
import { until } from '../../support/until.ts';

async function usage(...args: string[]) {
  const output = await utl('usage', '-w', 'json', ...args);
  assert.match(output, /^0 \{/);
  const report = JSON.parse(output.slice(2, output.indexOf('\n')));
  const { dbBytes, liveBytes, historyBytes, outsideBytes, freeBytes, overheadBytes } = report;
  assert.equal(liveBytes + historyBytes + outsideBytes + freeBytes + overheadBytes, dbBytes);
  return report;
}

async function filled(t: TestContext, kind: 'etcd' | 'etcd-ts', ...flags: string[]) {
  const member = await MemberProcess.start({ kind, flags });
  t.after(() => member.dispose());
  const client = grpcClient(member.endpoint);
  t.after(() => client.close());
  for (let round = 0; round < 40; round++) {
    const keys = Array.from({ length: 100 }, (_, i) =>
      i < 25 ? `/app/items/${round}-${i}` : '/app/busy\x1b[2J',
    );
    await Promise.all(
      keys.map((key) => KV.put(client, Buffer.from(key), Buffer.alloc(1500 + 50 * round))),
    );
  }
  return { member, client };
}

const dbSize = async (member: MemberProcess): Promise<number> =>
  Number(/"dbSize":(\d+)/.exec(await ctl(member, 'endpoint', 'status', '-w', 'json'))?.[1]);
const withoutRates = ({ rows }: { rows: object[] }) =>
  rows.map((row) => ({ ...row, writesPerSecond: null }));

describe('etcdutl-ts usage', { skip: liveSkipReason('etcd', 'etcdctl') }, () => {
  for (const kind of ['etcd', 'etcd-ts'] as const) {
    it(`${kind}: a directory and its snapshot agree, and the estimates are within 5%`, async (t) => {
      const { member } = await filled(t, kind);
      const file = join(member.folder, 'saved.db');
      await ctl(member, 'snapshot', 'save', file);
      const saved = await usage(file);
      assert.deepEqual([saved.rows[0].keys, saved.rows[0].historyRevisions], [1001, 2999]);
      assert.ok(saved.compactableBytes <= saved.historyBytes + saved.overheadBytes);
      const endpoints = `--endpoints=${member.endpoint}`;
      if (kind === 'etcd') assert.match(await utl('usage', endpoints), /^1 .*snapshot save/s);
      else assert.deepEqual(withoutRates(await usage(endpoints)), saved.rows);
      const stopped = async () => {
        await member.stop();
        const report = await usage(member.dataDir);
        await member.restart();
        return report;
      };
      const before = await stopped();
      assert.deepEqual(before.rows, saved.rows);
      await ctl(member, 'compact', '--physical', String(before.revision));
      const compacted = await stopped();
      assert.equal(compacted.historyBytes, 0);
      await ctl(member, 'defrag');
      const size = await dbSize(member);
      for (const { dbBytes, freeBytes, compactableBytes } of [before, compacted]) {
        const error = (dbBytes - freeBytes - compactableBytes - size) / (before.dbBytes - size);
        t.diagnostic(`error: ${error}`);
        assert.ok(Math.abs(error) < 0.05, `error: ${error}`);
      }
    });
  }

  it('during NOSPACE -> names the busy key as text, and descends into it', async (t) => {
    const { member, client } = await filled(t, 'etcd-ts', '--quota-backend-bytes=12000000');
    await assert.rejects(async () => {
      for (;;) await KV.put(client, Buffer.from('last'), Buffer.alloc(500_000));
    }, /space exceeded/);
    const endpoints = `--endpoints=${member.endpoint}`;
    const text = await utl('usage', endpoints);
    assert.match(text, /MOST HISTORY\n.* 2999 .* \/app\/busy\\x1b\[2J\n/);
    assert.match(text, /before the NOSPACE alarm/);
    const report = await usage(endpoints, '--prefix=/app/busy\\x1b');
    assert.equal(Math.round((report.rows[0].writesPerSecond * report.recentMs) / 1000), 3000);
    assert.ok(report.outsideBytes > 2_500_000);
    // A member measures its files every few seconds.
    await until(
      'the size equals that of the status',
      async () => (await usage(endpoints)).dbBytes === (await dbSize(member)),
    );
    await comes(/"largest-prefixes":.*"history-bytes":\d{7}/, () => member.log);
  });

  it('a learner reports its usage and defragments; with auth, only root gets a report', async (t) => {
    const voter = await MemberProcess.start({
      kind: 'etcd-ts',
      name: 'v',
      flags: ['--bcrypt-cost=4'],
    });
    t.after(() => voter.dispose());
    await ctl(voter, 'put', 'secret-name', '1');
    const peerPort = await freePort();
    const url = `http://127.0.0.1:${peerPort}`;
    await ctl(voter, 'member', 'add', 'l', '--learner', `--peer-urls=${url}`);
    const learner = await MemberProcess.start({
      kind: 'etcd-ts',
      name: 'l',
      peerPort,
      initialCluster: `v=${voter.peerUrl},l=${url}`,
      flags: ['--initial-cluster-state=existing'],
    });
    t.after(() => learner.dispose());
    const alone = `--endpoints=${learner.endpoint}`;
    assert.match(await utl('usage', alone), /^0 .*member l .*secret-name/s);
    assert.match(await ctl(learner, 'defrag'), /^Finished defragmenting/);
    for (const user of ['root:a', 'app:b']) await ctl(voter, 'user', 'add', user);
    await ctl(voter, 'auth', 'enable');
    const both = `${alone},${voter.endpoint}`;
    assert.match(await utl('usage', both, '--user=root:a'), /^0 .*member l .*secret-name/s);
    assert.match(await utl('usage', both, '--user=app:b'), /^1 .*permission denied/);
    assert.match(await utl('usage', both), /^1 .*user name is empty/);
    assert.match(await utl('usage', alone, '--user=root:a'), /^1 .*add a voter/s);
  });
});

it('a missing client certificate -> the dial fails, without waiting for the command timeout', async (t) => {
  const [files, authority] = [new TlsFiles(), await Authority.make('ca')];
  t.after(() => files.remove());
  files.write(files.caFile, authority.certificate);
  files.writePair(
    await authority.sign({ commonName: 'm', ips: ['127.0.0.1'], usages: ['server'] }),
  );
  const flags = [
    `--cert-file=${files.certFile}`,
    `--key-file=${files.keyFile}`,
    `--trusted-ca-file=${files.caFile}`,
    '--client-cert-auth',
  ];
  const member = await MemberProcess.start({ kind: 'etcd-ts', servesTls: true, flags });
  t.after(() => member.dispose());
  const target = [`--endpoints=${member.secureEndpoint}`, `--cacert=${files.caFile}`];
  assert.match(await utl('usage', ...target, '--command-timeout=15s'), /^1 .*while dialing/);
});
