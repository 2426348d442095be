/** Keeps this member and the members that run etcd from harming each other. */
import type { Revision } from '../../../base/ids.ts';
import type { Logger } from '../../../base/ports/logger.ts';
import { AlarmType, type ConfState } from '../../../pb/index.ts';
import {
  applyDifference,
  type ClusterFacts,
  dependsOnReleases,
} from '../../cluster/apply-differences.ts';
import { type ClusterMember, hexId, nameOf } from '../../cluster/member.ts';
import { idsIn } from '../../state-transfer/snapshot-membership.ts';
import type { PeerHash, RemoteHashes } from '../corruption/peer-hashes.ts';
import type { Provenance } from '../divergence/provenance.ts';
import type { PeerHealthPorts } from '../health/peer-health.ts';
import type { MemberEvents } from '../member-events.ts';
import { catchUp, type MemberView } from '../member-view.ts';
import type { PeriodicTasks } from '../periodic-tasks.ts';
import { checkNewVoter, type EtcdQueries } from './etcd-queries.ts';
import { VotersHash } from './voters-hash.ts';

export interface EtcdPeersPorts extends Pick<PeerHealthPorts, 'readAtPeer'> {
  readonly member: MemberView;
  readonly raft: { readonly confState: ConfState };
  readonly etcdQueries?: EtcdQueries | undefined;
  readonly remoteHashes: RemoteHashes;
  readonly provenance: Provenance;
  readonly onVoterCheckChanged: () => void;
  readonly events: MemberEvents;
  readonly logger: Logger;
}

export class EtcdPeers {
  readonly #ports: EtcdPeersPorts;
  readonly #hashes: VotersHash;
  #hasCheckedRows = false;

  constructor(ports: EtcdPeersPorts) {
    this.#ports = ports;
    this.#hashes = new VotersHash(ports.member, ports.remoteHashes);
  }

  /** To be called once the member has caught up. */
  start(periodic: PeriodicTasks): void {
    const { events, etcdQueries } = this.#ports;
    if (etcdQueries === undefined) return;
    void this.#warn(etcdQueries);
    events.requestApplied.on(({ kind }) => {
      if (kind === 'authEnable') void this.#warn(etcdQueries);
    });
    periodic.atFixedRate({
      purpose: "check the member list against etcd's",
      intervalMs: 2000,
      run: () => (this.#hasCheckedRows ? undefined : this.#checkRows(etcdQueries)),
    });
  }

  /** True from this member's time as a learner until {@link checkNewVoter} has passed, across restarts. */
  get awaitsVoterCheck(): boolean {
    return this.#ports.provenance.record.awaitsVoterCheck === true;
  }

  /** To be called while this member is a learner. */
  noteLearner(): void {
    if (this.#ports.etcdQueries !== undefined) this.#setAwaitsVoterCheck(true);
  }

  /**
   * Rejects with SERVER_START_REFUSED. The member must have caught up, and not have served as a voter
   * yet. If no peer has to be asked, it has passed when this returns.
   */
  async checkNewVoter(): Promise<void> {
    const { member, etcdQueries } = this.#ports;
    // One other voter has no quorum without this member, and could not even remove it.
    const isNeeded = member.cluster.members.filter(({ isLearner }) => !isLearner).length <= 2;
    const [facts, others] = [this.#facts(), this.#others()];
    const removal = `. The quorum already counts this member: before you restart another, run "etcdctl member remove ${hexId(member.cluster.localId)}", and later add this one again with an empty data directory`;
    if (etcdQueries !== undefined && !isNeeded && others.length > 0 && dependsOnReleases(facts))
      await checkNewVoter(facts, others, etcdQueries, removal);
    this.#setAwaitsVoterCheck(false);
  }

  #setAwaitsVoterCheck(awaitsVoterCheck: boolean): void {
    const { provenance, onVoterCheckChanged } = this.#ports;
    if (awaitsVoterCheck === this.awaitsVoterCheck) return;
    provenance.update({ awaitsVoterCheck });
    provenance.saveInBackground();
    onVoterCheckChanged();
  }

  /** Calls `done` with the reason why auth must not be enabled, if any; at once if no peer runs etcd. */
  checkAuthEnable(done: (reason: string | undefined) => void): void {
    const { member, etcdQueries } = this.#ports;
    const others = this.#others();
    if (etcdQueries === undefined || others.length === 0 || member.auth.isEnabled)
      return done(undefined);
    void etcdQueries.releases(others).then((peers) => {
      const found = applyDifference({ isAuthEnabled: true, alarms: [] }, peers);
      done(found && `${found.cause}: ${found.remedy}`);
    });
  }

  /** See {@link VotersHash}. */
  async votersHash(revision: Revision): Promise<PeerHash | undefined> {
    const { member } = this.#ports;
    if (revision > member.store.compactRevision) await catchUp(member);
    return this.#hashes.at(revision);
  }

  #facts(): ClusterFacts {
    const { auth, alarms } = this.#ports.member;
    return { isAuthEnabled: auth.isEnabled, alarms: alarms.list(AlarmType.NONE) };
  }

  /** The other members, unless they are known to run etcd-ts. */
  #others(): ClusterMember[] {
    const { cluster, health } = this.#ports.member;
    return cluster.members.filter(({ id }) => {
      const peer = health.peers.get(id);
      return id !== cluster.localId && (peer?.contact !== 'responds' || peer.runsEtcd);
    });
  }

  /** A member that has already joined only warns: its absence could cost the quorum. */
  async #warn(queries: EtcdQueries): Promise<void> {
    const facts = this.#facts();
    if (!dependsOnReleases(facts)) return;
    const found = applyDifference(facts, await queries.releases(this.#others()));
    if (found !== undefined) this.#ports.logger.warn(found.cause, { advice: found.remedy });
  }

  /**
   * Takes the member list of an etcd leader, once: stored rows may be stale copies from its database
   * (see `receivedMembership`). Both sides catch up first, and this one again afterwards. If no entry
   * has changed the list meanwhile, the leader's must be equal.
   */
  async #checkRows(queries: EtcdQueries): Promise<void> {
    const { member, readAtPeer, raft, events, logger } = this.#ports;
    const leader = member.cluster.member(member.raft.leader);
    if (leader === undefined || member.health.peers.get(leader.id)?.runsEtcd !== true) return;
    if (!(await catchUp(member))) return;
    const before = member.cluster.members;
    const listed = (await readAtPeer(leader)) ? await queries.members(leader) : undefined;
    if (listed === undefined || !(await catchUp(member)) || member.cluster.members !== before)
      return;
    this.#hasCheckedRows = true;
    const { learners } = raft.confState;
    const current = idsIn(raft.confState);
    const corrected = listed.filter(
      (row) =>
        current.has(row.id) &&
        member.cluster.correct({ ...row, isLearner: learners.includes(row.id) }),
    );
    if (corrected.length === 0) return;
    const fields = { members: corrected.map(({ id }) => hexId(id)), leader: nameOf(leader) };
    logger.warn("corrected the stored member list with that of etcd's leader", fields);
    events.reconfigured.emit();
  }
}
