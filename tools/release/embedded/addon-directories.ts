/** Where the executable tries to write its native addons. */
import { existsSync, readFileSync, statSync } from 'node:fs';
import { dirname, resolve } from 'node:path';

type Environment = Readonly<Record<string, string | undefined>>;

/**
 * Temporary directories, and then the data directory: on a read-only root, or where temporary
 * directories are mounted with noexec, it may be the only one that works. It is guessed, since an
 * addon can be needed before the configuration is parsed; a wrong guess costs one attempt.
 */
export function addonDirectories(args: readonly string[], environment: Environment): string[] {
  const dataDirectories = [
    flagValue(args, 'data-dir'),
    environment['ETCD_DATA_DIR'],
    configuredDataDirectory(flagValue(args, 'config-file') ?? environment['ETCD_CONFIG_FILE']),
    '.',
  ];
  const directories = [
    ...[environment['TMPDIR'], '/tmp', '/var/tmp', '/dev/shm'].filter(isSet),
    ...dataDirectories.filter(isSet).flatMap(nearestExisting),
  ];
  return [...new Set(directories)];
}

function isSet(path: string | undefined): path is string {
  return path !== undefined && path !== '';
}

function flagValue(args: readonly string[], flag: string): string | undefined {
  return new RegExp(`.*\0--?${flag}[=\0]([^\0]*)`, 's').exec(`\0${args.join('\0')}`)?.[1];
}

function configuredDataDirectory(file: string | undefined): string | undefined {
  try {
    // The server has read the file before, and a second read of a pipe would block.
    if (!isSet(file) || !statSync(file).isFile()) return undefined;
    return /^[^#\n]*\bdata-dir["']?\s*:\s*["']?([^"',#\r\n]*)/m
      .exec(readFileSync(file, 'utf8'))?.[1]
      ?.trim();
  } catch {
    return undefined;
  }
}

/** None if the working directory has been removed. */
function nearestExisting(path: string): string[] {
  try {
    let directory = resolve(path);
    while (!existsSync(directory)) directory = dirname(directory);
    return [directory];
  } catch {
    return [];
  }
}
