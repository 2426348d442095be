/** The dependencies of tasks that work with other members: backups and self-healing. */
import type { Logger } from '../../../base/ports/logger.ts';
import type { Scheduler } from '../../../base/ports/scheduler.ts';
import type { ClusterMember } from '../../cluster/member.ts';
import type { PeerActivity } from '../../cluster/peer-activity.ts';
import type { Member } from '../member.ts';

/** Peer requests that only etcd-ts serves. The names are on the wire, and must not change. */
export type ExtensionRpc =
  | 'sync-ms'
  | 'wait-ms'
  | 'archived'
  | 'send-state'
  | 'join'
  | 'rejoin'
  | 'report';

/** Sends a short text to a peer, and resolves to the text of its response. */
export type CallPeer = (member: ClusterMember, rpc: ExtensionRpc, text: string) => Promise<string>;

export interface TaskPorts {
  readonly member: Member;
  readonly peers: PeerActivity;
  readonly callPeer: CallPeer;
  readonly scheduler: Scheduler;
  readonly logger: Logger;
}
