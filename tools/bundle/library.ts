/** Bundles the package's entry point, and writes its type declarations. */
import { readFileSync, writeFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { build } from 'rolldown';
import { isolatedDeclarationSync } from 'rolldown/experimental';
import { AWS_SDK_PATHS } from './aws-sdk.ts';
import { REAL_TIMERS } from './real-timers.ts';

/** The modules whose types are public, and their names in the package. */
const DECLARED = { index: 'library', api: 'library-api', 'flag-options': 'library-options' };

/**
 * CommonJS, which both `import` and `require` load, so that a process has one instance. It goes
 * beside the programs, because it starts the same worker scripts.
 */
export async function bundleLibrary(dir: string): Promise<void> {
  await build({
    input: { 'library-main': resolve('src/library/index.ts') },
    platform: 'node',
    ...REAL_TIMERS,
    optimization: { inlineConst: true },
    output: {
      dir,
      paths: AWS_SDK_PATHS,
      format: 'cjs',
      strict: true,
      comments: false,
      sourcemap: true,
      sourcemapExcludeSources: true,
    },
  });
  await build({
    input: { library: resolve('src/library/entry.ts') },
    platform: 'node',
    external: './library-main.js',
    output: { dir, format: 'cjs', strict: true },
  });
  for (const [source, name] of Object.entries(DECLARED))
    writeFileSync(join(dir, `${name}.d.ts`), declarationsOf(`src/library/${source}.ts`));
}

function declarationsOf(path: string): string {
  const { code, errors } = isolatedDeclarationSync(path, readFileSync(path, 'utf8'));
  if (errors.length > 0) throw new AggregateError(errors, `failed to declare the types of ${path}`);
  const linked = Object.entries(DECLARED).reduce(
    (text, [source, name]) => text.replaceAll(`./${source}.ts`, `./${name}.js`),
    code,
  );
  // For `Symbol.asyncDispose`, whichever libraries the user's project names.
  return `/// <reference lib="esnext.disposable" />\n${linked}`;
}
