/**
 * Computes the voters and members at a given index of etcd's WAL, as etcd does at startup: it takes
 * the membership from the newest .snap file, and replays the later entries.
 *
 * The database is not reliable for this. Up to 3.4 it has no ConfState, and its member rows may be
 * newer than its keys. In 3.5 they may be stale, because of a bug that 3.6 repairs at startup.
 */

import { assert } from '../../base/assert.ts';
import { EMPTY_BYTES } from '../../base/bytes.ts';
import type { LogIndex, MemberId } from '../../base/ids.ts';
import type { BucketWriter } from '../../base/ports/bucket-writer.ts';
import {
  type ConfChange,
  type ConfChangeV2,
  type ConfState,
  type Entry,
  EntryType,
  type InternalRaftRequest,
  type Snapshot,
  type SnapshotMetadata,
  type V2Request,
} from '../../pb/index.ts';
import {
  type Configuration,
  confChangeOf,
  configurationOf,
  confStateOf,
  withChange,
} from '../../raft/index.ts';
import type { EtcdV2Store, StoreDocument } from '../../v2/index.ts';
import { applyConfChange, type ConfChangeTarget, memberChangeOf } from '../apply/conf-changes.ts';
import { changeCluster } from '../apply/dispatch.ts';
import { decodeRequest, fromV2, isMembershipV2, loggedRequest } from '../apply/entry-data.ts';
import { decodeEntryWith } from '../apply/entry-errors.ts';
import { Cluster, type ClusterOptions } from '../cluster/cluster.ts';
import { ServerError } from '../cluster/server-error.ts';
import type { Membership } from '../cluster/stored-membership.ts';
import { documentOf, readV2Store } from '../cluster/v2-store.ts';

/** The v2 methods that write. The others are quorum reads, which also go through the raft log. */
const V2_WRITES: ReadonlySet<string> = new Set(['PUT', 'POST', 'DELETE']);
const V2_STAGE = '--v2-deprecation=write-only';

/** Discards all writes: the membership is needed only in memory. */
const NULL_WRITER: BucketWriter = { put: () => undefined, remove: () => undefined };
const NO_VOTERS = { voters: [], learners: [], votersOutgoing: [], learnersNext: [] };

export interface ReplayOptions extends ClusterOptions {
  readonly dropsV2Content?: boolean;
  /** Collects the clients' v2 data. If it is set, such data does not prevent the start. */
  readonly tree?: EtcdV2Store | undefined;
  /** The membership in the database at entry `index`. Needed if the snapshot has no .snap file. */
  readonly stored?: { readonly index: LogIndex; readonly membership: Membership } | undefined;
}

export class MembershipReplay {
  readonly cluster: Cluster;
  /** Whether clients have data in the v2 store at the snapshot. */
  readonly hasV2Content: boolean = false;
  /** The learners that entries have promoted. */
  readonly promoted: MemberId[] = [];
  readonly #voters: Voters;
  readonly #tree: EtcdV2Store | undefined;
  /** Entries up to this index are already reflected in the membership that the replay began with. */
  readonly #membershipIndex: LogIndex;
  #index = 0;
  #term = 0;

  /**
   * Starts at the snapshot `start`, or at the first entry of the raft log. Throws
   * SERVER_START_REFUSED if the snapshot's v2 store is malformed, or has client data that is to be
   * neither imported nor dropped.
   */
  constructor(
    { dropsV2Content = false, tree, stored, ...options }: ReplayOptions,
    start: Snapshot | undefined,
  ) {
    this.cluster = new Cluster(options, NULL_WRITER);
    this.#voters = new Voters(stored === undefined ? start?.metadata.confState : votersOf(stored));
    this.#membershipIndex = stored?.index ?? 0;
    this.#tree = tree;
    if (start === undefined) return;
    this.#index = start.metadata.index;
    this.#term = start.metadata.term;
    if (stored !== undefined) {
      this.cluster.assume(stored.membership);
      return;
    }
    const { membership, hasUserContent } = readV2Store(start.data ?? new Uint8Array(0));
    this.hasV2Content = hasUserContent;
    tree?.read(documentOf(start.data) as StoreDocument);
    if (hasUserContent && !dropsV2Content && tree === undefined)
      throw startupError(`custom content in v2store for stage ${V2_STAGE}`);
    this.cluster.assume(membership);
  }

  /**
   * Applies the next entry. Throws SERVER_START_REFUSED for a client's v2 write, unless `tree` is
   * set.
   */
  apply(entry: Entry): void {
    assert(entry.index === this.#index + 1, 'entry indexes must be consecutive');
    if (entry.type !== EntryType.EntryNormal) this.#confChange(entry);
    else if (entry.data !== undefined && entry.data.length > 0) this.#normal(entry);
    this.#index = entry.index;
    this.#term = entry.term;
  }

  /** The index and term of the last applied entry, and the ConfState after it. */
  get place(): SnapshotMetadata {
    return { index: this.#index, term: this.#term, confState: this.#voters.confState };
  }

  /** The membership after the last applied entry. */
  get membership(): Membership {
    const { members, removed, version } = this.cluster;
    return { members, removed, version, downgradeTarget: undefined };
  }

  #normal(entry: Entry): void {
    const request = decodeEntryWith(entry, requestOf);
    if (!('path' in request)) {
      const { clusterVersionSet, clusterMemberAttrSet } = request;
      // etcd also writes these to the v2 store, which increments the v2 index.
      if (clusterVersionSet !== undefined || clusterMemberAttrSet !== undefined) {
        this.#tree?.skipIndex();
      }
      this.#change(entry, request);
      return;
    }
    if (isMembershipV2(request)) {
      const change = fromV2(request);
      this.#tree?.skipIndex();
      if (change !== undefined) this.#change(entry, change);
    } else if (this.#tree !== undefined) this.#tree.apply(request);
    else if (V2_WRITES.has(request.method)) throw startupError(`v2 WAL for stage ${V2_STAGE}`);
  }

  #change({ index }: Entry, request: InternalRaftRequest): void {
    if (index > this.#membershipIndex) changeCluster(loggedRequest(request), this.cluster);
  }

  #confChange(entry: Entry): void {
    if (entry.index <= this.#membershipIndex) return;
    const found = decodeEntryWith(entry, confChangeOf);
    const change = memberChangeOf(found);
    this.#tree?.skipIndex();
    if (change === undefined) this.#voters.applyConfChange(found);
    else {
      const wasLearner = this.cluster.member(change.nodeId)?.isLearner;
      applyConfChange(change, this.cluster, this.#voters);
      const isLearner = this.cluster.member(change.nodeId)?.isLearner;
      if (wasLearner === true && isLearner === false) this.promoted.push(change.nodeId);
    }
  }
}

/** As etcd 3.7 does, derives the voters from the members in the database. */
function votersOf({ membership: { members } }: { readonly membership: Membership }): ConfState {
  const ids = (isLearner: boolean): MemberId[] =>
    members.filter((member) => member.isLearner === isLearner).map(({ id }) => id);
  return { ...NO_VOTERS, voters: ids(false), learners: ids(true), autoLeave: false };
}

function requestOf({ data = EMPTY_BYTES }: Entry): InternalRaftRequest | V2Request {
  return decodeRequest(data);
}

/** Changes the voting configuration as raft would. */
class Voters implements ConfChangeTarget {
  #configuration: Configuration;

  constructor(start: ConfState = { ...NO_VOTERS, autoLeave: false }) {
    this.#configuration = configurationOf(start);
  }

  get confState(): ConfState {
    return confStateOf(this.#configuration);
  }

  applyConfChange(change: ConfChange | ConfChangeV2): ConfState {
    this.#configuration = withChange(this.#configuration, change);
    return this.confState;
  }
}

/** An error with the text of etcd 3.6. */
function startupError(what: string): ServerError {
  return new ServerError('SERVER_START_REFUSED', `detected disallowed ${what}`);
}
