import type { Steps } from '../../base/steps.ts';

/** The number of keys processed between two yields: a few milliseconds of work. */
export const STEP_KEYS = 16_384;

/** Calls `work` for consecutive parts of [start, end), and yields between them. */
export function* inSteps(
  start: number,
  end: number,
  work: (from: number, to: number) => void,
): Steps {
  for (let from = start; from < end; from += STEP_KEYS) {
    if (from > start) yield;
    work(from, Math.min(from + STEP_KEYS, end));
  }
}
