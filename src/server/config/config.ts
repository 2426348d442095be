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
import { checkLogOptions, type LogLevel } from './log-options.ts';
import type { LogRotation } from './log-rotation.ts';
import { type MemberUrl, parseMemberUrl, parseUrlList, urlTexts } from './member-url.ts';
import type { MemoryPlan } from './memory-plan.ts';
import { info, type Notice, warning } from './notice.ts';
import { type PeerTlsConfig, peerTls, peerTlsNotices } from './peer-tls-config.ts';
import { type SelfHealingConfig, selfHealingConfig } from './self-healing-config.ts';
import type { Settings } from './settings.ts';
import { clientTls, type TlsConfig, tlsNotices } from './tls-config.ts';
import { type TokenOptions, tokenOptions } from './token-options.ts';
import { type TracingConfig, tracingConfig } from './tracing-config.ts';
import { type V2ProxyConfig, v2ProxyConfig } from './v2-proxy-config.ts';

/**
 * Guarantees: every field is validated by etcd's rules, zeros that mean "the default" are replaced
 * by it unless the field says otherwise, and no flag stands for something unsafe that the server
 * does not do.
 */
export interface Config {
  readonly name: string;
  readonly dataDir: string;
  /** Folder of the log; empty if it lies inside the data directory. */
  readonly walDir: string;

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
  /** URLs that serve metrics and health only, and earlier than clients are served; may be empty. */
  readonly listenMetricsUrls: readonly MemberUrl[];
  readonly advertiseClientUrls: readonly MemberUrl[];
  readonly initialAdvertisePeerUrls: readonly MemberUrl[];
  readonly socketReuse: {
    /** Whether addresses in state TIME_WAIT may be bound: so they may, whatever this says. */
    readonly address: boolean;
    /** Whether other processes that want it, too, may listen on the same ports. */
    readonly port: boolean;
  };
  /** TLS of the ports for clients and metrics; defined if one of their URLs is `https` or `unixs`. */
  readonly clientTls: TlsConfig | undefined;
  readonly peerTls: PeerTlsConfig;

  /** Text such as `a=http://host:2380`; `initialClusterOf` reads it for a member without data. */
  readonly initialCluster: string;
  readonly initialClusterState: 'new' | 'existing';
  readonly initialClusterToken: string;
  /** DNS domain that names the first members in place of `initialCluster`; empty for none. */
  readonly discoverySrv: string;
  readonly discoverySrvName: string;
  /**
   * A service that names the first members. `initialClusterToken` is then the cluster's token
   * there.
   */
  readonly discovery: DiscoveryConfig | undefined;
  /** Whether to keep the data and remove all other members, which leaves a one-member cluster. */
  readonly forceNewCluster: boolean;

  readonly heartbeatIntervalMs: number;
  /** Heartbeats in an election timeout, rounded down; at least 5. */
  readonly electionTicks: number;
  /** Whether to skip most of the first election timeout; see `advanceElectionTicks`. */
  readonly initialElectionTickAdvance: boolean;
  readonly preVote: boolean;
  readonly strictReconfigCheck: boolean;
  readonly maxLearners: number;
  /** A start defragments the state first if that frees so many bytes; 0 for never. */
  readonly bootstrapDefragThresholdBytes: number;
  /** Time between two checks whether a downgrade is complete; with 0 it is ended by hand only. */
  readonly downgradeCheckTimeMs: number;
  /** Such as `3.5.0`. */
  readonly maxClusterVersion: string | undefined;
  /** Time between two comparisons of the members' states; there are none unless it is positive. */
  readonly corruptCheckTimeMs: number;
  /** Time between two comparisons of the hashes that members compute at compactions; 0 for none. */
  readonly compactHashCheckTimeMs: number;
  /** Pause between two passes of the scrub; there are none unless it is positive. */
  readonly scrubIntervalMs: number;
  /** Whether to compare the state with those of other members before taking part. */
  readonly initialCorruptCheck: boolean;

  /** Whether to take over the data directory of an etcd that has keys of the v2 API, without them. */
  readonly dropsV2Content: boolean;

  /** Entries that are applied from one snapshot of raft to the next. */
  readonly snapshotCount: number;
  /** Entries of the log that are kept behind a snapshot, for slow followers. */
  readonly snapshotCatchupEntries: number;
  /** Segments of the log to keep; 0 keeps all. */
  readonly maxWals: number;
  /** Files with snapshots of raft to keep; 0 keeps all. */
  readonly maxSnapshots: number;

  readonly backendBatchIntervalMs: number;
  readonly backendBatchLimit: number;
  /** Size of the state that raises the NOSPACE alarm; there is no limit if it is negative. */
  readonly quotaBackendBytes: number;
  /**
   * Whether files are never synced. A crash of the machine may then lose acknowledged writes, and
   * leave a state that the next start refuses.
   */
  readonly unsafeNoFsync: boolean;
  /** History that auto-compaction keeps; undefined: all stays until a client compacts it. */
  readonly autoCompactionRetention: CompactionRetention | undefined;
  /** Revisions that one step of a compaction deletes. */
  readonly compactionBatchLimit: number;
  readonly compactionSleepIntervalMs: number;

  /**
   * Time from the signal to stop within which the state has to be in `member/snap/db`, where etcd
   * looks for it; 0: it is not written.
   */
  readonly writeDbAtStopTimeoutMs: number;
  /** Time between two such copies while the member runs; 0 for none. */
  readonly writeDbIntervalMs: number;

  readonly memory: MemoryPlan;
  readonly maxTxnOps: number;
  readonly maxRequestBytes: number;
  readonly fastLeaseKeepAlive: boolean;
  /** Whether leases are still revoked while the apply backlog makes other requests fail. */
  readonly priorityRequest: boolean;
  /** Whether the time that is left of long leases outlives their leader; undefined: it does not. */
  readonly leaseCheckpoints: CheckpointMode | undefined;
  readonly maxConcurrentStreams: number;
  /** Threads that serve all connections of clients; `auto`: by the cores, and only for many clients. */
  readonly connectionThreads: number | 'auto';
  readonly bcryptCost: number;
  /** Empty unless the member is to enable authentication at its start. */
  readonly rootPasswordFile: string;
  readonly tokens: TokenOptions;
  /** How long a simple token is good after its last use. */
  readonly authTokenTtlMs: number;
  readonly grpcKeepaliveMinTimeMs: number;
  /**
   * Idle time before the server pings a client. If this or the timeout is 0, gRPC's defaults hold
   * for both: 2 h and 20 s.
   */
  readonly grpcKeepaliveIntervalMs: number;
  /** Time that a client has to answer such a ping. */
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
    /** Empty for no console. */
    readonly urls: readonly MemberUrl[];
    readonly access: FlagValues['console-access'];
    readonly label: string;
    readonly origins: readonly string[];
  };
  /** Serves the v2 API. */
  readonly enableV2: boolean;
  /** Whether to be a proxy in place of a member, and settings for it. */
  readonly v2Proxy: V2ProxyConfig;
  /** Browser origins that may call over HTTP; empty for all. */
  readonly corsOrigins: readonly string[];
  /** Host names that HTTP without TLS is answered under; empty for all. */
  readonly hostWhitelist: readonly string[];
  readonly warningApplyDurationMs: number;
  readonly warningUnaryRequestDurationMs: number;
  /** Whether to measure how long calls take. */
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
  /** The file with a line about each call; undefined for none. */
  readonly auditLog: { readonly path: string; readonly rotation: LogRotation } | undefined;
}

/** Time that a request may take at most: 5 s for the work itself, and two elections. */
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

/** Also the allowance for the network in a peer request: it is set to about ten round trips. */
export function electionTimeoutMs(config: {
  readonly electionTicks: number;
  readonly heartbeatIntervalMs: number;
}): number {
  return config.electionTicks * config.heartbeatIntervalMs;
}

/** The configuration of settings that passed `checkSettings`, with what the log should say. */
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
  memory: MemoryPlan,
): BuiltConfig {
  const { values } = settings;
  const peerUrls = advertised(settings, 'peer', defaultHost);
  const clientUrls = advertised(settings, 'client', defaultHost);
  const dataDir = values['data-dir'] || `${values.name}.etcd`;
  const config: Config = {
    name: values.name,
    dataDir,
    walDir: values['wal-dir'],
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
    ...storage(values),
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

/** For each of these flags, zero means the default that stands here. */
function storage(values: FlagValues) {
  return {
    dropsV2Content: values['v2-deprecation'] === 'write-only-skip-check',
    snapshotCount: values['snapshot-count'] || 10_000,
    snapshotCatchupEntries: values['snapshot-catchup-entries'] || 5_000,
    maxWals: values['max-wals'],
    maxSnapshots: values['max-snapshots'],
    backendBatchIntervalMs: values['backend-batch-interval'] || 100,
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
    fastLeaseKeepAlive: gateEnabled(values['feature-gates'], 'FastLeaseKeepAlive'),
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
 * The URLs to advertise. The default ones have `localhost` as their host, which leads nowhere for
 * others: if the member listens on 0.0.0.0, they get the default host and the port listened on.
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
