/** A member's options and injected dependencies, such as disk, clock and peer transport. */
import type { MemberId } from '../../base/ids.ts';
import type { Clock } from '../../base/ports/clock.ts';
import type { BackgroundFiles } from '../../base/ports/file-system.ts';
import type { Logger } from '../../base/ports/logger.ts';
import type {
  PeerEvents,
  PeerTransport,
  SnapshotExchange,
} from '../../base/ports/peer-transport.ts';
import type { Random } from '../../base/ports/random.ts';
import type { Scheduler } from '../../base/ports/scheduler.ts';
import type { Message } from '../../pb/index.ts';
import type { RaftOptions } from '../../raft/index.ts';
import type { LogWriter } from '../../wal/index.ts';
import type { ClusterMember } from '../cluster/member.ts';
import type { Config } from '../config/config.ts';
import { urlTexts } from '../config/member-url.ts';
import type { DatabaseFile } from '../data-dir/database-file.ts';
import type { EtcdDbFiles } from '../data-dir/etcd-db-files.ts';
import type { CreateFile, StageState } from '../state-transfer/ports.ts';
import type { ReceivedSnapshots } from '../state-transfer/received-snapshots.ts';
import type { TakeSnapshot } from '../state-transfer/state-snapshot.ts';
import type { RemoteHashes } from './corruption/peer-hashes.ts';
import type { Provenance } from './divergence/provenance.ts';
import type { StartFinding } from './divergence/verdict.ts';
import type { EtcdQueries } from './etcd-peers/etcd-queries.ts';
import type { SyncTotals } from './health/disk-health.ts';
import type { PeerHealthPorts } from './health/peer-health.ts';
import type { CallPeer } from './peers/call-peer.ts';
import type { LeaderRequests } from './peers/leader-requests.ts';
import type { ResponseMemory } from './response-memory.ts';
import type { LogSnapshotOptions } from './state/log-snapshots.ts';
import type { StateData, StateSettings } from './state/state-data.ts';
import type { HostMemory } from './tasks/cache-sizer.ts';

export type ReplicationBounds = Partial<
  Pick<RaftOptions, 'appendBytesMax' | 'inflightMessagesMax' | 'readyBytesMax' | 'aheadBytesMax'>
>;

/** The settings of a member have the names and meanings that they have in {@link Config}. */
type ConfiguredOptions = Pick<
  Config,
  | 'heartbeatIntervalMs'
  | 'electionTicks'
  | 'preVote'
  | 'leaderPriority'
  | 'initialElectionTickAdvance'
  | 'strictReconfigCheck'
  | 'maxLearners'
  | 'downgradeCheckTimeMs'
  | 'maxClusterVersion'
  | 'corruptCheckTimeMs'
  | 'compactHashCheckTimeMs'
  | 'maxRequestBytes'
  | 'priorityRequest'
  | 'redirectClients'
  | 'divergenceCheck'
  | 'fastLeaseKeepAlive'
  | 'fastLeaderConfirmation'
  | 'authTokenTtlMs'
  | 'quotaBackendBytes'
  | 'backendBatchIntervalMs'
  | 'compactionBatchLimit'
  | 'compactionSleepIntervalMs'
  | 'warningApplyDurationMs'
  | 'memory'
  | 'writeDbIntervalMs'
> &
  Partial<
    Pick<
      Config,
      | 'bootstrapDefragThresholdBytes'
      | 'scrubIntervalMs'
      | 'autoCompactionRetention'
      | 'selfHealing'
    >
  >;

export interface MemberOptions extends ConfiguredOptions, StateSettings {
  /** Name and client URLs, which the member publishes in the cluster's list of members. */
  readonly attributes: { readonly name: string; readonly clientURLs: readonly string[] };
  /** Overrides raft's default replication limits. Simulations use small values. */
  readonly replication?: ReplicationBounds;
  readonly snapshots: LogSnapshotOptions;
}

/** Fetches the server version of each member; undefined for a member whose request fails. */
export type FetchPeerVersions = (
  members: readonly ClusterMember[],
  done: (servers: readonly (string | undefined)[]) => void,
) => void;

/** All are required, so that a forgotten one is a compile error, not a disabled feature. */
export interface MemberPorts {
  readonly logger: Logger;
  readonly clock: Clock;
  readonly scheduler: Scheduler;
  readonly random: Random;
  /** The WAL. New entries are appended after those that `storage` has read. */
  readonly log: LogWriter;
  /** Reads the WAL's segments, for followers that have been away. */
  readonly walFiles: BackgroundFiles;
  /** Creates the transport for raft messages and snapshots. */
  readonly connect: (callbacks: PeerCallbacks) => PeerTransport<Message>;
  /** Peers to connect to at startup, when the raft log may not contain the membership yet. */
  readonly others: readonly ClusterMember[];
  /** Forwards a follower's lease and promotion requests to the leader. */
  readonly atLeader: LeaderRequests;
  readonly callPeer: CallPeer;
  readonly readAtPeer: PeerHealthPorts['readAtPeer'];
  readonly syncs: SyncTotals;
  readonly snapshotStorage: SnapshotStorage;
  readonly takeSnapshot: TakeSnapshot;
  /** The database files that etcd left in the data directory, if any. Removed after takeover. */
  readonly etcdDbFiles: EtcdDbFiles | undefined;
  /** Writes `member/snap/db`, from which etcd can start. */
  readonly databaseFile: Pick<DatabaseFile, 'write' | 'writtenBytes'>;
  /** Fetches the server versions of the peers. */
  readonly fetchPeerVersions: FetchPeerVersions;
  /** Fetches the KV hashes of the peers, for the corruption checks. */
  readonly remoteHashes: RemoteHashes;
  /** Where the state came from, and what comparisons have found about it. */
  readonly provenance: Provenance;
  /** The member closes it when it stops. */
  readonly responses: ResponseMemory;
  /** Queries the peers that may run etcd. Without it, none does. */
  readonly etcdQueries?: EtcdQueries;
  /** Without it, the value cache keeps its lowest limit. */
  readonly hostMemory?: HostMemory;
  /** Checks the restored state before raft starts. The start fails if this rejects. */
  readonly inspect: (state: StateData) => Promise<StartFinding | undefined>;
  /** Called once, with the cause, when the member cannot continue. */
  readonly fatal: (error: unknown) => void;
}

/** Stores snapshots received from peers, and stages them to replace the current backend. */
export interface SnapshotStorage {
  /** The received snapshots that are on disk. */
  readonly received: ReceivedSnapshots;
  readonly createFile: CreateFile;
  /** Rejects with FILE_NO_SPACE unless the file system of `path` has space for `bytes`. */
  readonly checkSpace?: ((path: string, bytes: number) => Promise<void>) | undefined;
  readonly stage: StageState;
}

/** The callbacks from the peer transport to the member. */
export interface PeerCallbacks {
  readonly events: PeerEvents<Message>;
  /** Whether a member with that id was removed from the cluster. */
  readonly isRemoved: (id: MemberId) => boolean;
  /** Reads the database for an outgoing MsgSnap, and saves that of an incoming one. */
  readonly snapshots: SnapshotExchange<Message>;
}

/**
 * The minimum lease TTL: 1.5 election timeouts, rounded up to whole seconds, so that a lease
 * outlasts an election. As in etcd, shorter requested TTLs are raised to it.
 */
export function leaseTtlSMin({ electionTicks, heartbeatIntervalMs }: MemberOptions): number {
  return Math.ceil((Math.floor((3 * electionTicks) / 2) * heartbeatIntervalMs) / 1000);
}

export function memberOptions(config: Config): MemberOptions {
  return {
    ...config,
    attributes: { name: config.name, clientURLs: urlTexts(config.advertiseClientUrls) },
    snapshots: { ...config, logBytesMax: config.memory.shares.raftLog },
  };
}
