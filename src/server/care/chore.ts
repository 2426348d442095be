/** One way in which a member looks after itself, and what all of them work with. */
import { CodedError } from '../../base/coded-error.ts';
import type { MemberId } from '../../base/ids.ts';
import type { Logger } from '../../base/ports/logger.ts';
import type { Scheduler } from '../../base/ports/scheduler.ts';
import { AlarmAction, AlarmRequest, type AlarmType } from '../../pb/index.ts';
import type { RequestKind, RequestOf } from '../apply/requests.ts';
import { type ClusterMember, hexId } from '../cluster/member.ts';
import type { PeerActivity } from '../cluster/peer-activity.ts';
import type { Member } from '../member/member.ts';
import type { ReconfigurationDone } from '../member/peers/reconfiguration.ts';

export class CareError extends CodedError<
  'CARE_REFUSED' | 'BACKUP_STORE' | 'BACKUP_DAMAGED' | 'BACKUP_MISSING'
> {
  override readonly name = 'CareError';

  constructor(code: CareError['code'], message: string, cause?: unknown) {
    super(code, message, { cause });
  }
}

export interface Chore {
  /** Stands behind "failed to" in the log. */
  readonly purpose: string;
  /** Time from the end of a look to the next one. */
  readonly pauseMs: number;
  /** When it rejects, the reason is logged, and the next look comes as usual. */
  look(): Promise<void> | void;
}

/** Questions between members; each has a short text, and gets one. */
export type CareQuestion = 'sync-ms' | 'archived' | 'send-state' | 'rejoin' | 'report';

export type Ask = (member: ClusterMember, question: CareQuestion, text: string) => Promise<string>;

export interface ChorePorts {
  readonly member: Member;
  readonly peers: PeerActivity;
  readonly ask: Ask;
  readonly scheduler: Scheduler;
  readonly logger: Logger;
}

export function nameOf({ name, id }: ClusterMember): string {
  return name || hexId(id);
}

export function otherVoters({ cluster }: Member): ClusterMember[] {
  return cluster.members.filter(({ id, isLearner }) => id !== cluster.localId && !isLearner);
}

export function proposed<K extends RequestKind>(
  member: Member,
  kind: K,
  request: RequestOf[K],
): Promise<void> {
  return new Promise((resolve, reject) =>
    member.propose(kind, request, ({ error }) => (error === undefined ? resolve() : reject(error))),
  );
}

export function disarmed(member: Member, memberID: MemberId, alarm: AlarmType): Promise<void> {
  return proposed(
    member,
    'alarm',
    AlarmRequest.create({ action: AlarmAction.DEACTIVATE, memberID, alarm }),
  );
}

export function pause(scheduler: Scheduler, ms: number): Promise<void> {
  return new Promise((resolve) => scheduler.after(ms, resolve));
}

export function caughtUp(member: Member): Promise<void> {
  return new Promise((run, fail) => member.linearizable({ run, fail }));
}

export function handedOver(member: Pick<Member, 'moveLeader'>, to: MemberId): Promise<void> {
  return new Promise((resolve, reject) =>
    member.moveLeader(to, (error) => (error === undefined ? resolve() : reject(error))),
  );
}

export function reconfigured(begin: (done: ReconfigurationDone) => void): Promise<void> {
  return new Promise((resolve, reject) =>
    begin(({ error }) => (error === undefined ? resolve() : reject(error))),
  );
}
