/** The startup log messages: version, platform and every setting in effect. */
import { availableParallelism, cpus } from 'node:os';
import { goDurationText } from '../../base/go-duration.ts';
import type { LogFields, Logger } from '../../base/ports/logger.ts';
import type { Config } from '../../member/config/config.ts';
import { urlTexts } from '../../member/config/member-url.ts';
import { namedShares } from '../../member/config/memory-plan.ts';
import type { SettingTexts } from '../../member/config/setting-texts.ts';
import { buildFacts } from '../../server/platform/build-facts.ts';
import { NodeFileSystem } from '../../server/platform/files/node-file-system.ts';
import { walExists } from '../../wal/index.ts';

/**
 * Logs `starting an etcd server` with etcd's fields, then all other settings by flag name, then the
 * memory budget. Passwords are redacted.
 */
export function logStart(logger: Logger, config: Config, settings: SettingTexts): void {
  const fields = {
    ...platformFields(),
    ...memberFields(config),
    ...settingFields(config, settings),
  };
  logger.info('starting an etcd server', fields);
  const others = Object.entries({ ...settings, ...defaultedFields(config) }).filter(
    ([flag]) => !Object.hasOwn(fields, flag) && !UNLOGGED_FLAGS.has(flag),
  );
  logger.info('other settings in effect', Object.fromEntries(others));
  const { budgetBytes, source, shares } = config.memory;
  logger.info('memory budget', {
    bytes: budgetBytes,
    source,
    'share-bytes': Object.fromEntries(namedShares(shares)),
  });
}

/** Flags that are not settings, and `discovery`, which is already logged as `discovery-url`. */
const UNLOGGED_FLAGS: ReadonlySet<string> = new Set(['config-file', 'version', 'discovery']);

/** The effective values of the flags for which 0 means the default. */
function defaultedFields(config: Config): LogFields {
  return {
    'backend-batch-interval': goDurationText(config.backendBatchIntervalMs),
    'backend-batch-limit': String(config.backendBatchLimit),
    'compaction-batch-limit': String(config.compactionBatchLimit),
    'compaction-sleep-interval': goDurationText(config.compactionSleepIntervalMs),
    'watch-progress-notify-interval': goDurationText(config.watchProgressNotifyIntervalMs),
  };
}

/** The fields of etcd's shutdown log messages. */
export function closingFields(config: Config): LogFields {
  return {
    name: config.name,
    'data-dir': config.dataDir,
    'advertise-peer-urls': urlTexts(config.initialAdvertisePeerUrls),
    'advertise-client-urls': urlTexts(config.advertiseClientUrls),
  };
}

function platformFields(): LogFields {
  const facts = buildFacts();
  return {
    'etcd-version': facts.etcdVersion,
    'git-sha': facts.gitSha,
    'go-version': facts.goVersion,
    'go-os': facts.goOs,
    'go-arch': facts.goArch,
    'max-cpu-set': availableParallelism(),
    'max-cpu-available': cpus().length,
  };
}

function memberFields(config: Config): LogFields {
  const memberDir = `${config.dataDir}/member`;
  return {
    'member-initialized': hasWal(config.walDir || `${memberDir}/wal`),
    name: config.name,
    'data-dir': config.dataDir,
    'wal-dir': config.walDir,
    'wal-dir-dedicated': config.walDir,
    'member-dir': memberDir,
    'force-new-cluster': config.forceNewCluster,
    'heartbeat-interval': goDurationText(config.heartbeatIntervalMs),
    'election-timeout': goDurationText(config.electionTicks * config.heartbeatIntervalMs),
    'initial-election-tick-advance': config.initialElectionTickAdvance,
    'snapshot-count': config.snapshotCount,
    'max-wals': config.maxWals,
    'max-snapshots': config.maxSnapshots,
    'snapshot-catchup-entries': config.snapshotCatchupEntries,
    'initial-advertise-peer-urls': urlTexts(config.initialAdvertisePeerUrls),
    'listen-peer-urls': urlTexts(config.listenPeerUrls),
    'advertise-client-urls': urlTexts(config.advertiseClientUrls),
    'listen-client-urls': urlTexts(config.listenClientUrls),
    'listen-metrics-urls': urlTexts(config.listenMetricsUrls),
  };
}

function settingFields(config: Config, settings: SettingTexts): LogFields {
  const { autoCompactionRetention: retention } = config;
  const periodMs = retention?.mode === 'periodic' ? retention.periodMs : 0;
  const isByRevision = retention?.mode === 'revision';
  return {
    cors: config.corsOrigins.length === 0 ? ['*'] : config.corsOrigins,
    'host-whitelist': config.hostWhitelist.length === 0 ? ['*'] : config.hostWhitelist,
    'initial-cluster': config.initialCluster,
    'initial-cluster-state': config.initialClusterState,
    'initial-cluster-token': config.initialClusterToken,
    'quota-backend-bytes': config.quotaBackendBytes,
    'max-request-bytes': config.maxRequestBytes,
    'max-concurrent-streams': config.maxConcurrentStreams,
    'pre-vote': config.preVote,
    'feature-gates': settings['feature-gates'],
    'initial-corrupt-check': config.initialCorruptCheck,
    'corrupt-check-time-interval': goDurationText(config.corruptCheckTimeMs),
    'compact-check-time-interval': goDurationText(config.compactHashCheckTimeMs),
    'auto-compaction-mode': settings['auto-compaction-mode'],
    'auto-compaction-retention': isByRevision
      ? settings['auto-compaction-retention']
      : goDurationText(periodMs),
    'auto-compaction-interval': goDurationText(periodMs),
    ...discoveryFields(settings),
    'downgrade-check-interval': goDurationText(config.downgradeCheckTimeMs),
    'max-learners': config.maxLearners,
    // Like etcd, log the default regardless of the flag's value.
    'v2-deprecation': 'write-only',
  };
}

function discoveryFields(settings: SettingTexts): LogFields {
  return {
    'discovery-url': settings.discovery,
    'discovery-proxy': settings['discovery-proxy'],
    'discovery-token': settings['discovery-token'],
    'discovery-endpoints': settings['discovery-endpoints'],
    'discovery-dial-timeout': settings['discovery-dial-timeout'],
    'discovery-request-timeout': settings['discovery-request-timeout'],
    'discovery-keepalive-time': settings['discovery-keepalive-time'],
    'discovery-keepalive-timeout': settings['discovery-keepalive-timeout'],
    'discovery-insecure-transport': settings['discovery-insecure-transport'] === 'true',
    'discovery-insecure-skip-tls-verify': settings['discovery-insecure-skip-tls-verify'] === 'true',
    'discovery-cert': settings['discovery-cert'],
    'discovery-key': settings['discovery-key'],
    'discovery-cacert': settings['discovery-cacert'],
    'discovery-user': settings['discovery-user'],
  };
}

/** Whether the member has been started before. An unreadable directory makes startup fail later. */
function hasWal(directory: string): boolean {
  try {
    return walExists(new NodeFileSystem(), directory);
  } catch {
    return false;
  }
}
