/** Collects the peers' summaries at one applied index. */
import type { MemberId } from '../../../base/ids.ts';
import type { Scheduler } from '../../../base/ports/scheduler.ts';
import type { ClusterMember } from '../../cluster/member.ts';
import type { CallPeer } from '../peers/call-peer.ts';
import { type PeerSummary, requestSummary } from './summary-rpc.ts';
import { judge, type OwnSummary, type Verdict } from './verdict.ts';

/** A peer that has not applied the index is asked again after each of these delays. */
const RETRY_DELAYS_MS = [5, 20, 75, 200, 700, 2000, 4000];
/** Neither a start nor a confirmed round waits for longer delays, or a lagging peer could hold it up. */
const BRIEF_DELAY_MS_MAX = 700;

export interface SummaryRoundPorts {
  readonly callPeer: CallPeer;
  readonly scheduler: Scheduler;
}

export class SummaryRound {
  /** The latest response of each peer. */
  readonly responses = new Map<MemberId, PeerSummary>();
  readonly #own: OwnSummary;
  readonly #ports: SummaryRoundPorts;
  /** The voters whose response is outstanding, and worth waiting for during a start. */
  readonly #awaited = new Set<MemberId>();

  constructor(own: OwnSummary, ports: SummaryRoundPorts) {
    this.#own = own;
    this.#ports = ports;
  }

  get verdict(): Verdict {
    return judge(this.#own, [...this.responses.values()]);
  }

  /**
   * Resolves when all peers have responded or failed. After each response, `onProgress` learns
   * whether the outstanding ones could still outvote this member.
   */
  async run(peers: readonly ClusterMember[], onProgress: (isSettled: boolean) => void) {
    for (const { id } of peers) if (this.#own.voters.includes(id)) this.#awaited.add(id);
    const report = (): void => onProgress(this.#isSettled);
    report();
    await Promise.all(peers.map((peer) => this.#ask(peer, report)));
  }

  get #isSettled(): boolean {
    const { outvotedBy, differing } = this.verdict;
    const opponentsMax = this.#awaited.size + differing.length;
    return (
      outvotedBy.length > 0 ||
      this.#awaited.size === 0 ||
      2 * opponentsMax <= this.#own.voters.length
    );
  }

  async #ask(peer: ClusterMember, report: () => void): Promise<void> {
    const { callPeer, scheduler } = this.#ports;
    for (const delayMs of [...RETRY_DELAYS_MS, Infinity]) {
      const response = await requestSummary(callPeer, peer, this.#own.index);
      if (response !== undefined) this.responses.set(peer.id, response);
      const isBehind = response !== undefined && response.appliedIndex < this.#own.index;
      if (!isBehind || delayMs > BRIEF_DELAY_MS_MAX) this.#awaited.delete(peer.id);
      report();
      const { isConfirmed, outvotedBy } = this.verdict;
      if (!isBehind || outvotedBy.length > 0 || delayMs === Infinity) return;
      if (isConfirmed && delayMs > BRIEF_DELAY_MS_MAX) return;
      await new Promise<void>((resolve) => scheduler.after(delayMs, resolve));
    }
  }
}
