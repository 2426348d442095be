/** Checks that a new, empty cluster would not hide the data that the operator means (FIRST-I3). */
import { basename, dirname, join } from 'node:path';
import { FileError, type FileSystem } from '../../base/ports/file-system.ts';
import { shellQuote } from '../../base/shell-quote.ts';
import { type ServerError, startRefused } from '../cluster/server-error.ts';
import type { Config } from '../config/config.ts';

/** The names of etcd's own default and of packages. Any other sibling is probably another member. */
const USUAL_NAME = /^(?:default|etcd|.*\.etcd)$/;

/** All paths are absolute. */
export interface Location extends Pick<Config, 'name' | 'initialCluster' | 'dataDir'> {
  /** Where the ignored settings point. */
  readonly ignored: Config['ignored']['dataDirs'];
  /** The volumes that fstab lists for the data, and that are not mounted. */
  readonly unmounted: readonly string[];
}

/**
 * An error if there is data where an ignored setting points, or one level above or below the data
 * directory, or if its volume is not mounted. A `member` directory shows that the location is intended.
 */
export function findMisplaced(location: Location, files: FileSystem): ServerError | undefined {
  const { dataDir, ignored, unmounted } = location;
  if (files.stat(join(dataDir, 'member')) !== undefined) return undefined;
  const reject = (cause: string, remedy: string): ServerError =>
    startRefused(
      `failed to create a new cluster in ${dataDir}: ${cause}`,
      `${remedy}. To create an empty cluster here anyway, run mkdir -p ${shellQuote(`${dataDir}/member`)} as this member's user`,
    );
  for (const { path, problem, remedy } of ignored)
    if (hasData(path, files))
      return reject(
        `${path} has a member's data, but the setting that leads there is ignored: ${problem}`,
        `to serve that data, ${remedy}`,
      );
  if (unmounted.length > 0)
    return reject(`/etc/fstab lists ${unmounted[0]}, but no volume is mounted there`, 'mount it');
  const found = dataAboveOrBelow(dataDir, files).find((path) => mayBeOwn(path, location));
  if (found === undefined) return undefined;
  return reject(`${found} has a member's data`, `to serve that data, set --data-dir=${found}`);
}

/** The directories with a member's data one level above or below `dataDir`. */
export function dataAboveOrBelow(dataDir: string, files: FileSystem): string[] {
  return [dirname(dataDir), ...children(dataDir, files)].filter(
    (path) => path !== dataDir && hasData(path, files),
  );
}

/** The same beside `dataDir`, under a usual name. Separate clusters often have those, so they stop no start. */
export function dataBeside(dataDir: string, files: FileSystem): string[] {
  return children(dirname(dataDir), files, USUAL_NAME)
    .filter((path) => path !== dataDir)
    .flatMap((path) => [path, ...children(path, files, USUAL_NAME)])
    .filter((path) => hasData(path, files));
}

/** Members on one machine often keep `NAME.etcd` side by side, and must not be sent to each other's data. */
export function mayBeOwn(
  directory: string,
  { name, initialCluster }: Pick<Config, 'name' | 'initialCluster'>,
): boolean {
  const names = initialCluster.split(',').map((pair) => pair.split('=')[0]);
  return names.every((other) => other === name || basename(directory) !== `${other}.etcd`);
}

function hasData(dataDir: string, files: FileSystem): boolean {
  return ['member/snap/db', 'member/kv'].some((path) => exists(join(dataDir, path), files));
}

function exists(path: string, files: FileSystem): boolean {
  return unlessUnreadable(() => files.stat(path)) !== undefined;
}

function children(path: string, files: FileSystem, pattern = /^/): string[] {
  return (unlessUnreadable(() => files.list(path)) ?? [])
    .filter((name) => pattern.test(name))
    .map((name) => join(path, name));
}

function unlessUnreadable<T>(read: () => T): T | undefined {
  try {
    return read();
  } catch (error) {
    if (error instanceof FileError) return undefined;
    throw error;
  }
}
