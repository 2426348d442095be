/**
 * Writes src/pb/generated from proto/, and docs/flags.md and the library's options from the flag
 * table. With `--check` it writes nothing, and fails when what is there is not what it would write.
 */
import { mkdirSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { emitDescriptors } from './emit-descriptors.ts';
import { emitIndex, emitModule, moduleName } from './emit-module.ts';
import { FLAG_OPTIONS, flagOptions } from './flag-options.ts';
import { FLAGS_PAGE, flagsPage } from './flags-page.ts';
import { readSchemas } from './schema.ts';

const PROTO_FOLDER = 'proto';
const OUTPUT_FOLDER = join('src', 'pb', 'generated');
/** Not in the index: client ports know nothing of it, and only a console loads it. */
const APART = 'console.proto';

function generate(): Map<string, string> {
  const files = readdirSync(PROTO_FOLDER).filter((name) => name.endsWith('.proto'));
  files.sort();
  const schemas = readSchemas(PROTO_FOLDER, files);
  const modules = new Map<string, string>();
  for (const schema of schemas) modules.set(moduleName(schema.file), emitModule(schema));
  modules.set(
    'proto-files.ts',
    emitDescriptors(
      PROTO_FOLDER,
      files.filter((file) => file !== APART),
    ),
  );
  modules.set('index.ts', emitIndex(schemas.filter(({ file }) => file !== APART)));
  return modules;
}

function write(modules: ReadonlyMap<string, string>): void {
  mkdirSync(OUTPUT_FOLDER, { recursive: true });
  for (const name of readdirSync(OUTPUT_FOLDER)) {
    if (!modules.has(name)) rmSync(join(OUTPUT_FOLDER, name));
  }
  for (const [name, text] of modules) writeFileSync(join(OUTPUT_FOLDER, name), text);
}

/** Names of the files that differ from what would be written. */
function differences(modules: ReadonlyMap<string, string>): string[] {
  const present = new Set(readdirSync(OUTPUT_FOLDER));
  const stale = [...present].filter((name) => !modules.has(name));
  const changed = [...modules.keys()].filter(
    (name) =>
      !present.has(name) || readFileSync(join(OUTPUT_FOLDER, name), 'utf8') !== modules.get(name),
  );
  return [...stale, ...changed];
}

const modules = generate();
const fromFlags = Object.entries({ [FLAGS_PAGE]: flagsPage(), [FLAG_OPTIONS]: flagOptions() });
if (process.argv.includes('--check')) {
  const different = differences(modules);
  if (different.length > 0) {
    console.error(`not as proto/ says: ${different.join(', ')}; run npm run generate`);
    process.exitCode = 1;
  }
  for (const [path, text] of fromFlags) {
    if (readFileSync(path, 'utf8') === text) continue;
    console.error(`${path} does not match the flag table; run npm run generate`);
    process.exitCode = 1;
  }
} else {
  write(modules);
  for (const [path, text] of fromFlags) writeFileSync(path, text);
}
