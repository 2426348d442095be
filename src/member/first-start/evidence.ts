/** What a member without data knows when it decides how to start. */
import type { ClusterId } from '../../base/ids.ts';
import type { ClusterMember } from '../cluster/member.ts';
import type { ServerError } from '../cluster/server-error.ts';
import type { StorageIdentity } from '../data-dir/open-storage.ts';
import type { FoundCluster } from '../data-dir/remote-cluster.ts';
import type { EmptyState } from './empty-report.ts';
import type { NewClusterPlan } from './initial-plan.ts';
import type { RaftSender } from './raft-senders.ts';

/** What does not change while the member waits. */
export interface Situation {
  /** The cluster that `--initial-cluster` or discovery describes, with the IDs that etcd derives. */
  readonly plan: NewClusterPlan;
  /** `--initial-cluster-state` is `new`. */
  readonly isNew: boolean;
  readonly autoRejoin: boolean;
  /** `--auto-join-urls` lists this member. */
  readonly autoJoins: boolean;
  /** An identity is that of a WAL without entries, as an interrupted first start leaves it. */
  readonly data: 'none' | 'corrupt' | StorageIdentity;
}

/** The part of a running member's response to `report` that matters here. IDs are in hex. */
export interface PeerReport {
  readonly id: string;
  /** The peer has seen an election, or was restored. */
  readonly hasData: boolean;
  readonly appliedIndex: number;
  /** The volumes of each member that the peer has met. */
  readonly mountPoints: Readonly<Record<string, readonly string[]>>;
}

export interface RunningPeer {
  readonly kind: 'running';
  readonly peer: ClusterMember;
  /** The membership as this peer has applied it, which may be out of date. */
  readonly cluster: FoundCluster;
  /** This member's entry in it. */
  readonly own?: ClusterMember | undefined;
  /** Why etcd would not join that cluster with these flags. `own` is then undefined. */
  readonly mismatch?: ServerError | undefined;
  /** Undefined for a peer without auto-rejoin. */
  readonly report?: PeerReport | undefined;
}

export interface EmptyPeer extends EmptyState {
  readonly kind: 'empty';
  readonly peer: ClusterMember;
}

/** It is down, unreachable or still starting, and may have the only copy of the data. */
export interface SilentPeer {
  readonly kind: 'silent';
  readonly peer: ClusterMember;
  readonly errors: readonly string[];
  /** Its first response is outstanding, or it is replaying its WAL. */
  readonly isPending?: boolean;
}

export interface Survey {
  readonly running: readonly RunningPeer[];
  readonly empty: readonly EmptyPeer[];
  readonly silent: readonly SilentPeer[];
}

export interface Evidence extends Survey {
  /** The ID of the new cluster that this member has proposed, or seen proposed, while it was empty. */
  readonly proposal: ClusterId | undefined;
  /** `etcdutl-ts bootstrap` was run at this member. */
  readonly permitsBootstrap: boolean;
  /** The ID in the cluster's membership that an operator has confirmed as never used. */
  readonly isConfirmed: (own: ClusterMember) => boolean;
  readonly hasAskedToRejoin: boolean;
  /** Those of `remembered`, and of the data's volumes in fstab, that are not mounted. */
  readonly unmounted: (remembered: readonly string[]) => readonly string[];
  /** Set if an empty cluster in the data directory would hide other data. */
  readonly misplaced: ServerError | undefined;
  /** The members that have dialled this one; undefined until it has listened long enough. */
  readonly senders: readonly RaftSender[] | undefined;
}
