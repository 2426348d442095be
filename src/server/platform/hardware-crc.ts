/** Checksums by the CPU's instructions, from an addon that may have no build for this platform. */
import { isMainThread } from 'node:worker_threads';
import { crc32 as zlibCrc32 } from 'node:zlib';
import { accelerateCrc32c, type Crc32c } from '../../base/crc32c.ts';
import { requirePackage } from './installed-files.ts';
import { guardNative } from './native-calls.ts';

interface CrcAddon {
  readonly crc32: (bytes: Uint8Array) => number;
  readonly crc32c: Crc32c;
}

/** Read when the addon is loaded. Its allocator would reserve 1 GiB for a few bytes per thread. */
const ARENA_RESERVE = 'MIMALLOC_ARENA_RESERVE';

let chosenCrc32: CrcAddon['crc32'] | undefined;

function loadAddon(): CrcAddon | undefined {
  const isSetHere = isMainThread && process.env[ARENA_RESERVE] === undefined;
  if (isSetHere) process.env[ARENA_RESERVE] = '0';
  try {
    const addon = requirePackage('@node-rs/crc32') as CrcAddon;
    return { crc32: guardNative(addon.crc32), crc32c: guardNative(addon.crc32c) };
  } catch {
    return undefined;
  } finally {
    if (isSetHere) delete process.env[ARENA_RESERVE];
  }
}

/**
 * Makes this thread use the addon for the CRC-32C of long inputs. Returns false if the addon is
 * unavailable, in which case the JavaScript implementation stays in use.
 */
export function useHardwareCrc(): boolean {
  const addon = loadAddon();
  if (addon !== undefined) accelerateCrc32c(addon.crc32c);
  return addon !== undefined;
}

/** Equivalent to `zlib.crc32`, which is the fallback and is two to four times slower. */
export function crc32(bytes: Uint8Array): number {
  chosenCrc32 ??= loadAddon()?.crc32 ?? zlibCrc32;
  return chosenCrc32(bytes);
}
