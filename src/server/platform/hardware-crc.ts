/**
 * The CRC-32 of row files and key files, from an addon that is three times as fast as zlib, but may have
 * no build for this platform.
 */
import { isMainThread } from 'node:worker_threads';
import { crc32 as zlibCrc32 } from 'node:zlib';
import { requirePackage } from './installed-files.ts';
import { guardNative } from './native-calls.ts';

type Crc32 = (bytes: Uint8Array) => number;

/** Read when the addon is loaded. Its allocator would reserve 1 GiB for a few bytes per thread. */
const ARENA_RESERVE = 'MIMALLOC_ARENA_RESERVE';

let chosenCrc32: Crc32 | undefined;

function loadAddon(): Crc32 | undefined {
  const isSetHere = isMainThread && process.env[ARENA_RESERVE] === undefined;
  if (isSetHere) process.env[ARENA_RESERVE] = '0';
  try {
    const addon = requirePackage('@node-rs/crc32') as { readonly crc32: Crc32 };
    return guardNative(addon.crc32);
  } catch {
    return undefined;
  } finally {
    if (isSetHere) delete process.env[ARENA_RESERVE];
  }
}

/**
 * Loads the addon now, instead of at the first checksum, when an upgrade may have removed it. Returns
 * false if it is unavailable.
 */
export function useHardwareCrc(): boolean {
  return (chosenCrc32 ??= loadAddon() ?? zlibCrc32) !== zlibCrc32;
}

/** Equivalent to `zlib.crc32`. */
export function crc32(bytes: Uint8Array): number {
  chosenCrc32 ??= loadAddon() ?? zlibCrc32;
  return chosenCrc32(bytes);
}
