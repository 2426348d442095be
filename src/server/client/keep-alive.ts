/**
 * gRPC keepalive: pings a silent server, since calls to a dead host would otherwise hang forever.
 */
import type { ClientHttp2Session } from 'node:http2';
import type { Scheduler, Timer } from '../../base/ports/scheduler.ts';
import { ClientError } from './errors.ts';

export interface KeepAliveRules {
  /** How long the server may be silent, while calls are open, before it is pinged. */
  readonly timeMs: number;
  /** How long to wait for the PING ACK. */
  readonly timeoutMs: number;
  /** Whether to ping while no call is open, too. */
  readonly withoutCalls?: boolean;
}

/** The minimum ping interval, as in grpc-go. Servers disconnect clients that ping too often. */
const TIME_MS_MIN = 10_000;

/** Monitors the session until the returned timer is cancelled. Destroys it if a ping times out. */
export function keepAlive(
  session: ClientHttp2Session,
  rules: KeepAliveRules,
  {
    scheduler,
    hasCalls,
  }: { scheduler: Pick<Scheduler, 'after' | 'every'>; hasCalls: () => boolean },
): Timer {
  let lastBytesRead = 0;
  let ackTimer: Timer | undefined;
  const interval = scheduler.every(Math.max(rules.timeMs, TIME_MS_MIN), () => {
    const wasSilent = session.socket.bytesRead === lastBytesRead;
    lastBytesRead = session.socket.bytesRead;
    const mayPing = rules.withoutCalls === true || hasCalls();
    if (!wasSilent || !mayPing || ackTimer !== undefined) return;
    ackTimer = scheduler.after(rules.timeoutMs, () => {
      session.destroy(new ClientError('CLIENT_TIMEOUT', 'keepalive ping failed to receive ACK'));
    });
    session.ping(() => {
      ackTimer?.cancel();
      ackTimer = undefined;
    });
  });
  return {
    cancel: () => {
      interval.cancel();
      ackTimer?.cancel();
    },
  };
}
