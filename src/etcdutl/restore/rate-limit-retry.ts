/**
 * Retries calls that a server rejected with "too many requests". This is safe for writes too,
 * because the server rejects such a request before executing it.
 */

import { messageOf } from '../../base/error-text.ts';
import { retry } from '../../base/retry.ts';
import type { Session } from '../../server/client/session.ts';

const ATTEMPTS = 60;
/**
 * The wait if the error has no `retry in …ms` hint, as with etcd when its apply loop lags. Also the
 * cap of the exponential backoff.
 */
const WAIT_MS = 1000;

export type Pause = (ms: number) => Promise<void>;

/** Calls `attempt` up to `ATTEMPTS` times. Any error but a rate limit rejects at once. */
export function retryRateLimited<T>(attempt: () => Promise<T>, pause: Pause): Promise<T> {
  return retry(attempt, { pause, delayMs });
}

function delayMs(error: unknown, failures: number): number | undefined {
  const text = messageOf(error);
  if (failures === ATTEMPTS || !text.includes('too many requests')) return undefined;
  const hintMs = Number(/retry in (\d+)ms/.exec(text)?.[1] ?? WAIT_MS);
  // Back off beyond the hint, since other clients may be using up the same limit.
  return Math.max(hintMs, Math.min(2 ** failures, WAIT_MS));
}

/** Wraps every unary call of `session` in {@link retryRateLimited}. */
export function withRateLimitRetry(
  session: Pick<Session, 'call'>,
  pause: Pause,
): Pick<Session, 'call'> {
  return { call: (method, fields) => retryRateLimited(() => session.call(method, fields), pause) };
}
