import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { latin1 } from '../../../../src/base/bytes.ts';
import { utf8Bytes } from '../../../../src/base/utf8.ts';
import * as pb from '../../../../src/pb/index.ts';
import { type SimUsers, usersMember } from '../../../support/core/auth/sim-users.ts';
import type { FakeBidiCall } from '../../../support/server/fake-calls.ts';
import { put } from '../../../support/server/requests.ts';

const DENIED = 'rpc error: code = PermissionDenied desc = etcdserver: permission denied';
const GO_CLIENT = { 'client-api-version': '3.5' };

function permission(permType: pb.PermissionType, key: string, rangeEnd = ''): pb.Permission {
  return { permType, key: utf8Bytes(key), rangeEnd: utf8Bytes(rangeEnd) };
}

function watch(users: SimUsers, user: string | undefined, keys: readonly string[], headers = {}) {
  Object.assign(users.as(user).sim.headers, headers);
  const stream = users.sim.bidi('/etcdserverpb.Watch/Watch');
  for (const key of keys) create(stream, key);
  assert.ok(stream.take().every((bytes) => !pb.WatchResponse.decode(bytes).canceled));
  users.as('root');
  return stream;
}

function create(stream: FakeBidiCall, key: string, startRevision = 0): void {
  const createRequest = pb.WatchCreateRequest.create({ key: utf8Bytes(key), startRevision });
  stream.receive(pb.WatchRequest.encode(pb.WatchRequest.create({ createRequest })));
}

/** The values of the events, and the cancellations, that a stream has had since the last call. */
function seen(stream: FakeBidiCall): string[] {
  return stream.take().flatMap((bytes) => {
    const { canceled, watchId, cancelReason, events } = pb.WatchResponse.decode(bytes);
    if (canceled) return `${watchId}: ${cancelReason}`;
    return events.map((event) =>
      latin1(pb.KeyValue.decode(pb.Event.decode(event).kv ?? bytes).value),
    );
  });
}

const revokeRole = (users: SimUsers) =>
  users.call('Auth/UserRevokeRole', pb.AuthUserRevokeRoleRequest, { name: 'u', role: 'r' });

const grant = (users: SimUsers, perm: pb.Permission) =>
  users.call('Auth/RoleGrantPermission', pb.AuthRoleGrantPermissionRequest, { name: 'r', perm });

const revokeRange = (users: SimUsers) =>
  users.call('Auth/RoleRevokePermission', pb.AuthRoleRevokePermissionRequest, {
    role: 'r',
    key: utf8Bytes('u'),
    rangeEnd: utf8Bytes('v'),
  });

async function write(users: SimUsers, key: string, value: string): Promise<void> {
  assert.equal(await users.told(put(users.as('root').sim, key, value)), 'OK');
  await users.sim.pass(100);
}

describe('API-I23: a watcher whose user loses the permission', () => {
  for (const [name, change] of Object.entries({
    'its role is revoked': revokeRole,
    'the permission is revoked': revokeRange,
    'the permission becomes write-only': (users: SimUsers) =>
      grant(users, permission(pb.PermissionType.WRITE, 'u', 'v')),
    'the role is deleted': (users: SimUsers) =>
      users.call('Auth/RoleDelete', pb.AuthRoleDeleteRequest, { role: 'r' }),
    'the user is deleted': (users: SimUsers) =>
      users.call('Auth/UserDelete', pb.AuthUserDeleteRequest, { name: 'u' }),
  })) {
    it(`${name} -> it is cancelled before the next event, and other users' watchers stay`, async () => {
      const users = await usersMember();
      const [denied, other] = [watch(users, 'u', ['u']), watch(users, 'root', ['u'])];
      await write(users, 'u', 'before');
      assert.equal(await users.told(change(users)), 'OK');
      await write(users, 'u', 'after');
      assert.deepEqual(seen(denied), ['before', `0: ${DENIED}`]);
      assert.deepEqual(seen(other), ['before', 'after']);
      assert.equal(denied.isOver, false);
      users.sim.checkInvariants();
    });
  }

  it('it observes an election -> the call fails, and gets no later value', async () => {
    const users = await usersMember();
    await write(users, 'u/leader', 'before');
    Object.assign(users.as('u').sim.headers, GO_CLIENT);
    const request = { name: utf8Bytes('u') };
    const call = users.sim.serverStream(
      '/v3electionpb.Election/Observe',
      pb.LeaderRequest,
      request,
    );
    await users.sim.pass(100);
    await users.told(revokeRole(users.as('root')));
    await write(users, 'u/leader', 'after');
    assert.deepEqual([call.take().length, call.failure?.message], [1, DENIED]);
  });

  it('a new password, a grant, or a change to another user -> no watcher notices', async () => {
    const users = await usersMember();
    const stream = watch(users, 'u', ['u']);
    const password = { name: 'u', password: 'new' };
    await users.send('Auth/UserChangePassword', pb.AuthUserChangePasswordRequest, password);
    await users.told(grant(users, permission(pb.PermissionType.READ, 'u', 'v')));
    await users.send('Auth/UserAdd', pb.AuthUserAddRequest, { name: 'x', password: 'x' });
    await users.send('Auth/UserDelete', pb.AuthUserDeleteRequest, { name: 'x' });
    await write(users, 'u', 'after');
    assert.deepEqual(seen(stream), ['after']);
  });

  it('thousands of watchers, with writes during their review -> the permitted one misses none, and the others get none', async () => {
    const users = await usersMember();
    await users.as('root').told(grant(users, permission(pb.PermissionType.READ, 'x')));
    const stream = watch(users, 'u', [...Array<string>(30_000).fill('u'), 'x']);
    // As at a follower that lags, later writes are applied in the same turn as the change.
    const requester = { identity: { username: 'root', revision: 1000 } };
    const { member } = users.sim;
    let early: string[] | undefined;
    const range = { role: 'r', key: utf8Bytes('u'), rangeEnd: utf8Bytes('v') };
    // A request that arrives during the review waits for it.
    member.propose('authRoleRevokePermission', range, () => create(stream, 'u'), requester);
    for (const [at, key] of ['u', 'x', 'u', 'x'].entries()) {
      const request = pb.PutRequest.create({
        key: utf8Bytes(key),
        value: utf8Bytes(`${key}${at}`),
      });
      member.propose('put', request, () => (early ??= seen(stream)), requester);
    }
    await users.sim.pass(1000);
    assert.deepEqual(early, [], 'the writes did not wait for the review');
    const all = seen(stream);
    assert.deepEqual(all.slice(30_000).sort(), [`-1: ${DENIED}`, 'x1', 'x3']);
    assert.deepEqual(
      all.slice(0, 30_000),
      Array.from({ length: 30_000 }, (_, id) => `${id}: ${DENIED}`),
    );
    users.sim.checkInvariants();
  });

  it('it reads history, or its client is slow -> it gets no later event either', async () => {
    const users = await usersMember();
    const stream = watch(users, 'u', ['u']);
    stream.sendMax = 1;
    for (let count = 0; count < 200; count++) await write(users, 'u', 'before');
    await users.told(revokeRole(users));
    await write(users, 'u', 'after');
    stream.sendMax = Infinity;
    const early = seen(stream);
    await users.sim.pass(1000);
    assert.deepEqual([...new Set([...early, ...seen(stream)])], ['before', `0: ${DENIED}`]);
  });

  it('auth is enabled -> anonymous watchers are cancelled, and those of a user from before continue', async () => {
    const users = await usersMember();
    const known = watch(users, 'u', ['u']);
    await users.as('root').send('Auth/AuthDisable', pb.AuthDisableRequest);
    create(known, 'x');
    const [anonymous, go] = [
      watch(users, undefined, ['u']),
      watch(users, undefined, ['u'], GO_CLIENT),
    ];
    await users.as().send('Auth/AuthEnable', pb.AuthEnableRequest);
    await users.login('root');
    await write(users, 'u', 'after');
    const empty = 'rpc error: code = InvalidArgument desc = etcdserver: user name is empty';
    assert.deepEqual(seen(anonymous), [`0: ${empty}`]);
    assert.deepEqual(seen(known), [`1: ${DENIED}`, 'after']);
    assert.deepEqual([seen(go), go.failure?.code], [[], 'Unavailable']);
  });

  it('auth is enabled, and a certificate does not permit the watch -> the Go client may still log in', async () => {
    const users = await usersMember();
    await users.as('root').send('Auth/AuthDisable', pb.AuthDisableRequest);
    const streams = ['no-user', 'u'].map((clientCommonName) => {
      const stream = Object.assign(watch(users, undefined, [], GO_CLIENT), { clientCommonName });
      create(stream, 'u');
      return stream;
    });
    await users.as().send('Auth/AuthEnable', pb.AuthEnableRequest);
    await users.sim.pass(100);
    assert.deepEqual(
      streams.map(({ failure }) => failure?.code),
      ['Unavailable', undefined],
    );
  });

  it('auth is enabled after a compaction -> the Go client is told a revision at which its quiet watcher can resume', async () => {
    const users = await usersMember();
    await users.as('root').send('Auth/AuthDisable', pb.AuthDisableRequest);
    const stream = watch(users, undefined, ['quiet', 'u'], GO_CLIENT);
    for (const key of ['x', 'x', 'u']) await write(users, key, 'before');
    const revision = users.sim.member.store.currentRevision;
    assert.equal(await users.send('KV/Compact', pb.CompactionRequest, { revision }), 'OK');
    stream.take();
    await users.as().send('Auth/AuthEnable', pb.AuthEnableRequest);
    await users.sim.pass(100);
    const responses = stream.take().map((bytes) => pb.WatchResponse.decode(bytes));
    assert.deepEqual(
      responses.map(({ watchId, header, canceled }) => [watchId, header?.revision, canceled]),
      [[0n, revision, false]],
    );
    assert.equal(stream.failure?.code, 'Unavailable');
  });

  it("etcd's Go client -> its stream fails so that it retries, unless it has a permitted watcher", async () => {
    const users = await usersMember();
    await users.as('root').told(grant(users, permission(pb.PermissionType.READ, 'x')));
    const [all, some] = [
      watch(users, 'u', ['u'], GO_CLIENT),
      watch(users, 'u', ['u', 'x'], GO_CLIENT),
    ];
    await users.told(revokeRange(users));
    await write(users, 'x', 'after');
    // A final status would also end a watch of x that is on its way.
    assert.deepEqual([seen(all), all.failure?.code], [[], 'Unavailable']);
    assert.deepEqual(seen(some), [`0: ${DENIED}`, 'after']);
  });
});
