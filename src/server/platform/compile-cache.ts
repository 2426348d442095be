/**
 * Keeps V8's compiled code between starts. Node checks each entry against its source and the V8
 * version. Like `node-version.ts`, this file must parse on Node 12.
 */
import { existsSync, lstatSync, mkdirSync } from 'node:fs';
import nodeModule from 'node:module';
import { dirname } from 'node:path';

/**
 * Calls `load` with the cache in `directory`, or without it if that directory is unusable. The
 * cache holds executable code, so it belongs in the installation, not into Node's default under
 * `/tmp`, which another user could create first. `NODE_COMPILE_CACHE` and
 * `NODE_DISABLE_COMPILE_CACHE` take precedence.
 */
export function withCompileCache(directory: string, load: () => void): void {
  if (makePrivateDirectory(directory)) nodeModule.enableCompileCache(directory);
  load();
  // Node would write the cache at exit, but a server is usually terminated by a signal.
  nodeModule.flushCompileCache();
}

/** Returns whether the directory now exists, and only this user has access to it. */
function makePrivateDirectory(directory: string): boolean {
  try {
    const user = process.geteuid === undefined ? -1 : process.geteuid();
    // The owner of the installation could not remove a directory that root has left in it.
    if (lstatSync(dirname(directory)).uid !== user) return false;
    if (!existsSync(directory)) mkdirSync(directory, 0o700);
    const found = lstatSync(directory);
    return found.isDirectory() && found.uid === user && (found.mode & 0o077) === 0;
  } catch {
    return false;
  }
}
