/** The directories of a member's data, and the volumes that they are stored on. */
import { readFileSync, readlinkSync } from 'node:fs';
import { basename, dirname, isAbsolute, join, resolve } from 'node:path';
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
/** Linux's limit on the symbolic links in one path. It ends a cycle. */
const LINKS_MAX = 40;

/** Returns a symbolic link's target, or `undefined` to take the path as it is. */
type ReadLink = (path: string) => string | undefined;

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
    return this.#containingData(readMountPoints(this.#tables.mounted));
  }

  hasWal(): boolean {
    return walExists(this.#files, this.#wal);
  }

  unmounted(expected: readonly string[]): readonly string[] {
    const mounted = readMountPoints(this.#tables.mounted);
    if (mounted.length === 0) return [];
    const isMissing = (point: string): boolean => !mounted.includes(point);
    const configured = this.#configured(mounted);
    const missing = configured.filter(isMissing);
    // Other mounts need not be volumes: systemd binds a service's writable directories onto themselves.
    const present = configured.filter((point) => !isMissing(point));
    return [...expected, ...this.#containingData(missing, present)].filter(isMissing);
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

  /**
   * The mount points in fstab. Links are read only on the volumes that the data's own paths cross.
   * Any other may be a network share, whose access blocks while its server is away.
   */
  #configured(mounted: readonly string[]): string[] {
    const crossed = new Set<string>();
    this.#realPaths((path) => {
      crossed.add(path);
      return linkTarget(path);
    });
    const others = mounted.filter((point) => !crossed.has(point));
    const readLink: ReadLink = (path) =>
      others.some((point) => isWithin(path, point)) ? undefined : linkTarget(path);
    return readMountPoints(this.#tables.configured).map((point) => realPath(point, readLink));
  }

  #realPaths(readLink: ReadLink): string[] {
    return [this.#wal, ...this.#directories].map((path) => realPath(path, readLink));
  }

  /** A point does not contain a directory that is on one of the `mounted` volumes below it. */
  #containingData(points: readonly string[], mounted: readonly string[] = []): string[] {
    const paths = this.#realPaths(linkTarget);
    const contains = (point: string, path: string): boolean =>
      isWithin(path, point) &&
      !mounted.some((volume) => isWithin(volume, point) && isWithin(path, volume));
    return [...new Set(points)].filter((point) => paths.some((path) => contains(point, path)));
  }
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

function linkTarget(path: string): string | undefined {
  try {
    return readlinkSync(path);
  } catch {
    return undefined;
  }
}

/** Resolves symbolic links. Unlike `realpathSync`, it lets the caller choose what is accessed. */
function realPath(path: string, readLink: ReadLink, links = { left: LINKS_MAX }): string {
  if (path === dirname(path)) return path;
  const parent = realPath(dirname(path), readLink, links);
  const found = join(parent, basename(path));
  const target = links.left === 0 ? undefined : readLink(found);
  if (target === undefined) return found;
  links.left--;
  // Not `resolve`, which would apply `..` before the link in front of it.
  return realPath(isAbsolute(target) ? target : `${parent}/${target}`, readLink, links);
}
