/**
 * Users, roles and permissions: replicated state, stored in etcd's auth buckets. A command that
 * fails throws AuthError and changes nothing. Permission checks return their error instead of
 * throwing it.
 */
import { assert } from '../base/assert.ts';
import { fromBase64 } from '../base/base64.ts';
import { compareBytes } from '../base/bytes.ts';
import type { BucketWriter } from '../base/ports/bucket-writer.ts';
import { losslessBytes, losslessText } from '../base/utf8.ts';
import {
  type AuthRoleGrantPermissionRequest,
  type AuthRoleRevokePermissionRequest,
  type AuthUserAddRequest,
  type AuthUserChangePasswordRequest,
  type AuthUserGrantRoleRequest,
  type AuthUserRevokeRoleRequest,
  Permission,
  PermissionType,
  Role,
  User,
  UserAddOptions,
} from '../pb/index.ts';
import { type AuthBuckets, AuthRows, storedAuth } from './auth-rows.ts';
import { AuthError } from './errors.ts';
import { accessOfRoles, FULL_ACCESS, type KeyAccess, noAccess } from './key-access.ts';
import { isGrantable, isInKeyOrder, isSameRange, withPermission } from './role-permissions.ts';
import type { Tokens } from './simple-tokens.ts';

/** The name of the superuser, and of the role that grants every permission. */
export const ROOT = 'root';

/** The sender of a request, as known when the request was checked. */
export interface Identity {
  /** Empty for an unauthenticated request. */
  readonly username: string;
  /** The auth revision at which the user was authenticated; 0 if unauthenticated. */
  readonly revision: number;
}

export const NOBODY: Identity = { username: '', revision: 0 };

export class AuthStore {
  readonly #rows: AuthRows;
  readonly #tokens: Tokens;
  #isEnabled = false;
  #revision = 0;
  #users = new Map<string, User>();
  #roles = new Map<string, Role>();
  /** Key permissions by user name, cached on demand. Cleared whenever users or roles change. */
  readonly #access = new Map<string, KeyAccess>();

  /** `writer` receives the writes to buckets `auth`, `authUsers` and `authRoles`. */
  constructor(writer: BucketWriter, tokens: Tokens) {
    this.#rows = new AuthRows(writer);
    this.#tokens = tokens;
  }

  /**
   * Replaces the state with the stored rows, and writes auth revision 1 if none is stored. Throws
   * WireError for a corrupt row.
   */
  restore(buckets: AuthBuckets): void {
    const { isEnabled, revision, users, roles } = storedAuth(buckets);
    this.#isEnabled = isEnabled;
    this.#revision = revision;
    this.#users = users;
    this.#roles = roles;
    this.#access.clear();
    if (revision === 0) this.#bumpRevision();
  }

  get isEnabled(): boolean {
    return this.#isEnabled;
  }

  /** The identity of the cluster's own proposals, such as the revocation of a lease. */
  get root(): Identity {
    return this.#isEnabled ? { username: ROOT, revision: this.#revision } : NOBODY;
  }

  /** The token's user at the current auth revision; undefined for an unknown or expired token. */
  identityOf(token: string): Identity | undefined {
    const username = this.#tokens.userOf(token);
    return username === undefined ? undefined : { username, revision: this.#revision };
  }

  /** Incremented by every change to users or roles, and when auth is disabled. */
  get revision(): number {
    return this.#revision;
  }

  /**
   * Enables auth; a no-op if already enabled. Throws AUTH_ROOT_USER_NOT_FOUND,
   * AUTH_ROOT_ROLE_NOT_GRANTED.
   */
  enable(): void {
    if (this.#isEnabled) return;
    const root = this.#users.get(ROOT);
    if (root === undefined) {
      throw new AuthError('AUTH_ROOT_USER_NOT_FOUND', 'root user does not exist');
    }
    if (!isRoot(root)) {
      throw new AuthError('AUTH_ROOT_ROLE_NOT_GRANTED', 'root user does not have root role');
    }
    this.#isEnabled = true;
    this.#rows.putEnabled(true);
  }

  /** Disables auth and invalidates all simple tokens; a no-op if already disabled. */
  disable(): void {
    if (!this.#isEnabled) return;
    this.#isEnabled = false;
    this.#rows.putEnabled(false);
    this.#tokens.dropAll();
    this.#bumpRevision();
  }

  /**
   * Completes a login whose password the proposing member has verified: assigns `token`, unless
   * empty, to the user. Throws AUTH_NOT_ENABLED, and AUTH_FAILED if the user was deleted or has no
   * password.
   */
  authenticate(name: string, token: string): void {
    if (!this.#isEnabled) throw new AuthError('AUTH_NOT_ENABLED', 'authentication is not enabled');
    const user = this.#users.get(name);
    if (user === undefined || hasNoPassword(user)) {
      throw new AuthError('AUTH_FAILED', 'authentication failed');
    }
    if (token !== '') this.#tokens.assign(token, name);
  }

  /**
   * The bcrypt hash of a user's password; undefined for an unknown user. Throws AUTH_NOT_ENABLED,
   * and AUTH_NO_PASSWORD_USER for a user without a password.
   */
  passwordHash(name: string): Uint8Array | undefined {
    if (!this.#isEnabled) throw new AuthError('AUTH_NOT_ENABLED', 'authentication is not enabled');
    if (this.isPasswordless(name)) {
      throw new AuthError('AUTH_NO_PASSWORD_USER', 'the user has no password');
    }
    return this.#users.get(name)?.password;
  }

  /** Whether the user was created with `noPassword`. */
  isPasswordless(name: string): boolean {
    const user = this.#users.get(name);
    return user !== undefined && hasNoPassword(user);
  }

  /**
   * Adds a user. Throws AUTH_USER_EMPTY, AUTH_USER_EXISTS, and AUTH_NO_PASSWORD_USER for a password
   * hash that is not valid base64.
   */
  addUser(request: AuthUserAddRequest): void {
    const { name, options = UserAddOptions.create({}) } = request;
    if (name === '') throw new AuthError('AUTH_USER_EMPTY', 'user name is empty');
    if (this.#users.has(name)) throw new AuthError('AUTH_USER_EXISTS', 'user name already exists');
    const user = User.create({ name: losslessBytes(name), options });
    this.#putUser(hasNoPassword(user) ? user : { ...user, password: passwordOf(request) });
    this.#bumpRevision();
  }

  /**
   * Deletes a user. Throws AUTH_USER_NOT_FOUND, and AUTH_INVALID_MANAGEMENT for root while auth is
   * on.
   */
  deleteUser(name: string): void {
    if (this.#isEnabled && name === ROOT) throw invalidManagement();
    const user = this.#user(name);
    this.#users.delete(name);
    this.#rows.removeUser(user);
    this.#tokens.dropUser(name);
    this.#bumpRevision();
  }

  /**
   * Changes a password. Throws AUTH_USER_NOT_FOUND, and AUTH_NO_PASSWORD_USER for a hash that is
   * not valid base64.
   */
  changePassword(request: AuthUserChangePasswordRequest): void {
    const user = this.#user(request.name);
    // A user created with `noPassword` stays without a password.
    const password = hasNoPassword(user) ? new Uint8Array(0) : passwordOf(request);
    this.#putUser({ ...user, password });
    this.#tokens.dropUser(request.name);
    this.#bumpRevision();
  }

  /**
   * Grants a role to a user; does nothing when the user has it. Throws AUTH_USER_NOT_FOUND,
   * AUTH_ROLE_NOT_FOUND; but role root may be granted before it exists.
   */
  grantRole({ user: name, role }: AuthUserGrantRoleRequest): void {
    const user = this.#user(name);
    if (role !== ROOT) this.#role(role);
    if (user.roles.includes(role)) return;
    this.#putUser({ ...user, roles: inByteOrder([...user.roles, role]) });
    this.#bumpRevision();
  }

  /**
   * Revokes a role from a user. Throws AUTH_USER_NOT_FOUND, AUTH_ROLE_NOT_GRANTED, and
   * AUTH_INVALID_MANAGEMENT for root's own role while auth is on.
   */
  revokeRole({ name, role }: AuthUserRevokeRoleRequest): void {
    if (this.#isEnabled && name === ROOT && role === ROOT) throw invalidManagement();
    const user = this.#user(name);
    if (!user.roles.includes(role)) {
      throw new AuthError('AUTH_ROLE_NOT_GRANTED', 'role is not granted to the user');
    }
    this.#putUser(withoutRole(user, role));
    this.#bumpRevision();
  }

  /** The roles of a user, in byte order. Throws AUTH_USER_NOT_FOUND. */
  rolesOf(name: string): readonly string[] {
    return this.#user(name).roles;
  }

  /** Names of all users, in byte order. */
  users(): string[] {
    return inByteOrder([...this.#users.keys()]);
  }

  /** Adds a role without permissions. Throws AUTH_ROLE_EMPTY, AUTH_ROLE_EXISTS. */
  addRole(name: string): void {
    if (name === '') throw new AuthError('AUTH_ROLE_EMPTY', 'role name is empty');
    if (this.#roles.has(name)) throw new AuthError('AUTH_ROLE_EXISTS', 'role name already exists');
    this.#putRole(Role.create({ name: losslessBytes(name) }));
    this.#bumpRevision();
  }

  /**
   * Deletes a role and revokes it from all users. Throws AUTH_ROLE_NOT_FOUND, and
   * AUTH_INVALID_MANAGEMENT for root while auth is on.
   */
  deleteRole(name: string): void {
    if (this.#isEnabled && name === ROOT) throw invalidManagement();
    const role = this.#role(name);
    this.#roles.delete(name);
    this.#rows.removeRole(role);
    for (const user of this.#users.values()) {
      if (user.roles.includes(name)) this.#putUser(withoutRole(user, name));
    }
    this.#bumpRevision();
  }

  /**
   * Adds a permission to a role. Throws AUTH_PERMISSION_NOT_GIVEN, AUTH_ROLE_NOT_FOUND, and
   * AUTH_INVALID_MANAGEMENT for an empty key or an empty range.
   */
  grantPermission({ name, perm }: AuthRoleGrantPermissionRequest): void {
    if (perm === undefined) {
      throw new AuthError('AUTH_PERMISSION_NOT_GIVEN', 'permission not given');
    }
    if (!isGrantable(perm)) throw invalidManagement();
    const role = this.#role(name);
    this.#putRole({ ...role, keyPermission: withPermission(role.keyPermission, perm) });
    this.#bumpRevision();
  }

  /** Revokes a permission from a role. Throws AUTH_ROLE_NOT_FOUND, AUTH_PERMISSION_NOT_GRANTED. */
  revokePermission({ role: name, key, rangeEnd }: AuthRoleRevokePermissionRequest): void {
    const role = this.#role(name);
    const keyPermission = role.keyPermission.filter(
      (held) => !isSameRange(held, { key, rangeEnd }),
    );
    if (keyPermission.length === role.keyPermission.length) {
      throw new AuthError('AUTH_PERMISSION_NOT_GRANTED', 'permission is not granted to the role');
    }
    this.#putRole({ ...role, keyPermission });
    this.#bumpRevision();
  }

  /** The permissions of a role; role root has all. Throws AUTH_ROLE_NOT_FOUND. */
  permissionsOf(name: string): readonly Permission[] {
    const role = this.#role(name);
    return name === ROOT ? [EVERYTHING] : role.keyPermission;
  }

  /** Names of all roles, in byte order. */
  roles(): string[] {
    return inByteOrder([...this.#roles.keys()]);
  }

  hasUser(name: string): boolean {
    return this.#users.has(name);
  }

  hasRole(name: string, role: string): boolean {
    return this.#users.get(name)?.roles.includes(role) ?? false;
  }

  /** Returns an error unless the user has the root role or auth is disabled. */
  adminDenial({ username }: Identity): AuthError | undefined {
    if (!this.#isEnabled) return undefined;
    if (username === '') return new AuthError('AUTH_USER_EMPTY', 'user name is empty');
    const user = this.#users.get(username);
    if (user === undefined) return new AuthError('AUTH_USER_NOT_FOUND', 'user name not found');
    return isRoot(user) ? undefined : permissionDenied();
  }

  /** Returns AUTH_OLD_REVISION if the identity was authenticated at an older auth revision. */
  staleness({ revision }: Identity): AuthError | undefined {
    if (!this.#isEnabled || revision >= this.#revision) return undefined;
    return new AuthError('AUTH_OLD_REVISION', 'revision of auth store is old');
  }

  /** The identity's key permissions, valid until the next change to users or roles. */
  keyAccess(identity: Identity): KeyAccess {
    const { username, revision } = identity;
    if (!this.#isEnabled) return FULL_ACCESS;
    if (revision === 0) return noAccess(new AuthError('AUTH_USER_EMPTY', 'user name is empty'));
    const stale = this.staleness(identity);
    if (stale !== undefined) return noAccess(stale);
    let access = this.#access.get(username);
    if (access === undefined) {
      const user = this.#users.get(username);
      if (user === undefined) return noAccess(permissionDenied());
      access = isRoot(user)
        ? FULL_ACCESS
        : accessOfRoles(this.#grantedRoles(user), permissionDenied);
      this.#access.set(username, access);
    }
    return access;
  }

  /**
   * Lists the permissions that {@link keyAccess} enforces; none for an unknown or stale identity.
   */
  permissionsHeld(identity: Identity): Permission[] {
    if (this.keyAccess(identity) === FULL_ACCESS) return [{ ...EVERYTHING, key: Uint8Array.of(0) }];
    const user = this.#users.get(identity.username);
    if (user === undefined || this.staleness(identity) !== undefined) return [];
    return this.#grantedRoles(user).flatMap((role) => role.keyPermission);
  }

  #grantedRoles(user: User): Role[] {
    return user.roles.flatMap((name) => this.#roles.get(name) ?? []);
  }

  #user(name: string): User {
    const user = this.#users.get(name);
    if (user === undefined) throw new AuthError('AUTH_USER_NOT_FOUND', 'user name not found');
    return user;
  }

  #role(name: string): Role {
    const role = this.#roles.get(name);
    if (role === undefined) throw new AuthError('AUTH_ROLE_NOT_FOUND', 'role name not found');
    return role;
  }

  #putUser(user: User): void {
    this.#users.set(nameOf(user), user);
    this.#rows.putUser(user);
  }

  #putRole(role: Role): void {
    this.#roles.set(nameOf(role), role);
    this.#rows.putRole(role);
  }

  /** Increments the auth revision, which makes all identities and cached permissions stale. */
  #bumpRevision(): void {
    this.#access.clear();
    this.#revision += 1;
    this.#rows.putRevision(this.#revision);
  }

  checkInvariants(): void {
    for (const [name, user] of this.#users) {
      assert(nameOf(user) === name, 'auth: a user must be stored under its own name');
      assert(
        user.roles.join('\0') === inByteOrder(user.roles).join('\0'),
        "auth: a user's roles must be sorted",
      );
      assert(
        new Set(user.roles).size === user.roles.length,
        'auth: a user must not have the same role twice',
      );
      const unknown = user.roles.filter((role) => role !== ROOT && !this.#roles.has(role));
      assert(unknown.length === 0, 'auth: each role of a user must exist');
    }
    for (const [name, role] of this.#roles) {
      assert(nameOf(role) === name, 'auth: a role must be stored under its own name');
      assert(isInKeyOrder(role.keyPermission), "auth: a role's permissions must be sorted by key");
    }
    assert(this.#revision > 0, 'auth: the auth revision must be positive');
    assert(
      !this.#isEnabled || this.hasRole(ROOT, ROOT),
      'auth: while auth is enabled, user root must have role root',
    );
  }
}

const EVERYTHING = Permission.create({
  permType: PermissionType.READWRITE,
  rangeEnd: Uint8Array.of(0),
});

function nameOf({ name }: User | Role): string {
  return losslessText(name);
}

function isRoot(user: User): boolean {
  return user.roles.includes(ROOT);
}

function hasNoPassword({ options }: User): boolean {
  return options?.noPassword ?? false;
}

function withoutRole(user: User, role: string): User {
  return { ...user, roles: user.roles.filter((held) => held !== role) };
}

/** Decodes the password hash that the proposing member computed. */
function passwordOf({ hashedPassword }: { readonly hashedPassword: string }): Uint8Array {
  const hash = fromBase64(hashedPassword);
  if (hash === undefined) {
    throw new AuthError('AUTH_NO_PASSWORD_USER', 'the hash of the password is not base64');
  }
  return hash;
}

/** Orders names as etcd does, by their UTF-8 bytes; JavaScript's order differs beyond U+FFFF. */
function inByteOrder(names: readonly string[]): string[] {
  if (!names.some((name) => /[\ud800-\udfff]/.test(name))) return names.toSorted();
  return names
    .map((name) => ({ name, bytes: losslessBytes(name) }))
    .sort((a, b) => compareBytes(a.bytes, b.bytes))
    .map(({ name }) => name);
}

function permissionDenied(): AuthError {
  return new AuthError('AUTH_PERMISSION_DENIED', 'permission denied');
}

function invalidManagement(): AuthError {
  return new AuthError('AUTH_INVALID_MANAGEMENT', 'invalid auth management');
}
