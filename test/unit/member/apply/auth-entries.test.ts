import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { compareSync } from 'bcryptjs';
import type { Identity } from '../../../../src/auth/index.ts';
import { utf8Bytes } from '../../../../src/base/utf8.ts';
import {
  AlarmAction,
  AlarmType,
  AuthUserAddRequest,
  InternalAuthenticateRequest,
  InternalRaftRequest,
  PermissionType,
  PutRequest,
  RequestHeader,
} from '../../../../src/pb/index.ts';
import { SimMember } from '../../../sim/sim-member.ts';

const ANONYMOUS: Identity = { username: '', revision: 0 };
const HASH = Buffer.from('hash').toString('base64');

/** Starts a member, with a helper that proposes raw entries under a given identity. */
async function setUp() {
  const sim = new SimMember(1);
  await sim.start();
  const { member } = sim;
  const apply = async (
    fields: Partial<InternalRaftRequest>,
    { username, revision }: Identity = ANONYMOUS,
  ): Promise<number> => {
    const before = member.raft.appliedIndex;
    const header = RequestHeader.create({ ID: 1n, username, authRevision: revision });
    const request = InternalRaftRequest.create({ header, ...fields });
    sim.appendEntry(InternalRaftRequest.encode(request));
    await sim.until(() => member.raft.appliedIndex > before || sim.fatals.length > 0);
    return member.raft.appliedIndex;
  };
  return { sim, member, apply };
}

/** Like `setUp`, with auth enabled and the users `root` and `u`. `u` may write key `w`. */
async function withUsers() {
  const parts = await setUp();
  const { apply, member } = parts;
  for (const name of ['root', 'u']) {
    await apply({ authUserAdd: AuthUserAddRequest.create({ name, hashedPassword: HASH }) });
  }
  await apply({ authUserGrantRole: { user: 'root', role: 'root' } });
  await apply({ authRoleAdd: { name: 'r' } });
  const perm = {
    permType: PermissionType.WRITE,
    key: utf8Bytes('w'),
    rangeEnd: utf8Bytes(''),
  };
  await apply({ authRoleGrantPermission: { name: 'r', perm } });
  await apply({ authUserGrantRole: { user: 'u', role: 'r' } });
  await apply({ authEnable: {} });
  assert.equal(member.auth.isEnabled, true);
  return { ...parts, user: (): Identity => ({ username: 'u', revision: member.auth.revision }) };
}

const put = (key: string): Partial<InternalRaftRequest> => ({
  put: PutRequest.create({ key: utf8Bytes(key) }),
});

describe('auth entries', () => {
  it('APPLY-I10: with auth enabled, user and role requests are applied only for root', async () => {
    const { sim, member, apply, user } = await withUsers();
    const { revision } = member.auth;
    const commands: Partial<InternalRaftRequest>[] = [
      { authDisable: {} },
      { authUserDelete: { name: 'u' } },
      { authUserChangePassword: { name: 'u', password: '', hashedPassword: HASH } },
      { authUserRevokeRole: { name: 'u', role: 'r' } },
      { authRoleAdd: { name: 'other' } },
      { authRoleRevokePermission: { role: 'r', key: utf8Bytes('w'), rangeEnd: utf8Bytes('') } },
      { authRoleDelete: { role: 'r' } },
      { authUserList: {} },
      { authRoleList: {} },
      { authUserGet: { name: 'root' } },
      { authRoleGet: { role: 'root' } },
    ];
    for (const command of commands) {
      for (const identity of [ANONYMOUS, user()]) await apply(command, identity);
    }
    assert.deepEqual([member.auth.isEnabled, member.auth.revision], [true, revision]);
    // A stale auth revision is accepted: root-only requests are checked against the current users.
    await apply({ authRoleDelete: { role: 'r' } }, { username: 'root', revision: 1 });
    assert.deepEqual(member.auth.rolesOf('u'), []);
    await apply({ authDisable: {} }, member.auth.root);
    assert.equal(member.auth.isEnabled, false);
    assert.deepEqual(sim.fatals, []);
    await sim.stop();
  });

  it('APPLY-I9: a put is applied only if the user in its header is permitted', async () => {
    const { sim, member, apply, user } = await withUsers();
    const revisionAfter = async (key: string, identity: Identity): Promise<number> => {
      await apply(put(key), identity);
      return member.store.currentRevision;
    };
    assert.equal(await revisionAfter('w', user()), 2);
    assert.equal(await revisionAfter('x', user()), 2);
    assert.equal(await revisionAfter('w', ANONYMOUS), 2);
    assert.equal(await revisionAfter('x', member.auth.root), 3);
    assert.equal(await revisionAfter('w', { username: 'u', revision: 1 }), 3);
    await sim.stop();
  });

  it('APPLY-I3: an alarm error takes precedence over a permission error', async () => {
    const { sim, member, apply } = await withUsers();
    const alarm = { action: AlarmAction.ACTIVATE, memberID: 1n, alarm: AlarmType.NOSPACE };
    await apply({ alarm });
    let errorCode: string | undefined;
    member.propose('put', PutRequest.create({ key: utf8Bytes('x') }), ({ error }) => {
      errorCode = error?.code;
    });
    await sim.until(() => errorCode !== undefined);
    assert.equal(errorCode, 'SERVER_NO_SPACE');
    await sim.stop();
  });

  it('Authenticate returns a simple token that ends with the previous raft index', async () => {
    const { sim, member } = await withUsers();
    const request = InternalAuthenticateRequest.create({ name: 'u', simpleToken: 'abc' });
    let token: string | undefined;
    member.propose('authenticate', request, (outcome) => {
      token = outcome.error === undefined ? outcome.response.token : outcome.error.code;
    });
    await sim.until(() => token !== undefined);
    assert.equal(token, `abc.${member.raft.appliedIndex - 1}`);
    await sim.stop();
  });

  it('AUTH-I2: users, roles and permissions survive a restart', async () => {
    const { sim, member, user } = await withUsers();
    const { revision } = member.auth;
    await sim.stop();
    await sim.start();
    assert.notEqual(sim.member, member);
    assert.deepEqual([sim.member.auth.isEnabled, sim.member.auth.revision], [true, revision]);
    assert.deepEqual(sim.member.auth.rolesOf('u'), ['r']);
    assert.equal(
      sim.member.auth.keyAccess(user()).writeDenial({
        key: utf8Bytes('w'),
        rangeEnd: utf8Bytes(''),
      }),
      undefined,
    );
    await sim.stop();
  });

  it('APPLY-I11: a plaintext password from etcd 3.4 is stored as a hash, the same on every member', async () => {
    const replay = async (): Promise<string[]> => {
      const { sim, member, apply } = await setUp();
      await apply({ authUserAdd: AuthUserAddRequest.create({ name: 'root', password: 'secret' }) });
      await apply({ authUserAdd: AuthUserAddRequest.create({ name: 'u', password: 'old' }) });
      await apply({
        authUserChangePassword: { name: 'u', password: 'secret', hashedPassword: '' },
      });
      await apply({ authUserGrantRole: { user: 'root', role: 'root' } });
      await apply({ authEnable: {} });
      assert.deepEqual(sim.fatals, []);
      const hashes = ['root', 'u'].map((name) => Buffer.from(member.auth.passwordHash(name) ?? []));
      await sim.stop();
      return hashes.map(String);
    };
    const hashes = await replay();
    for (const hash of hashes) assert.ok(compareSync('secret', hash));
    assert.notEqual(hashes[0], hashes[1]);
    assert.deepEqual(await replay(), hashes);
  });
});
