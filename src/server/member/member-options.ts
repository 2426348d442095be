/** The options of a member, and its ports: disk, clock, other members. */
import type { BoundedLog } from '../../base/bounded-log.ts';
import type { MemberId } from '../../base/ids.ts';
import type { Clock } from '../../base/ports/clock.ts';
import type { Logger } from '../../base/ports/logger.ts';
import type {
  PeerEvents,
  PeerTransport,
  SnapshotExchange,
} from '../../base/ports/peer-transport.ts';
import type { Random } from '../../base/ports/random.ts';
import type { Scheduler } from '../../base/ports/scheduler.ts';
import type { CheckpointMode } from '../../lease/index.ts';
import type { WatchHub } from '../../mvcc/index.ts';
import type { Message } from '../../pb/index.ts';
import type { RaftOptions } from '../../raft/index.ts';
import type { LogWriter } from '../../wal/index.ts';
import type { ClusterMember } from '../cluster/member.ts';
import type { CompactionRetention } from '../config/compaction-retention.ts';
import type { Config } from '../config/config.ts';
import type { MemoryPlan } from '../config/memory-plan.ts';
import type { MemberMeters } from '../meters/member-meters.ts';
import type { CreateFile, StageState } from '../snapshot/ports.ts';
import type { ReceivedSnapshots } from '../snapshot/received-snapshots.ts';
import type { TakeSnapshot } from '../snapshot/state-snapshot.ts';
import type { DatabaseFile } from '../storage/database-file.ts';
import type { EtcdDbFiles } from '../storage/etcd-db-files.ts';
import type { OpenedStorage } from '../storage/open-storage.ts';
import type { RemoteHashes } from './corruption/peer-hashes.ts';
import type { LeaderRequests } from './peers/leader-requests.ts';
import type { ClientBuffers, Spooling } from './response-gate.ts';
import type { LogSnapshotOptions } from './state/log-snapshots.ts';
import type { MemberState } from './state/member-state.ts';
import type { RestoreState } from './state/state-restorer.ts';
import type { AskVersions } from './tasks/version-monitor.ts';

export type ReplicationBounds = Partial<
  Pick<RaftOptions, 'appendBytesMax' | 'inflightMessagesMax' | 'readyBytesMax'>
>;

export interface MemberOptions {
  /** Name and client URLs, which the member publishes in the cluster's list of members. */
  readonly attributes: { readonly name: string; readonly clientURLs: readonly string[] };
  /** Length of a tick of raft's clock, and between two heartbeats of a leader. */
  readonly heartbeatIntervalMs: number;
  /** Ticks without a leader after which a member campaigns. */
  readonly electionTicks: number;
  /** Whether to ask for votes before raising the term. */
  readonly preVote: boolean;
  /** Bounds of replication that replace raft's own; simulations draw tight ones. */
  readonly replication?: ReplicationBounds;
  /** Whether to skip most of the first election timeout; see `advanceElectionTicks`. */
  readonly initialElectionTickAdvance: boolean;
  /** Whether to refuse changes of membership that may cost the cluster its majority. */
  readonly strictReconfigCheck: boolean;
  /** Learners that the cluster may have at a time. */
  readonly maxLearners: number;
  /** A start defragments the state first if that frees so many bytes; 0 or undefined: never. */
  readonly bootstrapDefragThresholdBytes?: number;
  /** Time between two looks at whether a downgrade is complete; 0: the leader never looks. */
  readonly downgradeCheckTimeMs: number;
  /** Time between two comparisons of the members' states; unless positive there are none. */
  readonly corruptCheckTimeMs: number;
  /** Time between two comparisons of the hashes that compactions have left; 0: there are none. */
  readonly compactHashCheckTimeMs: number;
  /** Pause between two passes of the scrub; there are none unless it is positive. */
  readonly scrubIntervalMs?: number;
  /** Size of the largest entry that a request may make. */
  readonly maxRequestBytes: number;
  /**
   * The feature gate `PriorityRequest`: leases are still revoked while so many entries wait to be
   * applied that other requests are turned away.
   */
  readonly priorityRequest: boolean;
  /** Whether the time that is left of long leases outlives their leader; undefined: it does not. */
  readonly leaseCheckpoints?: CheckpointMode | undefined;
  /** How long a login token is valid after its last use. */
  readonly authTokenTtlMs: number;
  /** Size of the state that raises the NOSPACE alarm; negative for no quota. */
  readonly quotaBackendBytes: number;
  /** Time between two flushes of applied entries to the backend. */
  readonly backendBatchIntervalMs: number;
  /** Operations that make a flush due before its time. */
  readonly backendBatchLimit: number;
  /** How much history auto-compaction keeps; undefined: the member never compacts by itself. */
  readonly autoCompactionRetention?: CompactionRetention | undefined;
  /** Rows that a compaction removes before it pauses for `compactionSleepIntervalMs`. */
  readonly compactionBatchLimit: number;
  readonly compactionSleepIntervalMs: number;
  /** Replaces the store's `sliceKeysMax`; simulations have too few keys to fill its slices. */
  readonly sliceKeysMax?: number;
  /** Requests that take longer to apply or to read are logged as slow. */
  readonly warningApplyDurationMs: number;
  readonly snapshots: LogSnapshotOptions;
  readonly memory: MemoryPlan;
  /** Time between two copies of the state in `member/snap/db` while the member runs; 0 for none. */
  readonly writeDbIntervalMs: number;
}

export interface MemberPorts {
  readonly logger: Logger;
  readonly clock: Clock;
  readonly scheduler: Scheduler;
  readonly random: Random;
  /** The log on disk; new entries go behind those that `storage` was read from. */
  readonly log: LogWriter;
  /** Connects the member to the others; without it the member is alone. */
  readonly connect?: (ends: PeerEnds) => PeerTransport<Message>;
  /** Members to connect to at the start, when the log may not name them yet. */
  readonly others?: readonly ClusterMember[];
  /** Carries a follower's questions to the leader; without it they wait until this member leads. */
  readonly atLeader?: LeaderRequests;
  /** Keeps snapshots on their way between members; without it none is sent or taken in. */
  readonly snapshotStorage?: SnapshotStorage;
  /**
   * Makes snapshots in another thread; without it the member makes them here, a few rows a turn.
   */
  readonly takeSnapshot?: TakeSnapshot;
  /**
   * Files of a real etcd that used this data directory before; removed once their data is taken
   * over.
   */
  readonly former?: EtcdDbFiles | undefined;
  /** The file that the state is written to for a real etcd; without it none is written. */
  readonly databaseFile?: DatabaseFile;
  /** Asks other members for the versions of their servers; without it those stay unknown. */
  readonly askVersions?: AskVersions;
  /** Asks other members for the hashes of their states; without it states are never compared. */
  readonly remoteHashes?: RemoteHashes;
  /** What client connections hold; without it no response waits for room. */
  readonly clientBuffers?: ClientBuffers | undefined;
  /** Without it, all responses stay in memory. */
  readonly spooling?: Spooling;
  /** Checks the state before the member takes part with it; the start fails if this rejects. */
  readonly inspect?: (state: MemberState) => Promise<void>;
  /** Hears that the member cannot go on, and why. Called once. */
  readonly fatal: (error: unknown) => void;
}

/** Where snapshots of other members are kept, and put in place of the state that is there. */
export interface SnapshotStorage {
  /** Snapshots that have come from other members and are on disk. */
  readonly received: ReceivedSnapshots;
  readonly createFile: CreateFile;
  /** Throws FILE_NO_SPACE unless so many more bytes fit on the disk of `path`. */
  readonly checkSpace?: ((path: string, bytes: number) => void) | undefined;
  readonly stage: StageState;
}

/** The parts that {@link Member.start} makes before the member itself. */
export interface Beginning {
  /** The log of entries that took long to apply. */
  readonly slowApplies: BoundedLog;
  readonly storage: OpenedStorage;
  readonly state: MemberState;
  readonly hub: WatchHub;
  readonly meters: MemberMeters;
  readonly restore: RestoreState;
}

/** The member as its transport knows it: events to report, questions to ask. */
export interface PeerEnds {
  readonly events: PeerEvents<Message>;
  /** Whether a member with that id was removed from the cluster. */
  readonly isRemoved: (id: MemberId) => boolean;
  /** Reads the database that goes with a snapshot message, and saves one that comes with it. */
  readonly snapshots: SnapshotExchange<Message>;
}

/**
 * Shortest TTL of a lease: one and a half election timeouts, in whole seconds. So no lease ends
 * while a new leader is elected. Shorter ones that clients ask for are raised to it, as in etcd.
 */
export function leaseTtlSMin({ electionTicks, heartbeatIntervalMs }: MemberOptions): number {
  return Math.ceil((Math.floor((3 * electionTicks) / 2) * heartbeatIntervalMs) / 1000);
}

/** Time that a request has from its arrival to its outcome, as in etcd: 7 s by default. */
export function requestTimeoutOf({ electionTicks, heartbeatIntervalMs }: MemberOptions): number {
  return 5000 + 2 * electionTicks * heartbeatIntervalMs;
}

export function memberOptions(config: Config): MemberOptions {
  return {
    attributes: {
      name: config.name,
      clientURLs: config.advertiseClientUrls.map((url) => url.text),
    },
    heartbeatIntervalMs: config.heartbeatIntervalMs,
    electionTicks: config.electionTicks,
    preVote: config.preVote,
    initialElectionTickAdvance: config.initialElectionTickAdvance,
    strictReconfigCheck: config.strictReconfigCheck,
    maxLearners: config.maxLearners,
    bootstrapDefragThresholdBytes: config.bootstrapDefragThresholdBytes,
    downgradeCheckTimeMs: config.downgradeCheckTimeMs,
    corruptCheckTimeMs: config.corruptCheckTimeMs,
    compactHashCheckTimeMs: config.compactHashCheckTimeMs,
    scrubIntervalMs: config.scrubIntervalMs,
    maxRequestBytes: config.maxRequestBytes,
    priorityRequest: config.priorityRequest,
    leaseCheckpoints: config.leaseCheckpoints,
    authTokenTtlMs: config.authTokenTtlMs,
    quotaBackendBytes: config.quotaBackendBytes,
    backendBatchIntervalMs: config.backendBatchIntervalMs,
    backendBatchLimit: config.backendBatchLimit,
    autoCompactionRetention: config.autoCompactionRetention,
    compactionBatchLimit: config.compactionBatchLimit,
    compactionSleepIntervalMs: config.compactionSleepIntervalMs,
    warningApplyDurationMs: config.warningApplyDurationMs,
    snapshots: {
      snapshotCount: config.snapshotCount,
      snapshotCatchupEntries: config.snapshotCatchupEntries,
      logBytesMax: config.memory.shares.raftLog,
      maxWals: config.maxWals,
      maxSnapshots: config.maxSnapshots,
    },
    memory: config.memory,
    writeDbIntervalMs: config.writeDbIntervalMs,
  };
}
