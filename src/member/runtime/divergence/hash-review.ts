/**
 * Compares KV hashes once summaries that used to differ are equal again. Summaries omit the values,
 * so only hashes can show that the difference is really gone.
 */
import type { Clock } from '../../../base/ports/clock.ts';
import type { Store } from '../../../mvcc/index.ts';
import type { Cluster } from '../../cluster/cluster.ts';
import type { CallPeer } from '../peers/call-peer.ts';
import { afterHashes, countOf, type Findings } from './findings.ts';
import { collectHashes, comparableHash, type HashRoundPorts } from './hash-round.ts';
import { type Evidence, judge, type Verdict } from './judge.ts';
import type { SummaryRound } from './summary-round.ts';
import { requestSummary } from './summary-rpc.ts';

/**
 * The pause after a review, as a multiple of its duration. If the hashes keep differing, reviews
 * repeat forever, and each makes the members scan all keys.
 */
const PAUSE_FACTOR = 20;

export interface HashReviewPorts extends HashRoundPorts {
  readonly callPeer: CallPeer;
  readonly clock: Clock;
}

export class HashReview {
  readonly #ports: HashReviewPorts;
  #dueMs = -Infinity;

  constructor(ports: HashReviewPorts) {
    this.#ports = ports;
  }

  /**
   * Resolves to the verdict of the KV hashes. Skips the scan, and resolves to undefined, during the
   * pause, or if even equal hashes would clear none of `findings`.
   */
  async run(
    { store, cluster }: { readonly store: Store; readonly cluster: Cluster },
    { own, unrefuted }: SummaryRound,
    findings: Findings,
  ): Promise<Verdict | undefined> {
    const { clock, callPeer } = this.#ports;
    const sinceMs = clock.monotonicMs();
    const atBest = afterHashes(findings, judge(own, unrefuted, own.voters));
    if (countOf(atBest) === countOf(findings) || sinceMs < this.#dueMs) return undefined;
    const round = await collectHashes({ store, cluster, clock }, this.#ports, unrefuted);
    this.#dueMs = clock.monotonicMs() + PAUSE_FACTOR * (clock.monotonicMs() - sinceMs);
    if (round === undefined) return undefined;
    const { hashed, replies } = round;
    const evidence = replies.map(async (reply): Promise<Evidence[]> => {
      const { id } = reply;
      const [peer, hash] = [cluster.member(id), comparableHash(reply, hashed)];
      // Request the peer's standing again: it may have just installed a snapshot, in which case its
      // hash is that of a copy.
      const response = peer && (await requestSummary(callPeer, peer, own.index));
      if (hash === undefined || response === undefined) return [];
      const standing = response === 'unsupported' ? 'unknown' : response.standing;
      if (hash === hashed.hash) return [{ id, standing, relation: 'same' }];
      return hashed.isComparable ? [{ id, standing, relation: 'differs', stateId: `${hash}` }] : [];
    });
    return judge(own, (await Promise.all(evidence)).flat(), own.voters);
  }
}
