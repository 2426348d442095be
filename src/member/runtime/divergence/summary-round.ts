/** Collects the peers' summaries at one applied index, and the hashes of their last compactions. */

import type { LogIndex, MemberId } from '../../../base/ids.ts';
import type { Scheduler } from '../../../base/ports/scheduler.ts';
import { type ClusterMember, hexId } from '../../cluster/member.ts';
import type { CallPeer } from '../peers/call-peer.ts';
import { type CompactionEvidence, haveSameValues } from './compaction-evidence.ts';
import { type Evidence, type Judgement, judge, type Party } from './judge.ts';
import type { Summary } from './summary-history.ts';
import { type PeerSummary, requestSummary } from './summary-rpc.ts';
import { type Sighting, type TiedStates } from './tied-states.ts';
import type { Comparison } from './verdict.ts';

/** A peer that has not applied the index is asked again after each of these delays. */
const RETRY_DELAYS_MS = [5, 20, 75, 200, 700, 2000, 4000];
/**
 * The longest retry delay that a starting member waits for, and that is still used once this
 * member's state is confirmed. Otherwise one lagging peer could hold up the start or the round.
 */
const BRIEF_DELAY_MS_MAX = 700;

export interface SummaryRoundPorts {
  readonly callPeer: CallPeer;
  readonly scheduler: Scheduler;
}

/** This member's side of a comparison. */
export interface OwnSummary extends Party {
  readonly index: LogIndex;
  readonly summary: Summary;
  readonly compaction?: CompactionEvidence | undefined;
  /** The voters as of `index`. */
  readonly voters: readonly MemberId[];
  /** The voters with which it is in a tie. If one agrees, hashes are due, and no lagging peer delays them. */
  readonly tiedWith?: readonly MemberId[];
}

export class SummaryRound {
  /** The latest response of each peer. */
  readonly responses = new Map<MemberId, PeerSummary>();
  readonly own: OwnSummary;
  /** The peers that run etcd, or have the check turned off. */
  readonly #unsupported: Evidence[] = [];
  readonly #ports: SummaryRoundPorts;
  /** The voters whose response is outstanding, and worth waiting for during a start. */
  readonly #awaited = new Set<MemberId>();

  constructor(own: OwnSummary, ports: SummaryRoundPorts) {
    this.own = own;
    this.#ports = ports;
  }

  get comparison(): Comparison {
    const judgement = this.#judgement;
    const [inherited, sightings] = [this.#inherited(judgement), this.#sightings(judgement)];
    return { ...judgement, evidence: 'summaries', voters: this.own.voters, inherited, sightings };
  }

  get #judgement(): Judgement {
    const { own, responses } = this;
    const evidence = this.#evidence;
    if (!evidence.some(({ id }) => this.#hasOtherValues(id)))
      return judge(own, evidence, own.voters);
    const peers = evidence.map((one) => byValues(one, responses.get(one.id)?.compaction));
    return judge(byValues(own, own.compaction), peers, own.voters);
  }

  /** Whether this member's summary and compaction hash both prevail. */
  get areValuesConfirmed(): boolean {
    const { own, responses } = this;
    const peers = this.#evidence.flatMap((one) => {
      const compaction = responses.get(one.id)?.compaction;
      return haveSameValues(own.compaction, compaction) === true ? [byValues(one, compaction)] : [];
    });
    const { isConfirmed } = judge(byValues(own, own.compaction), peers, own.voters);
    return isConfirmed && own.compaction !== undefined;
  }

  #hasOtherValues(id: MemberId): boolean {
    const peer = this.responses.get(id);
    return peer !== undefined && differsOnlyInValues(peer, this.own);
  }

  /**
   * The voters whose KV hash may equal this member's: they have the same summary, or do not support
   * summaries. Each is listed as agreeing, which is the best case for a comparison of hashes.
   */
  get unrefuted(): Evidence[] {
    return [...this.#evidence, ...this.#unsupported].filter(
      ({ id, relation }) => relation === 'same' && this.own.voters.includes(id),
    );
  }

  /**
   * The ties that this member inherits: the voters with which an agreeing peer is in a tie. A
   * member that has copied that peer's state may become leader before it has compared itself with
   * them.
   */
  #inherited({ isConfirmed, agreeing }: Judgement): TiedStates {
    const isOther = (id: string): boolean =>
      ![this.own.id, ...agreeing].some((same) => hexId(same) === id);
    const ties = (isConfirmed ? [] : agreeing).flatMap((peer) => {
      const { undecided = [], undecidedStates } = this.responses.get(peer) ?? {};
      return undecided.filter(isOther).map((id) => [id, undecidedStates?.[id]] as const);
    });
    return Object.fromEntries(ties);
  }

  #sightings({ differing }: Judgement): Map<string, Sighting> {
    return new Map(
      [...this.responses.values()].map(({ id, appliedIndex, log, isDiverged, undecided }) => {
        const reportsTie = undecided.includes(hexId(this.own.id));
        const differs = differing.includes(id);
        return [hexId(id), { appliedIndex, log, differs, isOutvoted: isDiverged, reportsTie }];
      }),
    );
  }

  get #evidence(): Evidence[] {
    return [...this.responses.values()].map((peer) => evidenceOf(peer, this.own));
  }

  /**
   * Resolves when all peers have responded or failed. Calls `onProgress` at the start and after
   * each response. `isSettled` is true once this member is outvoted, a majority has its summary, or no
   * response is awaited. Until then, one more response could start a tie.
   */
  async run(peers: readonly ClusterMember[], onProgress: (isSettled: boolean) => void) {
    for (const { id } of peers) if (this.own.voters.includes(id)) this.#awaited.add(id);
    const report = (): void => onProgress(this.#isSettled);
    report();
    await Promise.all(peers.map((peer) => this.#ask(peer, report)));
  }

  get #isSettled(): boolean {
    const { outvotedBy, agreeing } = this.#judgement;
    const { id, voters } = this.own;
    const alike = voters.filter((voter) => voter === id || agreeing.includes(voter));
    return outvotedBy.length > 0 || this.#awaited.size === 0 || 2 * alike.length > voters.length;
  }

  async #ask(peer: ClusterMember, report: () => void): Promise<void> {
    const { callPeer, scheduler } = this.#ports;
    for (const delayMs of [...RETRY_DELAYS_MS, Infinity]) {
      const response = await requestSummary(callPeer, peer, this.own.index);
      if (response === 'unsupported')
        this.#unsupported.push({ id: peer.id, standing: 'independent', relation: 'same' });
      else if (response !== undefined) this.responses.set(peer.id, response);
      const isBehind = typeof response === 'object' && response.appliedIndex < this.own.index;
      if (!isBehind || delayMs > BRIEF_DELAY_MS_MAX) this.#awaited.delete(peer.id);
      report();
      const { isConfirmed, outvotedBy, agreeing } = this.#judgement;
      if (!isBehind || outvotedBy.length > 0 || delayMs === Infinity) return;
      const hasResult = isConfirmed || this.own.tiedWith?.some((id) => agreeing.includes(id));
      if (hasResult === true && delayMs > BRIEF_DELAY_MS_MAX) return;
      await new Promise<void>((resolve) => scheduler.after(delayMs, resolve));
    }
  }
}

/** A copy repeats its sender's values, even if its summary is confirmed. */
function byValues<P extends Party>(party: P, compaction: CompactionEvidence | undefined): P {
  const isCopy = party.standing === 'independent' && compaction?.isCopy === true;
  return isCopy ? { ...party, standing: 'copy' } : party;
}

function differsOnlyInValues({ summary, compaction }: PeerSummary, own: OwnSummary): boolean {
  return (
    summary !== undefined &&
    textOf(summary) === textOf(own.summary) &&
    haveSameValues(own.compaction, compaction) === false
  );
}

function evidenceOf(peer: PeerSummary, own: OwnSummary): Evidence {
  const { id, standing, summary, lastIndex, compaction } = peer;
  if (summary === undefined) {
    // Every quorum has a member that holds any given committed entry. So if the logs of a whole
    // quorum end before `own.index`, that entry is from another history, as when the others were
    // restored while this member kept running. Such peers share one `stateId`, and can outvote it.
    const stateId = (lastIndex ?? Infinity) < own.index ? 'a shorter log' : undefined;
    return { id, standing, relation: 'unproven', stateId };
  }
  const stateId = textOf(summary);
  if (differsOnlyInValues(peer, own))
    return { id, standing, relation: 'differs', stateId: `${stateId} ${compaction?.hash}` };
  if (stateId === textOf(own.summary)) return { id, standing, relation: 'same' };
  return { id, standing, relation: 'differs', stateId };
}

function textOf({ revision, keys, digest }: Summary): string {
  return [revision, keys, digest].join();
}
