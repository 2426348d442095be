/**
 * Makes V8's full garbage collections less frequent.
 *
 * Keys and values are stored outside V8's heap, which stays at about 20 MB. But V8 also counts
 * request and response buffers, and collects whenever they have grown by a fixed fraction of the
 * heap: every few megabytes. At 500 puts of 3.5 KB per second, that would be two pauses per second
 * of up to 25 ms each.
 */
import { setFlagsFromString } from 'node:v8';

/** How far the heap may grow beyond its live size before a full GC. V8's default is lower. */
const HEAP_GROWTH_PERCENT = 200;

let growthPercent = HEAP_GROWTH_PERCENT;

/** Applies to all threads. Call it early, while the heap is small. */
export function letHeapGrow(): void {
  setHeapGrowth(HEAP_GROWTH_PERCENT);
}

export function setHeapGrowth(percent: number): void {
  growthPercent = percent;
  setFlagsFromString(`--heap-growing-percent=${percent}`);
}

export function heapGrowthPercent(): number {
  return growthPercent;
}
