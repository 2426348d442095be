/** The stored form of v2 users and roles. */
import { fromLatin1, latin1 } from '../../base/bytes.ts';
import { utf8Bytes, utf8Text } from '../../base/utf8.ts';
import { AUTH_DIRECTORY, AUTH_ENABLED_PATH, parentOf, type V2Node } from '../../v2/index.ts';

export const USERS: string = `${AUTH_DIRECTORY}/users`;
export const ROLES: string = `${AUTH_DIRECTORY}/roles`;

export const ROOT_NAME = 'root';
/** The role of unauthenticated clients. */
export const GUEST_NAME = 'guest';

/** Key patterns. A trailing `*` matches a prefix. A list is null if it was never set. */
export interface Permissions {
  readonly read: readonly string[] | null;
  readonly write: readonly string[] | null;
}

export interface Role {
  readonly role: string;
  readonly permissions: { readonly kv: Permissions };
}

export interface User {
  readonly user: string;
  /** The bcrypt hash of the password. */
  readonly password: string;
  readonly roles: readonly string[] | null;
}

const ALL_KEYS = ['/*'];

/** A role that may read and write everything. */
export function fullRole(role: string): Role {
  return { role, permissions: { kv: { read: ALL_KEYS, write: ALL_KEYS } } };
}

/** Serializes a user or role as a node value. */
export function recordText(record: User | Role): string {
  return latin1(utf8Bytes(JSON.stringify(record)));
}

/** For a value that has passed {@link checkAuthNode}. Returns undefined unless it is JSON. */
export function parseRecord<T extends User | Role>(value: string): T | undefined {
  try {
    return JSON.parse(utf8Text(fromLatin1(value)) ?? '') as T;
  } catch (error) {
    if (error instanceof SyntaxError) return undefined;
    throw error;
  }
}

/** Returns why a node that decides access cannot be trusted, or undefined if it can. */
export function checkAuthNode(path: string, { value }: V2Node): string | undefined {
  if (!path.startsWith(AUTH_DIRECTORY)) return undefined;
  if (path === AUTH_ENABLED_PATH)
    return value === 'true' || value === 'false' ? undefined : 'it says neither true nor false';
  if (parentOf(path) === USERS) {
    const user = parseRecord<User>(value);
    const isUser = typeof user?.password === 'string' && isList(user.roles);
    return isUser ? undefined : 'its value is not a v2 user';
  }
  if (parentOf(path) !== ROLES) return undefined;
  const kv = parseRecord<Role>(value)?.permissions?.kv;
  return kv && isList(kv.read) && isList(kv.write) ? undefined : 'its value is not a v2 role';
}

function isList(list: unknown): boolean {
  const texts = list ?? [];
  return Array.isArray(texts) && texts.every((text) => typeof text === 'string');
}

/** Whether any pattern matches `key` and, if `isRecursive`, everything under it. */
export function permits(
  patterns: readonly string[] | null,
  key: string,
  isRecursive: boolean,
): boolean {
  return (patterns ?? []).some((pattern) => {
    if (pattern.endsWith('*')) return key.startsWith(pattern.slice(0, -1));
    return !isRecursive && key === pattern;
  });
}
