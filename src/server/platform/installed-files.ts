/**
 * What the program loads from its installation at run time, apart from the scripts of threads. The
 * single executable has its own version of this module and of `worker-script.ts`, in
 * `tools/release/embedded`, so no other module may look for such files.
 */
import { existsSync, readdirSync, readFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { dirname, join } from 'node:path';

export type OnDemandPackage = '@node-rs/crc32' | 'fs-native-extensions' | 'koffi' | 'ws';

/** Only Koffi's binary is installed: its main package has a script that may compile it. */
const KOFFI_BINARY = `@koromix/koffi-${process.platform}-${process.arch}`;

/** Unlike `import()`, this does not start the ES module loader, which costs an idle member 6 MB. */
export function requirePackage(name: OnDemandPackage): unknown {
  return createRequire(import.meta.url)(name === 'koffi' ? KOFFI_BINARY : name);
}

/** The files that change when an upgrade replaces the LevelDB addon. */
export function levelAddonFiles(): string[] {
  const level = createRequire(import.meta.url).resolve('level');
  return [join(dirname(createRequire(level).resolve('classic-level')), 'package.json')];
}

/** The web console's static files by name. Empty if the console was not built. */
export function readConsoleFiles(): Map<string, Uint8Array> {
  // Relative to `dist/program`, where this module runs.
  const directory = new URL('../console/', import.meta.url);
  return new Map(
    (existsSync(directory) ? readdirSync(directory, { withFileTypes: true }) : [])
      .filter((entry) => !entry.isDirectory())
      .map(({ name }) => [name, readFileSync(new URL(name, directory))]),
  );
}
