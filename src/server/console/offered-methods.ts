/** The methods that a console port offers. Whatever is not listed here is not served there. */
import { ConsoleService } from '../../pb/generated/console.ts';
import { type ApiMethod, ROUTES } from '../http/json/api-paths.ts';

/** These change nothing: all that `--console-access=read-only` lets through. */
export const READING: ReadonlySet<string> = new Set([
  'Session',
  'Authenticate',
  'Range',
  'Watch',
  'Children',
  'Page',
  'History',
  'Search',
  'RevisionAt',
  'Origin',
  'Sizes',
  'Members',
  'Series',
  'Ticket',
  'Snapshot',
  'LeaseLeases',
  'LeaseTimeToLive',
  'UserList',
  'UserGet',
  'RoleList',
  'RoleGet',
]);

const CHANGING: ReadonlySet<string> = new Set([
  'Txn',
  'Compact',
  'Alarm',
  'LeaseGrant',
  'LeaseRevoke',
  'LeaseKeepAlive',
  'MemberRemove',
  'MemberPromote',
  'DefragmentMember',
  'MakeLeader',
  'AuthEnable',
  'AuthDisable',
  'UserAdd',
  'UserDelete',
  'UserChangePassword',
  'UserGrantRole',
  'UserRevokeRole',
  'RoleAdd',
  'RoleDelete',
  'RoleGrantPermission',
  'RoleRevokePermission',
]);

const own = Object.values<ApiMethod>(ConsoleService.methods).map(
  (method) => [`/v3/console/${method.name.toLowerCase()}`, method] as const,
);

export const CONSOLE_ROUTES: ReadonlyMap<string, ApiMethod> = new Map(
  [...ROUTES, ...own].filter(([, { name }]) => READING.has(name) || CHANGING.has(name)),
);
