/** Users and roles as a text: the same for stores, and for the model, that hold the same. */
import type { AuthStore } from '../../../../src/auth/index.ts';
import { latin1 } from '../../../../src/base/bytes.ts';
import type { Range } from './auth-model.ts';

interface AuthFacts {
  readonly isEnabled: boolean;
  readonly revision: number;
  /** With their roles. */
  readonly users: readonly (readonly [user: string, roles: readonly string[]])[];
  /** With their permissions: those for one key in the order in which they came. */
  readonly roles: readonly (readonly [role: string, permissions: readonly Permitted[]])[];
}

type Permitted = Range & { readonly permType: number };

export function authTextOf(auth: AuthStore): string {
  const { isEnabled, revision } = auth;
  return authText({
    isEnabled,
    revision,
    users: auth.users().map((user) => [user, auth.rolesOf(user)]),
    roles: auth.roles().map((role) => [
      role,
      auth.permissionsOf(role).map(({ key, rangeEnd, permType }) => ({
        key: latin1(key),
        rangeEnd: latin1(rangeEnd),
        permType,
      })),
    ]),
  });
}

export function authText({ isEnabled, revision, users, roles }: AuthFacts): string {
  const shownUsers = users.map(([user, held]) => `${user} ${[...held].sort().join('+')}`).sort();
  // Whatever it was granted, role root may do everything.
  const shownRoles = roles.map(([role, list]) =>
    role === 'root' ? role : `${role} ${shown(list)}`,
  );
  return JSON.stringify([isEnabled, revision, shownUsers, shownRoles.sort()]);
}

function shown(permissions: readonly Permitted[]): string {
  return [...permissions]
    .sort((a, b) => (a.key < b.key ? -1 : Number(a.key > b.key)))
    .map(({ key, rangeEnd, permType }) => `${permType}:${key}-${rangeEnd}`)
    .join(' ');
}
