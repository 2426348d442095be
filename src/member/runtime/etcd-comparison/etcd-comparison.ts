/**
 * Compares this member's revision and KV hash with those of its peers that run etcd, and reports a
 * difference. A voter then asks the other voters too, as evidence for its verdict. A learner only reports.
 */
import type { LogIndex, MemberId, Revision } from '../../../base/ids.ts';
import type { LogFields, Logger } from '../../../base/ports/logger.ts';
import { MvccError, type Store } from '../../../mvcc/index.ts';
import { type ClusterMember, hexId, nameOf } from '../../cluster/member.ts';
import type { PeerActivity } from '../../cluster/peer-activity.ts';
import type { PeerHash, RemoteHashes } from '../corruption/peer-hashes.ts';
import type { DivergenceCheck } from '../divergence/divergence-check.ts';
import type { Evidence } from '../divergence/judge.ts';
import { CONDITIONS, type HealthConditions } from '../health/conditions.ts';
import type { PeerHealthPorts } from '../health/peer-health.ts';
import type { MemberEvents } from '../member-events.ts';
import type { FetchPeerVersions } from '../member-options.ts';
import { catchUp, type MemberView } from '../member-view.ts';
import type { PeriodicTask, PeriodicTasks } from '../periodic-tasks.ts';
import type {
  ComparisonCounts,
  ComparisonMethod,
  LastResult,
  PeerComparison,
} from './comparison-report.ts';
import { HashPlan, type HashPlanOptions, isQuickToScan, SCAN } from './hash-plan.ts';

/** The least time between two rounds of requests. */
export const ROUND_INTERVAL_MS = 15_000;

const REMEDY =
  'keep both data directories, since either side may be wrong (etcd#18667). Find the keys that differ with "etcdutl-ts diff --cluster" (add a learner to its --endpoints), and replace the members with the wrong data; see docs/corruption.md';

export interface EtcdComparisonPorts extends Pick<PeerHealthPorts, 'readAtPeer'> {
  readonly member: Pick<
    MemberView,
    'store' | 'cluster' | 'raft' | 'health' | 'clock' | 'linearizable'
  >;
  readonly divergence: Pick<DivergenceCheck, 'keeper' | 'weighHashes'>;
  readonly activeSince: PeerActivity['activeSince'];
  readonly fetchPeerVersions: FetchPeerVersions;
  readonly remoteHashes: RemoteHashes;
  readonly events: MemberEvents;
  readonly conditions: HealthConditions;
  readonly logger: Logger;
}

/** What is known about one process of a peer. It is discarded when the connection is lost. */
interface Peer {
  readonly activeSince: number;
  readonly plan: HashPlan;
  /** This member's applied index at the last request. */
  appliedIndex: LogIndex;
  /** The highest revision compared so far. A hash up to this revision shows nothing new. */
  comparedRevision: Revision;
}

interface Question {
  readonly revision: Revision;
  /** Whether the hash is that of a compaction, rather than of a scan. */
  readonly isStored: boolean;
}

interface Finding {
  readonly isEqual: boolean;
  readonly revision: Revision;
  readonly fields: LogFields;
}

interface Result extends Finding {
  /** The question that gets the same hash from a peer with the same data. */
  readonly question: Question;
  readonly stateId: string;
}

export class EtcdComparison implements PeriodicTask {
  readonly purpose = "compare the state with etcd's";
  readonly intervalMs = 1000;
  readonly counts: ComparisonCounts = {
    sinceMs: undefined,
    appliedEntries: 0,
    equal: 0,
    different: 0,
    last: undefined,
  };
  /** The peers that differed at their last comparison, and the revision at which that was found. */
  readonly differing = new Map<MemberId, Revision>();
  readonly #options: HashPlanOptions;
  readonly #ports: EtcdComparisonPorts;
  readonly #peers = new Map<MemberId, Peer>();
  readonly #results = new Map<MemberId, LastResult>();
  /** This member's revision at the last comparison. */
  #coveredRevision: Revision = 0;
  #overdueSinceMs: number | undefined;
  #compactRevision: Revision = 0;
  #hasSeenCompaction = false;
  /** This member's revision when its verdict began. An equal hash of an earlier one proves nothing. */
  #doubtedRevision: Revision | undefined;
  #dueMs = -Infinity;

  constructor(options: HashPlanOptions, ports: EtcdComparisonPorts) {
    this.#options = options;
    this.#ports = ports;
  }

  /** One entry for each member that runs etcd. */
  get peers(): PeerComparison[] {
    const { cluster, health, clock } = this.#ports.member;
    const runsEtcd = ({ id }: ClusterMember): boolean => health.peers.get(id)?.runsEtcd === true;
    return cluster.members.filter(runsEtcd).map((etcd) => {
      const plan = this.#peerOf(etcd.id)?.plan;
      const pauseMs = (plan?.pausedUntilMs ?? 0) - clock.monotonicMs();
      return {
        name: nameOf(etcd),
        method: plan === undefined ? 'not connected' : this.#methodOf(etcd, plan),
        last: this.#results.get(etcd.id),
        pausedUntilMs:
          plan !== undefined && pauseMs > ROUND_INTERVAL_MS ? clock.wallMs() + pauseMs : undefined,
      };
    });
  }

  /** How long this member has had writes without any comparison since; 0 if no member runs etcd. */
  get overdueMs(): number {
    const sinceMs = this.#overdueSinceMs;
    return sinceMs === undefined ? 0 : this.#ports.member.clock.monotonicMs() - sinceMs;
  }

  #methodOf({ id }: ClusterMember, plan: HashPlan): ComparisonMethod {
    if (this.#isFollower(id) && isQuickToScan(this.#ports.member.store)) return 'scans';
    if (!plan.storesHashes) return 'old release';
    return this.#hasSeenCompaction ? 'compactions' : 'no compaction';
  }

  /** To be called once the member has caught up. */
  start(periodic: PeriodicTasks): void {
    const { member, events } = this.#ports;
    this.counts.sinceMs = member.clock.wallMs();
    this.#compactRevision = member.store.compactRevision;
    events.entryApplied.on(() => {
      this.counts.appliedEntries++;
    });
    events.requestApplied.on((logged) => {
      if (logged.kind === 'compaction') this.#compacted(logged.request.revision);
    });
    events.stateReplaced.on(() => {
      this.#peers.clear();
      this.#compactRevision = member.store.compactRevision;
    });
    periodic.atFixedRate(this, { runsNow: true });
  }

  run(): Promise<void> | undefined {
    const { cluster, health, store, clock } = this.#ports.member;
    if (this.#ports.divergence.keeper.trust === 'trusted') this.#doubtedRevision = undefined;
    else this.#doubtedRevision ??= store.currentRevision;
    for (const id of this.#peers.keys()) if (cluster.isRemoved(id)) this.#peers.delete(id);
    for (const id of this.differing.keys()) {
      const peer = health.peers.get(id);
      // Once a peer runs etcd-ts, the divergence check compares it instead.
      if (peer === undefined || !peer.runsEtcd) this.#setDiffering(id, undefined);
    }
    const isOverdue = store.currentRevision > this.#coveredRevision && this.peers.length > 0;
    this.#overdueSinceMs = isOverdue ? (this.#overdueSinceMs ?? clock.monotonicMs()) : undefined;
    const peers = this.#etcdPeers();
    return peers.length === 0 ? undefined : this.#visit(peers);
  }

  /**
   * Compares this member with each of `members` that is due. The leader is asked last: if a
   * follower turns out not to have stored the hash yet, the leader is spared a scan.
   */
  async #visit(members: readonly ClusterMember[]): Promise<void> {
    for (const etcd of members) if (this.#peerOf(etcd.id) === undefined) await this.#meet(etcd);
    if (this.#ports.member.clock.monotonicMs() < this.#dueMs) return;
    const rank = ({ id }: ClusterMember): number => Number(!this.#isFollower(id));
    for (const etcd of members.toSorted((a, b) => rank(a) - rank(b))) {
      const peer = this.#peerOf(etcd.id);
      if (peer !== undefined) await this.#compareIfNew(etcd, peer);
    }
  }

  #etcdPeers(): ClusterMember[] {
    const { member, activeSince } = this.#ports;
    return member.cluster.members.filter(
      ({ id }) => member.health.peers.get(id)?.runsEtcd === true && activeSince(id) !== undefined,
    );
  }

  #peerOf(id: MemberId): Peer | undefined {
    const peer = this.#peers.get(id);
    return peer?.activeSince === this.#ports.activeSince(id) ? peer : undefined;
  }

  /** While no leader is known, any peer may be the leader. */
  #isFollower(id: MemberId): boolean {
    const { leader } = this.#ports.member.raft;
    return leader !== id && leader !== 0n;
  }

  #compacted(revision: Revision): void {
    const { store, clock } = this.#ports.member;
    if (revision > store.currentRevision)
      for (const { plan } of this.#peers.values())
        plan.noteRejected(revision, store, clock.monotonicMs());
    if (store.compactRevision === this.#compactRevision) return;
    this.#compactRevision = store.compactRevision;
    this.#hasSeenCompaction = true;
    for (const { plan } of this.#peers.values()) plan.noteCompaction(store, clock.monotonicMs());
  }

  async #meet(etcd: ClusterMember): Promise<void> {
    const { member, fetchPeerVersions } = this.#ports;
    const activeSince = this.#ports.activeSince(etcd.id);
    if (activeSince === undefined || !(await catchUp(member))) return;
    const [version] = await new Promise<readonly (string | undefined)[]>((resolve) =>
      fetchPeerVersions([etcd], resolve),
    );
    if (version === undefined) return;
    const plan = new HashPlan(this.#options, version, member.store, member.clock.monotonicMs());
    // A finding survives a reconnect. Start from its revision, because the peer still has older
    // hashes that are equal, and those must not clear the finding.
    const comparedRevision = this.differing.get(etcd.id) ?? 0;
    this.#peers.set(etcd.id, { activeSince, plan, appliedIndex: 0, comparedRevision });
  }

  /** The leader scans only for a voter's verdict that no follower can help to decide. */
  #choose(etcd: ClusterMember, { plan }: Peer): Revision | undefined {
    const { store, clock, cluster } = this.#ports.member;
    const isNeeded =
      this.#doubtedRevision !== undefined &&
      !cluster.isLearner &&
      !this.#etcdPeers().some(({ id, isLearner }) => !isLearner && this.#isFollower(id));
    return plan.choose(store, isNeeded || this.#isFollower(etcd.id), clock.monotonicMs());
  }

  async #compareIfNew(etcd: ClusterMember, peer: Peer): Promise<void> {
    const { member, divergence } = this.#ports;
    const { appliedIndex } = member.raft;
    const revision = this.#choose(etcd, peer);
    if (revision === undefined) return;
    const hasVotes = !member.cluster.isLearner && !etcd.isLearner;
    // Whether the last result contradicts the verdict, so that the other voters have to be asked.
    const isOpen = (): boolean =>
      hasVotes &&
      (this.differing.has(etcd.id)
        ? !divergence.keeper.isDiverged
        : this.#doubtedRevision !== undefined);
    if (revision <= peer.comparedRevision && appliedIndex === peer.appliedIndex && !isOpen())
      return;
    this.#dueMs = member.clock.monotonicMs() + ROUND_INTERVAL_MS;
    // Meanwhile the peer may have restarted, or have become the leader.
    const isStillWanted = (): boolean =>
      this.#peerOf(etcd.id) === peer && this.#choose(etcd, peer) === revision;
    const result = await this.#compare(
      etcd,
      { revision, isStored: revision !== SCAN },
      isStillWanted,
    );
    if (result === undefined) return;
    peer.appliedIndex = appliedIndex;
    if (!result.isEqual || result.revision > peer.comparedRevision) this.#record(etcd, result);
    peer.comparedRevision = Math.max(peer.comparedRevision, result.revision);
    if (isOpen() && (!result.isEqual || this.#endsDoubt(result)))
      await this.#askVoters(etcd, result);
  }

  #endsDoubt({ question }: Result): boolean {
    return question.revision >= (this.#doubtedRevision ?? Infinity);
  }

  /** Asks the other voters what `first` has answered, unless that would delay the writes of an etcd member. */
  async #askVoters(first: ClusterMember, firstResult: Result): Promise<void> {
    const { member, divergence, activeSince } = this.#ports;
    const { store, cluster, clock, health } = member;
    const { question } = firstResult;
    const mayAsk = ({ id }: ClusterMember): boolean =>
      health.peers.get(id)?.runsEtcd === true
        ? this.#peerOf(id)?.plan.allows(question.revision, store, clock.monotonicMs()) === true
        : health.peers.get(id)?.contact === 'responds' && activeSince(id) !== undefined;
    const evidence: Omit<Evidence, 'standing'>[] = [];
    for (const voter of cluster.members.filter(({ isLearner }) => !isLearner)) {
      const ask = async () =>
        mayAsk(voter) ? this.#compare(voter, question, () => mayAsk(voter)) : undefined;
      const result = voter.id === first.id ? firstResult : await ask();
      if (result?.isEqual === false)
        evidence.push({ id: voter.id, relation: 'differs', stateId: result.stateId });
      else if (result !== undefined && this.#endsDoubt(result))
        evidence.push({ id: voter.id, relation: 'same' });
    }
    await divergence.weighHashes(store, evidence, {
      revision: question.revision,
      ...firstResult.fields,
    });
  }

  /**
   * Compares revisions, then hashes. With equal data, the peer's revision is between this member's
   * revisions before and after the request. Replication lag cannot break either bound, because each
   * side first serves a linearizable read.
   */
  async #compare(
    peer: ClusterMember,
    asked: Question,
    isStillWanted: () => boolean,
  ): Promise<Result | undefined> {
    const { member, readAtPeer } = this.#ports;
    const { store } = member;
    const lowest = store.currentRevision;
    if (!(await catchUp(member)) || !(await readAtPeer(peer)) || !isStillWanted()) return undefined;
    const response = await this.#request(peer, asked);
    if (response === undefined || !(await catchUp(member)) || store !== member.store)
      return undefined;
    const revision = asked.revision === SCAN ? response.currentRevision : asked.revision;
    const question = { ...asked, revision };
    const finding =
      compareRevisions(response, lowest, store.currentRevision) ??
      (await compareHashes(response, question, store));
    const stateId = [revision, response.compactRevision, response.hash].join();
    return finding && { ...finding, question, stateId };
  }

  /** Resolves to undefined if the peer has no such hash, or does not respond. */
  async #request(
    { id, peerURLs }: ClusterMember,
    question: Question,
  ): Promise<PeerHash | undefined> {
    const { member, remoteHashes, logger } = this.#ports;
    const { cluster, clock } = member;
    const [plan, { revision }] = [this.#peers.get(id)?.plan, question];
    for (const peerURL of peerURLs) {
      const sinceMs = clock.monotonicMs();
      const hash = await remoteHashes
        .hashAt(peerURL, { cluster: cluster.id, revision })
        .catch((error: unknown): undefined => {
          logger.debug('failed hash kv request', { error });
        });
      const tookMs = clock.monotonicMs() - sinceMs;
      // A compaction's hash has the previous compact revision; a scan has the current one.
      const isStored = hash !== undefined && question.isStored && hash.compactRevision < revision;
      const requesters = cluster.members.length - this.#etcdPeers().length;
      plan?.noteResponse(revision, { isStored, tookMs, requesters }, clock.monotonicMs());
      if (!isStored) for (const other of this.#peers.values()) other.plan.doubt(revision);
      // After a timeout, the peer may still be scanning.
      if (hash !== undefined || tookMs >= this.intervalMs) return hash;
    }
    return undefined;
  }

  #record(etcd: ClusterMember, { isEqual, revision, fields }: Finding): void {
    const { member, logger } = this.#ports;
    this.counts[isEqual ? 'equal' : 'different']++;
    this.counts.last = { timeMs: member.clock.wallMs(), revision };
    this.#results.set(etcd.id, { ...this.counts.last, isEqual });
    this.#coveredRevision = member.store.currentRevision;
    this.#overdueSinceMs = undefined;
    if (isEqual !== this.differing.has(etcd.id)) return;
    const about = { 'remote-peer-id': hexId(etcd.id), 'remote-peer-name': etcd.name, revision };
    if (isEqual) logger.info("this member's KV hash equals that of the etcd member again", about);
    else logger.error(CONDITIONS.comparison.log, { ...about, ...fields, remedy: REMEDY });
    this.#setDiffering(etcd.id, isEqual ? undefined : revision);
  }

  #setDiffering(id: MemberId, revision: Revision | undefined): void {
    const { member, conditions } = this.#ports;
    if (revision === undefined) this.differing.delete(id);
    else this.differing.set(id, revision);
    const peers = [...this.differing].map(([peer, found]) => {
      const known = member.cluster.member(peer);
      return `${known === undefined ? hexId(peer) : nameOf(known)} at revision ${found}`;
    });
    conditions.comparison =
      peers.length === 0 ? undefined : `${CONDITIONS.comparison.log}: ${peers.join(', ')}`;
  }
}

function compareRevisions(
  { currentRevision }: PeerHash,
  lowest: Revision,
  highest: Revision,
): Finding | undefined {
  if (lowest <= currentRevision && currentRevision <= highest) return undefined;
  const own = currentRevision < lowest ? lowest : highest;
  const fields = { 'local-member-revision': own, 'remote-peer-revision': currentRevision };
  return { isEqual: false, revision: highest, fields };
}

/** Resolves to undefined if the two hashes do not cover the same rows. */
async function compareHashes(
  peer: PeerHash,
  question: Question,
  store: Store,
): Promise<Finding | undefined> {
  const own = question.isStored
    ? store.compactionHashes.find(({ revision }) => revision === question.revision)
    : await store.scanHashKv(question.revision);
  if (own === undefined || own instanceof MvccError) return undefined;
  const isEqual = own.hash === peer.hash;
  if (own.compactRevision !== peer.compactRevision || !(isEqual || own.isComparable))
    return undefined;
  const fields = {
    'compact-revision': own.compactRevision,
    'local-member-hash': own.hash,
    'remote-peer-hash': peer.hash,
  };
  return { isEqual, revision: own.revision, fields };
}
