/**
 * Tells V8 how much garbage may pile up before it collects all of the heap.
 *
 * Keys and values lie outside of V8's heap, which stays at some 20 MB. But V8 also counts the bytes
 * of requests and answers as garbage to come, and collects whenever that has grown by a fixed part
 * of the heap: every few megabytes. At 500 puts of 3.5 KB a second that would be twice a second,
 * for up to 25 ms each time.
 */
import { setFlagsFromString } from 'node:v8';

/** How much larger than its live part the heap may become; V8 would allow less. */
export const HEAP_GROWTH_PERCENT = 200;

/** Sets the growth for all threads. To be called before there is much in the heap. */
export function letHeapGrow(): void {
  setFlagsFromString(`--heap-growing-percent=${HEAP_GROWTH_PERCENT}`);
}
