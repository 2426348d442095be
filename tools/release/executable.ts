/** Makes a single-executable application from the target's Node.js. */
import { execFileSync } from 'node:child_process';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { Assets } from './assets.ts';
import { BUNDLE_PARAMETERS, CODE_CACHES } from './embedded/code-cache.ts';
import { commandLine, evaluate, type Target } from './target.ts';

/** Throws unless this Node can become an executable that needs only the system's libraries. */
export function checkNode(): void {
  if (process.platform !== 'linux') throw new Error('releases are made on Linux');
  if (Reflect.get(process.config.variables, 'node_shared') !== true) return;
  throw new Error(
    `${process.execPath} loads Node.js from a shared library, as conda-forge's and Debian's ` +
      'builds do; use a build from nodejs.org',
  );
}

/** Writes the executable to `path`, and its inputs into the directory `scratch`. */
export async function writeExecutable(
  path: string,
  files: Assets['files'],
  scratch: string,
  target: Target,
): Promise<void> {
  const assets: Record<string, string> = {};
  for (const [index, [key, content]] of [...files].entries()) {
    assets[key] = `asset-${index}`;
    writeFileSync(join(scratch, assets[key]), content);
  }
  for (const [bundle, key] of CODE_CACHES) {
    const source = join(scratch, assets[bundle] ?? '');
    assets[key] = `${assets[bundle]}.code`;
    writeCompiledCode(source, join(scratch, assets[key]), target);
  }
  // Paths are relative, since that of the main script is stored in the executable.
  const config = { main: assets['loader'], assets, disableExperimentalSEAWarning: true };
  writeFileSync(join(scratch, 'sea.json'), JSON.stringify({ ...config, output: path }));
  execFileSync(...commandLine(target, target.node, '--build-sea', 'sea.json'), {
    cwd: scratch,
    stdio: 'pipe',
  });
}

/** Compiled code is valid only for the V8 that has made it, so the target's Node.js does that. */
function writeCompiledCode(source: string, path: string, target: Target): void {
  const [from, to, parameters] = [source, path, BUNDLE_PARAMETERS].map((one) =>
    JSON.stringify(one),
  );
  const compiled = `vm.compileFunction(fs.readFileSync(${from}, 'utf8'), ${parameters}, { produceCachedData: true })`;
  evaluate(target, `fs.writeFileSync(${to}, ${compiled}.cachedData)`);
}
