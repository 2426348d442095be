/**
 * CRC-32C (Castagnoli, reflected, init and xor-out 0xFFFFFFFF), as Go's `crc32.Castagnoli`:
 * `crc32c(b, crc32c(a))` equals `crc32c(a ‖ b)`, and `crc32c(empty, x)` equals `x`.
 */
const POLYNOMIAL = 0x82f63b78;
const SLICES = 8;
const TABLE: Int32Array = buildTable();

/** From this length on, the native implementation is faster than the loop below. */
const ACCELERATED_BYTES_MIN = 512;

export type Crc32c = (bytes: Uint8Array, crc: number) => number;

let accelerated: Crc32c | undefined;

/** Provides a faster implementation of the same function, for long inputs. */
export function accelerateCrc32c(implementation: Crc32c): void {
  accelerated = implementation;
}

function buildTable(): Int32Array {
  const table = new Int32Array(256 * SLICES);
  for (let byte = 0; byte < 256; byte++) {
    let crc = byte;
    for (let bit = 0; bit < 8; bit++) crc = (crc & 1) === 1 ? (crc >>> 1) ^ POLYNOMIAL : crc >>> 1;
    table[byte] = crc;
  }
  for (let slice = 1; slice < SLICES; slice++) {
    for (let byte = 0; byte < 256; byte++) {
      const before = table[(slice - 1) * 256 + byte] as number;
      table[slice * 256 + byte] = (before >>> 8) ^ (table[before & 0xff] as number);
    }
  }
  return table;
}

/** CRC of `bytes[start, end)` continued from `crc`; unsigned 32 bits. */
export function crc32c(bytes: Uint8Array, crc = 0, start = 0, end: number = bytes.length): number {
  if (end - start >= ACCELERATED_BYTES_MIN && accelerated !== undefined) {
    return accelerated(end - start === bytes.length ? bytes : bytes.subarray(start, end), crc);
  }
  const t = TABLE;
  let c = ~crc;
  let at = start;
  // Eight bytes a step: one table per byte position keeps the look-ups independent.
  for (const last = end - 7; at < last; at += 8) {
    const low =
      c ^
      ((bytes[at] as number) |
        ((bytes[at + 1] as number) << 8) |
        ((bytes[at + 2] as number) << 16) |
        ((bytes[at + 3] as number) << 24));
    c =
      (t[1792 + (low & 0xff)] as number) ^
      (t[1536 + ((low >>> 8) & 0xff)] as number) ^
      (t[1280 + ((low >>> 16) & 0xff)] as number) ^
      (t[1024 + (low >>> 24)] as number) ^
      (t[768 + (bytes[at + 4] as number)] as number) ^
      (t[512 + (bytes[at + 5] as number)] as number) ^
      (t[256 + (bytes[at + 6] as number)] as number) ^
      (t[bytes[at + 7] as number] as number);
  }
  for (; at < end; at++) c = (c >>> 8) ^ (t[(c ^ (bytes[at] as number)) & 0xff] as number);
  return ~c >>> 0;
}

/** The CRC of a sequence of parts. Short parts are collected, so that they are accelerated too. */
export class RunningCrc32c {
  #crc: number;
  readonly #pending = new Uint8Array(64 * 1024);
  #pendingBytes = 0;

  constructor(crc = 0) {
    this.#crc = crc;
  }

  add(bytes: Uint8Array): void {
    if (this.#pendingBytes + bytes.length > this.#pending.length) {
      this.#crc = crc32c(bytes, this.digest());
      return;
    }
    this.#pending.set(bytes, this.#pendingBytes);
    this.#pendingBytes += bytes.length;
  }

  /** Discards all parts, and continues from `crc`. */
  restart(crc: number): void {
    this.#crc = crc;
    this.#pendingBytes = 0;
  }

  /** Adds a part of which only the CRC and the length are known. */
  combine(crc: number, length: number): void {
    this.#crc = combineCrc32c(this.digest(), crc, length);
  }

  /** The CRC so far. More parts may follow. */
  digest(): number {
    this.#crc = crc32c(this.#pending, this.#crc, 0, this.#pendingBytes);
    this.#pendingBytes = 0;
    return this.#crc;
  }
}

/** The CRC of `a ‖ b`, from the CRCs of `a` and `b`, and the length of `b` in bytes. */
export function combineCrc32c(first: number, second: number, secondBytes: number): number {
  // Each byte after `a` multiplies its CRC by x^8. `power` is that factor for 1, 2, 4, … bytes.
  let shifted = first;
  let power = 1 << 23;
  for (let left = secondBytes; left > 0; left = Math.floor(left / 2)) {
    if (left % 2 === 1) shifted = product(shifted, power);
    power = product(power, power);
  }
  return (shifted ^ second) >>> 0;
}

/** Multiplies modulo the polynomial. Bit 31 is the coefficient of x^0. */
function product(a: number, b: number): number {
  let sum = 0;
  for (let bits = a | 0, term = b | 0; bits !== 0; bits <<= 1) {
    sum ^= term & (bits >> 31);
    term = (term >>> 1) ^ (POLYNOMIAL & -(term & 1));
  }
  return sum;
}
