/**
 * Makes V8's full garbage collections less frequent.
 *
 * Keys and values are stored outside V8's heap, which stays at about 20 MB. But V8 also counts
 * request and response buffers, and collects whenever they have grown by a fixed fraction of the
 * heap: every few megabytes. At 500 puts of 3.5 KB per second, that would be two pauses per second
 * of up to 25 ms each.
 */
import { getHeapStatistics } from 'node:v8';
import { setHeapGrowingPercent } from './v8-flags.ts';

/** How far the heap may grow beyond its live size before a full GC. V8's default is lower. */
const HEAP_GROWTH_PERCENT = 200;
const SMALL_HEAP_GROWTH_PERCENT = 50;
/** Buffers of this size in total indicate large values, for as many checks as `linger`. */
const LARGE_VALUES = { bufferBytes: 16 * 1024 * 1024, checkMs: 500, linger: 10 } as const;

let growthPercent = HEAP_GROWTH_PERCENT;

/** Applies to all threads. Call it early, while the heap is small. */
export function letHeapGrow(): void {
  setHeapGrowth(HEAP_GROWTH_PERCENT);
}

/**
 * For the gRPC proxy, whose closed HTTP/2 streams only a full collection frees. Collects early, except
 * while large values pass: collections would then add half to the CPU time, and save little.
 */
export function keepHeapSmall(): void {
  let checksLeft = 0;
  const check = (): void => {
    if (getHeapStatistics().external_memory > LARGE_VALUES.bufferBytes)
      checksLeft = LARGE_VALUES.linger;
    const percent = checksLeft-- > 0 ? HEAP_GROWTH_PERCENT : SMALL_HEAP_GROWTH_PERCENT;
    if (percent !== growthPercent) setHeapGrowth(percent);
  };
  setHeapGrowth(SMALL_HEAP_GROWTH_PERCENT);
  setInterval(check, LARGE_VALUES.checkMs).unref();
}

function setHeapGrowth(percent: number): void {
  growthPercent = percent;
  setHeapGrowingPercent(percent);
}

export function heapGrowthPercent(): number {
  return growthPercent;
}
