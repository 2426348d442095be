/** The proxy for the v2 API, from its flags. */
import type { FlagValues } from './flag-table.ts';

export interface V2ProxyConfig {
  /** Whether a process without data is a proxy. `readonly` passes on GET alone. */
  readonly mode: 'off' | 'on' | 'readonly';
  /** Whether a member becomes one for which the cluster of its `discovery` has no place. */
  readonly isFallback: boolean;
  /** How long a member is left out that could not be reached. */
  readonly failureWaitMs: number;
  /** Time between two questions for the members. */
  readonly refreshIntervalMs: number;
  /** Limits for connections to members, each 0 for none. */
  readonly dialTimeoutMs: number;
  readonly writeTimeoutMs: number;
  readonly readTimeoutMs: number;
}

/** More questions than that would help nobody; 0 would be questions without a pause. */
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

/** Whether this may be a process that has no need to advertise URLs. */
export function mayBeProxy(values: FlagValues): boolean {
  return values.proxy !== 'off' || isFallback(values);
}

function isFallback(values: FlagValues): boolean {
  return values.discovery !== '' && values['discovery-fallback'] === 'proxy';
}
