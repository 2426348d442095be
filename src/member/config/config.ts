/** The configuration of one member, which the rest of the server reads. */

import type { CheckpointMode } from '../../lease/index.ts';
import { type BackupConfig, backupConfig } from './backup-config.ts';
import { autoCompactionRetention, type CompactionRetention } from './compaction-retention.ts';
import { type DiscoveryConfig, discoveryConfig } from './discovery-config.ts';
import {
  type GatedFeature,
  type GateSettings,
  gatedFeatures,
  gateEnabled,
} from './feature-gates.ts';
import { FLAGS, type FlagValues } from './flag-table.ts';
import { CONSOLE_URL } from './flags/console.ts';
import type { IgnoredSettings } from './ignored/protections.ts';
import { type AuditLogOptions, checkLogOptions, type LogLevel } from './log-options.ts';
import type { LogRotation } from './log-rotation.ts';
import { type MemberUrl, parseMemberUrl, parseUrlList, urlTexts } from './member-url.ts';
import type { MemoryPlan } from './memory-plan.ts';
import { info, type Notice, warning } from './notice.ts';
import { type SelfHealingConfig, selfHealingConfig } from './self-healing-config.ts';
import type { Settings } from './settings.ts';
import { type PeerTlsConfig, peerTls, peerTlsNotices } from './tls/peer-tls-config.ts';
import { clientTls, type TlsConfig, tlsNotices } from './tls/tls-config.ts';
import { type TokenOptions, tokenOptions } from './token-options.ts';
import { type TracingConfig, tracingConfig } from './tracing-config.ts';
import { type V2ProxyConfig, v2ProxyConfig } from './v2-proxy-config.ts';

/**
 * Every field has been validated by etcd's rules. A zero that means "the default" has been replaced
 * by the default, unless the field says otherwise. Unimplemented flags that are unsafe to ignore
 * have been rejected.
 */
export interface Config {
  readonly name: string;
  readonly dataDir: string;
  /** The WAL directory; empty if the WAL is inside the data directory. */
  readonly walDir: string;
  readonly ignored: IgnoredSettings;

  /**
   * URLs that clients are served on. All lists of URLs here are sorted by text, and have at least
   * one URL unless they say otherwise.
   */
  readonly listenClientUrls: readonly MemberUrl[];
  /**
   * May be empty. If not, HTTP is served on these URLs only, and only gRPC on `listenClientUrls`.
   */
  readonly listenClientHttpUrls: readonly MemberUrl[];
  readonly listenPeerUrls: readonly MemberUrl[];
  /** URLs for metrics and health only, served before the client URLs are; may be empty. */
  readonly listenMetricsUrls: readonly MemberUrl[];
  readonly advertiseClientUrls: readonly MemberUrl[];
  readonly initialAdvertisePeerUrls: readonly MemberUrl[];
  readonly socketReuse: {
    /** SO_REUSEADDR. Node.js always sets it, regardless of this value. */
    readonly address: boolean;
    /** SO_REUSEPORT: other processes that also set it may listen on the same ports. */
    readonly port: boolean;
  };
  /** TLS settings of the client and metrics ports; defined if any uses `https` or `unixs`. */
  readonly clientTls: TlsConfig | undefined;
  readonly peerTls: PeerTlsConfig;

  /** Text such as `a=http://host:2380`; `initialClusterOf` reads it for a member without data. */
  readonly initialCluster: string;
  readonly initialClusterState: 'new' | 'existing';
  readonly initialClusterToken: string;
  /** Domain whose SRV records list the initial members instead of `initialCluster`; or empty. */
  readonly discoverySrv: string;
  readonly discoverySrvName: string;
  /** The discovery service, if any. `initialClusterToken` is then the discovery token. */
  readonly discovery: DiscoveryConfig | undefined;
  /** Whether to keep the data and remove all other members, which leaves a one-member cluster. */
  readonly forceNewCluster: boolean;

  readonly heartbeatIntervalMs: number;
  /** Heartbeats in an election timeout, rounded down; at least 5. */
  readonly electionTicks: number;
  /** Whether to skip most of the first election timeout; see `advanceElectionTicks`. */
  readonly initialElectionTickAdvance: boolean;
  readonly preVote: boolean;
  readonly leaderPriority: number;
  readonly strictReconfigCheck: boolean;
  readonly maxLearners: number;
  /** Defragment at startup if that frees at least this many bytes; 0 disables. */
  readonly bootstrapDefragThresholdBytes: number;
  /** Interval between checks whether a downgrade is complete; with 0, it must be ended manually. */
  readonly downgradeCheckTimeMs: number;
  /** Upper limit for the cluster version, such as `3.5.0`. */
  readonly maxClusterVersion: string | undefined;
  /** Interval between comparisons of the members' KV hashes; disabled unless positive. */
  readonly corruptCheckTimeMs: number;
  /** Interval between comparisons of the members' compaction hashes; 0 disables. */
  readonly compactHashCheckTimeMs: number;
  /** Whether the main thread reads rows that are in the page cache. */
  /** Pause between scrub passes, which verify stored checksums; disabled unless positive. */
  readonly scrubIntervalMs: number;
  /** Whether to compare the KV hash with those of the other members at startup. */
  readonly initialCorruptCheck: boolean;

  /** Whether to start on an etcd data directory that holds v2 keys, and discard those keys. */
  readonly dropsV2Content: boolean;

  /** Number of applied entries between two raft snapshots. */
  readonly snapshotCount: number;
  /** Number of raft log entries before a snapshot that are kept for slow followers. */
  readonly snapshotCatchupEntries: number;
  /** Whether followers get older entries from the WAL: unless `--snapshot-catchup-entries` is set. */
  readonly sendsOlderEntries: boolean;
  /** Number of WAL segments to keep; 0 keeps all. */
  readonly maxWals: number;
  /** Number of `.snap` files to keep; 0 keeps all. */
  readonly maxSnapshots: number;

  readonly backendBatchIntervalMs: number;
  readonly backendBatchLimit: number;
  /** Database size at which the NOSPACE alarm is raised; a negative value disables the quota. */
  readonly quotaBackendBytes: number;
  /**
   * Disables fsync. A machine crash may then lose acknowledged writes, and corrupt the data so that
   * the member fails to start.
   */
  readonly unsafeNoFsync: boolean;
  /** History that auto-compaction keeps; undefined if auto-compaction is disabled. */
  readonly autoCompactionRetention: CompactionRetention | undefined;
  /** Maximum number of revisions deleted in one compaction batch. */
  readonly compactionBatchLimit: number;
  readonly compactionSleepIntervalMs: number;

  /**
   * Time allowed after the stop signal for exporting the backend to `member/snap/db`, etcd's
   * database file; 0 skips the export.
   */
  readonly writeDbAtStopTimeoutMs: number;
  /** Interval between exports to `member/snap/db` while the member runs; 0 disables. */
  readonly writeDbIntervalMs: number;

  readonly memory: MemoryPlan;
  readonly maxTxnOps: number;
  readonly maxRequestBytes: number;
  readonly fastLeaseKeepAlive: boolean;
  /** Whether rounds of leader confirmation overlap, and a follower's request counts in one. */
  readonly fastLeaderConfirmation: boolean;
  /** A member that cannot serve sends its clients to other members. */
  readonly redirectClients: boolean;
  /** Members compare summaries of their states, and one that differs from a quorum serves no keys. */
  readonly divergenceCheck: boolean;
  /** Whether leases are still revoked while the apply backlog makes other requests fail. */
  readonly priorityRequest: boolean;
  /** How the remaining TTL of long leases is kept across leader changes; undefined if it is not. */
  readonly leaseCheckpoints: CheckpointMode | undefined;
  readonly maxConcurrentStreams: number;
  /**
   * Number of threads that serve client connections. `auto` derives it from the CPU count, and uses
   * them only when there are many connections.
   */
  readonly connectionThreads: number | 'auto';
  readonly bcryptCost: number;
  /** If not empty, the member enables authentication at startup, with this file's password. */
  readonly rootPasswordFile: string;
  readonly tokens: TokenOptions;
  /** How long a simple token stays valid after its last use. */
  readonly authTokenTtlMs: number;
  readonly grpcKeepaliveMinTimeMs: number;
  /**
   * Idle time before the server pings a client. If this or the timeout is 0, both use gRPC's
   * defaults: 2 h and 20 s.
   */
  readonly grpcKeepaliveIntervalMs: number;
  /** How long to wait for a client to acknowledge a keepalive ping. */
  readonly grpcKeepaliveTimeoutMs: number;
  readonly watchProgressNotifyIntervalMs: number;
  /** Whether the API is served as JSON, too. */
  readonly enableGrpcGateway: boolean;
  readonly selfHealing: SelfHealingConfig;
  readonly backup: BackupConfig | undefined;
  /** The file with the rate limits; empty for none. */
  readonly limitsFile: string;
  readonly autoReload: boolean;
  readonly console: {
    /** Empty if the console is disabled. */
    readonly urls: readonly MemberUrl[];
    readonly access: FlagValues['console-access'];
    readonly label: string;
    readonly origins: readonly string[];
  };
  /** Serves the v2 API. */
  readonly enableV2: boolean;
  /** Settings for running as a v2 proxy instead of as a member. */
  readonly v2Proxy: V2ProxyConfig;
  /** Origins allowed by CORS; empty allows all. */
  readonly corsOrigins: readonly string[];
  /** `Host` header values accepted in HTTP requests without TLS; empty accepts all. */
  readonly hostWhitelist: readonly string[];
  readonly warningApplyDurationMs: number;
  readonly warningUnaryRequestDurationMs: number;
  /** Whether to record gRPC latency histograms. */
  readonly hasExtensiveMetrics: boolean;
  readonly gatedFeatures: readonly GatedFeature[];
  /** Whether to serve profiles of this process. */
  readonly enablePprof: boolean;

  readonly logLevel: LogLevel;
  readonly logFormat: 'json' | 'console';
  readonly logOutputs: readonly string[];
  readonly logRotation: LogRotation | undefined;
  /** Settings for the export of traces; undefined for none. */
  readonly tracing: TracingConfig | undefined;
  /** The audit log, which has one line per client request; undefined if it is disabled. */
  readonly auditLog: AuditLogOptions | undefined;
}

/** The request timeout: 5 s for the work itself, plus two election timeouts. */
export function requestTimeoutMs(config: {
  readonly electionTicks: number;
  readonly heartbeatIntervalMs: number;
}): number {
  return 5000 + 2 * electionTimeoutMs(config);
}

/** How long a connection to a peer may take to open, as in etcd. */
export function dialTimeoutMs(config: {
  readonly electionTicks: number;
  readonly heartbeatIntervalMs: number;
}): number {
  return 1000 + electionTimeoutMs(config);
}

/** Also added to peer request timeouts for network delay, since it is about ten round trips. */
export function electionTimeoutMs(config: {
  readonly electionTicks: number;
  readonly heartbeatIntervalMs: number;
}): number {
  return config.electionTicks * config.heartbeatIntervalMs;
}

/** The `Config` built from settings that passed `checkSettings`, and the notices to log. */
export interface BuiltConfig {
  readonly config: Config;
  readonly notices: readonly Notice[];
}

const QUOTA_BYTES_DEFAULT = 2 * 1024 ** 3;
const REQUEST_BYTES_RECOMMENDED = 10 * 1024 ** 2;
const WATCH_PROGRESS_INTERVAL_MIN_MS = 100;

/**
 * Builds the configuration. `defaultHost` is the address of this machine on its default route: it
 * stands in for the wildcard address in URLs that are advertised by default.
 */
export function buildConfig(
  settings: Settings,
  defaultHost: string | undefined,
  { memory, ignored }: Pick<Config, 'memory' | 'ignored'>,
): BuiltConfig {
  const { values } = settings;
  const peerUrls = advertised(settings, 'peer', defaultHost);
  const clientUrls = advertised(settings, 'client', defaultHost);
  const dataDir = values['data-dir'] || `${values.name}.etcd`;
  const config: Config = {
    name: values.name,
    dataDir,
    walDir: values['wal-dir'],
    ignored,
    listenClientUrls: values['listen-client-urls'],
    listenClientHttpUrls: values['listen-client-http-urls'],
    listenPeerUrls: values['listen-peer-urls'],
    listenMetricsUrls: values['listen-metrics-urls'],
    advertiseClientUrls: clientUrls,
    initialAdvertisePeerUrls: peerUrls,
    socketReuse: {
      address: values['socket-reuse-address'],
      port: values['socket-reuse-port'],
    },
    clientTls: clientTls(values, dataDir),
    peerTls: peerTls(values, dataDir),
    initialCluster: initialCluster(settings, peerUrls),
    initialClusterState: values['initial-cluster-state'],
    ...discovery(values),
    forceNewCluster: values['force-new-cluster'],
    ...timing(values),
    ...storage(settings),
    ...limits(values),
    memory,
    ...web(values),
    ...checkLogOptions(values),
    backup: backupConfig(values),
    selfHealing: selfHealingConfig(values),
    limitsFile: values['limits-file'],
    autoReload: values['auto-reload'],
    tracing: tracingConfig(values),
  };
  return { config, notices: noticesOf(settings, config, defaultHost) };
}

function discovery(values: FlagValues) {
  const service = discoveryConfig(values);
  return {
    initialClusterToken: service?.token ?? values['initial-cluster-token'],
    discovery: service,
    discoverySrv: values['discovery-srv'],
    discoverySrvName: values['discovery-srv-name'],
  };
}

function timing(values: FlagValues) {
  return {
    heartbeatIntervalMs: values['heartbeat-interval'],
    electionTicks: Math.floor(values['election-timeout'] / values['heartbeat-interval']),
    initialElectionTickAdvance: values['initial-election-tick-advance'],
    preVote: values['pre-vote'],
    leaderPriority: values['leader-priority'],
    strictReconfigCheck: values['strict-reconfig-check'],
    maxLearners: values['max-learners'],
    bootstrapDefragThresholdBytes: values['bootstrap-defrag-threshold-megabytes'] * 1024 * 1024,
    maxClusterVersion:
      values['max-cluster-version'] === '' ? undefined : `${values['max-cluster-version']}.0`,
    downgradeCheckTimeMs: values['downgrade-check-time'],
    ...corruptionChecks(values),
    warningApplyDurationMs: values['warning-apply-duration'],
    warningUnaryRequestDurationMs: values['warning-unary-request-duration'],
    hasExtensiveMetrics: values.metrics === 'extensive',
    gatedFeatures: gatedFeatures(values['feature-gates']),
    enablePprof: values['enable-pprof'] || values['log-level'] === 'debug',
  };
}

function corruptionChecks(values: FlagValues) {
  const gates = values['feature-gates'];
  const isComparing = gateEnabled(gates, 'CompactHashCheck');
  return {
    corruptCheckTimeMs: values['corrupt-check-time'],
    compactHashCheckTimeMs: isComparing ? values['compact-hash-check-time'] : 0,
    scrubIntervalMs: values['scrub-interval'],
    initialCorruptCheck: gateEnabled(gates, 'InitialCorruptCheck'),
  };
}

/** Storage settings. Where a flag is followed by `||`, 0 means that default. */
function storage({ values, given }: Settings) {
  return {
    dropsV2Content: values['v2-deprecation'] === 'write-only-skip-check',
    snapshotCount: values['snapshot-count'] || 10_000,
    snapshotCatchupEntries: values['snapshot-catchup-entries'] || 5_000,
    sendsOlderEntries:
      !given.has('snapshot-catchup-entries') || values['snapshot-catchup-entries'] === 0,
    maxWals: values['max-wals'],
    maxSnapshots: values['max-snapshots'],
    // A separate WAL says nothing about the backend's disk, and `hashkv` and `usage` cannot find it.
    backendBatchIntervalMs: values['backend-batch-interval'] || (values['wal-dir'] ? 100 : 1000),
    backendBatchLimit: values['backend-batch-limit'] || 10_000,
    quotaBackendBytes: values['quota-backend-bytes'] || QUOTA_BYTES_DEFAULT,
    unsafeNoFsync: values['unsafe-no-fsync'],
    autoCompactionRetention: autoCompactionRetention(
      values['auto-compaction-mode'],
      values['auto-compaction-retention'],
    ),
    compactionBatchLimit: values['compaction-batch-limit'] || 1_000,
    compactionSleepIntervalMs: values['compaction-sleep-interval'] || 10,
    writeDbAtStopTimeoutMs: values['write-db-at-stop-timeout'],
    writeDbIntervalMs: values['write-db-interval'],
  };
}

function limits(values: FlagValues) {
  const progressMs = values['watch-progress-notify-interval'] || 600_000;
  return {
    maxTxnOps: values['max-txn-ops'],
    maxRequestBytes: values['max-request-bytes'],
    redirectClients: gateEnabled(values['feature-gates'], 'RedirectClients'),
    divergenceCheck: gateEnabled(values['feature-gates'], 'DivergenceCheck'),
    fastLeaseKeepAlive: gateEnabled(values['feature-gates'], 'FastLeaseKeepAlive'),
    fastLeaderConfirmation: gateEnabled(values['feature-gates'], 'FastLeaderConfirmation'),
    priorityRequest: gateEnabled(values['feature-gates'], 'PriorityRequest'),
    leaseCheckpoints: leaseCheckpoints(values['feature-gates']),
    maxConcurrentStreams: values['max-concurrent-streams'],
    connectionThreads: values['connection-threads'],
    bcryptCost: values['bcrypt-cost'],
    rootPasswordFile: values['root-password-file'],
    tokens: tokenOptions(values['auth-token']),
    authTokenTtlMs: (values['auth-token-ttl'] || FLAGS['auth-token-ttl'].defaultValue) * 1000,
    grpcKeepaliveMinTimeMs: values['grpc-keepalive-min-time'],
    grpcKeepaliveIntervalMs: values['grpc-keepalive-interval'],
    grpcKeepaliveTimeoutMs: values['grpc-keepalive-timeout'],
    watchProgressNotifyIntervalMs: Math.max(progressMs, WATCH_PROGRESS_INTERVAL_MIN_MS),
  };
}

function leaseCheckpoints(gates: GateSettings): CheckpointMode | undefined {
  if (!gateEnabled(gates, 'LeaseCheckpoint')) return undefined;
  return gateEnabled(gates, 'LeaseCheckpointPersist') ? 'persisted' : 'scheduled';
}

function web(values: FlagValues) {
  const { cors } = values;
  const hosts = values['host-whitelist'];
  const consoleUrls = values['listen-console-urls'];
  return {
    enableGrpcGateway: values['enable-grpc-gateway'],
    console: {
      urls: values.console && consoleUrls.length === 0 ? parseUrlList(CONSOLE_URL) : consoleUrls,
      access: values['console-access'],
      label: values['console-label'],
      origins: values['console-origins'].split(',').filter((origin) => origin !== ''),
    },
    enableV2: values['enable-v2'],
    v2Proxy: v2ProxyConfig(values),
    corsOrigins: cors === '' || cors === '*' ? [] : urlTexts(parseUrlList(cors)),
    hostWhitelist: hosts.includes('*') ? [] : hosts.filter((host) => host !== ''),
  };
}

const ADVERTISED = {
  peer: { listen: 'listen-peer-urls', advertise: 'initial-advertise-peer-urls' },
  client: { listen: 'listen-client-urls', advertise: 'advertise-client-urls' },
} as const;

/**
 * The URLs to advertise. Other machines cannot reach the default, `localhost`, so a member that
 * listens on 0.0.0.0 advertises `defaultHost` and its listen port instead.
 */
function advertised(
  { values }: Settings,
  side: keyof typeof ADVERTISED,
  defaultHost: string | undefined,
): readonly MemberUrl[] {
  const { listen, advertise } = ADVERTISED[side];
  const urls = values[advertise];
  const isDefault = urlTexts(urls).join() === urlTexts(FLAGS[advertise].defaultValue).join();
  const first = values[listen][0];
  if (!isDefault || defaultHost === undefined || first === undefined) return urls;
  if (!('host' in first) || first.host !== '0.0.0.0') return urls;
  return [parseMemberUrl(`http://${defaultHost}:${first.port}`)];
}

/** The initial cluster. By default, a member that is given a name forms a cluster of its own. */
function initialCluster({ values }: Settings, peerUrls: readonly MemberUrl[]): string {
  const cluster = values['initial-cluster'];
  const { defaultValue } = FLAGS['initial-cluster'];
  if (values.name === FLAGS.name.defaultValue || cluster !== defaultValue) return cluster;
  return peerUrls.map((url) => `${values.name || 'default'}=${url.text}`).join(',');
}

function noticesOf(
  { values }: Settings,
  config: Config,
  defaultHost: string | undefined,
): Notice[] {
  const notices: Notice[] = [];
  if (values.name === FLAGS.name.defaultValue) {
    const problem = 'several members with the default name cannot be told apart';
    notices.push(warning(`--name is not set: ${problem}`, { name: values.name }));
  }
  if (values['data-dir'] === '') {
    notices.push(warning("'data-dir' was empty; using default", { 'data-dir': config.dataDir }));
  }
  if (
    config.advertiseClientUrls !== values['advertise-client-urls'] ||
    config.initialAdvertisePeerUrls !== values['initial-advertise-peer-urls']
  ) {
    notices.push(info('detected default host for advertise', { host: defaultHost }));
  }
  if (config.unsafeNoFsync) {
    const danger = 'a crash of the machine loses acknowledged writes and may corrupt the data';
    notices.push(warning(`--unsafe-no-fsync is set: nothing is synced; ${danger}`));
  }
  if (config.maxRequestBytes > REQUEST_BYTES_RECOMMENDED) {
    notices.push(
      warning('exceeded recommended request limit', {
        'max-request-bytes': config.maxRequestBytes,
        'recommended-request-bytes': REQUEST_BYTES_RECOMMENDED,
      }),
    );
  }
  if (config.leaseCheckpoints === 'scheduled') {
    const advice = 'Consider enabling feature gate LeaseCheckpointPersist';
    notices.push(warning(`Detected that checkpointing is enabled without persistence. ${advice}`));
  }
  return [...notices, ...tlsNotices(values), ...peerTlsNotices(values)];
}
