// run: with threads
/** What v2 auth protects, at a member with the v2 API and at one without. */
import assert from 'node:assert/strict';
import { it } from 'node:test';
import { jsonApi } from '../../../tools/console/demo-data.ts';
import { KV } from '../../support/clients/grpc-client.ts';
import { LiveCluster } from '../../support/live-cluster.ts';
import { freePort, type MemberProcess } from '../../support/processes.ts';
import { STABLE_LEADER } from '../../support/stable-leader.ts';

const SECRET_KEY = '_etcd-ts/v2/node/1/db-password';
const EVERYTHING = { key: '\0', range_end: '\0' };

it('API-I24 V2-I6 v2 auth is enabled -> no member, thread, console or older watch shows its keys', async (t) => {
  const consoleUrl = `http://127.0.0.1:${await freePort()}`;
  const cluster = await LiveCluster.start(2, {
    flags: [STABLE_LEADER, '--bcrypt-cost=4'],
    memberFlags: [['--enable-v2'], [`--listen-console-urls=${consoleUrl}`]],
  });
  t.after(() => cluster.dispose());
  const [serving] = cluster.members as [MemberProcess];
  const v2 = async (method: string, path: string, body?: object) => {
    const headers = {
      authorization: `Basic ${btoa('root:pw')}`,
      'content-type': 'application/json',
    };
    const url = `http://${serving.endpoint}/v2/${path}`;
    const response = await fetch(url, { method, headers, body: JSON.stringify(body) });
    assert.ok(response.ok, await response.text());
  };
  const atConsole = async (method: string, request: object = {}) => {
    const headers = { origin: consoleUrl, 'content-type': 'application/json' };
    const url = `${consoleUrl}/v3/console/${method}`;
    return (await fetch(url, { method: 'POST', headers, body: JSON.stringify(request) })).text();
  };
  /** Repeated, since a connection thread serves a key only once the main thread has shared it. */
  const findsSecret = async (member: MemberProcess): Promise<boolean[]> => {
    const found = new Set<boolean>();
    for (let count = 0; count < 5; count++)
      found.add((await KV.get(cluster.client(member), Buffer.from(SECRET_KEY))) !== undefined);
    return [...found];
  };
  const pages = () =>
    Promise.all([
      atConsole('page'),
      atConsole('search', { text: btoa('password') }),
      atConsole('history', { key: btoa(SECRET_KEY) }),
      atConsole('summary'),
      atConsole('children', { separator: btoa('/') }),
    ]);

  await v2('PUT', 'keys/db-password?value=hunter2');
  for (const member of cluster.members) assert.deepEqual(await findsSecret(member), [true]);
  for (const page of await pages()) assert.match(page, /"(rows|hits|versions|keys)"/);
  const v2Watch = await fetch(`http://${serving.endpoint}/v2/keys/db-password?wait=true`);
  await v2('PUT', 'auth/users/root', { user: 'root', password: 'pw' });
  await v2('PUT', 'auth/enable');
  await v2('DELETE', 'auth/roles/guest');
  await v2('PUT', 'keys/db-password?value=later');
  assert.equal(await v2Watch.text(), '');

  for (const member of cluster.members) {
    const api = jsonApi(`http://${member.endpoint}`);
    assert.deepEqual(await findsSecret(member), [false]);
    assert.deepEqual(Object.keys(await api('kv/range', EVERYTHING)), ['header']);
    const key = Buffer.from(SECRET_KEY);
    await assert.rejects(KV.put(cluster.client(member), key, key), /reserved for the v2 API/);
    const guess = {
      compare: [{ key: SECRET_KEY, target: 'VERSION', result: 'GREATER', version: 0 }],
      success: [{ request_put: { key: 'guessed' } }],
    };
    assert.equal('succeeded' in (await api('kv/txn', guess)), false);
    await assert.rejects(api('maintenance/snapshot'), /snapshot denied/);
  }
  for (const page of await pages()) assert.doesNotMatch(page, /"(rows|hits|versions|keys|error)"/);
  assert.match(await atConsole('ticket'), /snapshot denied/);
  await cluster.equalHash();
});

it('v3 auth is enabled -> as in etcd, the v2 API changes no member', async (t) => {
  const cluster = await LiveCluster.start(1, { flags: ['--enable-v2', '--bcrypt-cost=4'] });
  t.after(() => cluster.dispose());
  const url = `http://${cluster.members[0]?.endpoint}`;
  const api = jsonApi(url);
  await api('auth/user/add', { name: 'root', password: 'pw' });
  await api('auth/user/grant', { user: 'root', role: 'root' });
  await api('auth/enable');
  const list = async () => (await fetch(`${url}/v2/members`)).text();
  const before = await list();
  const [{ id }] = (JSON.parse(before) as { members: [{ id: string }] }).members;
  const body = JSON.stringify({ peerURLs: [`http://127.0.0.1:${await freePort()}`] });
  const headers = { 'content-type': 'application/json' };
  for (const [method, path] of Object.entries({ PUT: `/${id}`, DELETE: '/123', POST: '' })) {
    const response = await fetch(`${url}/v2/members${path}`, { method, headers, body });
    assert.equal(response.status, 500, method);
  }
  assert.equal(await list(), before);
});
