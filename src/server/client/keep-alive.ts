/**
 * gRPC keepalive: pings a silent server, since calls to a dead host would otherwise hang forever.
 */

import type { ClientHttp2Session } from 'node:http2';
import type { Scheduler, Timer } from '../../base/ports/scheduler.ts';
import { type RunningClock, runningMsSince } from '../../base/running-time.ts';

export interface KeepAliveRules {
  /** How long the server may be silent, while calls are open, before it is pinged. */
  readonly timeMs: number;
  /** How long it may stay silent after the ping. 0 means gRPC's default. */
  readonly timeoutMs: number;
  /** Whether to ping while no call is open, too. */
  readonly withoutCalls?: boolean;
}

export interface KeepAlivePorts {
  readonly clock: RunningClock;
  readonly scheduler: Pick<Scheduler, 'every'>;
  readonly hasCalls: () => boolean;
  readonly onTimeout: () => void;
}

/** The minimum ping interval, as in grpc-go. Servers disconnect clients that ping too often. */
const TIME_MS_MIN = 10_000;
const TIMEOUT_MS_DEFAULT = 20_000;
const TICK_MS = 500;

/** The rules for the next connection to a server that has reported too many pings. */
export function withFewerPings(rules: KeepAliveRules): KeepAliveRules {
  return { ...rules, timeMs: 2 * Math.max(rules.timeMs, TIME_MS_MIN) };
}

/** Monitors the session until the returned timer is cancelled. Any byte counts as a response. */
export function keepAlive(
  session: ClientHttp2Session,
  { timeMs, timeoutMs, withoutCalls = false }: KeepAliveRules,
  { clock, scheduler, hasCalls, onTimeout }: KeepAlivePorts,
): Timer {
  let lastBytesRead = session.socket.bytesRead;
  let heardMs = clock.monotonicMs();
  let limitMs = Infinity;
  return scheduler.every(TICK_MS, () => {
    if (session.destroyed) return;
    const { bytesRead } = session.socket;
    if (bytesRead !== lastBytesRead)
      [lastBytesRead, heardMs, limitMs] = [bytesRead, clock.monotonicMs(), Infinity];
    const silentMs = runningMsSince(clock, heardMs);
    if (silentMs > limitMs) return onTimeout();
    const isDue = limitMs === Infinity && silentMs >= Math.max(timeMs, TIME_MS_MIN);
    if (!isDue || !(withoutCalls || hasCalls())) return;
    limitMs = silentMs + Math.max(TICK_MS, timeoutMs || TIMEOUT_MS_DEFAULT);
    // After a GOAWAY, Node sends no PING. A SETTINGS frame is acknowledged too.
    if (session.closed) session.settings({});
    else session.ping(() => undefined);
  });
}
