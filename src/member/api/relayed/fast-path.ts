/**
 * Shared by the two fast paths of a connection thread, `ThreadReads` and `ThreadPuts`. A fast path
 * either handles a call exactly as the main thread would, or forwards it. Only the main thread
 * rejects calls, so errors have the same text and precedence on every thread.
 */
import type { Clock } from '../../../base/ports/clock.ts';
import type { Scheduler } from '../../../base/ports/scheduler.ts';
import type { CallForwarder } from '../../../grpc/index.ts';
import type { RangeMeters } from '../../meters/apply-meters.ts';
import type { MemberStatus, SharedMember } from '../../runtime/state/thread-mirror.ts';
import type { ClientRequests } from '../client-requests.ts';

export interface ThreadPorts {
  /** The member's IDs, and the shared memory in which it publishes its status and rows. */
  readonly member: SharedMember;
  /** The relay to the main thread. */
  readonly main: CallForwarder;
  readonly clock: Clock;
  readonly scheduler: Pick<Scheduler, 'defer'>;
  /** This thread's meters, for calls that bypass the main thread's handlers. */
  readonly requests: ClientRequests;
  readonly ranges: RangeMeters;
}

/**
 * Whether the shared rows and term are current enough to respond with. They are not on a stopped
 * member or during a snapshot swap (both set `isStopped`), nor without a leader: during an election
 * the term can grow without being published.
 */
export function isFastPathOpen(status: MemberStatus): boolean {
  return status.hasLeader && !status.isStopped;
}
