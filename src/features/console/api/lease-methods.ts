/** What the console needs to know about leases beyond etcd's Lease service. */
import type { Identity } from '../../../auth/index.ts';
import type { LeaseId } from '../../../base/ids.ts';
import { sortInSlices } from '../../../base/sliced-sort.ts';
import type { Steps } from '../../../base/steps.ts';
import type { ServiceEntry } from '../../../member/api/decoded-request.ts';
import { SLICE_LEASES } from '../../../member/api/lease.ts';
import { leaseDenial } from '../../../member/apply/key-permissions.ts';
import type { LoggedRequest } from '../../../member/apply/requests.ts';
import type { Member } from '../../../member/runtime/member.ts';
import type { MemberView } from '../../../member/runtime/member-view.ts';
import { ConsoleService } from '../../../pb/generated/console.ts';
import type { LeaseEnd } from './change-notes.ts';
import type { ConsoleMethods } from './console-method.ts';

const PAGE_LEASES = 1000;

/** Unlike LeaseLeases, omits the leases with keys that the caller may not read, instead of failing. */
export function leasesMethod(member: MemberView, { forUsers }: ConsoleMethods): ServiceEntry {
  return forUsers(ConsoleService.methods.Leases, async ({ offset, limit }, { call, identity }) => {
    const ids = (await member.store.readInSlices(readableLeases(identity, member), call)) ?? [];
    // Checked last: after a change of permissions, the remaining leases would seem unreadable.
    const stale = member.auth.staleness(identity);
    if (stale !== undefined) throw stale;
    const end = offset + Math.min(limit || PAGE_LEASES, PAGE_LEASES);
    return { ids: ids.slice(offset, end), total: ids.length };
  });
}

/** In descending order of ID. */
function* readableLeases(identity: Identity, member: MemberView): Steps<LeaseId[]> {
  const readable: LeaseId[] = [];
  for (const [at, id] of (yield* member.lessor.list()).entries()) {
    if (at > 0 && at % SLICE_LEASES === 0) yield;
    if (!member.lessor.exists(id)) continue;
    if (leaseDenial([id], identity, member) === undefined) readable.push(id);
  }
  return yield* sortInSlices(readable, { of: (id) => id, compare: (a, b) => (a < b ? 1 : -1) });
}

/**
 * Classifies a LeaseRevoke entry as it is applied. Only the leader proposes expiries, and only as
 * root or anonymously. So the cause is unknown only for such an entry from another member that leads.
 */
export function leaseEndOf(logged: LoggedRequest, member: Member): LeaseEnd | undefined {
  if (logged.kind !== 'leaseRevoke') return undefined;
  const { cluster, raft, auth, leases } = member;
  if (logged.identity.username !== auth.root.username) return 'revocation';
  const isFrom = (id: bigint): boolean => BigInt.asUintN(16, id) === logged.id >> 48n;
  if (isFrom(cluster.localId))
    return leases.expiring.has(logged.request.ID) ? 'expiry' : 'revocation';
  // An entry from before the last election may be an expiry that the previous leader proposed.
  const isSettled = member.clock.monotonicMs() - raft.leaderKnownSinceMs > 10_000;
  return isSettled && !isFrom(raft.leader) ? 'revocation' : 'unknown';
}
