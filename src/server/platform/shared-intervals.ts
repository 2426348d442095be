/**
 * Runs the frequent periodic tasks of a thread from one timer. Waking a sleeping thread costs more
 * than most of these tasks do.
 */

import { performance } from 'node:perf_hooks';
import { guarded } from '../../base/guarded.ts';
import { PauseDetector } from '../../base/pause-detector.ts';
import type { Timer } from '../../base/ports/scheduler.ts';
import { cpuSeconds } from './process-facts.ts';

/** The default heartbeat interval, at which a member wakes anyway. */
const STEP_MS = 100;
/** Longer periods cause few wake-ups, and each watch stream has one. */
const PERIOD_MS_MAX = 10_000;

interface Interval {
  readonly task: () => void;
  readonly periodMs: number;
  dueMs: number;
}

/** Has no timer of its own, so a thread without shared intervals notices no pause. */
export const threadPauses = new PauseDetector({
  monotonicMs: () => performance.now(),
  // Without its CPU time, the process counts as busy.
  cpuMs: () => 1000 * (cpuSeconds() ?? process.uptime()),
});

const intervals = new Set<Interval>();
let referenced = 0;
let timer: NodeJS.Timeout | undefined;
/** Divides every period. It never grows while tasks remain, since each change restarts the timer. */
let timerPeriodMs = 0;

export function isSharedPeriod(periodMs: number): boolean {
  return periodMs > 0 && periodMs <= PERIOD_MS_MAX && periodMs % STEP_MS === 0;
}

/** The first run joins the phase of the others, so it can be up to 50 ms early, or a period late. */
export function shareInterval(periodMs: number, task: () => void, { ref = true } = {}): Timer {
  const interval = { task, periodMs, dueMs: performance.now() + periodMs };
  intervals.add(interval);
  referenced += Number(ref);
  setTimer(greatestCommonDivisor(periodMs, timerPeriodMs));
  return {
    cancel: () => {
      if (!intervals.delete(interval)) return;
      referenced -= Number(ref);
      setTimer(intervals.size === 0 ? 0 : timerPeriodMs);
    },
  };
}

function setTimer(periodMs: number): void {
  if (periodMs !== timerPeriodMs) {
    clearInterval(timer);
    timer = periodMs === 0 ? undefined : setInterval(runDueTasks, periodMs);
    timerPeriodMs = periodMs;
    threadPauses.tick(periodMs === 0 ? Infinity : periodMs);
  }
  if (referenced > 0) timer?.ref();
  else timer?.unref();
}

function runDueTasks(): void {
  threadPauses.tick(timerPeriodMs);
  const nowMs = performance.now();
  for (const interval of intervals) {
    if (nowMs < interval.dueMs - STEP_MS / 2) continue;
    interval.dueMs = nowMs + interval.periodMs;
    guarded(interval.task, throwLater);
  }
}

/** The exception of one task must not keep the others, such as raft's tick, from running. */
function throwLater(error: unknown): void {
  process.nextTick(() => {
    throw error;
  });
}

function greatestCommonDivisor(a: number, b: number): number {
  return b === 0 ? a : greatestCommonDivisor(b, a % b);
}
