/** Everything that the executable contains: the program with its packages, addons and console. */
import assert from 'node:assert/strict';
import { readdirSync, readFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { basename, dirname, join, resolve } from 'node:path';
import { build, type OutputChunk, type Plugin } from 'rolldown';
import { packageNotice, packageNotices } from '../bundle/notices.ts';
import { programBundles } from '../bundle/program.ts';
import { ADDONS, KOFFI } from './embedded/addons.ts';
import { evaluate, type Target } from './target.ts';

const EMBEDDED = resolve('tools/release/embedded');
const CONSOLE = 'dist/console';
const require = createRequire(import.meta.url);

/** Libraries that are compiled into the LevelDB addon, and their licences within its package. */
const LEVEL_LIBRARIES = {
  LevelDB: 'deps/leveldb/leveldb-1.20/LICENSE',
  Snappy: 'deps/snappy/snappy/COPYING',
};

/** Replaces the modules that look for files of an installation. */
const EMBED: Plugin = {
  name: 'embed',
  resolveId: {
    filter: { id: /\/(installed-files|worker-script)\.ts$/ },
    handler: (source) => join(EMBEDDED, basename(source)),
  },
  load: {
    filter: { id: /\/node_modules\/(classic-level|fs-native-extensions)\/binding\.js$/ },
    handler(id) {
      const addon = basename(dirname(id));
      // The package of an optional addon is loaded on demand, and its user expects a failure then.
      const load = addon === 'classic-level' ? 'lazyAddon' : 'loadAddon';
      const addons = JSON.stringify(join(EMBEDDED, 'addons.ts'));
      return `module.exports = require(${addons}).${load}('${addon}');`;
    },
  },
};

export interface Assets {
  /** By the keys that `embedded/` asks for. The one named `loader` is also the main script. */
  readonly files: ReadonlyMap<string, string | Uint8Array>;
  /** The licences of what is in the files. */
  readonly notices: readonly string[];
}

export async function collectAssets(target: Target): Promise<Assets> {
  const chunks = await bundleWithPackages();
  const { output } = await build({
    input: join(EMBEDDED, 'loader.ts'),
    platform: 'node',
    output: { format: 'cjs', strict: true, comments: false },
    write: false,
  });
  const arch = evaluate(target, 'process.arch');
  const pageFiles = readdirSync(CONSOLE);
  const level = dirname(require.resolve('classic-level'));
  return {
    files: new Map<string, string | Uint8Array>([
      ['loader', output[0].code],
      ...chunks.map(({ fileName, code }) => [`./${fileName}`, code] as const),
      ...ADDONS.map((addon) => addon.replace(process.arch, arch)).map(
        (addon) => [`addon/${addon}`, readFileSync(findAddon(addon, target))] as const,
      ),
      ['console', JSON.stringify(pageFiles)],
      ...pageFiles.map((name) => [`console/${name}`, readFileSync(join(CONSOLE, name))] as const),
    ]),
    notices: [
      ...packageNotices(chunks),
      ...['@node-rs/crc32', KOFFI].map((name) => packageNotice(dirname(require.resolve(name)))),
      ...Object.entries(LEVEL_LIBRARIES).map(
        ([name, path]) => `${name}\n\n${readFileSync(join(level, path), 'utf8')}`,
      ),
      readFileSync(join(CONSOLE, 'NOTICES.txt'), 'utf8'),
    ],
  };
}

async function bundleWithPackages(): Promise<OutputChunk[]> {
  const results = await Promise.all(
    programBundles().map(({ output, ...options }) =>
      build({
        ...options,
        plugins: [EMBED, options.plugins],
        // Optional accelerators of `ws`, which works without them.
        external: ['bufferutil', 'utf-8-validate'],
        // yargs uses `import.meta.resolve` for configuration files, which are not read by it here.
        checks: { emptyImportMeta: false },
        // The loader has no `import()`.
        output: { ...output, dynamicImportInCjs: false },
        write: false,
      }),
    ),
  );
  return results.flatMap(({ output }) => output.filter((file) => file.type === 'chunk'));
}

/** The binary that the addon's package loads on the target. */
function findAddon(addon: string, target: Target): string {
  const loaded = evaluate(target, `require('${addon}'), Object.keys(require.cache).join('\\n')`);
  const path = loaded
    .split('\n')
    .find((file) => file.endsWith('.node') && file.includes(`/node_modules/${addon}`));
  return path ?? assert.fail(`${addon} has no binary for this platform`);
}
