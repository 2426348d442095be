import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { utf8Bytes } from '../../../../src/base/utf8.ts';
import { KEY_BYTES_MAX } from '../../../../src/bbolt/index.ts';
import {
  AlarmAction,
  AlarmRequest,
  AuthDisableRequest,
  AuthEnableRequest,
  AuthEnableResponse,
  AuthenticateRequest,
  AuthRoleAddRequest,
  AuthStatusRequest,
  AuthStatusResponse,
  AuthUserAddRequest,
  AuthUserChangePasswordRequest,
  AuthUserGetRequest,
  AuthUserGetResponse,
  CompactionRequest,
  HashRequest,
  LeaseGrantRequest,
  LeaseGrantResponse,
  LeaseKeepAliveRequest,
  LeaseLeasesRequest,
  LeaseLeasesResponse,
  LeaseRevokeRequest,
  LeaseTimeToLiveRequest,
  LeaseTimeToLiveResponse,
  MemberListRequest,
  MemberRemoveRequest,
  PutRequest,
  RangeRequest,
  RequestOp,
  SnapshotRequest,
  StatusRequest,
  TxnRequest,
  WatchCreateRequest,
  WatchRequest,
  WatchResponse,
} from '../../../../src/pb/index.ts';
import { SimMember } from '../../../sim/sim-member.ts';
import { usersMember } from '../../../support/core/auth/sim-users.ts';
import type { FakeBidiCall, FakeUnaryCall } from '../../../support/server/fake-calls.ts';
import { answered, put, range } from '../../../support/server/requests.ts';

const API = '/etcdserverpb.';
const LEASE = 7n;

describe('auth service, without users', () => {
  it('AuthStatus -> disabled, at auth revision 1', async () => {
    const sim = new SimMember(1);
    await sim.start();
    const call = sim.unary('/etcdserverpb.Auth/AuthStatus', AuthStatusRequest, {});
    const { header, enabled, authRevision } = await answered(sim, call, AuthStatusResponse);
    assert.deepEqual([enabled, authRevision, header?.revision], [false, 1, 1]);
    assert.equal(header?.raftTerm, 2);
  });

  it('a name that is too long for a snapshot -> rejected; the longest one is accepted', async () => {
    const sim = new SimMember(1);
    await sim.start();
    for (const extra of [0, 1]) {
      const name = 'ä'.repeat(KEY_BYTES_MAX / 2) + 'x'.repeat(extra);
      const calls = [
        sim.unary(`${API}Auth/RoleAdd`, AuthRoleAddRequest, { name }),
        sim.unary(`${API}Auth/UserAdd`, AuthUserAddRequest, {
          ...AuthUserAddRequest.create(),
          name,
          options: { noPassword: true },
        }),
      ];
      await sim.until(() => calls.every((call) => call.isOver));
      const code = extra === 0 ? undefined : 'InvalidArgument';
      assert.deepEqual(
        calls.map((call) => call.failure?.code),
        [code, code],
      );
    }
  });

  it('Authenticate while auth is disabled -> FailedPrecondition', async () => {
    const sim = new SimMember(1);
    await sim.start();
    const request = AuthenticateRequest.create({ name: 'root', password: 'x' });
    const call = sim.unary('/etcdserverpb.Auth/Authenticate', AuthenticateRequest, request);
    await sim.until(() => call.isOver);
    const message = 'etcdserver: authentication is not enabled';
    assert.deepEqual(call.failure, { code: 'FailedPrecondition', message });
  });
});

describe('auth service: logins', () => {
  it('API-I15: valid password -> a token; wrong password or unknown user -> the same error', async () => {
    const users = await usersMember();
    assert.match(users.token('u'), /^[A-Za-z]{16}\.\d+$/);
    assert.notEqual(users.token('u'), users.token('root'));
    const authFailed = 'authentication failed, invalid user ID or password';
    assert.equal(await users.login('u', 'wrong'), authFailed);
    assert.equal(await users.login('nobody', 'wrong'), authFailed);
    users.as('root');
    const request = { name: 'cn', options: { noPassword: true }, password: 'secret' };
    assert.equal(await users.send('Auth/UserAdd', AuthUserAddRequest, request), 'OK');
    const none = 'auth: authentication failed, password was given for no password user';
    assert.equal(await users.login('cn', 'secret'), none);
    await users.sim.stop();
  });

  it('the password changes during a login -> checked again, and the old one is rejected', async () => {
    const users = await usersMember();
    const before = users.sim.member.raft.appliedIndex;
    const login = users.call('Auth/Authenticate', AuthenticateRequest, {
      name: 'u',
      password: 'u',
    });
    users.as('root');
    const change = { name: 'u', password: 'other' };
    const changed = users.call('Auth/UserChangePassword', AuthUserChangePasswordRequest, change);
    await users.told(changed);
    const result = await users.told(login);
    assert.ok(users.sim.member.raft.appliedIndex > before);
    assert.equal(result, 'authentication failed, invalid user ID or password');
    assert.equal(await users.login('u', 'other'), 'OK');
    await users.sim.stop();
  });

  it('API-I16: only password hashes reach the raft log; over 72 bytes -> rejected', async () => {
    const users = await usersMember();
    const entries: string[] = [];
    users.sim.member.events.entryApplied.on(({ data = [] }) =>
      entries.push(Buffer.from(data).toString('latin1')),
    );
    users.as('root');
    const long = { name: 'long', password: 'ä'.repeat(37) };
    const tooLong = 'bcrypt: password length exceeds 72 bytes';
    assert.equal(await users.send('Auth/UserAdd', AuthUserAddRequest, long), tooLong);
    const name = 'someone';
    const password = 'not in the log';
    assert.equal(await users.send('Auth/UserAdd', AuthUserAddRequest, { name, password }), 'OK');
    const changed = { name, password: 'nor this one' };
    const path = 'Auth/UserChangePassword';
    assert.equal(await users.send(path, AuthUserChangePasswordRequest, changed), 'OK');
    assert.equal(await users.login(name, changed.password), 'OK');
    // In these tests, the hash of a password is the password in base64.
    assert.ok(entries.some((text) => text.includes(name)));
    for (const secret of [password, changed.password]) {
      assert.ok(
        entries.every((text) => !text.includes(secret)),
        secret,
      );
    }
    await users.sim.stop();
  });

  it('a restart invalidates simple tokens and keeps users', async () => {
    const users = await usersMember();
    await users.sim.stop();
    await users.sim.start();
    await users.sim.pass(2000);
    users.as('u');
    assert.equal(await users.told(range(users.sim, 'u')), 'invalid auth token');
    await users.login('u');
    assert.equal(await users.told(range(users.as('u').sim, 'u')), 'OK');
    await users.sim.stop();
  });
});

describe('auth: permissions', () => {
  it('API-I15: KV requests succeed only on keys that the roles of the user permit', async () => {
    const users = await usersMember();
    const { sim } = users;
    const op = RequestOp.create({ requestRange: RangeRequest.create({ key: utf8Bytes('x') }) });
    const reading = TxnRequest.create({ success: [op] });
    const writing = TxnRequest.create({
      failure: [RequestOp.create({ requestPut: PutRequest.create({ key: utf8Bytes('x') }) }), op],
    });
    const calls: [string, () => FakeUnaryCall][] = [
      ['own get', () => range(sim, 'u')],
      ['own put', () => put(sim, 'u', '2')],
      ['get', () => range(sim, 'x')],
      ['serializable get', () => range(sim, 'x', { serializable: true })],
      ['get to the end', () => range(sim, 'u', { rangeEnd: utf8Bytes('\0') })],
      ['put', () => put(sim, 'x', '2')],
      ['reading txn', () => users.call('KV/Txn', TxnRequest, reading)],
      ['writing txn', () => users.call('KV/Txn', TxnRequest, writing)],
    ];
    const before = sim.member.store.currentRevision;
    for (const [name, call] of calls) {
      const isOwn = name.startsWith('own');
      assert.equal(
        await users.told((users.as('u'), call())),
        isOwn ? 'OK' : 'permission denied',
        name,
      );
      assert.equal(await users.told((users.as(), call())), 'user name is empty', name);
      sim.headers = { token: 'forged.1' };
      assert.equal(await users.told(call()), 'invalid auth token', name);
      assert.equal(await users.told((users.as('root'), call())), 'OK', name);
    }
    assert.equal(sim.member.store.currentRevision, before + 3);
    await sim.stop();
  });

  it('API-I15: RangeStream is authorized like Range, and fails if the auth revision changes', async () => {
    const users = await usersMember();
    const { sim } = users;
    users.as('root');
    for (let n = 0; n < 40; n++) await users.told(put(sim, `u${100 + n}`, ''));
    const stream = (user: string | undefined, rangeEnd: string): FakeBidiCall => {
      const request = RangeRequest.create({ key: utf8Bytes('u'), rangeEnd: utf8Bytes(rangeEnd) });
      return users.as(user).sim.serverStream(`${API}KV/RangeStream`, RangeRequest, request);
    };
    for (const [user, rangeEnd, error] of [
      ['u', 'v', undefined],
      ['u', 'x', 'etcdserver: permission denied'],
      [undefined, 'v', 'etcdserver: user name is empty'],
      ['root', '\0', undefined],
    ] as const) {
      const call = stream(user, rangeEnd);
      await sim.until(() => call.isOver);
      assert.equal(call.failure?.message, error);
      assert.equal(call.sent.length > 0, error === undefined);
    }
    const call = stream('u', 'v');
    call.sendMax = 1;
    await sim.until(() => call.sent.length === 1);
    users.as('root');
    assert.equal(await users.send('Auth/RoleAdd', AuthRoleAddRequest, { name: 'other' }), 'OK');
    call.take();
    await sim.until(() => call.isOver);
    assert.equal(call.failure?.message, 'etcdserver: revision of auth store is old');
    assert.deepEqual(call.sent, []);
    await sim.stop();
  });

  it('API-I15: admin methods require root; status and list methods require a user', async () => {
    const users = await usersMember();
    const forRoot: (() => FakeUnaryCall)[] = [
      () => users.call('KV/Compact', CompactionRequest, { revision: 1 }),
      () => users.call('Cluster/MemberRemove', MemberRemoveRequest, { ID: 99n }),
      () => users.call('Maintenance/Hash', HashRequest),
      () =>
        users.call('Maintenance/Alarm', AlarmRequest, { action: AlarmAction.DEACTIVATE, alarm: 1 }),
      () => users.call('Auth/AuthDisable', AuthDisableRequest),
      () => users.call('Auth/UserGet', AuthUserGetRequest, { name: 'root' }),
      () => users.call('Auth/UserAdd', AuthUserAddRequest, { name: 'n', password: 'n' }),
    ];
    for (const call of forRoot) {
      assert.equal(await users.told((users.as('u'), call())), 'permission denied');
      assert.equal(await users.told((users.as(), call())), 'user name is empty');
    }
    const snapshot = (): string | undefined =>
      users.sim.serverStream(`${API}Maintenance/Snapshot`, SnapshotRequest, {}).failure?.message;
    assert.equal((users.as('u'), snapshot()), 'etcdserver: permission denied');
    assert.equal((users.as('root'), snapshot()), undefined);
    const forUsers: (() => FakeUnaryCall)[] = [
      () => users.call('Cluster/MemberList', MemberListRequest),
      () => users.call('Maintenance/Status', StatusRequest),
      () => users.call('Maintenance/Alarm', AlarmRequest),
      () => users.call('Auth/UserGet', AuthUserGetRequest, { name: 'u' }),
    ];
    for (const call of forUsers) {
      assert.equal(await users.told((users.as('u'), call())), 'OK');
      assert.equal(await users.told((users.as(), call())), 'user name is empty');
    }
    for (const caller of ['u', undefined]) {
      users.as(caller);
      assert.equal(await users.send('Auth/AuthStatus', AuthStatusRequest), 'OK');
    }
    await users.sim.stop();
  });

  it('API-I15: renewing, revoking or inspecting a lease needs permission for all its keys', async () => {
    const users = await usersMember();
    const { sim } = users;
    users.as('u');
    const granted = users.call('Lease/LeaseGrant', LeaseGrantRequest, { ID: LEASE, TTL: 60 });
    await answered(sim, granted, LeaseGrantResponse);
    await users.told(put(sim, 'u1', '1', { lease: LEASE }));
    const ttl = (): FakeUnaryCall =>
      users.call('Lease/LeaseTimeToLive', LeaseTimeToLiveRequest, { ID: LEASE, keys: true });
    const { keys } = await answered(sim, ttl(), LeaseTimeToLiveResponse);
    assert.deepEqual(keys, [utf8Bytes('u1')]);
    const list = (): FakeUnaryCall => users.call('Lease/LeaseLeases', LeaseLeasesRequest);
    assert.equal((await answered(sim, list(), LeaseLeasesResponse)).leases.length, 1);
    const keepAlive = async (): Promise<string> => {
      const stream = sim.bidi(`${API}Lease/LeaseKeepAlive`);
      stream.receive(LeaseKeepAliveRequest.encode({ ID: LEASE }));
      await sim.until(() => stream.sent.length > 0 || stream.isOver);
      return stream.failure?.message ?? 'OK';
    };
    assert.equal(await keepAlive(), 'OK');
    // Root attaches another key to the lease, which `u` may not write.
    await users.told((users.as('root'), put(sim, 'x', '1', { lease: LEASE })));
    users.as('u');
    const revoke = (): FakeUnaryCall =>
      users.call('Lease/LeaseRevoke', LeaseRevokeRequest, { ID: LEASE });
    assert.equal(await keepAlive(), 'etcdserver: permission denied');
    for (const call of [ttl, list, revoke]) {
      assert.equal(await users.told(call()), 'permission denied');
    }
    users.as();
    assert.equal(await keepAlive(), 'etcdserver: user name is empty');
    for (const call of [ttl, list, revoke]) {
      assert.equal(await users.told(call()), 'user name is empty');
    }
    const grant = users.call('Lease/LeaseGrant', LeaseGrantRequest, { ID: 8n, TTL: 60 });
    assert.equal(await users.told(grant), 'user name is empty');
    assert.equal(await users.told((users.as('root'), revoke())), 'OK');
    await sim.stop();
  });

  it('API-I15: an unauthorized watcher is cancelled, and the stream stays open', async () => {
    const users = await usersMember();
    const reasons = (user: string | undefined, key: string, rangeEnd = ''): [bigint, string][] => {
      const stream = (users.as(user), users.sim.bidi(`${API}Watch/Watch`));
      const createRequest = WatchCreateRequest.create({
        key: utf8Bytes(key),
        rangeEnd: utf8Bytes(rangeEnd),
      });
      stream.receive(WatchRequest.encode(WatchRequest.create({ createRequest })));
      assert.equal(stream.isOver, false);
      return stream.take().map((bytes) => {
        const { watchId, cancelReason } = WatchResponse.decode(bytes);
        return [watchId, cancelReason];
      });
    };
    const denied = 'rpc error: code = PermissionDenied desc = etcdserver: permission denied';
    assert.deepEqual(reasons('u', 'u', 'v'), [[0n, '']]);
    assert.deepEqual(reasons('u', 'x'), [[-1n, denied]]);
    assert.deepEqual(reasons('u', 'u', '\0'), [[-1n, denied]]);
    assert.deepEqual(reasons('u', '', '\0'), [[-1n, denied]]);
    assert.deepEqual(reasons('root', '', '\0'), [[0n, '']]);
    const empty = 'rpc error: code = InvalidArgument desc = etcdserver: user name is empty';
    assert.deepEqual(reasons(undefined, 'u'), [[-1n, empty]]);
    users.sim.headers = { token: 'forged.1' };
    const stream = users.sim.bidi(`${API}Watch/Watch`);
    const createRequest = WatchCreateRequest.create({ key: utf8Bytes('u') });
    stream.receive(WatchRequest.encode(WatchRequest.create({ createRequest })));
    const [response] = stream.take().map((bytes) => WatchResponse.decode(bytes));
    const invalid = 'rpc error: code = Unauthenticated desc = etcdserver: invalid auth token';
    assert.equal(response?.cancelReason, invalid);
    await users.sim.stop();
  });

  it('API-I17: a token with an unapplied raft index -> looked up after a ReadIndex', async () => {
    const users = await usersMember();
    const { sim } = users;
    sim.headers = { token: `forged.${2 ** 40}` };
    const read = range(sim, 'u', { serializable: true });
    assert.equal(read.isOver, false);
    assert.equal(await users.told(read), 'invalid auth token');
    const stream = sim.bidi(`${API}Watch/Watch`);
    const createRequest = WatchCreateRequest.create({ key: utf8Bytes('u') });
    const create = WatchRequest.encode(WatchRequest.create({ createRequest }));
    for (let n = 0; n < 3; n++) stream.receive(create);
    assert.equal(stream.sent.length, 0);
    await sim.until(() => stream.sent.length === 3);
    assert.ok(stream.take().every((bytes) => WatchResponse.decode(bytes).canceled));
    await sim.stop();
  });

  it('a token is accepted in token or authorization metadata, with or without Bearer', async () => {
    const users = await usersMember();
    const { sim } = users;
    const token = users.token('u');
    for (const headers of [
      { token },
      { authorization: token },
      { authorization: `Bearer ${token}` },
      { token: `Bearer ${token}` },
    ]) {
      sim.headers = headers as Record<string, string>;
      assert.equal(await users.told(range(sim, 'u')), 'OK');
    }
    sim.headers = { token: 'forged', authorization: token };
    assert.equal(await users.told(range(sim, 'u')), 'invalid auth token');
    await sim.stop();
  });

  it('after AuthDisable, anonymous callers have full access', async () => {
    const users = await usersMember();
    users.as('root');
    assert.equal(await users.send('Auth/AuthDisable', AuthDisableRequest), 'OK');
    users.as();
    assert.equal(await users.told(range(users.sim, 'x')), 'OK');
    const get = users.call('Auth/UserGet', AuthUserGetRequest, { name: 'u' });
    assert.deepEqual((await answered(users.sim, get, AuthUserGetResponse)).roles, ['r']);
    const enable = users.call('Auth/AuthEnable', AuthEnableRequest);
    const { header } = await answered(users.sim, enable, AuthEnableResponse);
    assert.equal(header?.revision, users.sim.member.store.currentRevision);
    await users.sim.stop();
  });
});
