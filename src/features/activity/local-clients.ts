/** Lists the clients of this member: the connections of all threads, with their watchers and leases. */

import { hostOf } from '../../base/host-of.ts';
import { runInTurns, type Steps } from '../../base/steps.ts';
import type { LeaseRenewers, Renewer } from '../../member/api/lease-renewers.ts';
import type { OpenCalls } from '../../member/api/open-calls.ts';
import type { MemberView } from '../../member/runtime/member-view.ts';
import { ClientRow, type ListClientsRequest, type ListClientsResponse } from '../../pb/index.ts';
import { arranged, forEachInSteps, merged, STEP_ITEMS } from './client-rows.ts';
import { NamedDetails } from './named-details.ts';

const KEY_BYTES_MAX = 128;

export interface LocalClientsPorts {
  readonly name: string;
  readonly member: Pick<MemberView, 'clock' | 'store'>;
  readonly calls: Pick<OpenCalls, 'watches'>;
  readonly renewers: Pick<LeaseRenewers, 'all'>;
  /** A connection has two rows if one thread has its socket, and another serves its HTTP requests. */
  readonly connections: () => Promise<ClientRow[]>;
}

export async function localClients(
  request: ListClientsRequest,
  ports: LocalClientsPorts,
): Promise<ListClientsResponse> {
  const steps = listing(await ports.connections(), request, ports);
  return runInTurns(steps, () => ports.member.store.yieldTurn());
}

function* listing(
  connections: readonly ClientRow[],
  request: ListClientsRequest,
  ports: LocalClientsPorts,
): Steps<ListClientsResponse> {
  const details = new NamedDetails(request);
  const rows = yield* merged(
    connections,
    ({ id, address, user, certificate, agent, protocol }) =>
      id || JSON.stringify([address, user, certificate, agent, protocol]),
    details,
  );
  const open = new Map(rows.map((row) => [row.id, row]));
  yield* addWatchers(open, details, ports);
  const renewing = yield* addLeases(rows, request, ports);
  const wanted = (request.lease === 0n ? rows : renewing).filter(({ id }) =>
    [id, ''].includes(request.id),
  );
  for (const row of wanted) row.member = ports.name;
  return { ...(yield* arranged(wanted, request)), notAsked: [] };
}

function* addWatchers(
  open: ReadonlyMap<string, ClientRow>,
  details: NamedDetails,
  { calls, member }: LocalClientsPorts,
): Steps {
  let sinceYield = 0;
  for (const [{ connection }, watch] of calls.watches) {
    const row = connection === undefined ? undefined : open.get(connection);
    if (row === undefined) continue;
    row.watchers += watch.watchers;
    const all = watch.list(details.isSearch ? Infinity : details.max, member.store.currentRevision);
    row.lag = Math.max(row.lag, all[0]?.lag ?? 0);
    for (let at = 0; at < all.length; at += STEP_ITEMS) {
      const batch = all.slice(at, at + STEP_ITEMS);
      const listed = batch
        .filter((one, offset) => at + offset < details.max || details.findsWatcher(one))
        .map(({ key, rangeEnd, lag }) => ({
          key: key.slice(0, KEY_BYTES_MAX),
          rangeEnd: rangeEnd.slice(0, KEY_BYTES_MAX),
          lag,
        }));
      row.firstWatchers = details.watchers([...row.firstWatchers, ...listed]);
      sinceYield += batch.length;
      if (sinceYield < STEP_ITEMS) continue;
      sinceYield = 0;
      yield;
    }
  }
}

/** Returns the rows that have renewed a lease. A client that has long been gone gets a new one. */
function* addLeases(
  rows: ClientRow[],
  request: ListClientsRequest,
  { renewers, member }: LocalClientsPorts,
): Steps<ClientRow[]> {
  const clientOf = (address: string, user = ''): string => JSON.stringify([hostOf(address), user]);
  // Of the closed connections of a host and user, only those that mostly renew can have done so.
  const candidates = rows.filter(({ id, method }) => id !== '' || method === 'LeaseKeepAlive');
  const byName = new Map(candidates.map((row) => [row.id || clientOf(row.address, row.user), row]));
  const rowOf = ({ connection = '', peer, user = '' }: Renewer): ClientRow => {
    const known = byName.get(connection) ?? byName.get(clientOf(peer, user));
    if (known !== undefined) return known;
    const row = ClientRow.create({ address: hostOf(peer), user });
    byName.set(clientOf(peer, user), row);
    rows.push(row);
    return row;
  };
  const details = new NamedDetails(request);
  const nowMs = member.clock.monotonicMs();
  yield* forEachInSteps(renewers.all, ([id, renewer]) => {
    if (request.lease !== 0n && id !== request.lease) return;
    const agoMs = Math.max(0, Math.round(nowMs - renewer.renewedMs));
    // The lease has outlived that renewal, so its client has moved to another member.
    const isOutdated = agoMs > 1000 * renewer.ttlS;
    if (isOutdated && request.lease === 0n) return;
    const row = rowOf(renewer);
    row.renewedMs = row.leases++ === 0 ? agoMs : Math.min(row.renewedMs, agoMs);
    if (details.findsLease(id)) row.firstLeases = details.leases([...row.firstLeases, id]);
    else if (row.firstLeases.length < details.max) row.firstLeases.push(id);
  });
  return rows.filter(({ leases }) => leases > 0);
}
