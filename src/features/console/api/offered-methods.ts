/** The methods served on a console port: the Console service, and etcd's marked in `METHODS`. */

import type { Method } from '../../../member/api/methods.ts';
import { ConsoleService } from '../../../pb/generated/console.ts';
import { type ApiMethod, ROUTES } from '../../../server/http/json/api-paths.ts';

type OwnMethod = keyof typeof ConsoleService.methods;

const OWN: Readonly<Record<OwnMethod, NonNullable<Method['console']>>> = {
  Session: 'read',
  Children: 'read',
  Page: 'read',
  History: 'read',
  Search: 'read',
  Summary: 'read',
  Leases: 'read',
  Backup: 'read',
  RevisionAt: 'read',
  Members: 'read',
  Series: 'read',
  SlowRequests: 'read',
  Sizes: 'read',
  Usage: 'read',
  Ticket: 'read',
  Download: 'read',
  LoginMeans: 'read',
  DefragmentMember: 'write',
  MakeLeader: 'write',
};

const own = Object.values<ApiMethod>(ConsoleService.methods).map((method) => {
  const route = `/v3/console/${method.name.toLowerCase()}`;
  return [route, { ...method, console: OWN[method.name as OwnMethod] }] as const;
});

export const CONSOLE_ROUTES: typeof ROUTES = new Map<string, ApiMethod & Pick<Method, 'console'>>(
  [...ROUTES, ...own].filter(([, method]) => method.console !== undefined),
);
