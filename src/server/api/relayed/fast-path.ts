/** What the fast paths of a connection thread, for Range and for Put, have in common. */
import type { Clock } from '../../../base/ports/clock.ts';
import type { Scheduler } from '../../../base/ports/scheduler.ts';
import type { CallForwarder } from '../../../grpc/index.ts';
import type { MemberStatus, SharedMember } from '../../member/state/shared-state.ts';
import type { RangeMeters } from '../../meters/apply-meters.ts';
import type { ClientRequests } from '../client-requests.ts';

export interface ThreadPorts {
  readonly member: SharedMember;
  readonly main: CallForwarder;
  readonly clock: Clock;
  readonly scheduler: Pick<Scheduler, 'defer'>;
  readonly requests: ClientRequests;
  readonly ranges: RangeMeters;
}

/**
 * Whether the shared rows and term are current. They are not on a stopped member, and during an
 * election the term grows without being published.
 */
export function isFastPathOpen(status: MemberStatus): boolean {
  return status.hasLeader && !status.isStopped;
}
