/**
 * Compares this member's revision and KV hash with those of its peers that run etcd. It only
 * reports, since etcd's side may be the wrong one, and a learner must not affect its cluster.
 */
import type { LogIndex, MemberId, Revision } from '../../../base/ids.ts';
import type { LogFields, Logger } from '../../../base/ports/logger.ts';
import { MvccError, type Store } from '../../../mvcc/index.ts';
import { type ClusterMember, hexId, nameOf } from '../../cluster/member.ts';
import type { PeerActivity } from '../../cluster/peer-activity.ts';
import type { PeerHash, RemoteHashes } from '../corruption/peer-hashes.ts';
import { CONDITIONS, type HealthConditions } from '../health/conditions.ts';
import type { PeerHealthPorts } from '../health/peer-health.ts';
import type { MemberEvents } from '../member-events.ts';
import type { FetchPeerVersions } from '../member-options.ts';
import type { MemberView } from '../member-view.ts';
import type { PeriodicTask, PeriodicTasks } from '../periodic-tasks.ts';
import { HashPlan, type HashPlanOptions, isQuickToScan, SCAN } from './hash-plan.ts';

/** The least time between two rounds of requests. */
export const ROUND_INTERVAL_MS = 15_000;

const REMEDY =
  'keep both data directories, since either side may be wrong (etcd#18667). Find the keys that differ with "etcdctl get --consistency=s" at each member, and replace the members with the wrong data; see docs/corruption.md';

export interface EtcdComparisonPorts extends Pick<PeerHealthPorts, 'readAtPeer'> {
  readonly member: Pick<
    MemberView,
    'store' | 'cluster' | 'raft' | 'health' | 'clock' | 'linearizable'
  >;
  readonly activeSince: PeerActivity['activeSince'];
  readonly fetchPeerVersions: FetchPeerVersions;
  readonly remoteHashes: RemoteHashes;
  readonly events: MemberEvents;
  readonly conditions: HealthConditions;
  readonly logger: Logger;
}

/**
 * How hashes can be compared now. `no compaction`: a scan would delay etcd's writes, and this
 * member has seen no compaction. `nothing`: no connected peer runs etcd.
 */
export type ComparisonMethod = 'scans' | 'compactions' | 'no compaction' | 'nothing';

/** Counted since this process has caught up with its cluster. Times are those of the wall clock. */
export interface ComparisonCounts {
  sinceMs: number | undefined;
  appliedEntries: number;
  equal: number;
  different: number;
  last: { readonly timeMs: number; readonly revision: Revision } | undefined;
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

interface Result {
  readonly isEqual: boolean;
  readonly revision: Revision;
  readonly fields: LogFields;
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
  #compactRevision: Revision = 0;
  #hasSeenCompaction = false;
  #dueMs = -Infinity;

  constructor(options: HashPlanOptions, ports: EtcdComparisonPorts) {
    this.#options = options;
    this.#ports = ports;
  }

  get method(): ComparisonMethod {
    const peers = this.#etcdPeers();
    if (peers.length === 0) return 'nothing';
    if (peers.some(({ id }) => this.#isFollower(id)) && isQuickToScan(this.#ports.member.store))
      return 'scans';
    return this.#hasSeenCompaction ? 'compactions' : 'no compaction';
  }

  /** To be called once the member has caught up. */
  start(periodic: PeriodicTasks): void {
    const { member, events } = this.#ports;
    this.counts.sinceMs = member.clock.wallMs();
    this.#compactRevision = member.store.compactRevision;
    events.entryApplied.on(() => void this.counts.appliedEntries++);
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
    const { cluster, health } = this.#ports.member;
    for (const id of this.#peers.keys()) if (cluster.isRemoved(id)) this.#peers.delete(id);
    for (const id of this.differing.keys()) {
      const peer = health.peers.get(id);
      // Once a peer runs etcd-ts, the divergence check compares it instead.
      if (peer === undefined || !peer.runsEtcd) this.#setDiffering(id, undefined);
    }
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
    if (activeSince === undefined || !(await this.#catchUp())) return;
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

  #choose(etcd: ClusterMember, { plan }: Peer): Revision | undefined {
    const { store, clock } = this.#ports.member;
    return plan.choose(store, this.#isFollower(etcd.id), clock.monotonicMs());
  }

  async #compareIfNew(etcd: ClusterMember, peer: Peer): Promise<void> {
    const { clock, raft } = this.#ports.member;
    const { appliedIndex } = raft;
    const revision = this.#choose(etcd, peer);
    if (revision === undefined) return;
    if (revision <= peer.comparedRevision && appliedIndex === peer.appliedIndex) return;
    this.#dueMs = clock.monotonicMs() + ROUND_INTERVAL_MS;
    const result = await this.#compare(etcd, peer, revision);
    if (result === undefined) return;
    peer.appliedIndex = appliedIndex;
    if (result.isEqual && result.revision <= peer.comparedRevision) return;
    peer.comparedRevision = Math.max(peer.comparedRevision, result.revision);
    this.#record(etcd, result);
  }

  /**
   * Compares revisions, then hashes. With equal data, the peer's revision is between this member's
   * revisions before and after the request. Replication lag cannot break either bound, because each
   * side first serves a linearizable read.
   */
  async #compare(etcd: ClusterMember, peer: Peer, revision: Revision): Promise<Result | undefined> {
    const { member, readAtPeer } = this.#ports;
    const { store } = member;
    const lowest = store.currentRevision;
    if (!(await this.#catchUp()) || !(await readAtPeer(etcd))) return undefined;
    // Meanwhile the peer may have restarted, or have become the leader.
    if (this.#peerOf(etcd.id) !== peer || this.#choose(etcd, peer) !== revision) return undefined;
    const response = await this.#request(etcd, peer.plan, revision);
    if (response === undefined || !(await this.#catchUp()) || store !== member.store)
      return undefined;
    return (
      compareRevisions(response, lowest, store.currentRevision) ??
      compareHashes(response, revision, store)
    );
  }

  /** Resolves to undefined if the peer has no such hash, or does not respond. */
  async #request(
    { peerURLs }: ClusterMember,
    plan: HashPlan,
    revision: Revision,
  ): Promise<PeerHash | undefined> {
    const { member, remoteHashes, logger } = this.#ports;
    const { cluster, clock } = member;
    for (const peerURL of peerURLs) {
      const sinceMs = clock.monotonicMs();
      const hash = await remoteHashes
        .hashAt(peerURL, { cluster: cluster.id, revision })
        .catch((error: unknown): undefined => {
          logger.debug('failed hash kv request', { error });
        });
      const tookMs = clock.monotonicMs() - sinceMs;
      // A compaction's hash has the previous compact revision; a scan has the current one.
      const isStored = hash !== undefined && revision !== SCAN && hash.compactRevision < revision;
      const requesters = cluster.members.length - this.#etcdPeers().length;
      plan.noteResponse(revision, { isStored, tookMs, requesters }, clock.monotonicMs());
      if (!isStored) for (const other of this.#peers.values()) other.plan.doubt(revision);
      // After a timeout, the peer may still be scanning.
      if (hash !== undefined || tookMs >= this.intervalMs) return hash;
    }
    return undefined;
  }

  /** Resolves to whether this member has applied all that was committed before the call. */
  #catchUp(): Promise<boolean> {
    return new Promise((resolve) =>
      this.#ports.member.linearizable({ run: () => resolve(true), fail: () => resolve(false) }),
    );
  }

  #record(etcd: ClusterMember, { isEqual, revision, fields }: Result): void {
    const { member, logger } = this.#ports;
    this.counts[isEqual ? 'equal' : 'different']++;
    this.counts.last = { timeMs: member.clock.wallMs(), revision };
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
): Result | undefined {
  if (lowest <= currentRevision && currentRevision <= highest) return undefined;
  const own = currentRevision < lowest ? lowest : highest;
  const fields = { 'local-member-revision': own, 'remote-peer-revision': currentRevision };
  return { isEqual: false, revision: highest, fields };
}

/** Resolves to undefined if the two hashes do not cover the same rows. */
async function compareHashes(
  peer: PeerHash,
  requested: Revision,
  store: Store,
): Promise<Result | undefined> {
  const own =
    requested === SCAN
      ? await store.scanHashKv(peer.currentRevision)
      : store.compactionHashes.find(({ revision }) => revision === requested);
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
