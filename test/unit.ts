/**
 * All unit tests, in one process: each file in its own, as `--test` has them, takes twice the time.
 * Some of them: `node --test dist/test/unit/raft/*.test.js`.
 */
import { readdirSync } from 'node:fs';

const folder = new URL('unit/', import.meta.url);
for (const path of readdirSync(folder, { encoding: 'utf8', recursive: true }).sort()) {
  if (path.endsWith('.test.js')) await import(new URL(path, folder).href);
}
