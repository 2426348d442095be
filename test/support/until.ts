/** Waiting for a condition, which live tests do in place of sleeping. */
import assert from 'node:assert/strict';
import { setTimeout as sleep } from 'node:timers/promises';

/** Only a failing test waits this long, so it is far above what a busy machine needs. */
export const TIMEOUT_MS = 60_000;
const POLL_MS_MAX = 250;

/**
 * Polls `condition` until it returns a truthy value, and resolves to that value. An exception of
 * `condition` fails the test. `what` describes the condition in the failure; as a function it can
 * add what was last seen. Polls slow down, since some start a process.
 */
export async function until<T>(
  what: string | (() => string),
  condition: () => T | Promise<T>,
  timeoutMs = TIMEOUT_MS,
): Promise<NonNullable<Exclude<T, false>>> {
  const deadlineMs = performance.now() + timeoutMs;
  for (let pollMs = 10; ; pollMs = Math.min(pollMs * 1.3, POLL_MS_MAX)) {
    const isLast = performance.now() >= deadlineMs;
    const value = await condition();
    // oxlint-disable-next-line typescript/strict-boolean-expressions -- any truthy value ends the wait
    if (value) return value as NonNullable<Exclude<T, false>>;
    if (isLast) assert.fail(`timed out waiting for: ${typeof what === 'string' ? what : what()}`);
    await sleep(pollMs);
  }
}
