/** Reads the manifest that a point-in-time restore left in `member/restored-from.json`. */
import { readFileSync } from 'node:fs';
import { resolve } from 'node:path';
import { decodeManifest, type Manifest, RESTORED_FROM } from '../backup/manifest.ts';

/** Undefined if the file is missing or invalid: the first series then has no ancestor. */
export function readRestoredFrom(dataDir: string): Manifest | undefined {
  try {
    return decodeManifest(readFileSync(resolve(dataDir, 'member', RESTORED_FROM)));
  } catch {
    return undefined;
  }
}
