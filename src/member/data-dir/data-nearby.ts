/** Finds the data that a wrong `--data-dir` was probably meant to name. */
import { dirname, join } from 'node:path';
import { FileError, type FileSystem } from '../../base/ports/file-system.ts';

/** The names of etcd's own default and of packages. Any other sibling is probably another member. */
const USUAL_NAME = /^(?:default|etcd|.*\.etcd)$/;

/** The directories with a member's data one level above or below `dataDir`, or of etcd beside it. */
export function dataNearby(dataDir: string, files: FileSystem): string[] {
  const has = (path: string): boolean => unlessUnreadable(() => files.stat(path)) !== undefined;
  const children = (path: string, pattern = /^/): string[] =>
    (unlessUnreadable(() => files.list(path)) ?? [])
      .filter((name) => pattern.test(name))
      .map((name) => join(path, name));
  const parent = dirname(dataDir);
  const beside = children(parent, USUAL_NAME)
    .flatMap((path) => [path, ...children(path, USUAL_NAME)])
    .filter((path) => !has(join(path, 'member/kv')));
  return [...new Set([parent, ...children(dataDir), ...beside])].filter(
    (path) => path !== dataDir && has(join(path, 'member/snap')),
  );
}

function unlessUnreadable<T>(read: () => T): T | undefined {
  try {
    return read();
  } catch (error) {
    if (error instanceof FileError) return undefined;
    throw error;
  }
}
