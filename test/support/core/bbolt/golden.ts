/** The committed files of real etcd and real bbolt. */

import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { gunzipSync } from 'node:zlib';
import { ROOT } from '../../project.ts';

const FOLDER = join(ROOT, 'test/golden/bbolt');

/** Content of `NAME.gz`; no Buffer, whose `slice` would be no copy. */
export function golden(name: string): Uint8Array {
  return new Uint8Array(gunzipSync(readFileSync(join(FOLDER, `${name}.gz`))));
}
