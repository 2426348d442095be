/**
 * Bundles the server and etcdutl-ts as CommonJS, with one file for each thread that serves requests.
 * There all declarations are locals of one function, which V8 compiles as constants, whereas it
 * loads and checks the exports of an ES module at each use (`docs/decisions/0017-one-scope.md`).
 */
import { readdirSync, rmSync, writeFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { build } from 'rolldown';

/** One folder for all: a module finds the program of its thread beside itself. */
const OUT = 'dist/program';
const MAIN = 'bin/etcd-ts-main.ts';
const ETCDUTL = 'bin/etcdutl-ts-main.ts';
const CONNECTIONS = 'src/server/threads/connection-worker.ts';

export async function bundleProgram(): Promise<void> {
  const others = readdirSync('src', { recursive: true, encoding: 'utf8' })
    .map((path) => join('src', path))
    .filter((path) => path.endsWith('-worker.ts') && path !== CONNECTIONS);
  rmSync(OUT, { recursive: true, force: true });
  await Promise.all([[MAIN], [ETCDUTL], [CONNECTIONS], others].map(bundle));
  await Promise.all(['etcd-ts', 'etcdutl-ts'].map(bundleLauncher));
  writeFileSync(join(OUT, 'package.json'), '{ "type": "commonjs" }\n');
}

/** Programs that are joined together keep their common code in further files. */
async function bundle(input: string[]): Promise<void> {
  await build({
    input: input.map((path) => resolve(path)),
    platform: 'node',
    external: /^[^./]/,
    preserveEntrySignatures: false,
    optimization: { inlineConst: true },
    output: {
      dir: OUT,
      format: 'cjs',
      strict: true,
      comments: false,
      sourcemap: true,
      sourcemapExcludeSources: true,
    },
  });
}

/** Replaces the compiled launcher with one that imports nothing from `dist/src`, which is not shipped. */
async function bundleLauncher(command: string): Promise<void> {
  await build({
    input: `bin/${command}.ts`,
    platform: 'node',
    output: { file: `dist/bin/${command}.js`, format: 'esm', comments: false, sourcemap: true },
  });
}
