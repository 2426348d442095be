import { createHash } from 'node:crypto';
import { readdirSync, readFileSync, statSync } from 'node:fs';
import { join } from 'node:path';

/** The path of everything in a directory, with a digest of each file's content. */
export function directoryDigests(directory: string): string[] {
  return readdirSync(directory, { recursive: true, encoding: 'utf8' })
    .sort()
    .map((name) => {
      const path = join(directory, name);
      if (statSync(path).isDirectory()) return name;
      return `${name} ${createHash('sha1').update(readFileSync(path)).digest('hex')}`;
    });
}
