/** Repeats calls that a server rejected with "too many requests", which it does before it executes them. */
import { messageOf } from '../../../base/error-text.ts';
import type { Session } from '../../client/session.ts';

const ATTEMPTS = 60;
/** For a server that names no time, as etcd does when its applies lag. */
const WAIT_MS = 1000;

export type Pause = (ms: number) => Promise<void>;

export async function retryRateLimited<T>(attempt: () => Promise<T>, pause: Pause): Promise<T> {
  for (let attempts = 1; ; attempts++) {
    try {
      return await attempt();
    } catch (error) {
      const text = messageOf(error);
      if (attempts === ATTEMPTS || !text.includes('too many requests')) throw error;
      const hintMs = Number(/retry in (\d+)ms/.exec(text)?.[1] ?? WAIT_MS);
      // The wait grows, since other clients may use up the same limit meanwhile.
      await pause(Math.max(hintMs, Math.min(2 ** attempts, WAIT_MS)));
    }
  }
}

export function withRateLimitRetry(
  session: Pick<Session, 'call'>,
  pause: Pause,
): Pick<Session, 'call'> {
  return { call: (method, fields) => retryRateLimited(() => session.call(method, fields), pause) };
}
