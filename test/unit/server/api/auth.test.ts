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
import { usersMember } from '../../../support/auth/sim-users.ts';
import type { FakeBidiCall, FakeUnaryCall } from '../../../support/server/fake-calls.ts';
import { answered, put, range } from '../../../support/server/requests.ts';

const API = '/etcdserverpb.';
const LEASE = 7n;

describe('auth service, without users', () => {
  it('status -> off, at the first revision', async () => {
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

  it('authenticate -> not enabled', async () => {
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
  it('API-I15: a password -> a token; a wrong one, or of nobody -> the same refusal', async () => {
    const made = await usersMember();
    assert.match(made.token('u'), /^[A-Za-z]{16}\.\d+$/);
    assert.notEqual(made.token('u'), made.token('root'));
    const refusal = 'authentication failed, invalid user ID or password';
    assert.equal(await made.login('u', 'wrong'), refusal);
    assert.equal(await made.login('nobody', 'wrong'), refusal);
    made.as('root');
    const request = { name: 'cn', options: { noPassword: true }, password: 'secret' };
    assert.equal(await made.send('Auth/UserAdd', AuthUserAddRequest, request), 'OK');
    const none = 'auth: authentication failed, password was given for no password user';
    assert.equal(await made.login('cn', 'secret'), none);
    await made.sim.stop();
  });

  it('users change while a password is checked -> checked again', async () => {
    const made = await usersMember();
    const before = made.sim.member.raft.appliedIndex;
    const login = made.call('Auth/Authenticate', AuthenticateRequest, { name: 'u', password: 'u' });
    made.as('root');
    const change = { name: 'u', password: 'other' };
    const changed = made.call('Auth/UserChangePassword', AuthUserChangePasswordRequest, change);
    await made.told(changed);
    const told = await made.told(login);
    assert.ok(made.sim.member.raft.appliedIndex > before);
    assert.equal(told, 'authentication failed, invalid user ID or password');
    assert.equal(await made.login('u', 'other'), 'OK');
    await made.sim.stop();
  });

  it('API-I16: a password -> only its hash is in the log; one too long -> refused', async () => {
    const made = await usersMember();
    const { raft } = made.sim.member;
    const propose = raft.propose.bind(raft);
    const entries: string[] = [];
    raft.propose = (data, request) => {
      entries.push(Buffer.from(data).toString('latin1'));
      propose(data, request);
    };
    made.as('root');
    const long = { name: 'long', password: 'ä'.repeat(37) };
    const tooLong = 'bcrypt: password length exceeds 72 bytes';
    assert.equal(await made.send('Auth/UserAdd', AuthUserAddRequest, long), tooLong);
    const name = 'someone';
    const password = 'not in the log';
    assert.equal(await made.send('Auth/UserAdd', AuthUserAddRequest, { name, password }), 'OK');
    const changed = { name, password: 'nor this one' };
    const path = 'Auth/UserChangePassword';
    assert.equal(await made.send(path, AuthUserChangePasswordRequest, changed), 'OK');
    assert.equal(await made.login(name, changed.password), 'OK');
    // In these tests, the hash of a password is the password in base64.
    assert.ok(entries.some((text) => text.includes(name)));
    for (const secret of [password, changed.password]) {
      assert.ok(
        entries.every((text) => !text.includes(secret)),
        secret,
      );
    }
    await made.sim.stop();
  });

  it('a restart -> tokens are gone, users are not', async () => {
    const made = await usersMember();
    await made.sim.stop();
    await made.sim.start();
    await made.sim.pass(2000);
    made.as('u');
    assert.equal(await made.told(range(made.sim, 'u')), 'invalid auth token');
    await made.login('u');
    assert.equal(await made.told(range(made.as('u').sim, 'u')), 'OK');
    await made.sim.stop();
  });
});

describe('auth: who may', () => {
  it('API-I15: requests about keys -> what roles allow', async () => {
    const made = await usersMember();
    const { sim } = made;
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
      ['reading txn', () => made.call('KV/Txn', TxnRequest, reading)],
      ['writing txn', () => made.call('KV/Txn', TxnRequest, writing)],
    ];
    const before = sim.member.store.currentRevision;
    for (const [name, call] of calls) {
      const isOwn = name.startsWith('own');
      assert.equal(
        await made.told((made.as('u'), call())),
        isOwn ? 'OK' : 'permission denied',
        name,
      );
      assert.equal(await made.told((made.as(), call())), 'user name is empty', name);
      sim.headers = { token: 'forged.1' };
      assert.equal(await made.told(call()), 'invalid auth token', name);
      assert.equal(await made.told((made.as('root'), call())), 'OK', name);
    }
    assert.equal(sim.member.store.currentRevision, before + 3);
    await sim.stop();
  });

  it('API-I15: a range as a stream -> as a range; it ends when rights change meanwhile', async () => {
    const made = await usersMember();
    const { sim } = made;
    made.as('root');
    for (let n = 0; n < 40; n++) await made.told(put(sim, `u${100 + n}`, ''));
    const stream = (user: string | undefined, rangeEnd: string): FakeBidiCall => {
      const request = RangeRequest.create({ key: utf8Bytes('u'), rangeEnd: utf8Bytes(rangeEnd) });
      return made.as(user).sim.serverStream(`${API}KV/RangeStream`, RangeRequest, request);
    };
    for (const [user, rangeEnd, told] of [
      ['u', 'v', undefined],
      ['u', 'x', 'etcdserver: permission denied'],
      [undefined, 'v', 'etcdserver: user name is empty'],
      ['root', '\0', undefined],
    ] as const) {
      const call = stream(user, rangeEnd);
      await sim.until(() => call.isOver);
      assert.equal(call.failure?.message, told);
      assert.equal(call.sent.length > 0, told === undefined);
    }
    const call = stream('u', 'v');
    call.sendMax = 1;
    await sim.until(() => call.sent.length === 1);
    made.as('root');
    assert.equal(await made.send('Auth/RoleAdd', AuthRoleAddRequest, { name: 'other' }), 'OK');
    call.take();
    await sim.until(() => call.isOver);
    assert.equal(call.failure?.message, 'etcdserver: revision of auth store is old');
    assert.deepEqual(call.sent, []);
    await sim.stop();
  });

  it('API-I15: methods for root, or for users -> refused to others', async () => {
    const made = await usersMember();
    const forRoot: (() => FakeUnaryCall)[] = [
      () => made.call('KV/Compact', CompactionRequest, { revision: 1 }),
      () => made.call('Cluster/MemberRemove', MemberRemoveRequest, { ID: 99n }),
      () => made.call('Maintenance/Hash', HashRequest),
      () =>
        made.call('Maintenance/Alarm', AlarmRequest, { action: AlarmAction.DEACTIVATE, alarm: 1 }),
      () => made.call('Auth/AuthDisable', AuthDisableRequest),
      () => made.call('Auth/UserGet', AuthUserGetRequest, { name: 'root' }),
      () => made.call('Auth/UserAdd', AuthUserAddRequest, { name: 'n', password: 'n' }),
    ];
    for (const call of forRoot) {
      assert.equal(await made.told((made.as('u'), call())), 'permission denied');
      assert.equal(await made.told((made.as(), call())), 'user name is empty');
    }
    const snapshot = (): string | undefined =>
      made.sim.serverStream(`${API}Maintenance/Snapshot`, SnapshotRequest, {}).failure?.message;
    assert.equal((made.as('u'), snapshot()), 'etcdserver: permission denied');
    assert.equal((made.as('root'), snapshot()), undefined);
    const forUsers: (() => FakeUnaryCall)[] = [
      () => made.call('Cluster/MemberList', MemberListRequest),
      () => made.call('Maintenance/Status', StatusRequest),
      () => made.call('Maintenance/Alarm', AlarmRequest),
      () => made.call('Auth/UserGet', AuthUserGetRequest, { name: 'u' }),
    ];
    for (const call of forUsers) {
      assert.equal(await made.told((made.as('u'), call())), 'OK');
      assert.equal(await made.told((made.as(), call())), 'user name is empty');
    }
    for (const caller of ['u', undefined]) {
      made.as(caller);
      assert.equal(await made.send('Auth/AuthStatus', AuthStatusRequest), 'OK');
    }
    await made.sim.stop();
  });

  it('API-I15: leases -> renewed, revoked and shown to who may write or read their keys', async () => {
    const made = await usersMember();
    const { sim } = made;
    made.as('u');
    const granted = made.call('Lease/LeaseGrant', LeaseGrantRequest, { ID: LEASE, TTL: 60 });
    await answered(sim, granted, LeaseGrantResponse);
    await made.told(put(sim, 'u1', '1', { lease: LEASE }));
    const ttl = (): FakeUnaryCall =>
      made.call('Lease/LeaseTimeToLive', LeaseTimeToLiveRequest, { ID: LEASE, keys: true });
    const { keys } = await answered(sim, ttl(), LeaseTimeToLiveResponse);
    assert.deepEqual(keys, [utf8Bytes('u1')]);
    const list = (): FakeUnaryCall => made.call('Lease/LeaseLeases', LeaseLeasesRequest);
    assert.equal((await answered(sim, list(), LeaseLeasesResponse)).leases.length, 1);
    const keepAlive = async (): Promise<string> => {
      const stream = sim.bidi(`${API}Lease/LeaseKeepAlive`);
      stream.receive(LeaseKeepAliveRequest.encode({ ID: LEASE }));
      await sim.until(() => stream.sent.length > 0 || stream.isOver);
      return stream.failure?.message ?? 'OK';
    };
    assert.equal(await keepAlive(), 'OK');
    // Root attaches another key to the lease, which `u` may not write.
    await made.told((made.as('root'), put(sim, 'x', '1', { lease: LEASE })));
    made.as('u');
    const revoke = (): FakeUnaryCall =>
      made.call('Lease/LeaseRevoke', LeaseRevokeRequest, { ID: LEASE });
    assert.equal(await keepAlive(), 'etcdserver: permission denied');
    for (const call of [ttl, list, revoke]) {
      assert.equal(await made.told(call()), 'permission denied');
    }
    made.as();
    assert.equal(await keepAlive(), 'etcdserver: user name is empty');
    for (const call of [ttl, list, revoke]) {
      assert.equal(await made.told(call()), 'user name is empty');
    }
    const grant = made.call('Lease/LeaseGrant', LeaseGrantRequest, { ID: 8n, TTL: 60 });
    assert.equal(await made.told(grant), 'user name is empty');
    assert.equal(await made.told((made.as('root'), revoke())), 'OK');
    await sim.stop();
  });

  it('API-I15: watches -> refused one by one, the stream stays open', async () => {
    const made = await usersMember();
    const reasons = (user: string | undefined, key: string, rangeEnd = ''): [bigint, string][] => {
      const stream = (made.as(user), made.sim.bidi(`${API}Watch/Watch`));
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
    made.sim.headers = { token: 'forged.1' };
    const stream = made.sim.bidi(`${API}Watch/Watch`);
    const createRequest = WatchCreateRequest.create({ key: utf8Bytes('u') });
    stream.receive(WatchRequest.encode(WatchRequest.create({ createRequest })));
    const [response] = stream.take().map((bytes) => WatchResponse.decode(bytes));
    const invalid = 'rpc error: code = Unauthenticated desc = etcdserver: invalid auth token';
    assert.equal(response?.cancelReason, invalid);
    await made.sim.stop();
  });

  it('API-I17: a token that names an entry to come -> looked up when the member is up to date', async () => {
    const made = await usersMember();
    const { sim } = made;
    sim.headers = { token: `forged.${2 ** 40}` };
    const read = range(sim, 'u', { serializable: true });
    assert.equal(read.isOver, false);
    assert.equal(await made.told(read), 'invalid auth token');
    const stream = sim.bidi(`${API}Watch/Watch`);
    const createRequest = WatchCreateRequest.create({ key: utf8Bytes('u') });
    const create = WatchRequest.encode(WatchRequest.create({ createRequest }));
    for (let n = 0; n < 3; n++) stream.receive(create);
    assert.equal(stream.sent.length, 0);
    await sim.until(() => stream.sent.length === 3);
    assert.ok(stream.take().every((bytes) => WatchResponse.decode(bytes).canceled));
    await sim.stop();
  });

  it('the ways to send a token -> plain, as a bearer, under either name', async () => {
    const made = await usersMember();
    const { sim } = made;
    const token = made.token('u');
    for (const headers of [
      { token },
      { authorization: token },
      { authorization: `Bearer ${token}` },
      { token: `Bearer ${token}` },
    ]) {
      sim.headers = headers as Record<string, string>;
      assert.equal(await made.told(range(sim, 'u')), 'OK');
    }
    sim.headers = { token: 'forged', authorization: token };
    assert.equal(await made.told(range(sim, 'u')), 'invalid auth token');
    await sim.stop();
  });

  it('off again -> everything for anyone', async () => {
    const made = await usersMember();
    made.as('root');
    assert.equal(await made.send('Auth/AuthDisable', AuthDisableRequest), 'OK');
    made.as();
    assert.equal(await made.told(range(made.sim, 'x')), 'OK');
    const get = made.call('Auth/UserGet', AuthUserGetRequest, { name: 'u' });
    assert.deepEqual((await answered(made.sim, get, AuthUserGetResponse)).roles, ['r']);
    const enable = made.call('Auth/AuthEnable', AuthEnableRequest);
    const { header } = await answered(made.sim, enable, AuthEnableResponse);
    assert.equal(header?.revision, made.sim.member.store.currentRevision);
    await made.sim.stop();
  });
});
