/** Has this thread compute CRC-32C of long inputs with the CPU's instruction. */
import { createRequire } from 'node:module';
import { accelerateCrc32c, type Crc32c } from '../../base/crc32c.ts';

/** Returns false if the addon has no build for this platform: JavaScript then computes the same. */
export function useHardwareCrc(): boolean {
  try {
    const addon = createRequire(import.meta.url)('@node-rs/crc32') as { readonly crc32c: Crc32c };
    accelerateCrc32c(addon.crc32c);
    return true;
  } catch {
    return false;
  }
}
