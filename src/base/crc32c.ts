/**
 * CRC-32C (Castagnoli, reflected, init and xor-out 0xFFFFFFFF), as Go's `crc32.Castagnoli`:
 * `crc32c(b, crc32c(a))` equals `crc32c(a ‖ b)`, and `crc32c(empty, x)` equals `x`.
 */
// oxlint-disable-next-line no-restricted-imports -- a pure function
import { crc32c as zlibCrc32c } from 'node:zlib';

const POLYNOMIAL = 0x82f63b78;

/** CRC of `bytes[start, end)` continued from `crc`; unsigned 32 bits. */
export function crc32c(bytes: Uint8Array, crc = 0, start = 0, end: number = bytes.length): number {
  return zlibCrc32c(end - start === bytes.length ? bytes : bytes.subarray(start, end), crc);
}

/** The CRC of a sequence of parts. Short parts are collected, which saves a call for each. */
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
