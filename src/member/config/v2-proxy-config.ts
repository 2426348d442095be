/** Reads the flags of the v2 proxy. */
import type { FlagValues } from './flag-table.ts';

export interface V2ProxyConfig {
  /** Whether a process without data runs as a proxy. `readonly` forwards only GET. */
  readonly mode: 'off' | 'on' | 'readonly';
  /** Whether to fall back to a proxy if the cluster at `--discovery` is already full. */
  readonly isFallback: boolean;
  /** How long an unreachable member is skipped. */
  readonly failureWaitMs: number;
  /** Interval between refreshes of the member list. */
  readonly refreshIntervalMs: number;
  /** Timeouts of connections to members; 0 disables each. */
  readonly dialTimeoutMs: number;
  readonly writeTimeoutMs: number;
  readonly readTimeoutMs: number;
}

/** More frequent refreshes are useless, and an interval of 0 would be a busy loop. */
const REFRESH_INTERVAL_MIN_MS = 100;

export function v2ProxyConfig(values: FlagValues): V2ProxyConfig {
  return {
    mode: values.proxy,
    isFallback: isFallback(values),
    failureWaitMs: values['proxy-failure-wait'],
    refreshIntervalMs: Math.max(values['proxy-refresh-interval'], REFRESH_INTERVAL_MIN_MS),
    dialTimeoutMs: values['proxy-dial-timeout'],
    writeTimeoutMs: values['proxy-write-timeout'],
    readTimeoutMs: values['proxy-read-timeout'],
  };
}

/** Whether the process may run as a proxy, which needs no advertise URLs. */
export function mayBeProxy(values: FlagValues): boolean {
  return values.proxy !== 'off' || isFallback(values);
}

function isFallback(values: FlagValues): boolean {
  return values.discovery !== '' && values['discovery-fallback'] === 'proxy';
}
