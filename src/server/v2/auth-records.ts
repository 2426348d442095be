/** Users and roles of the v2 API, as they are kept in its tree. */
import { fromLatin1, latin1 } from '../../base/bytes.ts';
import { utf8Bytes, utf8Text } from '../../base/utf8.ts';

export const ROOT_NAME = 'root';
/** The role of those who do not say who they are. */
export const GUEST_NAME = 'guest';

/** Patterns of keys. One that ends with `*` stands for all that begins so; null: never set. */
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
  /** Its bcrypt hash, as text. */
  readonly password: string;
  readonly roles: readonly string[] | null;
}

const ALL_KEYS = ['/*'];

/** A role that may read and write everything. */
export function fullRole(role: string): Role {
  return { role, permissions: { kv: { read: ALL_KEYS, write: ALL_KEYS } } };
}

/** The value of a node for a user or role. */
export function recordText(record: User | Role): string {
  return latin1(utf8Bytes(JSON.stringify(record)));
}

/** Undefined for a value that is no object: somebody else has written it. */
export function parseRecord<T extends User | Role>(value: string): T | undefined {
  try {
    const record: unknown = JSON.parse(utf8Text(fromLatin1(value)) ?? '');
    return typeof record === 'object' && record !== null ? (record as T) : undefined;
  } catch (error) {
    if (error instanceof SyntaxError) return undefined;
    throw error;
  }
}

/** Whether a pattern of `permissions` stands for a key; for all below it, too, if `isRecursive`. */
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
