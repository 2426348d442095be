import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { utf8Bytes } from '../../../../src/base/utf8.ts';
import { RpcError } from '../../../../src/grpc/index.ts';
import {
  ActivityService,
  AuthDisableRequest,
  AuthEnableRequest,
  AuthRoleGrantPermissionRequest,
  AuthRoleRevokePermissionRequest,
  AuthService,
  AuthUserDeleteRequest,
  KVService,
  PermissionType,
  WatchCreateRequest,
} from '../../../../src/pb/index.ts';
import { usersMember } from '../../../support/core/auth/sim-users.ts';
import { ProxyBench } from '../../../support/proxy/proxy-bench.ts';
import { FakeUnaryCall } from '../../../support/server/fake-calls.ts';
import { put } from '../../../support/server/requests.ts';
import { useRules } from '../../../support/server/sim-limits.ts';

const { Range, Txn } = KVService.methods;

async function started() {
  const users = await usersMember();
  const bench = ProxyBench.before(users.sim);
  const login = async (name: string) => {
    const { token } = await bench.call(AuthService.methods.Authenticate, { name, password: name });
    return { token };
  };
  const deleteUser = () =>
    users.as('root').send('Auth/UserDelete', AuthUserDeleteRequest, { name: 'u' });
  return { users, bench, login, deleteUser };
}

describe('PROXY-I5 a user is deleted at the member', () => {
  it("its watches are cancelled, also those that shared a watcher; another user's continues", async () => {
    const { users, bench, login, deleteUser } = await started();
    // The proxy has not issued the last token, and so asks the member for its user.
    const tokens = [
      await login('root'),
      await login('u'),
      await login('u'),
      { token: users.token('u') },
    ];
    const [root, ...others] = tokens.map((token) => bench.watcher(token));
    assert.ok(root !== undefined);
    for (const client of [root, ...others]) await client.watch('u');
    await bench.wait(1000);
    assert.equal(bench.upstreamWatchers, 2);
    await deleteUser();
    await users.told(put(users.sim, 'u', 'secret'));
    await root.until(({ events }) => events.length > 0);
    for (const client of others) {
      assert.match(
        (await client.until(({ canceled }) => canceled)).cancelReason,
        /permission denied/,
      );
      assert.deepEqual(client.events(), []);
    }
  });

  it('the cache no longer serves it; until then, the hits of a turn cost one txn', async () => {
    const { bench, login, deleteUser } = await started();
    const token = await login('u');
    const get = (key: string) =>
      bench.call(Range, { key: utf8Bytes(key), serializable: true }, token);
    for (const key of ['u', 'u2']) await get(key);
    const before = bench.upstream.calls.length;
    const method = bench.proxy.table.get(Range.path);
    assert.ok(method?.kind === 'unary');
    const calls = ['u', 'u2', 'u', 'u'].map((key) => {
      const call = new FakeUnaryCall(token);
      method.handler(
        call,
        Range.request.encode(Range.request.create({ key: utf8Bytes(key), serializable: true })),
      );
      return call;
    });
    await bench.sim.until(() => calls.every(({ response }) => response !== undefined));
    assert.deepEqual(bench.upstream.calls.slice(before), [Txn.path]);
    assert.equal(bench.proxy.cacheCounters.hits, 4);
    await deleteUser();
    await assert.rejects(get('u'), /invalid auth token/);
  });
});

it('auth is enabled -> the Go client is told a recent revision for its quiet watcher, and resumes it there', async () => {
  const { users, bench } = await started();
  await users.as('root').send('Auth/AuthDisable', AuthDisableRequest);
  const client = bench.watcher({ 'client-api-version': '3.5' });
  const quiet = await client.watch('quiet');
  await client.watch('x');
  const other = await client.watch('also quiet');
  for (const value of ['1', '2']) await users.told(put(users.sim, 'x', value));
  const revision = users.sim.member.store.currentRevision;
  await bench.wait(4000);
  await users.as().send('Auth/AuthEnable', AuthEnableRequest);
  await bench.wait(100);
  client.read();
  const notifications = client.responses.filter(
    ({ created, events }) => !created && events.length === 0,
  );
  assert.deepEqual(
    notifications.map(({ watchId, header }) => [watchId, header?.revision]),
    [quiet, other].map(({ watchId }) => [watchId, revision]),
  );
  assert.equal(client.call.failure?.code, 'Unavailable');
});

describe('PROXY-I5 tokens that were issued elsewhere', () => {
  const { path: WHO_AM_I } = ActivityService.methods.WhoAmI;

  it('the watches of each user are merged, with one lookup for each token', async () => {
    const { users, bench } = await started();
    for (const name of ['u', 'root', 'u', 'root', 'u']) {
      await users.login(name);
      const client = bench.watcher({ token: users.token(name) });
      for (const key of ['u', 'u2']) await client.watch(key);
    }
    await bench.wait(1000);
    assert.equal(bench.upstreamWatchers, 4);
    assert.equal(bench.upstream.calls.filter((path) => path === WHO_AM_I).length, 5);
  });

  for (const cause of ['the members run etcd', 'auth is disabled']) {
    it(`${cause} -> the watches of different tokens are served, and not merged`, async (t) => {
      const { users, bench } = await started();
      const call = bench.upstream.call.bind(bench.upstream);
      if (cause === 'auth is disabled')
        await users.as('root').send('Auth/AuthDisable', AuthDisableRequest);
      else
        t.mock.method(bench.upstream, 'call', (...given: Parameters<typeof call>) =>
          given[0] === WHO_AM_I
            ? Promise.reject(new RpcError('Unimplemented', ''))
            : call(...given),
        );
      for (const name of ['u', 'root', 'u'])
        await bench.watcher({ token: users.token(name) }).watch('u');
      await bench.wait(1000);
      assert.equal(bench.upstreamWatchers, 2);
    });
  }
});

it("a permission is revoked between a watch's check and its creation -> the stream's other watcher continues", async (t) => {
  const { users, bench, login } = await started();
  const range = { key: utf8Bytes('x'), rangeEnd: new Uint8Array() };
  const perm = { ...range, permType: PermissionType.READ };
  await users
    .as('root')
    .send('Auth/RoleGrantPermission', AuthRoleGrantPermissionRequest, { name: 'r', perm });
  const client = bench.watcher(await login('u'));
  await client.watch('u');
  const call = bench.upstream.call.bind(bench.upstream);
  const revoked = Promise.withResolvers<void>();
  t.mock.method(bench.upstream, 'call', (...given: Parameters<typeof call>) =>
    call(...given).finally(() => revoked.promise),
  );
  client.request({ createRequest: WatchCreateRequest.create(range) });
  await bench.wait(100);
  await users.send('Auth/RoleRevokePermission', AuthRoleRevokePermissionRequest, {
    role: 'r',
    ...range,
  });
  revoked.resolve();
  const { watchId, cancelReason } = await client.until(({ canceled }) => canceled);
  assert.equal(watchId, 1n);
  assert.match(cancelReason, /permission denied/);
  await users.told(put(users.sim, 'u', 'after'));
  await client.until(({ events }) => events.length > 0);
});

it("a watcher exceeds max-watchers at the member -> only it is cancelled, with the rule's name", async () => {
  const { users, bench, login } = await started();
  await useRules(users.sim.limits, 'user: u, max-watchers: 1');
  const client = bench.watcher(await login('u'));
  for (const key of ['u', 'u2']) await client.watch(key);
  const { watchId, cancelReason } = await client.until(({ canceled }) => canceled);
  assert.equal(watchId, 1n);
  assert.match(cancelReason, /r0 allows 1 watchers at a time/);
  await users.as('root').told(put(users.sim, 'u', 'after'));
  await client.until(({ events }) => events.length > 0);
});
