/**
 * Bundles the server and etcdutl-ts as CommonJS, with one file for each thread that serves requests.
 * There all declarations are locals of one function, which V8 compiles as constants, whereas it
 * loads and checks the exports of an ES module at each use (`docs/decisions/0017-one-scope.md`).
 */
import { readdirSync, rmSync, writeFileSync } from 'node:fs';
import { isAbsolute, join, resolve } from 'node:path';
import { type BuildOptions, build } from 'rolldown';
import { AWS_SDK_PATHS, bundleAwsSdk } from './aws-sdk.ts';
import { LAZY_BUILT_INS } from './lazy-built-ins.ts';
import { bundleLibrary } from './library.ts';

/** One folder for all: a module finds the program of its thread beside itself. */
const OUT = 'dist/program';
const MAIN = 'bin/etcd-ts-main.mts';
const ETCDUTL = 'bin/etcdutl-ts-main.mts';
const CONNECTIONS = 'src/server/threads/connection-worker.ts';
/** V8 keeps a script's source, at two bytes for each character if even one is beyond Latin-1. */
const ASCII_ONLY = {
  compress: false,
  mangle: false,
  codegen: { removeWhitespace: false, asciiOnly: true },
};

export async function bundleProgram(): Promise<void> {
  rmSync(OUT, { recursive: true, force: true });
  await Promise.all(
    programBundles().map(({ output, ...options }) =>
      build({
        ...options,
        external: (id) => !id.startsWith('.') && !isAbsolute(id),
        output: {
          ...output,
          dir: OUT,
          paths: AWS_SDK_PATHS,
          sourcemap: true,
          sourcemapExcludeSources: true,
        },
      }),
    ),
  );
  await Promise.all([bundleLibrary(OUT), bundleAwsSdk(OUT)]);
  await Promise.all(['etcd-ts', 'etcdutl-ts'].map(bundleLauncher));
  for (const directory of [OUT, 'dist/bin'])
    writeFileSync(join(directory, 'package.json'), '{ "type": "commonjs" }\n');
}

/** The options of each bundle. Programs in one bundle keep their common code in further files. */
export function programBundles(): BuildOptions[] {
  const others = readdirSync('src', { recursive: true, encoding: 'utf8' })
    .map((path) => join('src', path))
    .filter((path) => path.endsWith('-worker.ts') && path !== CONNECTIONS);
  return [[MAIN], [ETCDUTL], [CONNECTIONS], others].map((input) => ({
    input: input.map((path) => resolve(path)),
    platform: 'node',
    preserveEntrySignatures: false,
    optimization: { inlineConst: true },
    plugins: [LAZY_BUILT_INS],
    // A module that is only re-exported by an index then goes to the chunk that uses it.
    treeshake: { moduleSideEffects: (id) => !/[\\/]src[\\/](pb|v2|bbolt)[\\/]/.test(id) },
    output: { format: 'cjs', strict: true, comments: false, minify: ASCII_ONLY },
  }));
}

/**
 * Replaces the compiled launcher with one that imports nothing from `dist/src`, which is not shipped.
 * It is CommonJS too, since Node's loader of ES modules takes 2 MiB.
 */
async function bundleLauncher(command: string): Promise<void> {
  await build({
    input: `bin/${command}.ts`,
    platform: 'node',
    output: {
      file: `dist/bin/${command}.js`,
      format: 'cjs',
      dynamicImportInCjs: false,
      comments: false,
      sourcemap: true,
    },
  });
}
