/** The directories of a member's data, and the volumes that they are stored on. */
import { readFileSync, realpathSync } from 'node:fs';
import { basename, dirname, join, resolve } from 'node:path';
import type { Config } from '../../../member/config/config.ts';
import {
  probeDirectory,
  quarantine,
  rehearseQuarantine,
} from '../../../member/data-dir/quarantine.ts';
import { SEGMENT_BYTES, walExists } from '../../../wal/index.ts';
import { NodeFileSystem } from './node-file-system.ts';

/** Mount tables in fstab format. */
const TABLES = { mounted: '/proc/self/mounts', configured: '/etc/fstab' };

export class DataVolumes {
  readonly #files = new NodeFileSystem();
  readonly #directories: readonly string[];
  readonly #wal: string;
  readonly #tables: typeof TABLES;

  constructor({ dataDir, walDir }: Pick<Config, 'dataDir' | 'walDir'>, tables = TABLES) {
    const member = resolve(dataDir, 'member');
    this.#wal = walDir === '' ? `${member}/wal` : resolve(walDir);
    this.#directories = walDir === '' ? [member] : [this.#wal, member];
    this.#tables = tables;
  }

  /** The mount points that contain the data directories, except `/`. */
  get mountPoints(): readonly string[] {
    const paths = this.#paths.map(resolved);
    const points = new Set(readMountPoints(this.#tables.mounted));
    return [...points].filter((point) => paths.some((path) => isWithin(path, point)));
  }

  hasWal(): boolean {
    return walExists(this.#files, this.#wal);
  }

  /**
   * Those of `remembered` that are not mounted, and the entries of fstab that are not: an entry counts if it
   * is a prefix of a data path, as given or resolved, and that path is on no mount at or below it.
   */
  unmounted(remembered: readonly string[]): readonly string[] {
    const mounted = readMountPoints(this.#tables.mounted);
    if (mounted.length === 0) return [];
    const entries = readMountPoints(this.#tables.configured);
    const missing = this.#paths.flatMap((given) => {
      const path = resolved(given);
      const volumes = mounted.filter((point) => isWithin(path, point));
      // Only a prefix of the data's own path is resolved: any other entry may be a share that hangs.
      return entries.filter((entry) => {
        if (!isWithin(given, entry) && !isWithin(path, entry)) return false;
        const point = resolved(entry);
        return !mounted.includes(point) && !volumes.some((volume) => isWithin(volume, point));
      });
    });
    return [...remembered.filter((point) => !mounted.includes(point)), ...new Set(missing)];
  }

  rehearse(): void {
    if (this.hasWal()) rehearseQuarantine(this.#files, this.#directories);
    for (const directory of this.#directories)
      probeDirectory(this.#files, directory, SEGMENT_BYTES);
  }

  /** Moves the data directories aside and returns their new paths. Throws FileError. */
  quarantine(): string[] {
    return quarantine(this.#files, this.#directories);
  }

  /** `member/wal` may be a link to another volume. */
  get #paths(): string[] {
    return [...new Set([this.#wal, ...this.#directories])];
  }
}

/** Whether the last part of this absolute path leads to another volume or directory. */
export function isMountOrLink(path: string): boolean {
  const own = join(resolved(dirname(path)), basename(path));
  return resolved(path) !== own || readMountPoints(TABLES.mounted).includes(own);
}

/** Nothing is within `/`. */
function isWithin(path: string, directory: string): boolean {
  return `${path}/`.startsWith(`${directory}/`);
}

/** Returns an empty list if the table cannot be read. */
function readMountPoints(table: string): string[] {
  let text = '';
  try {
    text = readFileSync(table, 'utf8');
  } catch {
    return [];
  }
  return [...text.matchAll(/^[ \t]*[^#\s]\S*[ \t]+(\/\S*)/gm)].map(([, point = '']) =>
    resolve(
      point.replace(/\\([0-7]{3})/g, (_, code: string) => String.fromCharCode(parseInt(code, 8))),
    ),
  );
}

/** The real path of the part that exists, followed by the rest. */
function resolved(path: string): string {
  try {
    return realpathSync.native(path);
  } catch {
    return dirname(path) === path ? path : join(resolved(dirname(path)), basename(path));
  }
}
