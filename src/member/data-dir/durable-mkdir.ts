import { dirname } from 'node:path';
import type { FileSystem } from '../../base/ports/file-system.ts';

/**
 * Like `mkdir -p`, but fsyncs the parent of each new directory, so that it survives a power loss.
 */
export function mkdirDurable(files: FileSystem, directory: string): void {
  const parent = dirname(directory);
  if (files.stat(parent) === undefined) mkdirDurable(files, parent);
  files.makeDirectory(directory);
  files.syncDirectory(parent);
}
