/** A member's peer connections, and its requests to the leader. */

import { guarded } from '../../../base/guarded.ts';
import type { MemberId, Term } from '../../../base/ids.ts';
import type { Clock } from '../../../base/ports/clock.ts';
import type { PeerTransport, SnapshotExchange } from '../../../base/ports/peer-transport.ts';
import type { Scheduler } from '../../../base/ports/scheduler.ts';
import { type Message, MessageType } from '../../../pb/index.ts';
import { NO_MEMBER } from '../../../raft/index.ts';
import type { Cluster } from '../../cluster/cluster.ts';
import type { ClusterMember } from '../../cluster/member.ts';
import type { ServerError } from '../../cluster/server-error.ts';
import type { MemberEvents } from '../member-events.ts';
import type { PeerCallbacks } from '../member-options.ts';
import type { MemberNode } from '../node/member-node.ts';
import { timeoutError } from '../node/timeout-error.ts';
import { LeaderRequestHandler, type LeaderRequests } from './leader-requests.ts';
import { LeaderWait } from './leader-wait.ts';
import { PeerLinks } from './peer-links.ts';
import type { PromoteAtLeader, ReconfigurationDone } from './reconfiguration.ts';
import type { Removal } from './removal.ts';
import { isRequested } from './transfer-mark.ts';

export interface MemberPeersPorts {
  readonly node: MemberNode;
  readonly state: { readonly cluster: Cluster };
  readonly events: MemberEvents;
  readonly clock: Clock;
  readonly transport: PeerTransport<Message>;
  readonly scheduler: Scheduler;
  /** Forwards requests to the leader. Undefined only in unit tests. */
  readonly requests: LeaderRequests | undefined;
}

export class MemberPeers {
  readonly atLeader: LeaderRequestHandler;
  readonly leaderWait: LeaderWait;
  /** Forwards a learner promotion to the leader. Undefined without `ports.requests`. */
  readonly promoteAtLeader: PromoteAtLeader | undefined;
  readonly #electionTimeoutMs: number;
  readonly #ports: MemberPeersPorts;
  readonly #links: PeerLinks;

  constructor(
    options: { readonly requestTimeoutMs: number; readonly electionTimeoutMs: number },
    ports: MemberPeersPorts,
  ) {
    this.#electionTimeoutMs = options.electionTimeoutMs;
    this.#ports = ports;
    this.atLeader = new LeaderRequestHandler(options, ports);
    this.promoteAtLeader =
      ports.requests === undefined
        ? undefined
        : (id, token, done) => this.#promote(id, token, done);
    this.leaderWait = new LeaderWait(options, ports);
    this.#links = new PeerLinks(ports.state, ports.transport);
    ports.events.reconfigured.on(() => this.#links.sync());
    ports.events.stateReplaced.on(() => this.#links.sync());
    ports.events.roleChanged.on(({ leader }) => {
      this.atLeader.leaderIs(leader);
      if (leader !== NO_MEMBER) this.leaderWait.leaderElected();
    });
  }

  /** Connects to all members, and to `others`, whose conf changes may not be applied yet. */
  connect(others: readonly ClusterMember[]): void {
    this.#links.begin(others);
  }

  /** The error for a request that began at `startMs` and has timed out. */
  timeoutError(startMs: number): ServerError {
    const { node, state, transport: peers } = this.#ports;
    const { leader, leaderSinceMs } = node;
    const { cluster } = state;
    const electionTimeoutMs = this.#electionTimeoutMs;
    return timeoutError(startMs, { leader, leaderSinceMs, electionTimeoutMs, cluster, peers });
  }

  stop(): void {
    this.atLeader.stop();
    this.leaderWait.release();
  }

  #promote(id: MemberId, token: string | undefined, done: ReconfigurationDone): void {
    const there = (leader: LeaderRequests, urls: readonly string[]) =>
      leader.promote(urls, id, token);
    this.atLeader.ask({ there }, ({ value: members, error }) =>
      done(error === undefined ? { members } : { error }),
    );
  }
}

/** The callbacks from the peer transport to a member. An exception in an event handler is fatal. */
export function peerCallbacks(
  {
    node,
    state,
    removal,
    disk,
    self,
    silence,
    onLeadershipRequested,
    fatal,
  }: {
    readonly node: MemberNode;
    readonly state: { readonly cluster: Cluster };
    readonly removal: Removal;
    readonly disk: { readonly blocksApply: boolean };
    readonly self: { noteReconnected(id: MemberId): void };
    readonly silence: { readonly isSilent: boolean };
    /** The leader of `term` transfers leadership to this member, at an operator's request. */
    readonly onLeadershipRequested: (term: Term) => void;
    readonly fatal: (error: unknown) => void;
  },
  snapshots: SnapshotExchange<Message>,
): PeerCallbacks {
  const guard = (event: () => void): void => guarded(event, fatal);
  // A follower that cannot apply would keep all further entries in memory.
  const acceptable = (messages: readonly Message[]): readonly Message[] =>
    disk.blocksApply && node.status.isLogFull
      ? messages.filter(({ type }) => type !== MessageType.MsgApp)
      : messages;
  const receive = (messages: readonly Message[]): void => {
    if (silence.isSilent) return;
    const request = messages.find(isRequested);
    if (request !== undefined) onLeadershipRequested(request.term);
    node.received(acceptable(messages));
  };
  return {
    isRemoved: (id) => state.cluster.isRemoved(id),
    snapshots,
    events: {
      received: (messages) => guard(() => receive(messages)),
      unreachable: (id) => guard(() => node.unreachable(id)),
      gone: (id) => guard(() => node.peerGone(id)),
      snapshotSent: (id, isSaved) => guard(() => node.snapshotSent(id, isSaved)),
      removed: () => guard(() => removal.reportedByPeer()),
      becameActive: (id) => guard(() => self.noteReconnected(id)),
    },
  };
}
