/**
 * Keeps a command from changing the data directory that it reads, even if it runs the code of a
 * start, which repairs the WAL and removes leftovers.
 */
import { join, normalize } from 'node:path';
import { assert } from '../../base/assert.ts';
import type { FileHandle, FileSystem } from '../../base/ports/file-system.ts';
import type { StoppedPorts } from './ports.ts';

const skip = (): void => undefined;
const skipAsync = (): Promise<void> => Promise.resolve();

/** Returns `ports` with files that drop all writes, and with backends that run on a shadow. */
export function readOnlyPorts<Ports extends StoppedPorts>(
  ports: Ports,
  outputDirectory?: string,
): Ports {
  const files = dropWrites(ports.files);
  const openBackend: StoppedPorts['openBackend'] = (directory, mode) =>
    ports.openBackend(directory, mode, { files, outputDirectory });
  return { ...ports, files, openBackend };
}

/**
 * A start relies on two effects of its writes, which `list` therefore imitates: a file that it has
 * moved aside is gone, and a directory that it has made exists.
 */
function dropWrites(files: FileSystem): FileSystem {
  const [moved, made] = [new Set<string>(), new Set<string>()];
  const list = (path: string): string[] =>
    made.has(path) ? [] : files.list(path).filter((name) => !moved.has(join(path, name)));
  return {
    open: (path, mode) =>
      dropFileWrites(path, mode === 'create' ? undefined : files.open(path, 'read')),
    readFile: (path) => files.readFile(path),
    stat: (path) => files.stat(path),
    list,
    makeDirectory: (path) => {
      if (files.stat(path) === undefined) made.add(path);
    },
    rename: (from) => void moved.add(normalize(from)),
    remove: skip,
    removeTree: skip,
    syncDirectory: skip,
    background: {
      open: (path, mode) => {
        assert(mode === 'read', 'a background file must be opened read-only');
        return files.background.open(path, mode);
      },
      stat: (path) => files.background.stat(path),
      list: async (path) => list(path),
      removeFile: skipAsync,
      createFile: skipAsync,
      createDirectory: skipAsync,
      rename: skipAsync,
      remove: skipAsync,
      syncDirectory: skipAsync,
    },
  };
}

function dropFileWrites(path: string, file: FileHandle | undefined): FileHandle {
  return {
    path,
    sizeBytes: () => file?.sizeBytes() ?? 0,
    read: (target, position) => file?.read(target, position) ?? 0,
    close: () => file?.close(),
    write: skip,
    truncate: skip,
    preallocate: skip,
    tryAllocate: () => true,
    writeZeros: skip,
    dataSync: skip,
    dataSyncAsync: skipAsync,
  };
}
