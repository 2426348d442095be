/**
 * The first script of the executable, and of each of its threads. Node's `require` finds no files
 * in an executable, so this is a CommonJS loader for the bundles among its assets.
 */
import { isBuiltin } from 'node:module';
import { basename } from 'node:path';
import { getAsset, getRawAsset } from 'node:sea';
import { compileFunction } from 'node:vm';
import { isMainThread } from 'node:worker_threads';
import { installSignalHandlers } from '../../../src/server/platform/signals.ts';
import { BUNDLE_PARAMETERS, CODE_CACHES } from './code-cache.ts';

/** Where stack traces say that the bundles are. */
const DIRECTORY = '/etcd-ts';

const modules = new Map<string, { exports: unknown }>();

/** Never reads the disk: the optional dependencies of a package must not come from there. */
function load(id: string): unknown {
  if (isBuiltin(id)) return process.getBuiltinModule(id);
  const loaded = modules.get(id);
  if (loaded !== undefined) return loaded.exports;
  const filename = `${DIRECTORY}/${basename(id)}`;
  const run = compileFunction(getAsset(id, 'utf8'), BUNDLE_PARAMETERS, { filename, ...codeOf(id) });
  const module = { exports: {} };
  // Registered before it runs, since a chunk and the bundle that loads it require each other.
  modules.set(id, module);
  try {
    run.call(module.exports, module.exports, load, module, filename, DIRECTORY);
  } catch (error) {
    modules.delete(id);
    throw error;
  }
  return module.exports;
}

/** V8 compiles the source instead if it rejects the code, as with other flags in `NODE_OPTIONS`. */
function codeOf(id: string): { cachedData?: Uint8Array } {
  const key = CODE_CACHES.get(id);
  return key === undefined ? {} : { cachedData: new Uint8Array(getRawAsset(key) as ArrayBuffer) };
}

if (isMainThread) {
  installSignalHandlers();
  // As when Node runs a script, this is the name by which the program was called.
  process.argv[1] = process.argv0;
  const isEtcdutl = basename(process.argv0).startsWith('etcdutl');
  load(isEtcdutl ? './etcdutl-ts-main.js' : './etcd-ts-main.js');
} else {
  load(process.argv.at(-1) ?? '');
}
