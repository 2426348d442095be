/** Sorts and groups the rows of a listing of clients. Each member does it, and then the one that was asked. */

import { hostOf } from '../../base/host-of.ts';
import { sortInSlices } from '../../base/sliced-sort.ts';
import type { Steps } from '../../base/steps.ts';
import { RpcError } from '../../grpc/index.ts';
import type { ClientRow, ListClientsRequest, ListClientsResponse } from '../../pb/index.ts';
import { NamedDetails } from './named-details.ts';

const LIMIT_DEFAULT = 100;
const LIMIT_MAX = 20_000;
/** The rows, watch streams or leases that one step handles: a few milliseconds. */
export const STEP_ITEMS = 500;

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

export function* forEachInSteps<T>(items: Iterable<T>, visit: (item: T) => void): Steps {
  let count = 0;
  for (const item of items) {
    visit(item);
    if (++count % STEP_ITEMS === 0) yield;
  }
}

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

/** Texts are sorted in ascending order, and numbers in descending order. Rates are rounded up only after their sums. */
export function* arranged(
  rows: readonly ClientRow[],
  request: ListClientsRequest,
): Steps<Pick<ListClientsResponse, 'rows' | 'more'>> {
  const labelOf = GROUPS.get(request.group);
  const all =
    labelOf === undefined
      ? rows
      : yield* merged(
          rows.values().map((row) => ({ ...row, ...labelOf(row), id: '' })),
          (row) => JSON.stringify(labelOf(row)),
          new NamedDetails(request),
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
  const listed = (yield* sortInSlices(all, { of: (row) => row, compare: order })).slice(0, limit);
  yield* forEachInSteps(listed, roundRates);
  return { rows: listed, more: all.length > limit };
}

function roundRates(row: ClientRow): void {
  // A peer's rates may be at the limits of a counter already.
  for (const name of RATES)
    row[name] = Math.min(Math.max(0, Math.ceil(row[name])), Number.MAX_SAFE_INTEGER);
}

/** Sums up the rows that have the same name. */
export function* merged(
  rows: Iterable<ClientRow>,
  nameOf: (row: ClientRow) => string,
  details: NamedDetails,
): Steps<ClientRow[]> {
  const groups = new Map<string, Group>();
  yield* forEachInSteps(rows, (row) => {
    const name = nameOf(row);
    const group = groups.get(name);
    if (group === undefined) return void groups.set(name, { sum: row, calls: undefined });
    group.calls = addCalls(group.calls ?? addCalls(new Map(), group.sum), row);
    group.sum = sumOf(group.sum, row, details);
  });
  const sums: ClientRow[] = [];
  yield* forEachInSteps(groups.values(), ({ sum, calls }) => {
    if (calls !== undefined) sum.method = [...calls].sort((a, b) => b[1] - a[1])[0]?.[0] ?? '';
    sums.push(sum);
  });
  return sums;
}

interface Group {
  sum: ClientRow;
  /** The calls of each method; undefined while the group has one row. */
  calls: Map<string, number> | undefined;
}

/** Counts all calls of a row for its most called method. */
function addCalls(
  calls: Map<string, number>,
  { method, callsPerMinute }: ClientRow,
): Map<string, number> {
  return method === '' ? calls : calls.set(method, (calls.get(method) ?? 0) + callsPerMinute);
}

function sumOf(a: ClientRow, b: ClientRow, details: NamedDetails): ClientRow {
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
    firstWatchers: details.watchers([...a.firstWatchers, ...b.firstWatchers]),
    leases: a.leases + b.leases,
    firstLeases: details.leases([...a.firstLeases, ...b.firstLeases]),
    renewedMs: Math.min(
      ...[a, b].filter(({ leases }) => leases > 0).map(({ renewedMs }) => renewedMs),
      Math.max(a.renewedMs, b.renewedMs),
    ),
  };
}
