/** Little-endian integers: the only kind in a bbolt file. */
import { readU32Le } from '../base/bytes.ts';

export function readU16Le(source: Uint8Array, at: number): number {
  return (source[at] as number) | ((source[at + 1] as number) << 8);
}

/** Exact below 2^53. Larger values are rounded, but still exceed any valid page number or size. */
export function readU64Le(source: Uint8Array, at: number): number {
  return readU32Le(source, at + 4) * 0x1_0000_0000 + readU32Le(source, at);
}

export function writeU16Le(target: Uint8Array, at: number, value: number): void {
  target[at] = value;
  target[at + 1] = value >>> 8;
}

export function writeU32Le(target: Uint8Array, at: number, value: number): void {
  target[at] = value;
  target[at + 1] = value >>> 8;
  target[at + 2] = value >>> 16;
  target[at + 3] = value >>> 24;
}

/** Writes a number below 2^53. */
export function writeU64Le(target: Uint8Array, at: number, value: number): void {
  writeU32Le(target, at, value >>> 0);
  writeU32Le(target, at + 4, Math.floor(value / 0x1_0000_0000));
}
