/** Joins the modules of the server into a few files. */
import { readdirSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { build } from 'esbuild';

export async function bundleProgram(): Promise<void> {
  const dist = 'dist';
  const outdir = join(dist, 'program');
  const workers = readdirSync(join(dist, 'src'), { recursive: true, encoding: 'utf8' })
    .filter((path) => path.endsWith('-worker.js'))
    .map((path) => join(dist, 'src', path));

  rmSync(outdir, { recursive: true, force: true });
  // All in one folder: a module finds the program of its thread beside itself.
  await build({
    entryPoints: [join(dist, 'bin/etcd-ts-main.js'), ...workers],
    entryNames: '[name]',
    outdir,
    bundle: true,
    splitting: true,
    format: 'esm',
    platform: 'node',
    packages: 'external',
    sourcemap: true,
    sourcesContent: false,
  });
}
