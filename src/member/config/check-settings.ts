/** Validates the parsed settings as etcd does, in the same order and with the same messages. */
import { goDurationText } from '../../base/go-duration.ts';
import { autoCompactionRetention } from './compaction-retention.ts';
import { checkDiscovery } from './discovery-config.ts';
import { ConfigError } from './errors.ts';
import { checkFeatureGates } from './feature-gates.ts';
import type { FlagName, FlagValues } from './flag-table.ts';
import { checkLogOptions } from './log-options.ts';
import { checkAdvertiseUrls, checkBindUrls } from './member-url.ts';
import type { Settings } from './settings.ts';
import { checkPeerTls } from './tls/peer-tls-config.ts';
import { checkTls } from './tls/tls-config.ts';
import { tokenOptions } from './token-options.ts';
import { tracingConfig } from './tracing-config.ts';
import { mayBeProxy } from './v2-proxy-config.ts';

const ELECTION_MS_MAX = 50_000;

/** The source of the flags: arguments and environment, or a file. */
export type SettingsOrigin = 'flags' | 'file';

/** Throws CONFIG_INVALID. */
export function checkSettings({ values, given }: Settings, origin: SettingsOrigin): void {
  checkLogOptions(values);
  checkUrls(values);
  checkBootstrapSource(values, given);
  checkDiscovery(values);
  checkTiming(values);
  if (origin === 'flags' && !mayBeProxy(values)) checkAdvertised(given);
  autoCompactionRetention(values['auto-compaction-mode'], values['auto-compaction-retention']);
  checkFeatureGates(values['feature-gates']);
  tokenOptions(values['auth-token']);
  if (values['compact-hash-check-time'] <= 0) {
    const shown = goDurationText(values['compact-hash-check-time']);
    throw invalid(`--compact-hash-check-time must be >0 (set to ${shown})`);
  }
  checkTls(values, origin);
  checkPeerTls(values, origin);
  checkNotNegative(values);
  tracingConfig(values);
}

const LISTEN_FLAGS = [
  'listen-peer-urls',
  'listen-client-urls',
  'listen-client-http-urls',
  'listen-metrics-urls',
  'listen-console-urls',
] as const;

function checkUrls(values: FlagValues): void {
  for (const flag of LISTEN_FLAGS) checkBindUrls(values[flag]);
  for (const flag of ['initial-advertise-peer-urls', 'advertise-client-urls'] as const) {
    checkAdvertiseUrls(flag, values[flag]);
  }
}

/** Allows only one source of the initial members. The default `--initial-cluster` is ignored. */
function checkBootstrapSource(values: FlagValues, given: ReadonlySet<FlagName>): void {
  const sources = [
    given.has('initial-cluster') && values['initial-cluster'] !== '',
    values.discovery !== '',
    values['discovery-srv'] !== '',
    values['discovery-endpoints'].length > 0,
  ];
  if (sources.filter(Boolean).length > 1) {
    throw invalid(
      'multiple discovery or bootstrap flags are set. ' +
        'Choose one of "initial-cluster", "discovery", "discovery-endpoints" or "discovery-srv"',
    );
  }
}

function checkTiming(values: FlagValues): void {
  const heartbeatMs = values['heartbeat-interval'];
  const electionMs = values['election-timeout'];
  if (heartbeatMs === 0) throw invalid('--heartbeat-interval must be >0 (set to 0ms)');
  if (electionMs === 0) throw invalid('--election-timeout must be >0 (set to 0ms)');
  if (5 * heartbeatMs > electionMs) {
    throw invalid(
      `--election-timeout[${electionMs}ms] should be at least as 5 times as ` +
        `--heartbeat-interval[${heartbeatMs}ms]`,
    );
  }
  if (electionMs > ELECTION_MS_MAX) {
    throw invalid(
      `--election-timeout[${electionMs}ms] is too long, ` +
        `and should be set less than ${ELECTION_MS_MAX}ms`,
    );
  }
}

/** Custom client listen URLs need advertise URLs. As in etcd, a configuration file is exempt. */
function checkAdvertised(given: ReadonlySet<FlagName>): void {
  if (!given.has('listen-client-urls') || given.has('advertise-client-urls')) return;
  throw invalid('--advertise-client-urls is required when --listen-client-urls is set explicitly');
}

const NOT_NEGATIVE = [
  'backend-batch-interval',
  'backend-batch-limit',
  'compaction-batch-limit',
  'compaction-sleep-interval',
  'grpc-keepalive-interval',
  'grpc-keepalive-min-time',
  'grpc-keepalive-timeout',
  'warning-apply-duration',
  'warning-unary-request-duration',
  'watch-progress-notify-interval',
] as const;

/** etcd accepts negative values for these flags and then misbehaves, so etcd-ts rejects them. */
function checkNotNegative(values: FlagValues): void {
  const negative = NOT_NEGATIVE.find((flag) => values[flag] < 0);
  if (negative !== undefined) throw invalid(`--${negative} must not be negative`);
}

function invalid(message: string): ConfigError {
  return new ConfigError('CONFIG_INVALID', message);
}
