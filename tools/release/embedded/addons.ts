/**
 * Loads the native addons among the executable's assets. `dlopen` needs a file, so each is written
 * to one that is unlinked at once, and loaded from `/proc/self/fd`. The main thread writes them for
 * all threads: a second copy of LevelDB would not know which stores this process has open.
 */
import { randomUUID } from 'node:crypto';
import { accessSync, closeSync, constants, openSync, unlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { getAsset } from 'node:sea';
import { getEnvironmentData, isMainThread, setEnvironmentData } from 'node:worker_threads';
import { addonDirectories } from './addon-directories.ts';

export const KOFFI: `@koromix/${string}` = `@koromix/koffi-linux-${process.arch}`;
export type Addon = 'classic-level' | 'fs-native-extensions' | '@node-rs/crc32' | typeof KOFFI;
export const ADDONS: readonly Addon[] = [
  'classic-level',
  'fs-native-extensions',
  '@node-rs/crc32',
  KOFFI,
];

/** The path of each addon, in the order of `ADDONS`, or why they could not be written. */
type Extraction = { readonly paths: readonly string[] } | { readonly failure: string };

const EXTRACTION = 'etcd-ts addons';
const loaded = new Map<Addon, object>();

export function loadAddon(addon: Addon): object {
  const known = loaded.get(addon);
  if (known !== undefined) return known;
  const extraction = extractAddons();
  if ('failure' in extraction) throw new Error(extraction.failure);
  const module = { exports: {} };
  process.dlopen(module, extraction.paths[ADDONS.indexOf(addon)] ?? '');
  loaded.set(addon, module.exports);
  return module.exports;
}

/** Loads the addon at its first use, so that `--version` and `--help` need no writable directory. */
export function lazyAddon(addon: Addon): object {
  return new Proxy({}, { get: (_target, name): unknown => Reflect.get(loadAddon(addon), name) });
}

/** To be called before a thread starts, which inherits the result. Does not throw. */
export function extractAddons(): Extraction {
  const known = getEnvironmentData(EXTRACTION) as Extraction | undefined;
  if (known !== undefined) return known;
  if (!isMainThread) return { failure: 'this thread was started without the native addons' };
  const extraction = extract();
  setEnvironmentData(EXTRACTION, extraction);
  return extraction;
}

function extract(): Extraction {
  const failures: string[] = [];
  for (const directory of addonDirectories(process.argv.slice(2), process.env)) {
    const descriptors: number[] = [];
    try {
      const paths = ADDONS.map((addon) => {
        const name = join(directory, `.etcd-ts-${randomUUID()}`);
        const descriptor = openSync(name, 'wx', 0o500);
        descriptors.push(descriptor);
        unlinkSync(name);
        writeFileSync(descriptor, new Uint8Array(getAsset(`addon/${addon}`)));
        const path = `/proc/self/fd/${descriptor}`;
        // Fails on a file system that is mounted with noexec, as dlopen would.
        accessSync(path, constants.X_OK);
        return path;
      });
      return { paths };
    } catch (error) {
      for (const descriptor of descriptors) closeSync(descriptor);
      const { code, syscall } = error as NodeJS.ErrnoException;
      const isNoexec = syscall === 'access' && code === 'EACCES';
      failures.push(`${directory} (${isNoexec ? 'noexec' : code})`);
    }
  }
  return {
    failure:
      `failed to unpack the native addons into ${failures.join(', ')}; mount /proc, and set TMPDIR ` +
      'to a directory with 4 MiB of space that is writable and not mounted with noexec',
  };
}
