/** The files of a release archive other than the executable and the third-party licences. */
import { cpSync, readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';

/** The entries of the npm package that the executable replaces. */
const PROGRAM = /^(?:dist\/|tools\/|exec\.cmd$)/;

/**
 * Copies the manual and `contrib` from the checkout at `root`. They keep the paths that they have in
 * the npm package, so that their links, and the paths in the console and the log, apply to both.
 */
export function copyDocuments(root: string, directory: string): void {
  for (const path of documentPaths(root))
    cpSync(join(root, path), join(directory, path), { recursive: true });
  cpSync(join(root, 'contrib/systemd/etcd-ts.service'), join(directory, 'etcd-ts.service'));
}

/** The files and whole directories that are copied, relative to `root`. */
export function documentPaths(root: string): string[] {
  const manifest = readFileSync(join(root, 'package.json'), 'utf8');
  const { files } = JSON.parse(manifest) as { files: string[] };
  return files.filter((entry) => !PROGRAM.test(entry)).flatMap((one) => expand(root, one));
}

/** An entry is a path, or a pattern for all files with one suffix below a directory. */
function expand(root: string, entry: string): string[] {
  const [base = entry, suffix] = entry.split('/**/*');
  if (suffix === undefined) return [entry];
  return readdirSync(join(root, base), { recursive: true, encoding: 'utf8' })
    .filter((path) => path.endsWith(suffix) && !path.includes('node_modules'))
    .map((path) => join(base, path));
}
