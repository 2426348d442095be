/**
 * Limits V8's young generation, which otherwise grows to more than 100 MB under load. Dead buffers
 * are freed only when it is collected, so its size also decides how many of them pile up.
 *
 * `--max-semi-space-size` is read when a heap is created, and for the main thread that is before
 * any of our code runs. So growth is switched off whenever the limit has been reached.
 */
import { PerformanceObserver } from 'node:perf_hooks';
import { getHeapSpaceStatistics } from 'node:v8';
import { allowYoungGrowth, setMinSemiSpaceSize } from './v8-flags.ts';

const MIB = 1024 * 1024;

/** `bytes` covers both semi-spaces. The limit applies once `due` has resolved. Call only once. */
export function limitYoungGeneration(bytes: number, due: Promise<void> = Promise.resolve()): void {
  let mayGrow = true;
  const check = (): void => {
    // V8 doubles the size, and shrinks it again in an idle process.
    const fits = 4 * semiSpaceBytes() <= bytes;
    if (fits !== mayGrow) allowYoungGrowth(fits);
    mayGrow = fits;
  };
  void due.then(() => {
    new PerformanceObserver(check).observe({ entryTypes: ['gc'] });
    check();
  });
}

/**
 * Gives threads that start from now on a young generation of `bytes` from the beginning. V8's flags
 * hold for all threads, so theirs could not grow while the main thread's is at its limit.
 */
export function presizeYoungGenerations(bytes: number): void {
  setMinSemiSpaceSize(Math.ceil(bytes / 2 / MIB));
}

function semiSpaceBytes(): number {
  const space = getHeapSpaceStatistics().find(({ space_name }) => space_name === 'new_space');
  return space === undefined ? 0 : space.space_used_size + space.space_available_size;
}
