/** The directories of a member's data, and the volumes that they are stored on. */
import { readFileSync, readlinkSync } from 'node:fs';
import { join, parse, resolve, sep } from 'node:path';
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
/** The types of file system that depend on no server or daemon. An overlay's layers may. */
const LOCAL_TYPES = /^(ext[234]|xfs|btrfs|zfs|f2fs|bcachefs|erofs|squashfs|tmpfs)$/;

interface Mount {
  readonly point: string;
  readonly type: string;
}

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
    return this.#containingData(readMounts(this.#tables.mounted).map(({ point }) => point));
  }

  hasWal(): boolean {
    return walExists(this.#files, this.#wal);
  }

  unmounted(expected: readonly string[]): readonly string[] {
    const mounted = readMounts(this.#tables.mounted);
    if (mounted.length === 0) return [];
    const isMissing = (point: string): boolean => !mounted.some((one) => one.point === point);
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
   * The mount points in fstab. An access to a network share blocks while its server is away, so
   * links are read only on local volumes, and on those that the data's own paths cross.
   */
  #configured(mounted: readonly Mount[]): string[] {
    const crossed = new Set<string>();
    this.#realPaths((path) => {
      crossed.add(path);
      return linkTarget(path);
    });
    // The last mount at a point covers the earlier ones, such as its autofs trigger.
    const visible = new Map(mounted.map((mount) => [mount.point, mount]));
    const shares = [...visible.values()].filter(
      ({ point, type }) => !LOCAL_TYPES.test(type) && !crossed.has(point),
    );
    const readLink: ReadLink = (path) =>
      shares.some(({ point }) => isWithin(path, point)) ? undefined : linkTarget(path);
    return readMounts(this.#tables.configured).map(({ point }) => realPath(point, readLink));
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
function readMounts(table: string): Mount[] {
  let text = '';
  try {
    text = readFileSync(table, 'utf8');
  } catch {
    return [];
  }
  const rows = text.matchAll(/^[ \t]*[^#\s]\S*[ \t]+(\/\S*)[ \t]*(\S*)/gm);
  return [...rows].map(([, point = '', type = '']) => ({
    point: resolve(
      point.replace(/\\([0-7]{3})/g, (_, code: string) => String.fromCharCode(parseInt(code, 8))),
    ),
    type,
  }));
}

function linkTarget(path: string): string | undefined {
  try {
    return readlinkSync(path);
  } catch {
    return undefined;
  }
}

/**
 * Resolves the symbolic links in an absolute path, or returns it unchanged if they form a cycle.
 * Unlike `realpathSync`, it lets the caller choose what is accessed.
 */
function realPath(path: string, readLink: ReadLink): string {
  let real = '';
  const names: string[] = [];
  // A target is not normalized, which would apply `..` before the link in front of it.
  const follow = (target: string): void => {
    const { root } = parse(target);
    real = resolve(real, root);
    names.unshift(...target.slice(root.length).split(sep));
  };
  follow(path);
  let links = 0;
  for (let name = names.shift(); name !== undefined; name = names.shift()) {
    const next = join(real, name);
    const target = readLink(next);
    if (target === undefined) real = next;
    else if (++links > LINKS_MAX) return path;
    else follow(target);
  }
  return real;
}
