/**
 * Transfers leadership away from a stalled leader, without using its disk.
 *
 * It does so only if a quorum is clearly healthier. Otherwise the election could not complete, or
 * leadership would circle, whereas a stalled leader still renews leases and confirms reads.
 */
import type { LogIndex, MemberId } from '../../../base/ids.ts';
import type { Logger } from '../../../base/ports/logger.ts';
import { NO_MEMBER } from '../../../raft/index.ts';
import { type ClusterMember, nameOf } from '../../cluster/member.ts';
import type { PeerActivity } from '../../cluster/peer-activity.ts';
import type { MemberNode } from '../node/member-node.ts';
import type { TransferDone } from '../peers/leader-transfer.ts';
import { chooseSuccessor, type LeaderView } from '../peers/successor.ts';
import { type Stall, stallFields } from './disk-health.ts';
import type { PeerReport } from './peer-report.ts';

/** A voter is healthier if the stall has lasted this many times its own longest recent wait. */
const WAIT_RATIO_MIN = 4;
/**
 * Election timeouts between transfer attempts. Each attempt blocks proposals for an election
 * timeout or more, so the delay doubles with each failure.
 */
const RETRY_TIMEOUTS_MIN = 2;
const RETRY_TIMEOUTS_MAX = 32;

export interface StalledLeaderPorts {
  readonly member: {
    readonly raft: Pick<MemberNode, 'isLeader' | 'lastIndex' | 'status' | 'transferLeadership'>;
    readonly cluster: LeaderView['cluster'];
    moveLeader(to: MemberId, done: TransferDone): void;
  };
  readonly peers: Pick<PeerActivity, 'activeSince'>;
  readonly health: { readonly peers: ReadonlyMap<MemberId, { readonly report: PeerReport }> };
  readonly logger: Logger;
}

/** What the leader has learned and tried during one stall. */
interface Episode {
  ticks: number;
  retryTick: number;
  /** The duration of the stall by which the latest transferee should have the whole log. */
  caughtUpMs: number;
  /** The WAL's last synced index when the stall was detected. */
  readonly persistedIndex: LogIndex;
  /** The transferees so far, in order. */
  readonly tried: MemberId[];
}

export class StalledLeader {
  /** Completed leadership transfers. */
  transfers = 0;
  readonly #electionTicks: number;
  readonly #electionTimeoutMs: number;
  readonly #ports: StalledLeaderPorts;
  /** The last index of the raft log at each tick of the lag that a voter may have, oldest first. */
  readonly #lastIndexes: LogIndex[] = [];
  #episode: Episode | undefined;

  constructor(
    options: { readonly electionTicks: number; readonly electionTimeoutMs: number },
    ports: StalledLeaderPorts,
  ) {
    this.#electionTicks = options.electionTicks;
    this.#electionTimeoutMs = options.electionTimeoutMs;
    this.#ports = ports;
  }

  /** To be called at each tick of raft. */
  tick(stall: Stall | undefined): void {
    const { raft } = this.#ports.member;
    this.#lastIndexes.push(raft.lastIndex);
    // An entry waits for two syncs of a voter: the one in flight, and its own.
    const lagTicks = (2 * (this.#episode?.ticks ?? 0)) / WAIT_RATIO_MIN;
    this.#lastIndexes.splice(0, this.#lastIndexes.length - this.#electionTicks - lagTicks);
    if (stall === undefined || !raft.isLeader) {
      this.#episode = undefined;
      return;
    }
    const episode = (this.#episode ??= {
      ticks: 0,
      retryTick: 0,
      caughtUpMs: 0,
      persistedIndex: raft.status.persistedIndex,
      tried: [],
    });
    episode.ticks++;
    const { id, transferee } = raft.status;
    if (transferee === episode.tried.at(-1) && stall.durationMs < episode.caughtUpMs) {
      // Restart it: raft would abort it after an election timeout, and accept entries again.
      if (episode.ticks % (this.#electionTicks >> 1) === 0)
        for (const to of [id, transferee]) raft.transferLeadership(to);
    }
    if (episode.ticks < episode.retryTick || transferee !== NO_MEMBER) return;
    const successor = this.#chooseSuccessor(stall, episode);
    if (successor !== undefined) this.#transfer(successor, stall, episode);
  }

  #waitMsOf(id: MemberId): number | undefined {
    return this.#ports.health.peers.get(id)?.report.waitMs;
  }

  #chooseSuccessor(stall: Stall, episode: Episode): ClusterMember | undefined {
    const { member, peers } = this.#ports;
    // etcd reports no waits. Such a voter qualifies once the others had time to respond.
    const unknownMs = episode.ticks > this.#electionTicks ? this.#electionTimeoutMs / 2 : Infinity;
    const waitMs = (id: MemberId): number => this.#waitMsOf(id) ?? unknownMs;
    const waitMsMax = stall.durationMs / WAIT_RATIO_MIN;
    // Voting needs a WAL write. An idle WAL may be on the hung disk, so require recent progress.
    const canVote =
      stall.stage !== 'WAL' && member.raft.status.persistedIndex > episode.persistedIndex;
    return chooseSuccessor(member, peers, {
      accepts: (id, match) => match >= (this.#lastIndexes[0] ?? 0) && waitMs(id) <= waitMsMax,
      latencyMs: waitMs,
      quorum: canVote ? 'with leader' : 'without leader',
      tried: episode.tried,
    });
  }

  #transfer(to: ClusterMember, stall: Stall, episode: Episode): void {
    const { member, logger } = this.#ports;
    const timeouts = Math.min(RETRY_TIMEOUTS_MIN * 2 ** episode.tried.length, RETRY_TIMEOUTS_MAX);
    episode.retryTick = episode.ticks + timeouts * this.#electionTicks;
    episode.caughtUpMs = stall.durationMs + 2 * (this.#waitMsOf(to.id) ?? 0);
    episode.tried.push(to.id);
    const fields = { to: nameOf(to), ...stallFields(stall) };
    logger.warn('transferring leadership, since this member is stalled', fields);
    member.moveLeader(to.id, (error) => {
      if (error === undefined) this.transfers++;
    });
  }
}
