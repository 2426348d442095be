/** `etcdutl-ts limits` and the metrics of the rules, with three members. */
import assert from 'node:assert/strict';
import { rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, it, type TestContext } from 'node:test';
import { jsonApi } from '../../../tools/console/demo-data.ts';
import { etcdutlTs } from '../../support/etcdutl-run.ts';
import { LiveCluster } from '../../support/live-cluster.ts';
import { liveSkipReason, type MemberProcess, temporaryFolder } from '../../support/processes.ts';
import { ProxyProcess } from '../../support/proxy/proxy-process.ts';
import { until } from '../../support/until.ts';

const rules = (bobsKeys: number): string => `limits:
  - { name: ann, prefix: /ann/, max-keys: 2, max-bytes: 1MB }
  - { name: bob, prefix: /bob/, max-keys: ${bobsKeys}, mode: report }
  - { name: each, user: "*", max-leases: 10 }
  - { name: slow, user: nobody, logins-per-second: 0.25 }
`;

async function start(t: TestContext, third: 'etcd-ts' | 'etcd') {
  const folder = temporaryFolder();
  const files = (third === 'etcd' ? ['a', 'b'] : ['a', 'b', 'c']).map((name) => join(folder, name));
  for (const file of files) writeFileSync(file, rules(1));
  const cluster = await LiveCluster.start(3, {
    kind: ['etcd-ts', 'etcd-ts', third],
    flags: ['--bcrypt-cost=4'],
    memberFlags: files.map((file) => [`--limits-file=${file}`]),
  });
  t.after(() => cluster.dispose().then(() => rmSync(folder, { recursive: true })));
  const [a, b, c] = cluster.members as [MemberProcess, MemberProcess, MemberProcess];
  return { a, b, c, files };
}

async function apiAt({ endpoint }: MemberProcess, name: string) {
  const url = `http://${endpoint}`;
  const { token } = await jsonApi(url)('auth/authenticate', { name, password: 'pw' });
  return jsonApi(url, token);
}

async function limits(endpoints: string, ...flags: string[]): Promise<string> {
  const { code, stdout, stderr } = await etcdutlTs('limits', `--endpoints=${endpoints}`, ...flags);
  assert.equal(code, 0, stderr);
  return stdout.replaceAll(/ +/g, ' ');
}

describe('etcdutl-ts limits', () => {
  it('ACTIVITY-I4: root sees the use at all members and a differing file, and a user its own part', async (t) => {
    const { a, b, c, files } = await start(t, 'etcd-ts');
    const proxy = await ProxyProcess.start({ kind: 'etcd-ts', endpoints: [a.endpoint] });
    t.after(() => proxy.dispose());
    const api = jsonApi(`http://${a.endpoint}`);
    for (const name of ['root', 'ann', 'bob']) {
      const perm = { permType: 'READWRITE', key: `/${name}/`, range_end: `/${name}0` };
      await api('auth/role/add', { name });
      await api('auth/role/grant', { name, perm });
      await api('auth/user/add', { name, password: 'pw' });
      await api('auth/user/grant', { user: name, role: name });
    }
    await api('auth/enable');
    await until('auth at all members', async () => {
      const all = [b, c].map(({ endpoint }) => jsonApi(`http://${endpoint}`)('auth/status'));
      return (await Promise.all(all)).every((status) => 'enabled' in status);
    });
    const [annAtB, annAtC, bob] = [
      await apiAt(b, 'ann'),
      await apiAt(c, 'ann'),
      await apiAt(c, 'bob'),
    ];
    for (const key of ['/ann/1', '/ann/1', '/ann/2'])
      await annAtB('kv/put', { key, value: 'x'.repeat(1e5) });
    for (const key of ['/bob/1', '/bob/2']) await bob('kv/put', { key, value: 'v' });
    for (const ann of [annAtB, annAtC])
      await assert.rejects(ann('kv/put', { key: '/ann/3', value: 'v' }), /quota/);
    for (const user of [annAtB, bob, bob, bob]) await user('lease/grant', { TTL: 600 });

    const head = 'RULE SETTINGS LIMIT USED OF SHARE HISTORY REJECTED';
    const ofAnn = 'ann prefix=/ann/ max-bytes 300 kB 1.0 MB 30% 100 kB 2\n max-keys 2 2 100% -';
    assert.equal(
      await limits(a.endpoint, '--user=root:pw'),
      `${head}\n${ofAnn}
bob prefix=/bob/ mode=report max-keys 2 1 200% - 0 (1 reported)
each user=* max-leases 3 10 30% - 0
slow user=nobody logins-per-second 0 0.25 0% - 0\n`,
    );
    const metrics = await (await fetch(`http://${c.endpoint}/metrics`)).text();
    for (const line of [
      /^etcd_ts_limit_used\{limit="ann",measure="max-keys"\} 2$/m,
      /^etcd_ts_limit_maximum\{limit="slow",measure="logins-per-second"\} 0.25$/m,
      /^etcd_ts_limit_history_bytes\{limit="ann"\} 100\d{3}$/m,
      /^etcd_ts_limit_refusals_total\{limit="ann"\} 1$/m,
      /^etcd_ts_limit_reported_total\{limit="bob"\} 1$/m,
    ])
      assert.match(metrics, line);

    writeFileSync(files[2] ?? '', rules(5));
    await until('the reload', () => c.log.includes('reloaded'));
    assert.match(
      await limits(a.endpoint, '--user=root:pw'),
      /^(?=[^]* 2 1 200% - 0 m0,m1\n)(?=[^]* 2 5 40% - 0 \(1 reported\) m2\n)[^]*\nThe members' rules differ/,
    );
    assert.equal(
      await limits(proxy.endpoint, '--user=ann:pw'),
      `${head}\n${ofAnn}\neach user=* max-leases 1 10 10% - hidden\n`,
    );
    const json = JSON.parse(await limits(b.endpoint, '--user=bob:pw', '-w', 'json'));
    const hidden = { rejected: null, reported: null };
    assert.deepEqual([json.rules_differ, json.not_asked, json.limits.length], [true, [], 3]);
    assert.deepEqual(json.limits[2], {
      name: 'each',
      settings: { user: '*' },
      limit: { 'max-leases': 10 },
      used: { 'max-leases': 3 },
      history_bytes: null,
      counting: false,
      ...hidden,
      members: [0, 0, 3].map((leases, at) => ({
        name: `m${at}`,
        used: { 'max-leases': leases },
        ...hidden,
      })),
    });
    const anonymous = await etcdutlTs('limits', `--endpoints=${a.endpoint}`);
    assert.deepEqual([anonymous.code, anonymous.stdout], [1, '']);
    assert.match(anonymous.stderr, /user name is empty/);
  });

  it('ACTIVITY-I3: an etcd member is named', { skip: liveSkipReason('etcd') }, async (t) => {
    const { a, c } = await start(t, 'etcd');
    assert.match(
      await limits(`${c.endpoint},${a.endpoint}`),
      /^slow .* 0\nNot asked: m2: it runs etcd, or an older etcd-ts\n$/m,
    );
    const { code, stderr } = await etcdutlTs('limits', `--endpoints=${c.endpoint}`);
    assert.equal(code, 1);
    assert.match(stderr, /does not list its limits/);
  });
});
