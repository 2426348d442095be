/**
 * Converts between bigints and their 32-bit halves through typed arrays. That avoids bigint shifts
 * and conversions, for which V8 calls into its runtime.
 */
const unsigned = new BigUint64Array(1);
const signed = new BigInt64Array(unsigned.buffer);
const words = new Uint32Array(unsigned.buffer);
/** Index of the low half, which depends on the machine's byte order. */
const LOW = new Uint32Array(BigUint64Array.of(1n).buffer).indexOf(1);
const HIGH = 1 - LOW;

/** Bits 0 to 31, unsigned. */
export function lowHalf(value: bigint): number {
  unsigned[0] = value;
  return words[LOW] as number;
}

/** Bits 32 to 63, unsigned. */
export function highHalf(value: bigint): number {
  unsigned[0] = value;
  return words[HIGH] as number;
}

export function uint64Of(low: number, high: number): bigint {
  words[LOW] = low;
  words[HIGH] = high;
  return unsigned[0] as bigint;
}

export function int64Of(low: number, high: number): bigint {
  words[LOW] = low;
  words[HIGH] = high;
  return signed[0] as bigint;
}
