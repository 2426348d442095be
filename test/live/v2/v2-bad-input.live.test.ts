/** Stored values and responses that once stopped a member with `--enable-v2`. */
import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, it, type TestContext } from 'node:test';
import { call } from '../../support/clients/grpc-client.ts';
import { etcdutlTs } from '../../support/etcdutl-run.ts';
import { LiveCluster } from '../../support/live-cluster.ts';
import {
  ETCDCTL_TIMEOUTS,
  liveSkipReason,
  MemberProcess,
  realTool,
  run,
  temporaryFolder,
} from '../../support/processes.ts';
import { until } from '../../support/until.ts';

const LIMIT = { timeout: 180_000, skip: liveSkipReason('etcdctl') };

async function v2({ endpoint }: MemberProcess, path: string, init: RequestInit = {}) {
  const response = await fetch(`http://${endpoint}/v2/${path}`, init);
  return { status: response.status, body: await response.text() };
}

async function etcdctl({ endpoint }: MemberProcess, ...words: string[]): Promise<string> {
  const flags = [`--endpoints=${endpoint}`, ...ETCDCTL_TIMEOUTS];
  const { code, stdout, stderr } = await run(realTool('etcdctl') ?? '', [...flags, ...words]);
  assert.equal(code, 0, stderr);
  return stdout;
}

/** Runs the command that the member's log has last advised. */
async function undoAsAdvised(member: MemberProcess, at: MemberProcess, ...flags: string[]) {
  const [, command = ''] = [...member.log.matchAll(/run: etcdutl-ts ([^"]*)/g)].at(-1) ?? [];
  const undone = await etcdutlTs(...command.split(' '), `--endpoints=${at.endpoint}`, ...flags);
  assert.equal(undone.code, 0, undone.stdout + undone.stderr);
}

async function mixedPair(t: TestContext) {
  const cluster = await LiveCluster.start(2, { memberFlags: [['--enable-v2']] });
  t.after(() => cluster.dispose());
  const [serving, other] = cluster.members as [MemberProcess, MemberProcess];
  await v2(serving, 'keys/d/a?value=kept', { method: 'PUT' });
  return { cluster, serving, other };
}

describe('a v2 write beyond a prefix quota', () => {
  it("-> 403 and the cause, since etcd's client takes a 500 for a lost leader", async (t) => {
    const folder = temporaryFolder();
    const limits = join(folder, 'limits.yaml');
    writeFileSync(limits, 'limits: [{ name: q, prefix: _etcd-ts/v2/, max-bytes: 1 }]');
    const flags = ['--enable-v2', `--limits-file=${limits}`];
    const member = await MemberProcess.start({ kind: 'etcd-ts', folder, flags });
    t.after(() => member.dispose());
    const key = await v2(member, 'keys/a?value=1', { method: 'PUT' });
    const role = await v2(member, 'auth/roles/r', { method: 'PUT', body: '{"role":"r"}' });
    assert.deepEqual([key.status, role.status], [403, 403]);
    assert.match(key.body, /^\{"errorCode":111,"message":"Quota exceeded","cause":".*: q uses/);
    assert.match(role.body, /prefix quota reached: q uses/);
  });
});

describe('V2-I7 a v3 put among the v2 keys, through a member without the v2 API', () => {
  it('is named until the advised command undoes it, and v3 keeps serving', LIMIT, async (t) => {
    const { cluster, serving, other } = await mixedPair(t);
    const before = await v2(serving, 'keys?recursive=true');
    for (const name of ['node/1/d', 'node/1/new', 'index', 'event/004', 'node/2/enabled']) {
      const key = `_etcd-ts/v2/${name}`;
      await etcdctl(other, 'put', key, 'hello');
      if (name === 'index') {
        await serving.stop();
        await serving.restart();
      }
      await until(`the log names ${key}`, () => serving.log.includes(`"key":"${key}"`));
      for (const [path, method] of [
        ['keys/d/a', 'GET'],
        ['keys/b?value=1', 'PUT'],
        ['auth/users', 'GET'],
        ['members/1', 'DELETE'],
      ] as const) {
        const { status, body } = await v2(serving, path, { method });
        assert.deepEqual([status, body.includes(`${key},`)], [500, true], body);
      }
      await call(cluster.client(serving), '/etcdserverpb.KV/Put', { key: Buffer.from('v3') });
      await undoAsAdvised(serving, other);
      await until('v2 serves', async () => (await v2(serving, 'keys/d/a')).status === 200);
      assert.deepEqual(await v2(serving, 'keys?recursive=true'), before);
    }
    await cluster.equalHash();
  });

  it('does not disable v2 auth, and a v3 root can undo it', LIMIT, async (t) => {
    const { serving, other } = await mixedPair(t);
    const put = (path: string, body?: object, headers = {}) =>
      v2(serving, path, { method: 'PUT', body: JSON.stringify(body ?? {}), headers });
    await put('auth/users/root', { user: 'root', password: 'p' });
    await put('auth/roles/guest', { role: 'guest' });
    await put('auth/enable');
    await etcdctl(other, 'user', 'add', 'root:p');
    await etcdctl(other, 'user', 'grant-role', 'root', 'root');
    await etcdctl(other, 'auth', 'enable');
    await etcdctl(other, '--user=root:p', 'put', '_etcd-ts/v2/node/2/enabled', 'false');
    await until('the log names it', () => serving.log.includes('node/2/enabled'));
    const { status, body } = await v2(serving, 'keys/d/a');
    assert.equal(status, 500);
    assert.match(body, /the v3 key under _etcd-ts\/v2\/, written at revision/);
    await undoAsAdvised(serving, other, '--user=root:p');
    await until('v2 denies', async () => (await v2(serving, 'keys/d/a')).status === 401);
    const headers = { authorization: `Basic ${btoa('root:p')}` };
    assert.match((await v2(serving, 'keys/d/a', { headers })).body, /kept/);
  });
});

it('V2-I8 a listing above 512 MiB is sent', { timeout: 180_000 }, async (t) => {
  const member = await MemberProcess.start({ kind: 'etcd-ts', flags: ['--enable-v2'] });
  t.after(() => member.dispose());
  // A control character takes six bytes in JSON.
  const body = `value=${'\x01'.repeat(1_400_000)}`;
  const headers = { 'content-type': 'application/x-www-form-urlencoded' };
  for (let at = 0; at < 65; at++)
    await v2(member, `keys/d/${at}?noValueOnSuccess=true`, { method: 'PUT', body, headers });
  const url = `http://${member.endpoint}/v2/keys/d`;
  await (await fetch(url)).body?.cancel();
  let [bytes, end] = [0, ''];
  for await (const chunk of (await fetch(url)).body ?? []) {
    bytes += chunk.length;
    end = (end + Buffer.from(chunk.slice(-40)).toString()).slice(-40);
  }
  assert.ok(bytes > 65 * 6 * 1_400_000, String(bytes));
  assert.match(end, /\],"modifiedIndex":4,"createdIndex":4\}\}\n$/);
  assert.doesNotMatch(member.log, /"level":"error"/);
});
