import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { AuthError, type AuthStore, NOBODY } from '../../../src/auth/index.ts';
import { EMPTY_BYTES, fromLatin1 } from '../../../src/base/bytes.ts';
import { Bucket } from '../../../src/base/ports/backend.ts';
import { utf8Bytes } from '../../../src/base/utf8.ts';
import {
  AuthUserAddRequest,
  Permission,
  PermissionType,
  User,
  WireError,
} from '../../../src/pb/index.ts';
import { FakeAuthBuckets } from '../../support/core/auth/fake-auth-buckets.ts';

const HASH = Buffer.from('a bcrypt hash').toString('base64');
const { READ, WRITE, READWRITE } = PermissionType;

function user(name: string, hashedPassword = HASH): AuthUserAddRequest {
  return AuthUserAddRequest.create({ name, hashedPassword });
}

function permission(permType: number, key: string, rangeEnd = ''): Permission {
  return Permission.create({ permType, key: fromLatin1(key), rangeEnd: fromLatin1(rangeEnd) });
}

function assertFails(code: string, act: () => void): void {
  assert.throws(act, (error) => error instanceof AuthError && error.code === code, code);
}

/** A store with auth enabled, and user root with role root. */
function enabledStore(): { buckets: FakeAuthBuckets; auth: AuthStore } {
  const buckets = new FakeAuthBuckets();
  const auth = buckets.store();
  auth.addUser(user('root'));
  auth.grantRole({ user: 'root', role: 'root' });
  auth.enable();
  return { buckets, auth };
}

describe('auth store: enable and disable', () => {
  it('AUTH-I2: with empty buckets, auth is disabled and revision 1 is stored', () => {
    const buckets = new FakeAuthBuckets();
    const auth = buckets.store();
    assert.deepEqual([auth.isEnabled, auth.revision], [false, 1]);
    assert.deepEqual(buckets.texts(), ['auth authRevision 0000000000000001']);
    buckets.store();
    assert.deepEqual(buckets.texts(), ['auth authRevision 0000000000000001']);
  });

  it('enable requires user root with role root, and does not change the revision', () => {
    const auth = new FakeAuthBuckets().store();
    assertFails('AUTH_ROOT_USER_NOT_FOUND', () => auth.enable());
    auth.addUser(user('root'));
    assertFails('AUTH_ROOT_ROLE_NOT_GRANTED', () => auth.enable());
    // Role root can be granted before it exists.
    auth.grantRole({ user: 'root', role: 'root' });
    auth.enable();
    auth.enable();
    assert.deepEqual([auth.isEnabled, auth.revision], [true, 3]);
  });

  it('disable increments the revision only if auth was enabled', () => {
    const { buckets, auth } = enabledStore();
    auth.disable();
    auth.disable();
    assert.deepEqual([auth.isEnabled, auth.revision], [false, 4]);
    assert.equal(buckets.texts()[0], 'auth authEnabled 00');
    assert.deepEqual(auth.root, NOBODY);
  });

  it('authenticate assigns a token only if auth is enabled and the user has a password', () => {
    const { auth } = enabledStore();
    auth.addUser(AuthUserAddRequest.create({ name: 'cn', options: { noPassword: true } }));
    auth.authenticate('root', 't.1');
    assert.deepEqual(auth.identityOf('t.1'), { username: 'root', revision: auth.revision });
    for (const name of ['cn', 'nobody', '']) {
      assertFails('AUTH_FAILED', () => auth.authenticate(name, 't.2'));
    }
    assert.equal(auth.identityOf('t.2'), undefined);
    auth.disable();
    assertFails('AUTH_NOT_ENABLED', () => auth.authenticate('root', 't.3'));
  });

  it('passwordHash returns a hash only if auth is enabled and the user has a password', () => {
    const { auth } = enabledStore();
    auth.addUser(AuthUserAddRequest.create({ name: 'cn', options: { noPassword: true } }));
    assert.deepEqual(auth.passwordHash('root'), utf8Bytes('a bcrypt hash'));
    assert.equal(auth.passwordHash('nobody'), undefined);
    assertFails('AUTH_NO_PASSWORD_USER', () => auth.passwordHash('cn'));
    auth.disable();
    assertFails('AUTH_NOT_ENABLED', () => auth.passwordHash('root'));
  });

  it("AUTH-I6: a password change or deletion drops that user's tokens; disable drops all", () => {
    const { auth } = enabledStore();
    for (const name of ['a', 'b']) auth.addUser(user(name));
    for (const name of ['a', 'b', 'root']) auth.authenticate(name, `${name}.1`);
    const known = (): (string | undefined)[] =>
      ['a.1', 'b.1', 'root.1'].map((token) => auth.identityOf(token)?.username);
    auth.grantRole({ user: 'a', role: 'root' });
    assert.deepEqual(known(), ['a', 'b', 'root']);
    auth.changePassword({ name: 'a', password: '', hashedPassword: HASH });
    assert.deepEqual(known(), [undefined, 'b', 'root']);
    auth.deleteUser('b');
    assert.deepEqual(known(), [undefined, undefined, 'root']);
    auth.disable();
    assert.deepEqual(known(), [undefined, undefined, undefined]);
  });
});

describe('auth store: users', () => {
  it("AUTH-I2: rows match etcd's bytes, including an empty options field", () => {
    const buckets = new FakeAuthBuckets();
    const auth = buckets.store();
    auth.addUser(user('a', Buffer.from([1, 2]).toString('base64')));
    auth.addUser(AuthUserAddRequest.create({ name: 'b', options: { noPassword: true } }));
    auth.addRole('z');
    auth.addRole('r');
    for (const role of ['z', 'r']) auth.grantRole({ user: 'a', role });
    assert.deepEqual(buckets.texts(), [
      'auth authRevision 0000000000000007',
      'users a 0a0161120201021a01721a017a2200',
      'users b 0a016222020801',
      'roles r 0a0172',
      'roles z 0a017a',
    ]);
  });

  it('addUser rejects an empty name, a duplicate, and a hash that is not base64', () => {
    const auth = new FakeAuthBuckets().store();
    assertFails('AUTH_USER_EMPTY', () => auth.addUser(user('')));
    assertFails('AUTH_NO_PASSWORD_USER', () => auth.addUser(user('a', '%')));
    auth.addUser(user('a'));
    assertFails('AUTH_USER_EXISTS', () => auth.addUser(user('a')));
    assert.equal(auth.revision, 2);
  });

  it('changePassword stores the new hash, except for a noPassword user', () => {
    const { buckets, auth } = enabledStore();
    auth.addUser(AuthUserAddRequest.create({ name: 'cn', options: { noPassword: true } }));
    const before = auth.revision;
    const hashedPassword = Buffer.from('new').toString('base64');
    for (const name of ['root', 'cn']) auth.changePassword({ name, hashedPassword, password: '' });
    const stored = buckets.buckets.rows(Bucket.authUsers).map(({ value }) => User.decode(value));
    assert.deepEqual(
      stored.map(({ password }) => Buffer.from(password).toString()),
      ['', 'new'],
    );
    assert.deepEqual(auth.rolesOf('root'), ['root']);
    assert.equal(auth.revision, before + 2);
    const unknown = { name: 'x', hashedPassword, password: '' };
    assertFails('AUTH_USER_NOT_FOUND', () => auth.changePassword(unknown));
    const bad = { name: 'root', hashedPassword: '%', password: '' };
    assertFails('AUTH_NO_PASSWORD_USER', () => auth.changePassword(bad));
  });

  it('grant and revoke -> roles in byte order; granting again changes nothing', () => {
    const auth = new FakeAuthBuckets().store();
    auth.addUser(user('a'));
    // Sorted by UTF-16 code units, the last two names would be swapped.
    const names = ['b', '\u{ff41}', '\u{1f600}'];
    for (const role of names) auth.addRole(role);
    for (const role of names.toReversed()) auth.grantRole({ user: 'a', role });
    const { revision } = auth;
    auth.grantRole({ user: 'a', role: 'b' });
    assert.equal(auth.revision, revision);
    assert.deepEqual(auth.rolesOf('a'), names);
    assert.deepEqual(auth.roles(), names);
    auth.revokeRole({ name: 'a', role: '\u{ff41}' });
    assert.deepEqual(auth.rolesOf('a'), ['b', '\u{1f600}']);
    assertFails('AUTH_ROLE_NOT_GRANTED', () => auth.revokeRole({ name: 'a', role: '\u{ff41}' }));
    assertFails('AUTH_ROLE_NOT_FOUND', () => auth.grantRole({ user: 'a', role: 'no' }));
    assertFails('AUTH_USER_NOT_FOUND', () => auth.grantRole({ user: 'no', role: 'no' }));
    assertFails('AUTH_USER_NOT_FOUND', () => auth.revokeRole({ name: 'no', role: 'b' }));
    assertFails('AUTH_USER_NOT_FOUND', () => auth.rolesOf('no'));
    auth.checkInvariants();
  });

  it('with auth enabled, only user root is protected from deletion and losing role root', () => {
    const { auth } = enabledStore();
    auth.addRole('root');
    auth.addUser(user('admin'));
    auth.grantRole({ user: 'admin', role: 'root' });
    auth.revokeRole({ name: 'admin', role: 'root' });
    assertFails('AUTH_INVALID_MANAGEMENT', () => auth.deleteUser('root'));
    assertFails('AUTH_INVALID_MANAGEMENT', () => auth.deleteRole('root'));
    assertFails('AUTH_INVALID_MANAGEMENT', () => auth.revokeRole({ name: 'root', role: 'root' }));
    auth.disable();
    auth.deleteRole('root');
    assert.deepEqual(auth.rolesOf('root'), []);
    auth.deleteUser('root');
    assert.deepEqual(auth.users(), ['admin']);
    assertFails('AUTH_USER_NOT_FOUND', () => auth.deleteUser('root'));
  });
});

describe('auth store: roles', () => {
  it('grantPermission sorts by key, and replaces the type of an existing range', () => {
    const auth = new FakeAuthBuckets().store();
    auth.addRole('r');
    for (const perm of [
      permission(READ, 'b'),
      permission(READ, 'a', 'c'),
      permission(WRITE, 'b', 'c'),
      permission(READWRITE, 'b'),
    ]) {
      auth.grantPermission({ name: 'r', perm });
    }
    assert.deepEqual(auth.permissionsOf('r'), [
      permission(READ, 'a', 'c'),
      permission(READWRITE, 'b'),
      permission(WRITE, 'b', 'c'),
    ]);
    // Only the first permission of a key is compared, as in etcd.
    auth.grantPermission({ name: 'r', perm: permission(READ, 'b', 'c') });
    assert.equal(auth.permissionsOf('r').length, 4);
    auth.revokePermission({ role: 'r', key: fromLatin1('b'), rangeEnd: fromLatin1('c') });
    assert.deepEqual(auth.permissionsOf('r'), [
      permission(READ, 'a', 'c'),
      permission(READWRITE, 'b'),
    ]);
    auth.checkInvariants();
  });

  it('grantPermission rejects a missing permission, an empty range and an unknown role', () => {
    const auth = new FakeAuthBuckets().store();
    const grant = (perm?: Permission, name = 'r') => auth.grantPermission({ name, perm });
    assertFails('AUTH_PERMISSION_NOT_GIVEN', () => grant());
    for (const bad of [
      permission(READ, ''),
      permission(READ, '', '\0'),
      permission(READ, 'b', 'a'),
    ]) {
      assertFails('AUTH_INVALID_MANAGEMENT', () => grant(bad));
    }
    assertFails('AUTH_INVALID_MANAGEMENT', () => grant(permission(READ, 'b', 'b')));
    assertFails('AUTH_ROLE_NOT_FOUND', () => grant(permission(READ, 'b', '\0'), 'r'));
    auth.addRole('r');
    grant(permission(READ, 'b', '\0'));
    const none = { role: 'r', key: fromLatin1('b'), rangeEnd: EMPTY_BYTES };
    assertFails('AUTH_PERMISSION_NOT_GRANTED', () => auth.revokePermission(none));
    assertFails('AUTH_ROLE_NOT_FOUND', () => auth.revokePermission({ ...none, role: 'x' }));
    assertFails('AUTH_ROLE_NOT_FOUND', () => auth.permissionsOf('x'));
  });

  it('deleteRole revokes the role from all users; role root lists full access', () => {
    const auth = new FakeAuthBuckets().store();
    assertFails('AUTH_ROLE_EMPTY', () => auth.addRole(''));
    auth.addRole('r');
    assertFails('AUTH_ROLE_EXISTS', () => auth.addRole('r'));
    for (const name of ['a', 'b']) {
      auth.addUser(user(name));
      auth.grantRole({ user: name, role: 'r' });
    }
    const { revision } = auth;
    auth.deleteRole('r');
    assert.equal(auth.revision, revision + 1);
    assert.deepEqual([auth.rolesOf('a'), auth.rolesOf('b'), auth.roles()], [[], [], []]);
    assertFails('AUTH_ROLE_NOT_FOUND', () => auth.deleteRole('r'));
    auth.addRole('root');
    assert.deepEqual(auth.permissionsOf('root'), [permission(READWRITE, '', '\0')]);
    auth.checkInvariants();
  });
});

describe('auth store: permission checks', () => {
  const range = (key: string, rangeEnd = '') => ({
    key: utf8Bytes(key),
    rangeEnd: utf8Bytes(rangeEnd),
  });

  function withReader() {
    const { buckets, auth } = enabledStore();
    auth.addUser(user('u'));
    auth.addRole('r');
    auth.grantRole({ user: 'u', role: 'r' });
    auth.grantPermission({ name: 'r', perm: permission(READ, 'a', 'c') });
    auth.grantPermission({ name: 'r', perm: permission(WRITE, 'b', 'd') });
    return { buckets, auth, as: (username: string) => ({ username, revision: auth.revision }) };
  }

  it('with auth disabled, everything is allowed', () => {
    const auth = new FakeAuthBuckets().store();
    assert.equal(auth.adminDenial(NOBODY), undefined);
    const access = auth.keyAccess(NOBODY);
    assert.equal(access.readDenial(range('a')), undefined);
    assert.equal(access.writeDenial(range('a', '\0')), undefined);
  });

  it('root is allowed everything; anonymous and unknown users are denied', () => {
    const { auth, as } = withReader();
    assert.equal(auth.adminDenial(as('root')), undefined);
    assert.equal(auth.keyAccess(as('root')).writeDenial(range('\0', '\0')), undefined);
    assert.deepEqual(auth.root, as('root'));
    assert.equal(auth.adminDenial(NOBODY)?.code, 'AUTH_USER_EMPTY');
    assert.equal(auth.keyAccess(NOBODY).readDenial(range('a'))?.code, 'AUTH_USER_EMPTY');
    assert.equal(auth.adminDenial(as('x'))?.code, 'AUTH_USER_NOT_FOUND');
    assert.equal(auth.keyAccess(as('x')).readDenial(range('a'))?.code, 'AUTH_PERMISSION_DENIED');
    assert.equal(auth.adminDenial(as('u'))?.code, 'AUTH_PERMISSION_DENIED');
  });

  it('AUTH-I3: read and write permissions are independent', () => {
    const { auth, as } = withReader();
    const access = auth.keyAccess(as('u'));
    assert.equal(access.readDenial(range('a', 'c')), undefined);
    assert.equal(access.readDenial(range('c'))?.code, 'AUTH_PERMISSION_DENIED');
    assert.equal(access.writeDenial(range('b', 'd')), undefined);
    assert.equal(access.writeDenial(range('a'))?.code, 'AUTH_PERMISSION_DENIED');
  });

  it('AUTH-I4: after any change, an identity from an older auth revision is rejected', () => {
    const { auth, as } = withReader();
    const [before, root] = [as('u'), as('root')];
    auth.addRole('other');
    for (const old of [before, root]) {
      assert.equal(auth.keyAccess(old).readDenial(range('a'))?.code, 'AUTH_OLD_REVISION');
    }
    // The check for root-only commands ignores the auth revision.
    assert.equal(auth.adminDenial(root), undefined);
    assert.equal(auth.keyAccess(as('u')).readDenial(range('a')), undefined);
    auth.revokeRole({ name: 'u', role: 'r' });
    const access = auth.keyAccess(as('u'));
    assert.equal(access.readDenial(range('a'))?.code, 'AUTH_PERMISSION_DENIED');
  });

  it('AUTH-I2: permissions survive a restart', () => {
    const { buckets, as } = withReader();
    const restarted = buckets.store();
    assert.equal(restarted.isEnabled, true);
    assert.equal(restarted.keyAccess(as('u')).readDenial(range('a', 'c')), undefined);
    assert.equal(restarted.hasRole('u', 'r'), true);
    assert.equal(restarted.hasRole('x', 'r'), false);
  });
});

describe('auth store: corrupt rows', () => {
  it('a malformed user or role, or a truncated revision -> WireError', () => {
    for (const [bucket, key, value] of [
      [Bucket.authUsers, 'a', '\xff'],
      [Bucket.authRoles, 'a', '\xff'],
      [Bucket.auth, 'authRevision', '\x01'],
    ] as const) {
      const rows = new FakeAuthBuckets();
      rows.buckets.put(bucket, fromLatin1(key), fromLatin1(value));
      assert.throws(() => rows.store(), WireError);
    }
  });
});
