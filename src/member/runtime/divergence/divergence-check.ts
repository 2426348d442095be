/**
 * Gathers the evidence for this member's verdict. It compares summaries and compaction hashes with its peers
 * every few seconds, and KV hashes if they could end a verdict, or if auto-repair asks for them.
 */

import type { LogIndex, MemberId, Revision } from '../../../base/ids.ts';
import type { Clock } from '../../../base/ports/clock.ts';
import type { LogFields } from '../../../base/ports/logger.ts';
import type { Store } from '../../../mvcc/index.ts';
import type { Raft } from '../../../raft/index.ts';
import { hexId } from '../../cluster/member.ts';
import { CONDITIONS } from '../health/conditions.ts';
import type { PeerHealth } from '../health/peer-health.ts';
import type { MemberEvents } from '../member-events.ts';
import type { PeriodicTask, PeriodicTasks } from '../periodic-tasks.ts';
import { type CompactionEvidence, haveSameValues } from './compaction-evidence.ts';
import { FirstComparison, type FirstComparisonOptions } from './first-comparison.ts';
import {
  askState,
  compareHashes,
  type HashComparison,
  type HashComparisonPorts,
  hashFields,
  type RequestReport,
} from './hash-comparison.ts';
import { type Evidence, judge, votersOf } from './judge.ts';
import { SummaryHistory } from './summary-history.ts';
import { SummaryRound } from './summary-round.ts';
import type { SummaryResponse } from './summary-rpc.ts';
import type { LogExtent } from './tied-states.ts';
import {
  type Comparison,
  isOutvoted,
  ownStanding,
  type StartFinding,
  tiedPeersOf,
  tiesOf,
} from './verdict.ts';
import { VerdictKeeper, type VerdictKeeperPorts } from './verdict-keeper.ts';

/** The time between two comparisons. */
export const COMPARE_INTERVAL_MS = 2000;
/**
 * The pause after a review, as a multiple of its duration. If the hashes keep differing, reviews
 * repeat forever, and each makes the members scan all keys.
 */
const REVIEW_PAUSE_FACTOR = 20;

export interface DivergenceCheckPorts extends HashComparisonPorts, VerdictKeeperPorts {
  readonly raft: Pick<Raft, 'id' | 'lastIndex' | 'persistedIndex' | 'avoidLeadership'>;
  readonly peerHealth: ReadonlyMap<MemberId, PeerHealth>;
  readonly events: MemberEvents;
  readonly clock: Clock;
  readonly startFinding: StartFinding | undefined;
}

export class DivergenceCheck implements PeriodicTask {
  readonly purpose = 'compare the state with the other members';
  /** How often {@link run} polls for work. Comparisons have their own schedule, `#dueMs`. */
  readonly intervalMs = 200;
  /** The comparisons in which a peer's summary differed. */
  mismatches = 0;
  readonly keeper: VerdictKeeper;
  readonly firstComparison: FirstComparison;
  /** True while the member has served no client since it started, as far as this check can tell. */
  hasNeverServed: boolean;
  /** Whether the last summaries suggest that equal KV hashes would end the verdict, or one of its ties. */
  couldHashesDecide = false;
  readonly #isEnabled: boolean;
  readonly #ports: DivergenceCheckPorts;
  readonly #history = new SummaryHistory();
  /** The voters whose summary was equal in the last round, or that have none. */
  #unrefuted: readonly MemberId[] = [];
  /** The peers that had no summary in the last round, such as etcd. */
  #withoutSummary: readonly MemberId[] = [];
  /**
   * The peers whose summary differed while hashes confirmed this member with the help of a voter that
   * has none. Summaries alone would start that tie again in each round.
   */
  #overruled: readonly MemberId[] = [];
  #dueMs = -Infinity;
  #reviewDueMs = -Infinity;
  #hasCaughtUp = false;
  /** The revision at which the state was loaded or installed. No later row came from a snapshot. */
  #loadedRevision: Revision;

  constructor(
    options: FirstComparisonOptions & {
      readonly divergenceCheck: boolean;
      readonly selfHealing?: { readonly autoRepairIntervalMs: number };
    },
    ports: DivergenceCheckPorts,
  ) {
    this.#isEnabled = options.divergenceCheck;
    this.hasNeverServed = this.#isEnabled;
    this.#ports = ports;
    this.#loadedRevision = ports.state.machine.state.store.currentRevision;
    this.keeper = new VerdictKeeper(ports);
    this.firstComparison = new FirstComparison(options, ports);
    ports.events.stateReplaced.on(() => this.#stateReplaced());
    if (ports.startFinding !== undefined) this.keeper.recordStart(ports.startFinding);
    if (!this.#isEnabled) {
      this.keeper.endStart();
      return;
    }
    if ((options.selfHealing?.autoRepairIntervalMs ?? 0) > 0) this.keeper.setAutoRepair(false);
    this.keeper.load();
    this.#remember(ports.state.machine.state.buffer.appliedIndex);
    ports.events.entryApplied.on(({ index }) => this.#remember(index));
    ports.events.servingChanged.on((serves) => {
      if (serves && this.isCompared) this.hasNeverServed = false;
    });
  }

  /** Whether the first comparison is settled, or the check is off. */
  get isCompared(): boolean {
    return this.firstComparison.isSettled || !this.#isEnabled;
  }

  /**
   * The applied index and its summary, for the health report. Undefined before the first
   * comparison, and while the state is an unconfirmed copy or differs from a peer's. If all members
   * report the same value, as in an idle cluster, they skip their `summary` requests.
   */
  get settledSummary(): string | undefined {
    const index = this.#history.lastIndex;
    const summary = this.#history.at(index);
    const isOpen = this.#isCopy || this.keeper.trust !== 'trusted' || this.keeper.unequal.size > 0;
    if (!this.#isEnabled || !this.isCompared || isOpen || summary === undefined) return undefined;
    return [index, summary.revision, summary.keys, summary.digest].join();
  }

  /** For the health report and the `summary` response. */
  get compaction(): CompactionEvidence | undefined {
    const { state, provenance } = this.#ports;
    const { keptHash } = state.machine.state.store.compactor;
    if (!this.#isEnabled || keptHash === undefined) return undefined;
    return { ...keptHash, isCopy: provenance.isCopy('hashes') };
  }

  /** Whether equal hashes would confirm all values of a copy. Auto-repair confirms them by itself. */
  #couldConfirmCopy(own: CompactionEvidence | undefined): boolean {
    return (
      own?.isCopy === true && own.revision >= this.#loadedRevision && !this.keeper.hasAutoRepair
    );
  }

  get logExtent(): LogExtent {
    const { lastIndex, persistedIndex: syncedIndex } = this.#ports.raft;
    return {
      lastIndex,
      syncedIndex,
      installedIndex: this.#ports.provenance.record.installedIndex ?? 0,
    };
  }

  get #isUnanimous(): boolean {
    const own = this.settledSummary;
    const peers = [...this.#ports.peerHealth.values()];
    const { compaction } = this;
    const values = peers.map(({ report }) => haveSameValues(compaction, report.compaction));
    return (
      own !== undefined &&
      peers.every(({ contact, report }) => contact === 'responds' && report.summary === own) &&
      !values.includes(false) &&
      !(values.includes(true) && this.#couldConfirmCopy(compaction))
    );
  }

  get #isCopy(): boolean {
    return this.#ports.provenance.isCopy('summaries');
  }

  /**
   * Starts the periodic comparisons. To be called when the member has applied an entry that it
   * proposed itself, which shows that it has caught up. Resolves when the first comparison has
   * settled whether the member may serve.
   */
  start(periodic: PeriodicTasks): Promise<void> {
    if (!this.#isEnabled) return Promise.resolve();
    const { state, raft, provenance } = this.#ports;
    this.#hasCaughtUp = true;
    if (votersOf(state.cluster).every((id) => id === raft.id)) this.keeper.clear();
    periodic.atFixedRate(this, { runsNow: true });
    periodic.atFixedRate({
      purpose: 'write member/provenance.json',
      intervalMs: COMPARE_INTERVAL_MS,
      run: () => (provenance.isSaved ? undefined : provenance.save()),
    });
    return this.firstComparison.settled;
  }

  run(): Promise<void> | undefined {
    const nowMs = this.#ports.clock.monotonicMs();
    if (nowMs < this.#dueMs) return undefined;
    if (!this.#isUnanimous) return this.#compare();
    this.#dueMs = nowMs + COMPARE_INTERVAL_MS / 2;
    return undefined;
  }

  /**
   * Compares KV hashes, and records the result. Resolves to undefined if they cannot be compared now,
   * or if a snapshot or another verdict has made the result obsolete.
   */
  async compareHashes(
    peers: readonly { readonly id: MemberId }[],
    requestReport?: RequestReport,
  ): Promise<HashComparison | undefined> {
    const { keeper } = this;
    const { state, clock, provenance, peerHealth } = this.#ports;
    const [{ machine }, outvoters] = [state, keeper.outvotedBy.join()];
    const { store, cluster, buffer } = machine.state;
    const { appliedIndex } = buffer;
    const summaries = () => ({
      unequal: [...keeper.unequal],
      outvotedBy: keeper.outvotedBy.filter(
        (id) => this.#isEnabled && !(this.#unrefuted.includes(id) && this.#runsEtcdTs(id)),
      ),
      ownRevision: this.hasNeverServed ? provenance.coveredRevision : undefined,
    });
    const own = { store, cluster, clock, appliedIndex, summaries };
    // Only `EtcdComparison` can end etcd's verdict (COMPARE-I4). If this member lacks the last write,
    // the hashes of its own revision are equal.
    const isLeftOut = (id: MemberId): boolean =>
      this.#isEnabled && keeper.outvotedBy.includes(id) && peerHealth.get(id)?.runsEtcd === true;
    const asked = peers.filter(({ id }) => !isLeftOut(id));
    const comparison = await compareHashes(own, { ...this.#ports, requestReport }, asked);
    if (comparison === undefined || state.machine !== machine) return undefined;
    if (comparison.isConfirmed && keeper.outvotedBy.join() !== outvoters) return undefined;
    if (comparison.isConfirmed && requestReport !== undefined)
      provenance.confirmCopy('hashes', appliedIndex);
    const { isConfirmed, agreeing } = comparison;
    const needsHashes = isConfirmed && agreeing.some((id) => this.#withoutSummary.includes(id));
    this.#overruled = [...keeper.unequal].filter((id) => needsHashes && !agreeing.includes(id));
    keeper.record(comparison, hashFields(comparison));
    return comparison;
  }

  /**
   * Judges what `EtcdComparison` has found about `store`. That outvotes or confirms it, but starts no
   * tie: etcd's hashes may come too rarely to end one.
   */
  async weighHashes(
    store: Store,
    found: readonly Omit<Evidence, 'standing'>[],
    fields: LogFields,
  ): Promise<void> {
    const { state, raft } = this.#ports;
    const standings = await Promise.all(
      found.map(({ id }) => askState(state.cluster.member(id), this.#ports)),
    );
    if (state.machine.state.store !== store) return;
    const evidence = found
      .map((one, at) => ({ ...one, standing: standings[at]?.standing ?? 'copy' }))
      .filter(({ id, relation }) => relation !== 'same' || this.#unrefuted.includes(id));
    const voters = votersOf(state.cluster);
    const own = { id: raft.id, standing: ownStanding(this.keeper.current, this.#isCopy, voters) };
    const judgement = { ...judge(own, evidence, voters), differingVoters: [] };
    this.keeper.record({ ...judgement, evidence: 'hashes', voters, sightings: new Map() }, fields);
  }

  /** Serves the peer request `summary`. Undefined if the check is off, so that peers skip it. */
  respond(request: string): string | undefined {
    if (!this.#isEnabled) return undefined;
    const { id, lastIndex } = this.#ports.raft;
    const verdict = this.keeper.current;
    return JSON.stringify({
      id: hexId(id),
      summary: this.#history.at(Number(request)),
      appliedIndex: this.#history.lastIndex,
      lastIndex: this.#hasCaughtUp ? lastIndex : undefined,
      isDiverged: isOutvoted(verdict),
      isCopy: this.#isCopy,
      undecided: Object.keys(tiesOf(verdict)),
      undecidedStates: tiesOf(verdict),
      log: this.logExtent,
      compaction: this.compaction,
    } satisfies SummaryResponse);
  }

  #runsEtcdTs(id: MemberId): boolean {
    const peer = this.#ports.peerHealth.get(id);
    return peer?.contact === 'responds' && !peer.runsEtcd;
  }

  #remember(index: LogIndex): void {
    this.#history.add(index, this.#ports.state.machine.state.store);
  }

  #stateReplaced(): void {
    const { appliedIndex } = this.#ports.state.machine.state.buffer;
    this.#loadedRevision = this.#ports.state.machine.state.store.currentRevision;
    this.#history.clear();
    this.#remember(appliedIndex);
    this.#dueMs = -Infinity;
    this.#unrefuted = [];
    this.#overruled = [];
    if (this.isCompared) this.hasNeverServed = false;
    this.#ports.provenance.update({ installedIndex: appliedIndex });
    this.keeper.stateReplaced();
  }

  async #compare(): Promise<void> {
    const { clock, state, raft } = this.#ports;
    const index = this.#history.lastIndex;
    const summary = this.#history.at(index);
    if (summary === undefined) return;
    const { machine, cluster } = state;
    const voters = votersOf(cluster);
    const standing = ownStanding(this.keeper.current, this.#isCopy, voters);
    const tiedWith = tiedPeersOf(this.keeper.current);
    const { compaction } = this;
    const own = { id: raft.id, index, summary, compaction, standing, voters, tiedWith };
    const round = new SummaryRound(own, this.#ports);
    const peers = cluster.members.filter(({ id }) => id !== raft.id);
    await round.run(peers, (isSettled) => {
      if (state.machine !== machine) return;
      this.#record(round);
      if (!isSettled) return;
      this.hasNeverServed &&= this.keeper.isDiverged;
      this.keeper.endStart();
      this.firstComparison.settle();
    });
    if (state.machine !== machine) return;
    this.#dueMs = clock.monotonicMs() + COMPARE_INTERVAL_MS;
    this.#finish(round);
    await this.#review(round);
  }

  #comparisonOf({ comparison }: SummaryRound): Comparison {
    const differingVoters = comparison.differingVoters.filter(
      (id) => !this.#overruled.includes(id),
    );
    return { ...comparison, differingVoters };
  }

  /** To be called after each response. */
  #record(round: SummaryRound): void {
    const { keeper } = this;
    const comparison = this.#comparisonOf(round);
    this.#overruled = this.#overruled.filter((id) => !comparison.agreeing.includes(id));
    const found = comparison.differing.filter((id) => !keeper.unequal.has(id));
    if (found.length > 0 && comparison.outvotedBy.length === 0 && !keeper.isDiverged)
      this.#ports.logger.error(CONDITIONS.mismatch.log, {
        ...fieldsOf(round, found),
        hint: 'run "etcdutl-ts diff --cluster" to see the keys that differ',
      });
    for (const id of found) keeper.unequal.add(id);
    for (const id of comparison.agreeing) keeper.unequal.delete(id);
    this.#unrefuted = this.#unrefuted.filter((id) => !comparison.differing.includes(id));
    keeper.record(comparison, fieldsOf(round, comparison.outvotedBy));
  }

  #finish(round: SummaryRound): void {
    const { own, responses } = round;
    const comparison = this.#comparisonOf(round);
    const { keeper } = this;
    if (comparison.differing.length + comparison.outvotedBy.length > 0) this.mismatches++;
    // A peer that did not respond may be removed, or have the check turned off.
    for (const id of keeper.unequal) if (!responses.has(id)) keeper.unequal.delete(id);
    this.#unrefuted = round.unrefuted.map(({ id }) => id);
    this.#withoutSummary = this.#unrefuted.filter((id) => !responses.has(id));
    // No copy is confirmed while any member is in a tie: summaries could be equal by coincidence.
    const isTied = [...responses.values()].some(({ undecided }) => undecided.length > 0);
    if (comparison.isConfirmed && keeper.trust === 'trusted' && !isTied) {
      const coversValues = this.#couldConfirmCopy(own.compaction) && round.areValuesConfirmed;
      this.#ports.provenance.confirmCopy(coversValues ? 'hashes' : 'summaries', own.index);
    }
    keeper.record(comparison, {});
  }

  /** Summaries omit the values, so only hashes can show that a difference is really gone. */
  async #review({ own, unrefuted }: SummaryRound): Promise<void> {
    const { clock } = this.#ports;
    const { current: verdict, hasAutoRepair } = this.keeper;
    // A scan stops an etcd member's writes, so `EtcdComparison` decides when to ask for its hash.
    const peers = unrefuted.filter(({ id }) => this.#runsEtcdTs(id));
    this.couldHashesDecide = isOutvoted(verdict)
      ? peers.length > 0 && judge(own, peers, own.voters).isConfirmed
      : verdict.state === 'tied' &&
        (judge(own, peers, own.voters).isConfirmed ||
          peers.some(({ id }) => tiedPeersOf(verdict).includes(id)));
    const sinceMs = clock.monotonicMs();
    if (!this.couldHashesDecide || hasAutoRepair || sinceMs < this.#reviewDueMs) return;
    await this.compareHashes(peers);
    const nowMs = clock.monotonicMs();
    this.#reviewDueMs = nowMs + REVIEW_PAUSE_FACTOR * (nowMs - sinceMs);
  }
}

function stateFields({
  summary,
  compaction,
}: Pick<SummaryResponse, 'summary' | 'compaction'>): LogFields {
  const values = compaction && { 'compact-revision': compaction.revision, hash: compaction.hash };
  return { ...summary, ...values };
}

function fieldsOf({ own, responses }: SummaryRound, ids: readonly MemberId[]): LogFields {
  const summaries = ids.map((id) => {
    const peer = responses.get(id);
    return [
      hexId(id),
      peer?.summary ? stateFields(peer) : { 'last-index': peer?.lastIndex },
    ] as const;
  });
  return {
    'applied-index': own.index,
    local: stateFields(own),
    peers: Object.fromEntries(summaries),
  };
}
