/** A member's peer connections, requests to the leader, and leadership transfers. */
import type { MemberId } from '../../../base/ids.ts';
import type { Clock } from '../../../base/ports/clock.ts';
import type { PeerTransport, SnapshotExchange } from '../../../base/ports/peer-transport.ts';
import type { Scheduler } from '../../../base/ports/scheduler.ts';
import { type Message, MessageType } from '../../../pb/index.ts';
import { NO_MEMBER } from '../../../raft/index.ts';
import type { Cluster } from '../../cluster/cluster.ts';
import type { ClusterMember } from '../../cluster/member.ts';
import { ServerError, serverStopped } from '../../cluster/server-error.ts';
import type { MemberEvents } from '../member-events.ts';
import type { PeerCallbacks } from '../member-options.ts';
import { guarded } from '../node/guarded.ts';
import type { MemberNode } from '../node/member-node.ts';
import { timeoutError } from '../node/timeout-error.ts';
import { LeaderRequestHandler, type LeaderRequests } from './leader-requests.ts';
import { LeaderTransfers, type TransferDone } from './leader-transfer.ts';
import { LeaderWait } from './leader-wait.ts';
import { PeerLinks } from './peer-links.ts';
import type { PromoteAtLeader, ReconfigurationDone } from './reconfiguration.ts';
import type { Removal } from './removal.ts';
import { chooseSuccessor, type SuccessorCriteria } from './successor.ts';
import { type Initiator, initiatorOf } from './transfer-mark.ts';

export interface MemberPeersPorts {
  readonly raft: MemberNode;
  readonly member: { readonly cluster: Cluster };
  readonly events: MemberEvents;
  readonly clock: Clock;
  readonly transport: PeerTransport<Message>;
  readonly scheduler: Scheduler;
  /** Forwards requests to the leader. Undefined only in unit tests. */
  readonly requests: LeaderRequests | undefined;
}

export class MemberPeers {
  /** The peers that last reported a diverged state. They ignore a leadership transfer. */
  diverged: readonly MemberId[] = [];
  /** Who wanted the latest leadership transfer that this member started. */
  initiator: Initiator = 'member';
  readonly atLeader: LeaderRequestHandler;
  readonly leaderWait: LeaderWait;
  /** Forwards a learner promotion to the leader. Undefined without `ports.requests`. */
  readonly promoteAtLeader: PromoteAtLeader | undefined;
  readonly #electionTimeoutMs: number;
  readonly #ports: MemberPeersPorts;
  readonly #links: PeerLinks;
  readonly #transfers: LeaderTransfers;
  #isStopped = false;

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
    this.#links = new PeerLinks(ports.member, ports.transport);
    this.#transfers = new LeaderTransfers(options, ports);
    ports.events.reconfigured.on(() => this.#links.sync());
    ports.events.stateReplaced.on(() => this.#links.sync());
    ports.events.roleChanged.on(({ leader }) => {
      this.#transfers.leaderIs(leader);
      this.atLeader.leaderIs(leader);
      if (leader !== NO_MEMBER) this.leaderWait.leaderElected();
    });
  }

  get raft(): MemberNode {
    return this.#ports.raft;
  }

  get cluster(): Cluster {
    return this.#ports.member.cluster;
  }

  /** Connects to all members, and to `others`, whose conf changes may not be applied yet. */
  connect(others: readonly ClusterMember[]): void {
    this.#links.begin(others);
  }

  /** Transfers leadership to the voter `to`. Only on the leader; `done` is called once. */
  moveLeader(to: MemberId, done: TransferDone, initiator: Initiator = 'member'): void {
    if (this.#isStopped) done(serverStopped());
    else if (this.diverged.includes(to))
      done(new ServerError('SERVER_BAD_LEADER_TRANSFEREE', 'bad leader transferee'));
    else {
      if (to !== this.raft.id) this.initiator = initiator;
      else this.#ports.events.leadershipOffered.emit({ isByOperator: initiator === 'operator' });
      this.#transfers.begin(to, done);
    }
  }

  /**
   * Transfers leadership to another voter, if this member leads. Resolves when that voter leads, at
   * the latest after an election timeout, when raft aborts the transfer.
   */
  async handOver(rank?: SuccessorCriteria['rank']): Promise<void> {
    const accepts = (id: MemberId): boolean => !this.diverged.includes(id);
    const to = chooseSuccessor(this, this.#ports.transport, { accepts, rank })?.id;
    if (to === undefined || !this.raft.isLeader) return;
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
    const { raft, cluster } = this;
    const { leader, leaderSinceMs } = raft;
    const { transport: peers } = this.#ports;
    const electionTimeoutMs = this.#electionTimeoutMs;
    return timeoutError(startMs, { leader, leaderSinceMs, electionTimeoutMs, cluster, peers });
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
  {
    raft,
    member,
    removal,
    disk,
    events,
    fatal,
  }: {
    readonly raft: MemberNode;
    readonly member: { readonly cluster: Cluster };
    readonly removal: Removal;
    readonly disk: { readonly blocksApply: boolean };
    readonly events: MemberEvents;
    readonly fatal: (error: unknown) => void;
  },
  snapshots: SnapshotExchange<Message>,
): PeerCallbacks {
  const guard = (event: () => void): void => guarded(event, fatal);
  // A follower that cannot apply would keep all further entries in memory.
  const acceptable = (messages: readonly Message[]): readonly Message[] =>
    disk.blocksApply && raft.status.isLogFull
      ? messages.filter(({ type }) => type !== MessageType.MsgApp)
      : messages;
  const receive = (messages: readonly Message[]): void => {
    const initiator = initiatorOf(messages);
    if (initiator !== undefined)
      events.leadershipOffered.emit({ isByOperator: initiator === 'operator' });
    raft.received(acceptable(messages));
  };
  return {
    isRemoved: (id) => member.cluster.isRemoved(id),
    snapshots,
    events: {
      received: (messages) => guard(() => receive(messages)),
      unreachable: (id) => guard(() => raft.unreachable(id)),
      gone: (id) => guard(() => raft.peerGone(id)),
      snapshotSent: (id, isSaved) => guard(() => raft.snapshotSent(id, isSaved)),
      removed: () => guard(() => removal.reportedByPeer()),
      becameActive: () => undefined,
    },
  };
}
