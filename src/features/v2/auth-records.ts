/** The stored form of v2 users and roles. */
import { fromLatin1, latin1 } from '../../base/bytes.ts';
import { utf8Bytes, utf8Text } from '../../base/utf8.ts';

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

/** Returns undefined unless `value` is a JSON object, as every value from `recordText` is. */
export function parseRecord<T extends User | Role>(value: string): T | undefined {
  try {
    const record: unknown = JSON.parse(utf8Text(fromLatin1(value)) ?? '');
    return typeof record === 'object' && record !== null ? (record as T) : undefined;
  } catch (error) {
    if (error instanceof SyntaxError) return undefined;
    throw error;
  }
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
