/** Which keys a user's roles let it read and write. */
import { type Permission, PermissionType, type Role } from '../pb/index.ts';
import type { AuthError } from './errors.ts';
import { type KeyRange, KeyRanges } from './key-ranges.ts';

/**
 * A user's permissions on keys. Each function returns the error that denies the access, or undefined.
 * It is immutable: a change of permissions creates new functions.
 */
export interface KeyAccess {
  readonly refusalToRead: (range: KeyRange) => AuthError | undefined;
  readonly refusalToWrite: (range: KeyRange) => AuthError | undefined;
}

/** The rights of root, and of anyone while auth is off: everything. */
export const FULL_ACCESS: KeyAccess = {
  refusalToRead: () => undefined,
  refusalToWrite: () => undefined,
};

/** The rights of a request that may do nothing, because of `refusal`. */
export function noAccess(refusal: AuthError): KeyAccess {
  return { refusalToRead: () => refusal, refusalToWrite: () => refusal };
}

/**
 * The rights of a user who holds these roles; `refuse` makes the error for what they do not allow.
 */
export function accessOfRoles(roles: readonly Role[], refuse: () => AuthError): KeyAccess {
  const permissions = roles.flatMap((role) => role.keyPermission);
  const readable = readableBy(permissions);
  const writable = writableBy(permissions);
  return {
    refusalToRead: (range) => (readable.covers(range) ? undefined : refuse()),
    refusalToWrite: (range) => (writable.covers(range) ? undefined : refuse()),
  };
}

export function readableBy(permissions: readonly Permission[]): KeyRanges {
  return new KeyRanges(permissions.filter(reads));
}

export function writableBy(permissions: readonly Permission[]): KeyRanges {
  return new KeyRanges(permissions.filter(writes));
}

function reads({ permType }: Permission): boolean {
  return permType === PermissionType.READ || permType === PermissionType.READWRITE;
}

function writes({ permType }: Permission): boolean {
  return permType === PermissionType.WRITE || permType === PermissionType.READWRITE;
}
