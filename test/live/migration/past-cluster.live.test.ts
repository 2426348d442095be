/** The trial, the migration and the rollback, on clusters that old releases have changed. */
import assert from 'node:assert/strict';
import { join } from 'node:path';
import { describe, it, type TestContext } from 'node:test';
import { Bucket } from '../../../src/base/ports/backend.ts';
import { utf8Bytes } from '../../../src/base/utf8.ts';
import { memberJson } from '../../../src/member/cluster/member.ts';
import { storedMembership } from '../../../src/member/cluster/stored-membership.ts';
import { callBytes, grpcClient } from '../../support/clients/grpc-client.ts';
import { changeRows } from '../../support/faults/altered-state.ts';
import { page } from '../../support/learner-trial.ts';
import { untilLogged } from '../../support/member-log.ts';
import { type Host, launchAll, newHost, oldEtcdsSkipReason } from '../../support/past-cluster.ts';
import { ProxyProcess } from '../../support/proxy/proxy-process.ts';
import { until } from '../../support/until.ts';

const ROOT = '--user=root:pw';
const V2 = '--enable-v2';
const EXISTING = '--initial-cluster-state=existing';
const TRIAL = '--max-cluster-version=3.5';
const LENIENT = /with auth enabled, .*\(etcd 3\.5\.16\).*upgrade etcd to at least 3\.5\.30/s;

const hostsOf = (t: TestContext, ...names: string[]) =>
  Promise.all(names.map((name) => newHost(t, name)));
const v2Key = (host: Host, init?: RequestInit) =>
  fetch(`http://${host.running.endpoint}/v2/keys/old${init ? '?value=v2' : ''}`, init);

async function addRoot(host: Host): Promise<void> {
  await host.ctl('user', 'add', 'root:pw');
  await host.ctl('user', 'grant-role', 'root', 'root');
}

/**
 * Begun on 3.4, grown, shrunk, restored with the first flags, upgraded to 3.5.16, and updated. The
 * database then lists c as removed, has a row for d, which is gone, and lacks b's second URL.
 */
async function clusterWithPast(t: TestContext) {
  const [a, b, c, d] = (await hostsOf(t, 'a', 'b', 'c', 'd')) as [Host, Host, Host, Host];
  const hosts = [a, b, c];
  await launchAll('3.4', hosts);
  await a.ctl('member', 'add', 'd', `--peer-urls=${d.peerUrl}`);
  await (await d.launch('3.4', [...hosts, d], EXISTING)).untilServing();
  await c.running.stop();
  await a.ctl('put', 'key', 'from 3.4');
  await a.ctl('member', 'remove', await a.idOf(c));
  await addRoot(a);
  await a.ctl('auth', 'enable');
  const snapshot = join(d.folder, 'saved.db');
  await a.ctl(ROOT, 'snapshot', 'save', snapshot);
  for (const host of [...hosts, d]) await host.running.kill();
  for (const host of hosts) await host.restore(snapshot, hosts);
  await launchAll('3.4', hosts, V2);
  assert.equal((await v2Key(a, { method: 'PUT' })).status, 201);
  await launchAll('3.5.16', hosts, V2);
  const urls = `--peer-urls=${b.peerUrl},http://localhost:${b.peerPort}`;
  await a.ctl(ROOT, 'member', 'update', await a.idOf(b), urls);
  return { a, b, c, hosts };
}

async function untilSameMembers(...hosts: Host[]): Promise<void> {
  await until('equal member lists', async () => {
    const lists = await Promise.all(
      hosts.map(async (host) => JSON.stringify(await host.members())),
    );
    return new Set(lists).size === 1;
  });
}

describe('clusters with a past', { skip: oldEtcdsSkipReason(), concurrency: 2 }, () => {
  it('a restored and upgraded cluster: the trial, the migration and the rollback', async (t) => {
    const { a, b, c, hosts } = await clusterWithPast(t);
    const trial = await newHost(t, 'trial');
    await a.ctl(ROOT, 'member', 'add', 'trial', '--learner', `--peer-urls=${trial.peerUrl}`);
    const initial = `--initial-cluster=${[...hosts, trial].map((one) => `${one.name}=${one.peerUrl}`).join()},b=http://localhost:${b.peerPort}`;
    const learner = await trial.launch(
      'etcd-ts',
      [],
      initial,
      EXISTING,
      TRIAL,
      '--advertise-client-urls=none',
    );
    await untilLogged(learner, LENIENT);
    await until('a comparison with both followers', async () =>
      /2 equal, 0 different/.test(await page(learner, '/trial')),
    );
    await untilSameMembers(a, trial);
    assert.doesNotMatch(learner.log, /corrected the stored member list/);
    const health = await a.ctl(ROOT, 'endpoint', 'health', '--cluster', '--write-out=json');
    assert.equal(
      new Set(JSON.parse(health).map((row: { endpoint: string }) => row.endpoint)).size,
      3,
    );
    assert.equal(JSON.parse(health).length, 3);
    await a.ctl(ROOT, 'member', 'remove', await a.idOf(trial));
    await learner.exited;

    const refused = await c.launch('etcd-ts', hosts, V2, TRIAL);
    assert.equal(await refused.exited, 1);
    assert.match(refused.log, LENIENT);
    await launchAll('3.5', hosts, V2);
    for (const program of ['etcd-ts', '3.5'] as const) {
      for (const host of hosts) {
        const flags = program === 'etcd-ts' ? [V2, TRIAL] : [V2];
        await (await host.launch(program, hosts, ...flags)).untilServing();
        await host.ctl(ROOT, 'put', `${program}/${host.name}`, 'v');
        await untilSameMembers(...hosts);
      }
      assert.equal((await a.members()).find(({ name }) => name === 'b')?.peerURLs.length, 2);
      if (program === 'etcd-ts') await until('the v2 key', async () => (await v2Key(c)).ok);
    }
    for (const host of hosts) {
      assert.match(await host.ctl(ROOT, 'get', 'key'), /from 3\.4/);
      for (const prefix of ['etcd-ts/', '3.5/'])
        assert.equal(
          (await host.ctl(ROOT, 'get', prefix, '--prefix', '--keys-only')).match(/\//g)?.length,
          3,
        );
    }
  });

  it('PEERS-I1: a quiet cluster that once ran 3.4: a member joins, and auth waits for an upgrade', async (t) => {
    const [a, b, own, late] = (await hostsOf(t, 'a', 'b', 'own', 'late')) as [
      Host,
      Host,
      Host,
      Host,
    ];
    await launchAll('3.4', [a, b]);
    await a.ctl('put', 'key', 'from 3.4');
    // This leaves root's password in the raft log, in plaintext.
    await addRoot(a);
    await launchAll('3.5.16', [a, b]);
    await a.ctl('member', 'add', 'own', '--learner', `--peer-urls=${own.peerUrl}`);
    const flags = [EXISTING, TRIAL];
    const member = await own.launch(
      'etcd-ts',
      [a, b, own],
      ...flags,
      '--advertise-client-urls=none',
    );
    await untilLogged(member, 'ready to serve client requests');
    assert.match(member.log, /"from":"3\.4","to":"3\.5"/);
    const clientUrls = async () =>
      (await a.members()).find(({ name }) => name === 'own')?.clientURLs;
    assert.equal(await clientUrls(), undefined);
    await a.ctl('member', 'promote', await a.idOf(own));
    await until(
      "the voter's client URL",
      async () => (await clientUrls())?.[0] === `http://${member.endpoint}`,
    );
    assert.match(await own.ctl('get', 'key'), /from 3\.4/);

    const rejected = await own.tryCtl('auth', 'enable');
    assert.equal(rejected.code, 1);
    assert.match(rejected.output, LENIENT);
    await a.ctl('auth', 'enable');
    await member.stop();
    await member.restart();
    await untilLogged(member, LENIENT);

    await a.ctl(ROOT, 'member', 'add', 'late', `--peer-urls=${late.peerUrl}`);
    const all = [a, b, own, late];
    for (const start of ['first', 'second']) {
      const refused = await late.launch('etcd-ts', all, ...flags);
      assert.equal(await refused.exited, 1, start);
      assert.match(refused.log, LENIENT);
    }
    for (const host of [a, b]) await (await host.launch('3.5', all)).untilServing();
    await (await late.launch('etcd-ts', all, ...flags)).untilServing();
    assert.match(await late.ctl(ROOT, 'get', 'key'), /from 3\.4/);
  });

  for (const when of ['it runs', 'it is down'])
    it(`PEERS-I1: a learner is promoted while ${when} -> it exits at each start, until etcd is upgraded`, async (t) => {
      const hosts = await hostsOf(t, 'a', 'b', 'own');
      const [a, b, own] = hosts as [Host, Host, Host];
      await launchAll('3.5.16', [a, b]);
      await addRoot(a);
      await a.ctl('member', 'add', 'own', '--learner', `--peer-urls=${own.peerUrl}`);
      const launch = () => own.launch('etcd-ts', hosts, EXISTING, TRIAL);
      await untilLogged(await launch(), 'ready to serve client requests');
      // etcd promotes a learner only if it has 90% of the log, and each login adds an entry.
      const put = { method: 'POST', body: '{"key":"aw=="}' };
      for (let count = 0; count < 200; count++)
        assert.match(
          await (await fetch(`http://${a.running.endpoint}/v3/kv/put`, put)).text(),
          /revision/,
        );
      await a.ctl('auth', 'enable');
      await untilLogged(own.running, LENIENT);
      if (when === 'it is down') await own.running.stop();
      // With auth, only the leader of etcd 3.5.16 can promote.
      const promote = async (host: Host) =>
        (await host.tryCtl(ROOT, 'member', 'promote', await a.idOf(own))).code === 0;
      await until('the promotion', async () => (await promote(a)) || promote(b));
      if (when === 'it runs') assert.equal(await own.running.exited, 1);
      for (const start of ['first', 'second']) {
        const refused = await launch();
        assert.equal(await refused.exited, 1, start);
        assert.match(refused.log, LENIENT);
        assert.ok(refused.log.includes(`etcdctl member remove ${await a.idOf(own)}`));
        assert.doesNotMatch(refused.log, /ready to serve client requests/);
      }
      await launchAll('3.5', [a, b]);
      await (await launch()).untilServing();
      await own.ctl(ROOT, 'put', 'key', 'as a voter');
    });

  for (const release of ['3.5.16', '3.5'] as const)
    it(`etcd ${release} applies no write of a txn that fails for the revision of a range`, async (t) => {
      const hosts = await hostsOf(t, 'a', 'b', 'own');
      const [a, b, own] = hosts as [Host, Host, Host];
      for (const host of [a, b]) await host.launch(release, hosts);
      await a.running.untilServing();
      await (await own.launch('etcd-ts', hosts, TRIAL)).untilServing();
      for (const value of '123') await own.ctl('put', 'k', value);
      await own.ctl('compact', '3');
      const txn = async ({ running }: Host, body: object) => {
        const init = { method: 'POST', body: JSON.stringify(body) };
        const text = await (await fetch(`http://${running.endpoint}/v3/kv/txn`, init)).text();
        return JSON.parse(text) as { message?: string; responses?: object[] };
      };
      const put = { request_put: { key: btoa('written') } };
      const get = (revision: number) => ({ request_range: { key: btoa('k'), revision } });
      const nested = (...success: object[]) => ({ request_txn: { success } });
      const compare = [{ key: btoa('k'), target: 'VERSION', version: 0 }];
      const rejectsAll = async () => {
        for (const revision of [2, -1, 1000])
          for (const body of [
            { success: [put, get(revision)] },
            { compare, failure: [get(revision), put] },
            { success: [nested(put), get(revision)] },
            { success: [put, nested(get(revision))] },
          ])
            assert.match((await txn(own, body)).message ?? '', /required revision/);
        for (const host of hosts) assert.equal(await host.ctl('get', 'written'), '');
      };
      await rejectsAll();
      const readable = { success: [get(3), nested(get(4)), get(0)], failure: [put, get(2)] };
      const { responses } = await txn(own, readable);
      assert.equal(responses?.length, 3);
      assert.deepEqual(responses, (await txn(a, readable)).responses);
      // During an alarm, these txns are proposed, as they are if a compaction overtakes them.
      const alarm = { action: 'ACTIVATE', memberID: 1, alarm: 'NOSPACE' };
      await fetch(`http://${a.running.endpoint}/v3/maintenance/alarm`, {
        method: 'POST',
        body: JSON.stringify(alarm),
      });
      await until('the alarm', async () => /NOSPACE/.test(await own.ctl('alarm', 'list')));
      const success = [{ request_delete_range: { key: btoa('k') } }, get(2)];
      assert.match((await txn(own, { success })).message ?? '', /has been compacted/);
      for (const host of hosts) assert.equal(await host.ctl('get', 'k'), 'k\n3\n');
    });

  it('PEERS-I1: the second voter warns, and the cluster keeps its quorum', async (t) => {
    const hosts = await hostsOf(t, 'a', 'own');
    const [a, own] = hosts as [Host, Host];
    await launchAll('3.5.16', [a]);
    await addRoot(a);
    await a.ctl('auth', 'enable');
    await a.ctl(ROOT, 'member', 'add', 'own', `--peer-urls=${own.peerUrl}`);
    const member = await own.launch('etcd-ts', hosts, EXISTING, TRIAL);
    await member.untilServing();
    await untilLogged(member, LENIENT);
    await a.ctl(ROOT, 'put', 'key', 'with two voters');
    assert.match(await own.ctl(ROOT, 'get', 'key'), /with two voters/);
  });

  it('an empty range_end, which etcd authorizes as one key -> the gRPC proxy returns only that key', async (t) => {
    const a = await newHost(t, 'a');
    await launchAll('3.5.16', [a]);
    await a.ctl('put', 'a', 'permitted');
    await a.ctl('put', 'b', 'forbidden');
    const proxy = await ProxyProcess.start({ kind: 'etcd-ts', endpoints: [a.running.endpoint] });
    t.after(() => proxy.dispose());
    const valuesAt = async (endpoint: string, method: string, hex: string) => {
      const client = grpcClient(endpoint);
      t.after(() => client.close());
      const response = await callBytes(
        client,
        `/etcdserverpb.KV/${method}`,
        Buffer.from(hex, 'hex'),
      );
      return String(response).match(/permitted|forbidden/g);
    };
    const range = '0a01611200';
    for (const [method, hex] of [
      ['Range', range],
      ['Txn', `12070a05${range}`],
    ] as const) {
      assert.deepEqual(await valuesAt(a.running.endpoint, method, hex), ['permitted', 'forbidden']);
      assert.deepEqual(await valuesAt(proxy.endpoint, method, hex), ['permitted']);
    }
  });

  it('COMPARE-I4: a voter lacks the last write of etcd -> outvoted, and auto-repair does not confirm it', async (t) => {
    const hosts = await hostsOf(t, 'a', 'b', 'own');
    const [a, b, own] = hosts as [Host, Host, Host];
    for (const host of [a, b]) await host.launch('3.5.16', hosts);
    await a.running.untilServing();
    const member = await own.launch('etcd-ts', hosts, TRIAL, '--auto-repair-interval=1s');
    await member.untilServing();
    await addRoot(a);
    await a.ctl('role', 'add', 'app');
    await a.ctl('role', 'grant-permission', 'app', 'write', 'k');
    await a.ctl('user', 'add', 'app:pw');
    await a.ctl('user', 'grant-role', 'app', 'app');
    await a.ctl('auth', 'enable');
    const post = async (path: string, body: object, headers = {}) => {
      const init = { method: 'POST', body: JSON.stringify(body), headers };
      const response = await fetch(`http://${a.running.endpoint}/v3/${path}`, init);
      return (await response.json()) as { token?: string; succeeded?: boolean };
    };
    const { token } = await post('auth/authenticate', { name: 'app', password: 'pw' });
    // etcd-ts denies `prev_kv` to a user who may not read the key.
    const success = [{ request_put: { key: btoa('k'), prev_kv: true } }];
    assert.equal((await post('kv/txn', { success }, { authorization: token })).succeeded, true);
    await untilLogged(member, 'differs from that of a quorum');
    const comparisons = async (): Promise<number> =>
      [
        ...(await page(member, '/metrics')).matchAll(
          /^etcd_ts_state_comparisons_total\{.*\} (\d+)/gm,
        ),
      ].reduce((sum, [, count]) => sum + Number(count), 0);
    const before = await comparisons();
    await until('more comparisons', async () => (await comparisons()) >= before + 3);
    assert.doesNotMatch(member.log, /no longer differs/);
    assert.match(await page(member, '/metrics'), /^etcd_ts_state_diverged 1$/m);
  });

  it('3.5.16 has promoted, updated and removed members -> a takeover and a new member have its list', async (t) => {
    const [a, b, gone, own] = (await hostsOf(t, 'a', 'b', 'gone', 'own')) as [
      Host,
      Host,
      Host,
      Host,
    ];
    await launchAll('3.5.16', [a]);
    await a.ctl('member', 'add', 'b', '--learner', `--peer-urls=${b.peerUrl}`);
    await b.launch('3.5.16', [a, b], EXISTING);
    await until(
      'the promotion',
      async () => (await a.tryCtl('member', 'promote', await a.idOf(b))).code === 0,
    );
    await a.ctl('member', 'add', 'gone', '--learner', `--peer-urls=${gone.peerUrl}`);
    const id = await a.idOf(gone);
    await a.ctl('member', 'update', id, '--peer-urls=http://127.0.0.1:1');
    await a.ctl('member', 'remove', id);
    assert.match(
      (await a.tryCtl('member', 'update', id, `--peer-urls=${gone.peerUrl}`)).output,
      /not found|removed/,
    );
    await a.ctl('member', 'add', 'own', '--learner', `--peer-urls=${own.peerUrl}`);
    await untilLogged(
      await own.launch('etcd-ts', [a, b, own], EXISTING),
      'ready to serve client requests',
    );
    await untilSameMembers(a, own);
    await b.running.kill();
    await (await b.launch('etcd-ts', [a, b])).untilServing();
    await untilSameMembers(a, b, own);
    await (await a.launch('etcd-ts', [a])).untilServing();
    await until('version 3.7', async () =>
      /"etcdcluster":"3\.7/.test(await page(own.running, '/version')),
    );
    await until(
      'the promotion',
      async () => (await a.tryCtl('member', 'promote', await a.idOf(own))).code === 0,
    );

    // A member that has missed a change does not list the members without it.
    const lagging = (await own.ctl('endpoint', 'status')).includes(', true, false,') ? b : own;
    lagging.running.signal('SIGSTOP');
    await a.ctl('member', 'add', 'late', '--learner', `--peer-urls=${gone.peerUrl}`);
    const listing = lagging.ctl('member', 'list');
    lagging.running.signal('SIGCONT');
    assert.equal((await listing).trim().split('\n').length, 4);
  });

  it('PEERS-I3: stale rows that a member has stored -> corrected at its start, and no etcd member exits', async (t) => {
    const [a, b, own] = (await hostsOf(t, 'a', 'b', 'own')) as [Host, Host, Host];
    await launchAll('3.5', [a, b]);
    await a.ctl('member', 'add', 'own', '--learner', `--peer-urls=${own.peerUrl}`);
    const member = await own.launch(
      'etcd-ts',
      [a, b, own],
      EXISTING,
      TRIAL,
      '--write-db-at-stop-timeout=0',
    );
    await untilLogged(member, 'ready to serve client requests');
    await member.stop();
    const [leader, follower] = (await a.ctl('endpoint', 'status')).includes(', true, false,')
      ? [a, b]
      : [b, a];
    const id = await a.idOf(follower);
    await changeRows(member.dataDir, (buffer) => {
      const stale = {
        id: BigInt(`0x${id}`),
        peerURLs: ['http://127.0.0.1:1'],
        isLearner: false,
        name: '',
        clientURLs: [],
      };
      buffer.put(Bucket.members, utf8Bytes(id), utf8Bytes(memberJson(stale)));
      buffer.put(Bucket.membersRemoved, utf8Bytes(id), utf8Bytes('removed'));
    });
    member.spawn();
    await untilLogged(member, 'corrected the stored member list');
    await untilSameMembers(leader, own);
    await follower.ctl('put', 'still', 'serves');
    await until('a comparison with the follower', async () =>
      / [1-9]\d* equal/.test(await page(member, '/trial')),
    );
    await member.stop();
    await changeRows(member.dataDir, async (_, backend) => {
      const { members, removed } = await storedMembership(backend);
      assert.deepEqual(
        [members.flatMap(({ peerURLs }) => peerURLs).includes(follower.peerUrl), removed],
        [true, []],
      );
    });
  });
});
