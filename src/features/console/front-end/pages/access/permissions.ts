/** Reads and describes the permissions of roles. */
import { call } from '../../api/calls.ts';
import type { Answered } from '../../api/wire.ts';
import { type ByteRange, below, holds } from '../../bytes/ranges.ts';
import { type Bytes, shown } from '../../bytes/text.ts';
import { t } from '../../texts/texts.ts';

export type Permission = Answered<'RoleGet'>['perm'][number];
const READ_WRITE = 2;

/** The root role can be granted without having been created. */
export async function permissionsOf(role: string, stop?: AbortSignal): Promise<Permission[]> {
  if (role === 'root') return [{ permType: READ_WRITE, ...below('') }];
  return (await call('RoleGet', { role }, stop)).perm;
}

/** A grant replaces the role's permission for the same range. Returns that, if it allows something else. */
export function narrowedBy(
  granted: Permission,
  held: readonly Permission[],
): Permission | undefined {
  if (granted.permType === READ_WRITE) return undefined;
  return held.find(
    ({ key, rangeEnd, permType }) =>
      key === granted.key && rangeEnd === granted.rangeEnd && permType !== granted.permType,
  );
}

export function rangeInWords({ key, rangeEnd }: ByteRange): string {
  if (rangeEnd === '') return t.ranges.one(shown(key));
  if (rangeEnd === '\0') return key <= '\0' ? t.allKeys : t.ranges.from(shown(key));
  return rangeEnd === below(key).rangeEnd
    ? t.ranges.below(shown(key))
    : t.ranges.between(shown(key), shown(rangeEnd));
}

/** Says whether the user has access, and through which role. `wanted` is 0 (read) or 1 (write). */
export async function mayUser(name: string, wanted: number, key: Bytes): Promise<string> {
  for (const role of (await call('UserGet', { name })).roles) {
    const permission = (await permissionsOf(role)).find(
      (one) => [wanted, READ_WRITE].includes(one.permType) && holds(one, key),
    );
    if (permission !== undefined) return t.yesBy(role, rangeInWords(permission));
  }
  return t.noRoleAllows(name);
}
