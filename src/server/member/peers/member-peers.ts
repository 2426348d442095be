/** A member's peer connections, requests to the leader, and leadership transfers. */
import type { MemberId } from '../../../base/ids.ts';
import type { Clock } from '../../../base/ports/clock.ts';
import type { PeerTransport, SnapshotExchange } from '../../../base/ports/peer-transport.ts';
import type { Scheduler } from '../../../base/ports/scheduler.ts';
import { type Message, MessageType } from '../../../pb/index.ts';
import { NO_MEMBER } from '../../../raft/index.ts';
import type { Cluster } from '../../cluster/cluster.ts';
import type { ClusterMember } from '../../cluster/member.ts';
import { ServerError } from '../../cluster/server-error.ts';
import type { PeerCallbacks } from '../member-options.ts';
import { guarded } from '../node/guarded.ts';
import type { MemberNode } from '../node/member-node.ts';
import type { WaitingRead } from '../node/reads.ts';
import { timeoutError } from '../node/timeout-error.ts';
import type { StallDetector } from '../stall/stall-detector.ts';
import { LeaderRequestHandler, type LeaderRequests } from './leader-requests.ts';
import { LeaderTransfers, type TransferDone } from './leader-transfer.ts';
import { LeaderWait } from './leader-wait.ts';
import type { Leadership } from './leadership.ts';
import { PeerLinks } from './peer-links.ts';
import type { PromoteAtLeader, ReconfigurationDone } from './reconfiguration.ts';
import type { Removal } from './removal.ts';
import { chooseSuccessor } from './successor.ts';

/** The member, as {@link MemberPeers} needs it. */
export interface PeersOwner {
  readonly raft: MemberNode;
  readonly cluster: Cluster;
  readonly clock: Clock;
  readonly leadership: Leadership;
  /** Runs `read` once all currently committed entries are applied. */
  whenApplied(read: WaitingRead): void;
}

export interface MemberPeersPorts {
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
  readonly #owner: PeersOwner;
  readonly #ports: MemberPeersPorts;
  readonly #links: PeerLinks;
  readonly #transfers: LeaderTransfers;
  #isStopped = false;

  constructor(
    options: { readonly requestTimeoutMs: number; readonly electionTimeoutMs: number },
    owner: PeersOwner,
    ports: MemberPeersPorts,
  ) {
    const { raft, clock, leadership } = owner;
    this.#electionTimeoutMs = options.electionTimeoutMs;
    this.#owner = owner;
    this.#ports = ports;
    const whenApplied = (read: WaitingRead): void => owner.whenApplied(read);
    const member = owner;
    this.atLeader = new LeaderRequestHandler(options, {
      ...ports,
      member,
      raft,
      clock,
      leadership,
      whenApplied,
    });
    this.promoteAtLeader =
      ports.requests === undefined
        ? undefined
        : (id, token, done) => this.#promote(id, token, done);
    this.leaderWait = new LeaderWait({ raft, clock, scheduler: ports.scheduler });
    this.#links = new PeerLinks(owner, ports.transport);
    this.#transfers = new LeaderTransfers(options, { raft, clock });
  }

  /** Connects to all members, and to `others`, whose conf changes may not be applied yet. */
  connect(others: readonly ClusterMember[]): void {
    this.#links.begin(others);
  }

  /** Must be called after a membership change, to update the peer connections. */
  changed(): void {
    this.#links.sync();
  }

  /** Transfers leadership to the voter `to`. Only on the leader; `done` is called once. */
  moveLeader(to: MemberId, done: TransferDone): void {
    if (this.#isStopped) done(new ServerError('SERVER_STOPPED', 'server stopped'));
    else this.#transfers.begin(to, done);
  }

  /**
   * Transfers leadership to another voter, if this member leads. Resolves when that voter leads, at
   * the latest after an election timeout, when raft aborts the transfer.
   */
  async handOver(): Promise<void> {
    const to = chooseSuccessor(this.#owner, this.#ports.transport)?.id;
    if (to === undefined || !this.#owner.raft.isLeader) return;
    await new Promise<void>((resolve) => {
      const timer = this.#ports.scheduler.after(this.#electionTimeoutMs, resolve);
      this.moveLeader(to, () => {
        timer.cancel();
        resolve();
      });
    });
  }

  /** The error for a request that began at `startMs` and has timed out. */
  timeoutError(startMs: number): ServerError {
    const { raft, cluster } = this.#owner;
    const { leader, leaderSinceMs } = raft;
    const { transport: peers } = this.#ports;
    const electionTimeoutMs = this.#electionTimeoutMs;
    return timeoutError(startMs, { leader, leaderSinceMs, electionTimeoutMs, cluster, peers });
  }

  /** Must be called when the leader changes; `leader` is 0 if there is none. */
  leaderIs(leader: MemberId): void {
    this.#transfers.leaderIs(leader);
    this.atLeader.leaderIs(leader);
    if (leader !== NO_MEMBER) this.leaderWait.leaderElected();
  }

  /** Fails the leadership transfers that have timed out. */
  expire(): void {
    this.#transfers.expire();
  }

  stop(): void {
    this.#isStopped = true;
    this.atLeader.stop();
    this.leaderWait.release();
    this.#transfers.stop();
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
  member: {
    readonly raft: MemberNode;
    readonly cluster: Cluster;
    readonly removal: Removal;
    readonly stalls: Pick<StallDetector, 'stall'>;
    fatal(error: unknown): void;
  },
  snapshots: SnapshotExchange<Message>,
): PeerCallbacks {
  const guard = (event: () => void): void => guarded(event, (error) => member.fatal(error));
  // A follower with a working WAL and a hung backend would keep all further entries in memory.
  const acceptable = (messages: readonly Message[]): readonly Message[] =>
    member.stalls.stall?.stage === 'apply' && member.raft.status.isLogFull
      ? messages.filter(({ type }) => type !== MessageType.MsgApp)
      : messages;
  return {
    isRemoved: (id) => member.cluster.isRemoved(id),
    snapshots,
    events: {
      received: (messages) => guard(() => member.raft.received(acceptable(messages))),
      unreachable: (id) => guard(() => member.raft.unreachable(id)),
      gone: (id) => guard(() => member.raft.peerGone(id)),
      snapshotSent: (id, isSaved) => guard(() => member.raft.snapshotSent(id, isSaved)),
      removed: () => guard(() => member.removal.reportedByPeer()),
      becameActive: () => undefined,
    },
  };
}
