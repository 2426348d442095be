/**
 * Compares the summary of this member's state with its peers', and acts on the verdict. A member
 * that differs from a quorum rejects clients and avoids leadership, but keeps voting and
 * replicating. Any other difference is only reported. The state itself is never changed here.
 */
import type { LogIndex, MemberId } from '../../../base/ids.ts';
import type { Clock } from '../../../base/ports/clock.ts';
import type { Logger } from '../../../base/ports/logger.ts';
import type { Raft } from '../../../raft/index.ts';
import { hexId, nameOf } from '../../cluster/member.ts';
import type { PeerActivity } from '../../cluster/peer-activity.ts';
import { CONDITIONS, type HealthConditions } from '../health/conditions.ts';
import type { StateDoubts } from '../health/state-doubts.ts';
import type { MemberEvents } from '../member-events.ts';
import type { MemberPeers } from '../peers/member-peers.ts';
import { chooseSuccessor } from '../peers/successor.ts';
import type { PeriodicTask, PeriodicTasks } from '../periodic-tasks.ts';
import type { CurrentState } from '../state/current-state.ts';
import { SummaryHistory } from './summary-history.ts';
import { SummaryRound, type SummaryRoundPorts } from './summary-round.ts';
import type { PeerSummary, SummaryResponse } from './summary-rpc.ts';
import type { OwnSummary, Verdict } from './verdict.ts';

/** The time between two comparisons. */
export const COMPARE_INTERVAL_MS = 2000;

const REMEDY =
  'stop this member and keep a copy of its data directory. If the other members have the right data, replace it with "etcdutl-ts member replace". If it has the right data itself, stop the others, and start it once with --force-new-cluster';

export interface DivergenceCheckPorts extends SummaryRoundPorts {
  readonly raft: Pick<Raft, 'id' | 'role' | 'lastIndex' | 'avoidLeadership'>;
  readonly state: CurrentState;
  readonly peers: MemberPeers;
  readonly transport: Pick<PeerActivity, 'activeSince'>;
  readonly doubts: StateDoubts;
  readonly conditions: HealthConditions;
  readonly events: MemberEvents;
  readonly clock: Clock;
  readonly logger: Logger;
}

export class DivergenceCheck implements PeriodicTask {
  readonly purpose = 'compare the state with the other members';
  /** How often {@link run} polls for work. Comparisons have their own schedule, `#dueMs`. */
  readonly intervalMs = 250;
  /** The comparisons in which a peer's state differed. */
  mismatches = 0;
  /** The quorum that has contradicted this member's state; empty unless it has diverged. */
  outvotedBy: readonly MemberId[] = [];
  /** Whether the check has kept the member from serving clients ever since its start. */
  hasNeverServed: boolean;
  /** The peers whose state differed when it was last compared. */
  readonly differing = new Set<MemberId>();
  /** The peers that differed while a quorum agreed with this member, and have not agreed since. */
  readonly #outvoted = new Set<MemberId>();
  readonly #isEnabled: boolean;
  readonly #ports: DivergenceCheckPorts;
  readonly #history = new SummaryHistory();
  #dueMs = -Infinity;
  /** Set by {@link start}, and called when the first comparison is settled. */
  #onSettled: (() => void) | undefined;
  #isTransferring = false;

  constructor(options: { readonly divergenceCheck: boolean }, ports: DivergenceCheckPorts) {
    this.#isEnabled = options.divergenceCheck;
    this.hasNeverServed = this.#isEnabled;
    this.#ports = ports;
    if (!this.#isEnabled) return;
    this.#remember(ports.state.machine.state.buffer.appliedIndex);
    ports.events.entryApplied.on(({ index }) => this.#remember(index));
    ports.events.stateReplaced.on(() => this.#stateReplaced());
  }

  get isDiverged(): boolean {
    return this.outvotedBy.length > 0;
  }

  /**
   * To be called when the member has applied an entry of its own, and so has caught up. Resolves
   * when the first comparison has outvoted the member, or no longer can.
   */
  start(periodic: PeriodicTasks): Promise<void> {
    if (!this.#isEnabled) return Promise.resolve();
    return new Promise((resolve) => {
      this.#onSettled = resolve;
      void periodic.withFixedDelay(this);
      const run = (): void => this.#stepDown();
      periodic.atFixedRate({ purpose: 'transfer leadership', intervalMs: this.intervalMs, run });
    });
  }

  async run(): Promise<void> {
    const { clock, state, raft } = this.#ports;
    const index = this.#history.lastIndex;
    const summary = this.#history.at(index);
    if (clock.monotonicMs() < this.#dueMs || summary === undefined) return;
    const { machine, cluster } = state;
    const voters = cluster.members.filter(({ isLearner }) => !isLearner).map(({ id }) => id);
    const own = { id: raft.id, index, summary, isDiverged: this.isDiverged, voters };
    const round = new SummaryRound(own, this.#ports);
    const peers = cluster.members.filter(({ id }) => id !== raft.id);
    await round.run(peers, (isSettled) => {
      if (state.machine !== machine) return;
      this.#judged(own, round.verdict);
      if (!isSettled) return;
      this.hasNeverServed &&= this.isDiverged;
      this.#onSettled?.();
    });
    if (state.machine !== machine) return;
    this.#dueMs = clock.monotonicMs() + COMPARE_INTERVAL_MS;
    this.#roundEnded(round);
  }

  /** Serves the peer request `summary`. Undefined if the check is off, so that peers skip it. */
  respond(request: string): string | undefined {
    if (!this.#isEnabled) return undefined;
    const { id, lastIndex } = this.#ports.raft;
    return JSON.stringify({
      id: hexId(id),
      summary: this.#history.at(Number(request)),
      appliedIndex: this.#history.lastIndex,
      lastIndex: this.#onSettled === undefined ? undefined : lastIndex,
      isDiverged: this.isDiverged,
      outvoted: [...this.#outvoted].map(hexId),
    } satisfies SummaryResponse);
  }

  #remember(index: LogIndex): void {
    this.#history.add(index, this.#ports.state.machine.state.store);
  }

  /** What was found about the previous state says nothing about the leader's snapshot. */
  #stateReplaced(): void {
    this.#history.clear();
    this.#remember(this.#ports.state.machine.state.buffer.appliedIndex);
    this.#dueMs = -Infinity;
    this.differing.clear();
    this.#outvoted.clear();
    this.#reportDiffering();
    this.#setOutvoted([]);
  }

  /** An inconclusive comparison leaves the previous result in place. */
  #judged(own: OwnSummary, verdict: Verdict): void {
    const { logger } = this.#ports;
    const { isConfirmed, outvotedBy, agreeing, differing } = verdict;
    if (outvotedBy.length > 0 && !this.isDiverged)
      logger.error("this member's state differs from that of a quorum; rejecting clients", {
        ...this.#fields(own, outvotedBy),
        remedy: REMEDY,
      });
    if (isConfirmed || outvotedBy.length > 0) this.#setOutvoted(outvotedBy.map(({ id }) => id));
    const found = differing.filter(({ id }) => !this.differing.has(id));
    if (found.length > 0 && !this.isDiverged)
      logger.error(CONDITIONS.mismatch.log, this.#fields(own, found));
    for (const { id } of found) this.differing.add(id);
    if (isConfirmed) for (const { id } of differing) this.#outvoted.add(id);
    for (const { id } of agreeing)
      for (const ids of [this.differing, this.#outvoted]) ids.delete(id);
    this.#reportDiffering();
  }

  /** Forgets the peers that did not respond: they may be removed, or have the check turned off. */
  #roundEnded({ responses, verdict }: SummaryRound): void {
    if (verdict.differing.length + verdict.outvotedBy.length > 0) this.mismatches++;
    for (const id of this.differing) if (!responses.has(id)) this.differing.delete(id);
    this.#reportDiffering();
    const diverged = [...responses.values()].filter(({ isDiverged }) => isDiverged);
    this.#ports.peers.diverged = diverged.map(({ id }) => id);
    // A peer that always lags is never compared from here, but knows its own verdict.
    for (const { id, summary } of diverged)
      if (verdict.isConfirmed && summary === undefined) this.#outvoted.add(id);
  }

  #reportDiffering(): void {
    this.#ports.conditions.mismatch =
      this.differing.size === 0 || this.isDiverged
        ? undefined
        : `this member's state differs from that of ${this.#names([...this.differing])}`;
  }

  #setOutvoted(by: readonly MemberId[]): void {
    const { raft, doubts, logger } = this.#ports;
    if (this.isDiverged && by.length === 0)
      logger.info("this member's state no longer differs from that of a quorum");
    this.outvotedBy = by;
    raft.avoidLeadership(this.isDiverged);
    const reason = `this member's state differs from that of a quorum: ${this.#names(by)}`;
    doubts.set('summary', this.isDiverged ? reason : undefined);
  }

  /** Waits for a successor that has caught up, since a transfer that fails blocks writes. */
  #stepDown(): void {
    const { raft, peers, transport, logger } = this.#ports;
    if (!this.isDiverged || raft.role !== 'leader' || this.#isTransferring) return;
    const to = chooseSuccessor(peers, transport, {
      accepts: (id) =>
        !peers.diverged.includes(id) && peers.raft.status.progressOf(id)?.state === 'replicate',
    });
    if (to === undefined) return;
    logger.warn('transferring leadership, since this member has diverged', { to: nameOf(to) });
    this.#isTransferring = true;
    peers.moveLeader(to.id, () => {
      this.#isTransferring = false;
    });
  }

  #fields({ index, summary }: OwnSummary, peers: readonly PeerSummary[]) {
    const summaries = peers.map(
      (peer) => [hexId(peer.id), peer.summary ?? { 'last-index': peer.lastIndex }] as const,
    );
    return { 'applied-index': index, local: summary, peers: Object.fromEntries(summaries) };
  }

  #names(ids: readonly MemberId[]): string {
    const { cluster } = this.#ports.state;
    return ids.map((id) => nameOf(cluster.member(id) ?? { id, name: '' })).join(', ');
  }
}
