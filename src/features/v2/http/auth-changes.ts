/** Validates grants and revocations, and computes the updated user or role. */
import { AuthFault } from '../auth-fault.ts';
import type { Role, User } from '../auth-records.ts';
import type { RoleRequest, UserRequest } from './auth-body.ts';

/** `password` is the hash of the new password, if it changes. Throws AuthFault. */
export function changedUser(
  previous: User,
  { grant, revoke }: UserRequest,
  password: string | undefined,
): User {
  const { user } = previous;
  const roles = new Set(previous.roles ?? []);
  for (const name of grant) {
    if (roles.has(name)) {
      throw new AuthFault(409, `auth: Granting duplicate role ${name} for user ${user}`);
    }
    roles.add(name);
  }
  for (const name of revoke) {
    if (!roles.delete(name)) {
      throw new AuthFault(409, `auth: Revoking ungranted role ${name} for user ${user}`);
    }
  }
  if (password === undefined && grant.length === 0 && revoke.length === 0) {
    const text = 'auth: User not updated. Use grant/revoke/password to update the user.';
    throw new AuthFault(400, text);
  }
  return { user, password: password ?? previous.password, roles: [...roles].sort() };
}

/** Throws AuthFault. */
export function changedRole(previous: Role, { grant, revoke }: RoleRequest): Role {
  const { kv } = previous.permissions;
  const change = (kind: 'read' | 'write'): string[] => {
    const patterns = new Set(kv[kind] ?? []);
    for (const pattern of grant?.[kind] ?? []) {
      if (patterns.has(pattern)) {
        throw new AuthFault(409, `auth: Granting duplicate ${kind} permission ${pattern}`);
      }
      patterns.add(pattern);
    }
    for (const pattern of revoke?.[kind] ?? []) patterns.delete(pattern);
    return [...patterns].sort();
  };
  const changed = { read: change('read'), write: change('write') };
  if (isSame(kv.read, changed.read) && isSame(kv.write, changed.write)) {
    const text = 'auth: Role not updated. Use grant/revoke to update the role.';
    throw new AuthFault(400, text);
  }
  return { role: previous.role, permissions: { kv: changed } };
}

function isSame(previous: readonly string[] | null, changed: readonly string[]): boolean {
  return (
    (previous ?? []).length === changed.length && (previous ?? []).every((p) => changed.includes(p))
  );
}
