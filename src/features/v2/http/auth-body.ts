/** Parses and serializes the JSON of v2 users and roles. */

import { isStringArray } from '../../../base/parse-like.ts';
import { goJson } from '../../../member/cluster/member.ts';
import type { Permissions, Role, User } from '../auth-records.ts';
import type { BodyParts } from './long-body.ts';

export interface UserRequest {
  readonly user: string;
  readonly password: string;
  readonly roles: readonly string[];
  readonly grant: readonly string[];
  readonly revoke: readonly string[];
}

export interface RoleRequest {
  readonly role: string;
  readonly permissions: Permissions;
  /** Undefined if absent from the request. */
  readonly grant: Permissions | undefined;
  readonly revoke: Permissions | undefined;
}

/** Returns undefined if `body` is not a valid user request. */
export function parseUser(body: unknown): UserRequest | undefined {
  if (!isObject(body)) return undefined;
  const { user = '', password = '', roles, grant, revoke } = body;
  const lists = [roles, grant, revoke].map((list) => list ?? []);
  if (typeof user !== 'string' || typeof password !== 'string' || !lists.every(isStringArray)) {
    return undefined;
  }
  const [initial = [], granted = [], revoked = []] = lists as string[][];
  return { user, password, roles: initial, grant: granted, revoke: revoked };
}

export function parseRole(body: unknown): RoleRequest | undefined {
  if (!isObject(body)) return undefined;
  const { role = '', permissions, grant, revoke } = body;
  const [initial, granted, revoked] = [permissions, grant, revoke].map(permissionsOf);
  if (typeof role !== 'string' || initial === 'bad' || granted === 'bad' || revoked === 'bad') {
    return undefined;
  }
  return {
    role,
    permissions: initial ?? { read: null, write: null },
    grant: granted,
    revoke: revoked,
  };
}

/** Returns undefined for invalid JSON. */
export function parseJson(text: string): unknown {
  try {
    return JSON.parse(text);
  } catch (error) {
    if (error instanceof SyntaxError) return undefined;
    throw error;
  }
}

export function* rolesJson(roles: readonly Role[]): BodyParts {
  yield '{"roles":';
  yield* listJson(roles, (role) => [goJson(role)]);
  yield '}';
}

export function* usersJson(users: readonly User[], roles: ReadonlyMap<string, Role>): BodyParts {
  yield '{"users":';
  yield* listJson(users, (user) => userJson(user, roles));
  yield '}';
}

/** Serializes a user with its roles expanded, except those that `roles` lacks. */
export function* userJson(user: User, roles: ReadonlyMap<string, Role>): BodyParts {
  const own = [...(user.roles ?? [])].sort().flatMap((name) => roles.get(name) ?? []);
  yield goJson({ user: user.user }).slice(0, -1);
  if (own.length > 0) {
    yield ',"roles":';
    yield* listJson(own, (role) => [goJson(role)]);
  }
  yield '}';
}

/** As in Go, an empty list is null. */
function* listJson<T>(
  items: readonly T[],
  json: (item: T) => Iterable<string | undefined>,
): BodyParts {
  for (const [at, item] of items.entries()) {
    yield at === 0 ? '[' : ',';
    yield* json(item);
  }
  yield items.length === 0 ? 'null' : ']';
}

function permissionsOf(value: unknown): Permissions | undefined | 'bad' {
  if (value === undefined || value === null) return undefined;
  if (!isObject(value)) return 'bad';
  const kv = value['kv'] ?? {};
  if (!isObject(kv)) return 'bad';
  const { read = null, write = null } = kv;
  const areLists = [read, write].every((list) => list === null || isStringArray(list));
  return areLists ? { read: read as string[] | null, write: write as string[] | null } : 'bad';
}

function isObject(value: unknown): value is Record<string, unknown> {
  return typeof value === 'object' && value !== null && !Array.isArray(value);
}
