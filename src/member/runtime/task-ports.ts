/** The dependencies of tasks that work with other members: backups and self-healing. */
import type { Logger } from '../../base/ports/logger.ts';
import type { Scheduler } from '../../base/ports/scheduler.ts';
import type { PeerActivity } from '../cluster/peer-activity.ts';
import type { Member } from './member.ts';
import type { CallPeer } from './peers/call-peer.ts';

export interface TaskPorts {
  readonly member: Member;
  readonly peers: PeerActivity;
  readonly callPeer: CallPeer;
  readonly scheduler: Scheduler;
  readonly logger: Logger;
}
