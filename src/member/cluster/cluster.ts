/**
 * The replicated cluster state: members, removed IDs, cluster version and downgrade target. Only
 * applied entries change it, corrections aside, and every change is also written to the backend.
 */
import type { ClusterId, MemberId } from '../../base/ids.ts';
import type { Backend } from '../../base/ports/backend.ts';
import { Bucket } from '../../base/ports/backend.ts';
import type { BucketWriter } from '../../base/ports/bucket-writer.ts';
import { utf8Bytes } from '../../base/utf8.ts';
import { downgradeJson } from './downgrade.ts';
import { type ClusterMember, hasPublished, hexId, memberJson, plain } from './member.ts';
import { MembershipError } from './membership-error.ts';
import {
  CLUSTER_VERSION_KEY,
  DOWNGRADE_KEY,
  type Membership,
  REMOVED_VALUE,
  rowText,
  storedMembership,
} from './stored-membership.ts';
import { CLUSTER_VERSION_UNDECIDED, isLower, versionText } from './versions.ts';

const STORAGE_VERSION = utf8Bytes('storageVersion');
const LEARNERS_MAX_DEFAULT = 1;
const VERSION_UNDECIDED = versionText(CLUSTER_VERSION_UNDECIDED);
const STORAGE_VERSION_STORED_SINCE = '3.6.0';
/** The storage version of a backend without a `storageVersion` row. */
const STORAGE_VERSION_DEFAULT = '3.5.0';

export interface ClusterOptions {
  readonly cluster: ClusterId;
  readonly local: MemberId;
  /**
   * `--max-learners`. A change that exceeds it is rejected when applied, so as in etcd, all members
   * must use the same value or their membership diverges.
   */
  readonly maxLearners?: number;
}

export class Cluster {
  readonly id: ClusterId;
  readonly localId: MemberId;
  readonly #maxLearners: number;
  readonly #writer: BucketWriter;
  readonly #members = new Map<MemberId, ClusterMember>();
  #sorted: readonly ClusterMember[] | undefined;
  readonly #removed = new Set<MemberId>();
  #version: string | undefined;
  #downgradeTarget: string | undefined;
  #storageVersion: string | undefined;

  constructor(options: ClusterOptions, writer: BucketWriter) {
    this.id = options.cluster;
    this.localId = options.local;
    this.#maxLearners = options.maxLearners ?? LEARNERS_MAX_DEFAULT;
    this.#writer = writer;
  }

  /** Members in the order of their ids. */
  get members(): readonly ClusterMember[] {
    this.#sorted ??= [...this.#members.values()].sort((a, b) => (a.id < b.id ? -1 : 1));
    return this.#sorted;
  }

  /** Ids of removed members, in order; they are never used again. */
  get removed(): MemberId[] {
    return [...this.#removed].sort((a, b) => (a < b ? -1 : 1));
  }

  /** The cluster version, `"3.7.0"`; undefined until the cluster has decided. */
  get version(): string | undefined {
    return this.#version;
  }

  /** The target version of the downgrade in progress, such as `"3.5.0"`, if any. */
  get downgradeTarget(): string | undefined {
    return this.#downgradeTarget;
  }

  /** Version of the storage schema, `"3.7.0"`; undefined before the cluster version is decided. */
  get storageVersion(): string | undefined {
    return this.#storageVersion;
  }

  /** Whether the cluster has no other member than this one. */
  get isAlone(): boolean {
    return this.#members.size === 1 && this.#members.has(this.localId);
  }

  /** Whether this member is a learner, which has no vote yet. */
  get isLearner(): boolean {
    return this.#members.get(this.localId)?.isLearner ?? false;
  }

  /** Whether this member has published itself, so that the cluster has been as this state shows it. */
  get hasJoined(): boolean {
    const own = this.#members.get(this.localId);
    return own !== undefined && hasPublished(own);
  }

  member(id: MemberId): ClusterMember | undefined {
    return this.#members.get(id);
  }

  isRemoved(id: MemberId): boolean {
    return this.#removed.has(id);
  }

  /** Throws MembershipError when a change that adds `member` must not be applied. */
  checkAdd(member: ClusterMember): void {
    this.#checkNotRemoved(member.id);
    if (this.#members.has(member.id)) {
      throw new MembershipError('MEMBERSHIP_ID_EXISTS', `member ${hexId(member.id)} exists`);
    }
    this.#checkUrlsFree(member.peerURLs, undefined);
    if (member.isLearner) this.#checkLearners(1);
  }

  /** Throws MembershipError when there are more learners than the options allow. */
  checkLearners(): void {
    this.#checkLearners(0);
  }

  /** Throws MembershipError unless `id` is a learner. */
  checkPromote(id: MemberId): void {
    if (!this.#requireMember(id).isLearner) {
      throw new MembershipError('MEMBERSHIP_NOT_LEARNER', `member ${hexId(id)} is not a learner`);
    }
  }

  /** Throws MembershipError unless `id` is a member. */
  checkExists(id: MemberId): void {
    this.#requireMember(id);
  }

  /** Throws MembershipError if `id` is not a member, or another member uses one of the URLs. */
  checkUpdate(id: MemberId, peerURLs: readonly string[]): void {
    this.#requireMember(id);
    this.#checkUrlsFree(peerURLs, id);
  }

  add(member: ClusterMember): void {
    this.checkAdd(member);
    this.#save(plain(member));
  }

  /** Promotes a learner to a voter. */
  promote(id: MemberId): void {
    this.checkPromote(id);
    this.#save({ ...this.#requireMember(id), isLearner: false });
  }

  remove(id: MemberId): void {
    this.#requireMember(id);
    this.#members.delete(id);
    this.#sorted = undefined;
    this.#removed.add(id);
    this.#writer.remove(Bucket.members, utf8Bytes(hexId(id)));
    this.#writer.put(Bucket.membersRemoved, utf8Bytes(hexId(id)), REMOVED_VALUE);
  }

  updatePeerURLs(id: MemberId, peerURLs: readonly string[]): void {
    this.checkUpdate(id, peerURLs);
    this.#save({ ...this.#requireMember(id), peerURLs });
  }

  /** Sets the name and client URLs that a member has published. Ignored for a removed member. */
  publish(id: MemberId, attributes: { name: string; clientURLs: readonly string[] }): void {
    const member = this.#members.get(id);
    if (member === undefined) return;
    this.#save({ ...member, ...attributes });
  }

  /**
   * Corrects rows that were copied from a database of etcd 3.5, where `id` can be both in the
   * cluster and removed. A peer that is rejected as removed exits.
   */
  reinstate(id: MemberId): void {
    if (this.#removed.delete(id)) this.#writer.remove(Bucket.membersRemoved, utf8Bytes(hexId(id)));
  }

  /** Corrects the row of `member`, likewise. Returns whether it was missing or different. */
  correct(member: ClusterMember): boolean {
    const own = this.#members.get(member.id);
    if (own !== undefined && memberJson(own) === memberJson(member)) return false;
    this.#save(plain(member));
    return true;
  }

  setVersion(version: string): void {
    this.#version = version;
    this.#writer.put(Bucket.cluster, CLUSTER_VERSION_KEY, utf8Bytes(version));
    this.migrateStorage();
  }

  /** Enables the downgrade to `target`, such as `3.5.0`; undefined ends it. */
  setDowngrade(target: string | undefined): void {
    this.#downgradeTarget = target;
    this.#writer.put(Bucket.cluster, DOWNGRADE_KEY, utf8Bytes(downgradeJson(target)));
  }

  /**
   * Sets the storage version to the cluster version; it is stored from 3.6 on. Runs whenever a
   * cluster version is applied. etcd migrates slightly later, so a backend that comes from etcd may
   * still need this call.
   */
  migrateStorage(): void {
    const version = this.#version;
    if (version === undefined || version === VERSION_UNDECIDED) return;
    if (this.#storageVersion === version) return;
    this.#storageVersion = version;
    if (isLower(version, STORAGE_VERSION_STORED_SINCE)) {
      this.#writer.remove(Bucket.meta, STORAGE_VERSION);
    } else {
      this.#writer.put(Bucket.meta, STORAGE_VERSION, utf8Bytes(version));
    }
  }

  /** Loads the membership and the versions stored in the backend. */
  async restore(backend: Backend): Promise<void> {
    const [storageVersion] = await backend.getMany(Bucket.meta, [STORAGE_VERSION]);
    this.assume(await storedMembership(backend));
    const stored = storageVersion === undefined ? undefined : rowText(storageVersion);
    const isDecided = this.#version !== undefined && this.#version !== VERSION_UNDECIDED;
    this.#storageVersion = stored ?? (isDecided ? STORAGE_VERSION_DEFAULT : undefined);
  }

  /** Sets the membership in memory, without writing to the backend. */
  assume({ members, removed, version, downgradeTarget }: Membership): void {
    for (const member of members) this.#members.set(member.id, member);
    this.#sorted = undefined;
    for (const id of removed) this.#removed.add(id);
    this.#version = version;
    this.#downgradeTarget = downgradeTarget;
  }

  #checkNotRemoved(id: MemberId): void {
    if (this.#removed.has(id)) {
      throw new MembershipError('MEMBERSHIP_ID_REMOVED', `member ${hexId(id)} was removed`);
    }
  }

  /** Throws when one of `urls` belongs to a member other than `owner`. */
  #checkUrlsFree(urls: readonly string[], owner: MemberId | undefined): void {
    for (const other of this.#members.values()) {
      const taken = other.id === owner ? undefined : urls.find((u) => other.peerURLs.includes(u));
      if (taken !== undefined) {
        throw new MembershipError('MEMBERSHIP_PEER_URL_EXISTS', `peer URL ${taken} exists`);
      }
    }
  }

  #checkLearners(more: number): void {
    const learners = [...this.#members.values()].filter(({ isLearner }) => isLearner);
    if (learners.length + more > this.#maxLearners) {
      const text = `the cluster already has the ${this.#maxLearners} learners that --max-learners allows`;
      throw new MembershipError('MEMBERSHIP_TOO_MANY_LEARNERS', text);
    }
  }

  #requireMember(id: MemberId): ClusterMember {
    this.#checkNotRemoved(id);
    const member = this.#members.get(id);
    if (member === undefined) {
      throw new MembershipError('MEMBERSHIP_ID_NOT_FOUND', `member ${hexId(id)} not found`);
    }
    return member;
  }

  #save(member: ClusterMember): void {
    this.#members.set(member.id, member);
    this.#sorted = undefined;
    this.#writer.put(Bucket.members, utf8Bytes(hexId(member.id)), utf8Bytes(memberJson(member)));
  }
}
