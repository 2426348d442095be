/** The production implementations of Clock, Scheduler and Random. */

import { randomInt } from 'node:crypto';
// The global `performance` is a getter that costs as much as the clock read itself.
import { performance } from 'node:perf_hooks';
import { assert } from '../../base/assert.ts';
import type { Clock } from '../../base/ports/clock.ts';
import type { Random } from '../../base/ports/random.ts';
import type { Scheduler, Timer } from '../../base/ports/scheduler.ts';
import { Timeout, type TimeoutPorts } from '../../base/running-time.ts';
import { isSharedPeriod, shareInterval, threadPauses } from './shared-intervals.ts';

/** The longest delay of a Node timer, 24 days; a longer one would fire at once. */
export const TIMER_DELAY_MS_MAX = 2 ** 31 - 1;

/** Runs tasks on Node's event loop. Timers keep the process alive until they are cancelled. */
export const realScheduler: Scheduler = {
  defer(task: () => void): void {
    setImmediate(task);
  },
  after(delayMs: number, task: () => void): Timer {
    let timer: NodeJS.Timeout;
    const wait = (ms: number): void => {
      const next = ms > TIMER_DELAY_MS_MAX ? () => wait(ms - TIMER_DELAY_MS_MAX) : task;
      timer = setTimeout(next, checkedDelayMs(Math.min(ms, TIMER_DELAY_MS_MAX)));
    };
    wait(delayMs);
    return { cancel: () => clearTimeout(timer) };
  },
  every(periodMs: number, task: () => void): Timer {
    if (isSharedPeriod(periodMs)) return shareInterval(periodMs, task);
    const timer = setInterval(task, checkedDelayMs(Math.min(periodMs, TIMER_DELAY_MS_MAX)));
    return { cancel: () => clearInterval(timer) };
  },
};

/** A delay in whole milliseconds, rounded up: Node would round it down and fire early. */
function checkedDelayMs(delayMs: number): number {
  assert(delayMs >= 0 && delayMs <= TIMER_DELAY_MS_MAX, 'a timer delay must fit in 31 bits');
  return Math.ceil(delayMs);
}

export const realClock: Clock = {
  monotonicMs: () => performance.now(),
  pausedMsSince: (sinceMs) => threadPauses.pausedMsSince(sinceMs),
  wallMs: () => Date.now(),
};

const UNREFERENCED_TIME: TimeoutPorts = {
  clock: realClock,
  scheduler: {
    after(delayMs, task) {
      const timer = setTimeout(task, Math.ceil(delayMs)).unref();
      return { cancel: () => clearTimeout(timer) };
    },
  },
};

/** A {@link Timeout} for an exchange on a socket. It does not keep the process alive. */
export function socketTimeout(limitMs: number, onTimeout: () => void): Timer {
  return new Timeout(UNREFERENCED_TIME, limitMs, onTimeout);
}

/** Cryptographic randomness. Values are independent, so all callers can share one instance. */
export const realRandom: Random = {
  below: (bound) => randomInt(bound),
};
