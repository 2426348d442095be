/**
 * Operational flags: logging, monitoring, feature gates, unsafe options, the configuration file.
 */

import { gateTexts } from '../feature-gates.ts';
import { flag, ownFlag } from '../flag.ts';
import { bool, choice, gates, strings, text, urls } from '../kinds.ts';

const LOG_ROTATION =
  '{"maxsize": 100, "maxage": 0, "maxbackups": 0, "localtime": false, "compress": false}';

export const LOGGING_FLAGS = {
  logger: flag(text, 'zap', 'Logger implementation. The only value is "zap".'),
  'log-outputs': flag(
    strings,
    ['default'],
    'Where the server log is written: stderr ("default"), stdout, file paths, or systemd/journal by itself.',
  ),
  'log-level': flag(
    text,
    'info',
    'Minimum level that is logged: debug, info, warn, error, dpanic, panic or fatal.',
  ),
  'log-format': flag(
    text,
    'json',
    'Format of the server log: "json", or "console" for tab-separated text.',
  ),
  'audit-log-path': ownFlag(
    text,
    '',
    'Path to the audit log, which has one JSON line for each client request. It is rotated as --log-rotation-config-json specifies. Empty disables.',
  ),
  'audit-log-scope': ownFlag(
    choice(['all', 'changes']),
    'all',
    'What the audit log records. "changes" leaves out reads and watches, unless they are denied.',
  ),
  'enable-log-rotation': flag(
    bool,
    false,
    'Rotate the log file. --log-outputs must name exactly one file.',
  ),
  'log-rotation-config-json': flag(
    text,
    LOG_ROTATION,
    'Log rotation settings as JSON: maxsize (MiB per file), maxage (days to keep old files), maxbackups (number of old files), localtime (in file names) and compress (gzip). A maxage or maxbackups of 0 means no limit.',
  ),
} as const;

export const MONITORING_FLAGS = {
  'enable-pprof': flag(
    bool,
    false,
    'Serve runtime profiles at /debug/pprof/ on the client URLs. --log-level=debug also enables them.',
  ),
  metrics: flag(
    text,
    'basic',
    'Level of detail of /metrics: "basic", or "extensive" to add gRPC latency histograms.',
  ),
  'listen-metrics-urls': flag(
    urls(''),
    [],
    'Additional URLs on which to serve only /metrics and the health endpoints.',
  ),
} as const;

export const FEATURE_FLAGS = {
  'feature-gates': flag(
    gates,
    {},
    `Features to enable or disable, as Gate=true or Gate=false pairs: ${gateTexts().join(', ')}.`,
  ),
} as const;

export const UNSAFE_FLAGS = {
  'force-new-cluster': flag(
    bool,
    false,
    "Remove all other members, and start a one-member cluster from this member's data. As in etcd, the revisions of lost writes are reused; to recover from a lost quorum, prefer a snapshot restore that bumps the revision.",
  ),
  'unsafe-no-fsync': flag(
    bool,
    false,
    'Never fsync. An operating system crash or power failure then loses acknowledged writes, and may corrupt the data. For testing only.',
  ),
} as const;

export const GENERAL_FLAGS = {
  'config-file': flag(
    text,
    '',
    'Path to a YAML configuration file. If set, other flags and ETCD_* variables are ignored, and one that protects access or backups stops the start.',
    {
      yaml: false,
    },
  ),
  version: flag(bool, false, 'Print the version and exit.', { yaml: false }),
} as const;
