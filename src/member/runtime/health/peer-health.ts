/**
 * What this member knows about one peer. It requests a health report once per election timeout, and
 * at each tick while it is stalled or in trouble itself. Waits for the peer are counted in ticks,
 * so that a lack of CPU time on this member is not blamed on the peer.
 */
import type { LogIndex } from '../../../base/ids.ts';
import type { ClusterMember } from '../../cluster/member.ts';
import type { CallPeer } from '../peers/call-peer.ts';
import { type PeerReport, requestReport } from './peer-report.ts';

/**
 * Ticks without a response after which a peer is silent. A new TLS connection takes four round
 * trips.
 */
const SILENT_TICKS = 5;
/** Election timeouts of silence after which a peer is away, although its connections are open. */
const AWAY_TIMEOUTS = 2;

export interface PeerHealthPorts {
  readonly callPeer: CallPeer;
  /** Resolves to whether the peer has served a linearizable read. Never rejects. */
  readonly readAtPeer: (peer: ClusterMember) => Promise<boolean>;
}

export interface PeerCheck {
  readonly member: ClusterMember;
  readonly isConnected: boolean;
  readonly isUrgent: boolean;
  /** Whether to probe the peer with a linearizable read after its report. */
  readonly reads: boolean;
  /** The index that every member should have synced: the commit index an election timeout ago. */
  readonly dueIndex: LogIndex;
  readonly nowMs: number;
  /** Only a leader knows the peer's match index. */
  readonly match: LogIndex | undefined;
  readonly lastIndex: LogIndex;
}

export class PeerHealth {
  contact: 'unknown' | 'responds' | 'refused' | 'silent' = 'unknown';
  /**
   * The peer's last report. Empty if the request failed, or if the report is from before this
   * member's own stall or trouble.
   */
  report: PeerReport = {};
  /** Ticks since `report` was received. */
  reportTicks = Infinity;
  /** The peer's last known `--leader-priority`, which is kept while it is away. */
  priority = 0;
  /** Whether the peer, at its last report, rejected clients because its state may have diverged. */
  rejectsClients = false;
  /** Whether the peer's last response was that of etcd, which has no health report. */
  runsEtcd = false;
  /** Whether the peer had synced `dueIndex` at its last report; undefined if that does not say. */
  isSynced: boolean | undefined;
  /** The monotonic time since which the peer has been disconnected or silent. */
  awaySinceMs: number | undefined;
  hasBeenPresent = false;
  /** The number of consecutive linearizable reads that the peer has served. */
  reads = 0;
  /** Ticks that the peer took for its last linearizable read. */
  readTicks = 0;
  /** Ticks since the latest request was sent. */
  ticks = Infinity;
  readonly #electionTicks: number;
  readonly #ports: PeerHealthPorts;
  #awaits: 'nothing' | 'report' | 'read' = 'nothing';
  #silentTicks = 0;
  #acks = { match: 0, ticks: 0, previousTicks: 0 };
  #wasUrgent = false;

  constructor(electionTicks: number, ports: PeerHealthPorts) {
    this.#electionTicks = electionTicks;
    this.#ports = ports;
  }

  get responds(): boolean {
    return (
      this.awaySinceMs === undefined && this.contact !== 'unknown' && this.contact !== 'refused'
    );
  }

  /** The peer's longest recent disk wait. Undefined for etcd. */
  get diskWaitMs(): number | undefined {
    return this.report.diskWaitMs;
  }

  /**
   * On a leader: how long the peer takes to acknowledge entries. This reveals a slow disk even if
   * the peer runs etcd, which reports no disk wait.
   */
  get ackTicks(): number {
    return Math.max(this.#acks.ticks, this.#acks.previousTicks);
  }

  tick(check: PeerCheck): void {
    const { lastIndex, match = lastIndex } = check;
    if (match !== this.#acks.match)
      this.#acks = { match, ticks: 0, previousTicks: this.#acks.ticks };
    else if (match < lastIndex) this.#acks.ticks++;
    if (check.isUrgent && !this.#wasUrgent) {
      this.report = {};
      if (this.contact === 'silent') this.contact = 'unknown';
    }
    this.#wasUrgent = check.isUrgent;
    if (!check.reads) this.reads = 0;
    this.ticks++;
    this.reportTicks++;
    if (this.#awaits === 'report' && this.ticks >= SILENT_TICKS) this.contact = 'silent';
    // A peer that has just connected is asked at once, since it does not count until it responds.
    const isBack = check.isConnected && this.awaySinceMs !== undefined;
    this.#checkPresence(check);
    const isDue = check.isUrgent || isBack || this.ticks >= this.#electionTicks;
    if (this.#awaits === 'nothing' && isDue) void this.#ask(check);
  }

  #checkPresence({ isConnected, nowMs }: PeerCheck): void {
    this.#silentTicks = this.contact === 'silent' ? this.#silentTicks + 1 : 0;
    const isAway = !isConnected || this.#silentTicks >= AWAY_TIMEOUTS * this.#electionTicks;
    this.awaySinceMs = isAway ? (this.awaySinceMs ?? nowMs) : undefined;
    this.hasBeenPresent ||= !isAway;
  }

  #keep(report: PeerReport | undefined): void {
    this.report = report ?? {};
    this.reportTicks = 0;
    if (report === undefined) return;
    this.runsEtcd = report.waitMs === undefined;
    this.rejectsClients = report.waitMs === Infinity;
    this.priority = report.leadership?.priority ?? 0;
  }

  async #ask({ member, reads, dueIndex }: PeerCheck): Promise<void> {
    const { callPeer, readAtPeer } = this.#ports;
    this.#awaits = 'report';
    this.ticks = 0;
    const report = await requestReport(callPeer, member).catch(() => undefined);
    this.#keep(report);
    const syncedIndex = report?.syncedIndex;
    this.isSynced = syncedIndex === undefined ? undefined : syncedIndex >= Math.max(1, dueIndex);
    // A request to a vanished host first hangs and then fails. Such a peer stays `silent`.
    if (report !== undefined) this.contact = 'responds';
    else if (this.contact !== 'silent') this.contact = 'refused';
    if (report === undefined) this.reads = 0;
    else if (reads) {
      this.#awaits = 'read';
      this.ticks = 0;
      this.reads = (await readAtPeer(member)) ? this.reads + 1 : 0;
      this.readTicks = this.ticks;
    }
    this.#awaits = 'nothing';
  }
}
