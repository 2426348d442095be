// run: with and without threads
/** `etcdutl-ts clients` and `history`, in a cluster with auth and one member of etcd. */
import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { readFileSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { describe, it, type TestContext } from 'node:test';
import { etcdutlTs } from '../../support/etcdutl-run.ts';
import { LiveCluster } from '../../support/live-cluster.ts';
import {
  ETCDCTL_TIMEOUTS,
  liveSkipReason,
  type MemberProcess,
  realTool,
  run,
  temporaryFolder,
} from '../../support/processes.ts';
import { until } from '../../support/until.ts';

const ROOT = '--user=root:pw';

async function start(t: TestContext) {
  const logs = temporaryFolder();
  const audit = (name: string) => [
    `--audit-log-path=${join(logs, name)}`,
    '--audit-log-scope=changes',
  ];
  const cluster = await LiveCluster.start(3, {
    kind: ['etcd-ts', 'etcd-ts', 'etcd'],
    flags: ['--bcrypt-cost=4'],
    memberFlags: [audit('a'), audit('b')],
  });
  t.after(() => cluster.dispose().then(() => rmSync(logs, { recursive: true })));
  const [a, b, etcd] = cluster.members as [MemberProcess, MemberProcess, MemberProcess];
  const words = (member: MemberProcess, rest: string[]) => [
    `--endpoints=${member.endpoint}`,
    ...ETCDCTL_TIMEOUTS,
    ...rest,
  ];
  const ctl = async (member: MemberProcess, ...rest: string[]): Promise<string> => {
    const { code, stdout, stderr } = await run(realTool('etcdctl') ?? '', words(member, rest));
    assert.equal(code, 0, stderr);
    return stdout;
  };
  const background = (member: MemberProcess, ...rest: string[]): void => {
    const child = spawn(realTool('etcdctl') ?? '', words(member, rest), { stdio: 'ignore' });
    t.after(() => void child.kill());
  };
  await ctl(a, 'role', 'add', 'app');
  await ctl(a, 'role', 'grant-permission', 'app', 'readwrite', '/app/', '--prefix');
  for (const user of ['root', 'ann', 'bob']) {
    await ctl(a, 'user', 'add', `${user}:pw`);
    await ctl(a, 'user', 'grant-role', user, user === 'root' ? 'root' : 'app');
  }
  await ctl(a, 'auth', 'enable');
  return {
    a,
    b,
    etcd,
    ctl,
    background,
    auditOf: (name: string) => readFileSync(join(logs, name), 'utf8'),
  };
}

describe('who is doing this', { skip: liveSkipReason('etcd', 'etcdctl'), concurrency: 2 }, () => {
  it('ACTIVITY-I1, ACTIVITY-I3: a script, a watcher and a lease holder are found, and only by root', async (t) => {
    const { a, b, etcd, ctl, background } = await start(t);
    const clients = (...flags: string[]) =>
      etcdutlTs('clients', ...flags, `--endpoints=${etcd.endpoint},${a.endpoint}`, ROOT);
    const rows = async (...flags: string[]) =>
      JSON.parse((await clients('-w', 'json', ...flags)).stdout).clients;
    const [, lease = ''] = (await ctl(b, '--user=bob:pw', 'lease', 'grant', '600')).split(' ');
    background(b, '--user=bob:pw', 'lease', 'keep-alive', lease);
    background(b, '--user=ann:pw', 'watch', '/app/', '--prefix');
    const login = await fetch(`http://${a.endpoint}/v3/auth/authenticate`, {
      method: 'POST',
      body: '{"name":"ann","password":"pw"}',
    });
    const { token } = (await login.json()) as { token: string };
    const script = `for i in $(seq 40); do curl -s -A $'cron\\xc2\\x9b2J' -H 'Authorization: ${token}' -d '{"key":"L2FwcC9r"}' ${a.endpoint}/v3/kv/range; done`;
    await run('bash', [
      '-c',
      `${script}; for i in 1 2 3; do curl -s -A probe ${a.endpoint}/v2/keys/x; done`,
    ]);
    const claim = ['-m1', '-H', 'Content-Length: 9000000000000000', `${b.endpoint}/version`];
    await run('curl', claim);
    await until('the watcher and the lease', async () =>
      /watches[^]*renews|renews[^]*watches/.test((await clients()).stdout),
    );

    const { stdout } = await clients();
    assert.match(stdout, /^40 closed +m0 +127\.0\.0\.1 +ann +- +HTTP .* Range .* cron\\x/m);
    assert.match(stdout, /^3 closed .* GET \/v2\/keys .* probe$/m);
    assert.match(
      stdout,
      /^\S+ +m1 +127\.0\.0\.1:\d+ +ann .* gRPC .*grpc-go\S+\n {2}watches \/app\/ to \/app0$/m,
    );
    assert.match(stdout, /^Not asked: m2: it runs etcd/m);
    assert.doesNotMatch(stdout, /[^\n -~\u00a1-\uffff]/);
    const [renewer, ...others] = await rows('--lease', lease);
    assert.deepEqual(
      [renewer.user, renewer.member, renewer.leases, others],
      ['bob', 'm1', [lease], []],
    );
    const [ann] = await rows('--group-by', 'user', '--sort', 'watchers');
    assert.deepEqual(
      [ann.user, ann.member, ann.watcher_count, ann.closed_connections >= 40],
      ['ann', '', 1, true],
    );

    const [{ id }] = await rows('--sort', 'watchers');
    for (const user of [['--user=ann:pw'], []]) {
      for (const command of [[], ['close', id, '--yes']]) {
        const denied = await etcdutlTs('clients', ...command, `--endpoints=${a.endpoint}`, ...user);
        assert.deepEqual([denied.code, denied.stdout], [1, '']);
      }
    }
    const status = JSON.parse(
      (await ctl(a, ROOT, 'endpoint', 'status', '-w', 'json')).replace(/:(\d{15,})/g, ':"$1"'),
    )[0].Status.header;
    const sender = Buffer.alloc(24);
    sender.writeBigUInt64BE(BigInt(status.member_id));
    const headers = { 'X-Etcd-Cluster-ID': BigInt(status.cluster_id).toString(16) };
    const ask = (name: string) =>
      fetch(`${b.peerUrl}/etcd-ts/${name}`, { method: 'POST', headers, body: sender });
    assert.deepEqual([(await ask('facts')).ok, (await ask('clients')).ok], [true, false]);
    assert.match((await clients('close', id)).stderr, /not closed/);
    assert.equal((await rows('--id', id)).length, 1);
    assert.match((await clients('close', id, '--yes')).stdout, /Closed/);
    assert.deepEqual(await rows('--id', id), []);
    await b.kill();
    assert.match((await clients()).stdout, /^Not asked: m1: .*ECONNREFUSED/m);
  });

  it("a key's history has its authors from all members, also after a restart and a compaction", async (t) => {
    const { a, b, etcd, ctl, auditOf } = await start(t);
    await ctl(a, '--user=ann:pw', 'put', '/app/k', 'one');
    await ctl(a, ROOT, 'put', '/app/key', 'another key');
    await ctl(a, ROOT, 'compact', '3');
    await ctl(etcd, '--user=ann:pw', 'put', '/app/k', 'two');
    const [, lease = ''] = (await ctl(b, '--user=bob:pw', 'lease', 'grant', '600')).split(' ');
    await ctl(b, '--user=bob:pw', 'lease', 'keep-alive', '--once', lease);
    await ctl(b, '--user=bob:pw', 'put', '/app/k', 'three', `--lease=${lease}`);
    await ctl(b, '--user=bob:pw', 'get', '/app/k');
    await assert.rejects(ctl(b, '--user=bob:pw', 'get', '/secret'));
    await ctl(a, '--user=ann:pw', 'lease', 'revoke', lease);
    const [, empty = ''] = (await ctl(a, ROOT, 'lease', 'grant', '600')).split(' ');
    await ctl(a, ROOT, 'lease', 'revoke', empty);
    for (const member of [a, b]) await member.stop().then(() => member.restart());
    const { stdout } = await etcdutlTs(
      'history',
      '/app/k',
      '--show-values',
      `--endpoints=${a.endpoint}`,
      ROOT,
    );
    const time = '20\\S+Z';
    const expected = [
      `6 +delete +- +${lease} +${time} +ann +\\S+ +m0 +LeaseRevoke`,
      `5 +put +5 +${lease} +${time} +bob +\\S+ +m1 +Put`,
      '  three',
      '4 +put +3( +-){6}',
      '  two',
      `2 +put +3 +- +${time} +ann +\\S+ +m0 +Put`,
      '  one',
      'Not asked: m2: it runs etcd.*',
    ];
    assert.match(stdout, new RegExp(`^REVISION.*\\n${expected.join('\\n')}\\n$`));
    const own = await etcdutlTs('history', '/app/k', `--endpoints=${b.endpoint}`, '--user=bob:pw');
    assert.match(own.stdout, /^5 +put +5 +\w+( +-){5}$[^]*only root/m);
    assert.deepEqual(
      auditOf('a')
        .match(/LeaseRevoke.*/g)
        ?.map((line) => line.includes('"changed":true')),
      [true, false],
    );
    const calls = auditOf('b')
      .trim()
      .split('\n')
      .map((line) => JSON.parse(line))
      .filter(({ user }) => user === 'bob');
    assert.deepEqual(
      calls
        .filter(({ call }) => call !== '/etcdserverpb.Auth/Authenticate')
        .map((one) => [one.call.split('/').at(-1), one.lease, one.code]),
      [
        ['LeaseGrant', lease, 'OK'],
        ['LeaseKeepAlive', lease, undefined],
        ['Put', undefined, 'OK'],
        ['Range', undefined, 'PermissionDenied'],
        ['FindAuthors', undefined, 'PermissionDenied'],
      ],
    );
  });

  it('history shows a prefix, and after a compaction what the audit logs have', async (t) => {
    const { a, b, ctl } = await start(t);
    await ctl(a, '--user=ann:pw', 'put', '/app/shop/tea', 'one');
    await ctl(a, '--user=ann:pw', 'put', '/app/stays', 'x');
    await ctl(b, '--user=bob:pw', 'del', '--prefix', '/app/shop/');
    await ctl(a, ROOT, 'put', '/other', 'x');
    await ctl(a, ROOT, 'compact', '5');
    await ctl(a, '--user=ann:pw', 'put', '/app/new', 'x');
    const history = (...words: string[]) =>
      etcdutlTs('history', ...words, `--endpoints=${a.endpoint}`);
    const rows = async (...words: string[]) =>
      JSON.parse((await history(...words, ROOT, '-w', 'json')).stdout).versions.map(
        (row: Record<string, unknown>) =>
          ['revision', 'change', 'user', 'source', 'key'].map((name) => row[name]).join(' '),
      );
    const all = [
      '6 put ann store /app/new',
      '4 delete bob audit log /app/shop/ to /app/shop0',
      '3 put ann store /app/stays',
      '2 put ann audit log /app/shop/tea',
    ];
    assert.deepEqual(await rows('--prefix', '/app/'), all);
    assert.deepEqual(await rows('--prefix', '/app/', '--limit=2'), all.slice(0, 2));
    assert.deepEqual(await rows('/app/shop/tea'), [all[1], all[3]]);
    const denied = await history('/app/shop/tea', '--user=bob:pw');
    assert.equal(denied.code, 1);
    assert.match(denied.stderr, /compaction at revision 5[^]*only root may read the audit logs/);
  });

  it('a member hangs -> undo neither needs its audit log nor waits for a search of it', async (t) => {
    const { a, b, etcd, ctl } = await start(t);
    await ctl(a, ROOT, 'put', '/app/k', '1');
    await ctl(a, ROOT, 'del', '/app/k');
    etcd.signal('SIGSTOP');
    await until('the leader is one of the others', () =>
      ctl(b, ROOT, 'put', 'other', '1').catch(() => false),
    );
    await until('the member is disconnected', () => a.log.includes('peer became inactive'));
    const undo = (timeout: string) =>
      etcdutlTs('undo', '/app/', ROOT, `--endpoints=${a.endpoint}`, `--command-timeout=${timeout}`);
    const hasty = await undo('2.9s');
    assert.match(hasty.stdout, /1 deleted\n[^]*recreate \/app\/k/, hasty.stderr);
    const { stdout, stderr } = await undo('10s');
    assert.match(stdout, /1 deleted, at .* by root [^]*recreate \/app\/k/, stderr);
    etcd.signal('SIGCONT');
  });
});
