/** Promise wrappers of a member's callback API, for background tasks off the hot path. */
import type { MemberId } from '../../../base/ids.ts';
import type { Scheduler } from '../../../base/ports/scheduler.ts';
import { AlarmAction, AlarmRequest, type AlarmType } from '../../../pb/index.ts';
import type { RequestKind, RequestOf } from '../../apply/requests.ts';
import type { Member } from '../member.ts';
import type { ReconfigurationDone } from '../peers/reconfiguration.ts';

export function propose<K extends RequestKind>(
  member: Member,
  kind: K,
  request: RequestOf[K],
): Promise<void> {
  return new Promise((resolve, reject) =>
    member.propose(kind, request, ({ error }) => (error === undefined ? resolve() : reject(error))),
  );
}

export function disarmAlarm(member: Member, memberID: MemberId, alarm: AlarmType): Promise<void> {
  return propose(
    member,
    'alarm',
    AlarmRequest.create({ action: AlarmAction.DEACTIVATE, memberID, alarm }),
  );
}

export function sleep(scheduler: Scheduler, ms: number): Promise<void> {
  return new Promise((resolve) => scheduler.after(ms, resolve));
}

export function awaitReadIndex(member: Member): Promise<void> {
  return new Promise((run, fail) => member.linearizable({ run, fail }));
}

export function transferLeadership(
  member: Pick<Member, 'moveLeader'>,
  to: MemberId,
): Promise<void> {
  return new Promise((resolve, reject) =>
    member.moveLeader(to, (error) => (error === undefined ? resolve() : reject(error))),
  );
}

export function reconfigure(begin: (done: ReconfigurationDone) => void): Promise<void> {
  return new Promise((resolve, reject) =>
    begin(({ error }) => (error === undefined ? resolve() : reject(error))),
  );
}
