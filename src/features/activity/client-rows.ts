/** Sorts and groups the rows of a listing of clients. Each member does it, and then the one that was asked. */

import { hostOf } from '../../base/host-of.ts';
import { RpcError } from '../../grpc/index.ts';
import type { ClientRow, ListClientsRequest, ListClientsResponse } from '../../pb/index.ts';

const LIMIT_DEFAULT = 100;
const LIMIT_MAX = 20_000;
/** The watchers and leases that a row names; more if the request is for one connection. */
export const detailsMax = ({ id }: ListClientsRequest): number => (id === '' ? 3 : 1000);

const TEXTS = ['member', 'address', 'user', 'certificate', 'agent', 'protocol', 'method'] as const;
const RATES = ['callsPerMinute', 'errorsPerMinute', 'bytesPerMinute'] as const;
const NUMBERS: Readonly<Record<string, (row: ClientRow) => number>> = {
  age: (row) => row.ageMs,
  connections: (row) => row.openConnections + row.closedConnections,
  calls: (row) => row.callsPerMinute,
  errors: (row) => row.errorsPerMinute,
  bytes: (row) => row.bytesPerMinute,
  watchers: (row) => row.watchers,
  lag: (row) => row.lag,
  leases: (row) => row.leases,
};
const GROUPS: ReadonlyMap<string, (row: ClientRow) => Partial<ClientRow>> = new Map([
  [
    'user',
    ({ user, certificate }: ClientRow): Partial<ClientRow> => ({ user: user || certificate }),
  ],
  ['host', ({ address }: ClientRow): Partial<ClientRow> => ({ address: hostOf(address) })],
]);

/** What each member is asked for. A group that is small at every member can be the largest in total. */
export function requestForMembers(request: ListClientsRequest): ListClientsRequest {
  return request.group === '' ? request : { ...request, limit: LIMIT_MAX };
}

/** Throws InvalidArgument. */
export function checkListing({ sort, group }: ListClientsRequest): void {
  const columns = [...TEXTS, ...Object.keys(NUMBERS)];
  if (sort !== '' && !columns.includes(sort))
    throw new RpcError(
      'InvalidArgument',
      `unknown column to sort by; expected ${columns.join(', ')}`,
    );
  if (group !== '' && !GROUPS.has(group))
    throw new RpcError('InvalidArgument', 'unknown way to group; expected user or host');
}

/** Texts are sorted in ascending order, and numbers in descending order. */
export function arranged(
  rows: readonly ClientRow[],
  request: ListClientsRequest,
): Pick<ListClientsResponse, 'rows' | 'more'> {
  const labelOf = GROUPS.get(request.group);
  const all =
    labelOf === undefined
      ? rows
      : merged(
          rows.map((row) => ({ ...row, ...labelOf(row), id: '' })),
          (row) => JSON.stringify(labelOf(row)),
        );
  const text = TEXTS.find((name) => name === request.sort);
  const number = NUMBERS[request.sort] ?? (() => 0);
  const order = (a: ClientRow, b: ClientRow): number =>
    (text === undefined
      ? number(b) - number(a)
      : Number(a[text] > b[text]) - Number(a[text] < b[text])) ||
    b.callsPerMinute - a.callsPerMinute ||
    b.bytesPerMinute - a.bytesPerMinute;
  const limit = Math.min(request.limit || LIMIT_DEFAULT, LIMIT_MAX);
  return { rows: all.toSorted(order).slice(0, limit), more: all.length > limit };
}

/** Sums up the rows that have the same name. */
export function merged(
  rows: readonly ClientRow[],
  nameOf: (row: ClientRow) => string,
): ClientRow[] {
  const groups = new Map<string, ClientRow[]>();
  for (const row of rows) {
    const name = nameOf(row);
    if (groups.get(name)?.push(row) === undefined) groups.set(name, [row]);
  }
  return [...groups.values()].map((group) => {
    const sum = group.reduce(sumOf);
    // A peer's rates may be at the limits of a counter already.
    for (const name of RATES)
      sum[name] = Math.min(Math.max(0, Math.ceil(sum[name])), Number.MAX_SAFE_INTEGER);
    return { ...sum, method: topMethod(group) };
  });
}

/** Counts all calls of a row for its most called method. */
function topMethod(rows: readonly ClientRow[]): string {
  const calls = new Map<string, number>();
  for (const { method, callsPerMinute } of rows)
    if (method !== '') calls.set(method, (calls.get(method) ?? 0) + callsPerMinute);
  return [...calls].sort((a, b) => b[1] - a[1])[0]?.[0] ?? '';
}

function sumOf(a: ClientRow, b: ClientRow): ClientRow {
  const isOneConnection = a.id !== '' && a.id === b.id;
  const common = (name: (typeof TEXTS)[number]): string =>
    a[name] === b[name] || isOneConnection ? a[name] || b[name] : '';
  const periodMs = Math.max(a.periodMs, b.periodMs, 1);
  const rate = (name: (typeof RATES)[number]): number =>
    (a[name] * a.periodMs + b[name] * b.periodMs) / periodMs;
  return {
    id: a.id,
    periodMs,
    member: common('member'),
    address:
      common('address') || (hostOf(a.address) === hostOf(b.address) ? hostOf(a.address) : ''),
    user: common('user'),
    certificate: common('certificate'),
    agent: common('agent'),
    protocol: common('protocol'),
    method: '',
    ageMs: Math.max(a.ageMs, b.ageMs),
    openConnections: isOneConnection ? 1 : a.openConnections + b.openConnections,
    closedConnections: a.closedConnections + b.closedConnections,
    callsPerMinute: rate('callsPerMinute'),
    errorsPerMinute: rate('errorsPerMinute'),
    bytesPerMinute: rate('bytesPerMinute'),
    watchers: a.watchers + b.watchers,
    lag: Math.max(a.lag, b.lag),
    firstWatchers: [...a.firstWatchers, ...b.firstWatchers]
      .sort((x, y) => y.lag - x.lag)
      .slice(0, 3),
    leases: a.leases + b.leases,
    firstLeases: [...a.firstLeases, ...b.firstLeases].slice(0, 3),
    renewedMs: Math.min(
      ...[a, b].filter(({ leases }) => leases > 0).map(({ renewedMs }) => renewedMs),
      Math.max(a.renewedMs, b.renewedMs),
    ),
  };
}
