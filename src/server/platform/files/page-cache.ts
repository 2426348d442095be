/**
 * Resident reads: the main thread reads rows itself if they are in the page cache. By default it does
 * so only where such a read cannot start device I/O, for which it could wait (decision 0031).
 */
import { closeSync, constants, ftruncateSync, openSync, readSync } from 'node:fs';
import { release } from 'node:os';
import { messageOf } from '../../../base/error-text.ts';
import { addressOf, libcFunction, loadFailure } from '../libc.ts';
import { hasUnknownFilter, processFile } from '../process-facts.ts';

const PREADV2 = 'intptr_t preadv2(int, void *, int, int64_t, int)';
const RWF_NOWAIT = 8;
const O_TMPFILE = 0o20000000 | constants.O_DIRECTORY;

/** Returns how many bytes it has read, or -1. */
type NoWaitRead = (descriptor: number, target: Uint8Array, position: number) => number;

/** The value of `--resident-reads`. */
export type ResidentReadsMode = 'auto' | 'on' | 'off';

/** `reason` is for the log. */
export interface ResidentReads {
  readonly pageCache?: PageCache;
  readonly reason: string;
}

export interface Host {
  /** Such as `6.1.0-18-amd64`; undefined on other systems than Linux. */
  readonly linuxRelease: string | undefined;
  readonly hasUnknownFilter: boolean;
  /** Returns the reason if the function is missing. */
  readonly loadRead: () => NoWaitRead | string;
}

export class PageCache {
  /** While this holds, every read is a miss. */
  isPaused: () => boolean = () => false;
  readonly #read: NoWaitRead;

  constructor(read: NoWaitRead) {
    this.#read = read;
  }

  /** Fills `target`, or returns false. Without O_NOATIME, `descriptor` could wait for the journal. */
  read(descriptor: number, target: Uint8Array, position: number): boolean {
    return !this.isPaused() && this.#read(descriptor, target, position) === target.length;
  }
}

/** Decides for the file system of `directory`, which it may probe. Blocks, and never throws. */
export function chooseResidentReads(
  mode: ResidentReadsMode,
  directory: string,
  host: Host = thisHost(),
): ResidentReads {
  const { linuxRelease } = host;
  if (mode === 'off') return { reason: '--resident-reads is off' };
  if (linuxRelease === undefined) return { reason: 'resident reads need Linux' };
  if (mode === 'auto' && !forbidsReadAhead(linuxRelease))
    return { reason: `on Linux ${linuxRelease}, a resident read could wait for a hung disk` };
  if (host.hasUnknownFilter)
    return { reason: 'a system call filter is active, and ETCDTS_MINCORE_ALLOWED is not 1' };
  const read = host.loadRead();
  if (typeof read === 'string') return { reason: `failed to load preadv2 with Koffi: ${read}` };
  const pageCache = new PageCache(read);
  try {
    const { isSupported, startsReadAhead } = probe(pageCache, directory);
    if (!isSupported) return { reason: 'the file system does not support RWF_NOWAIT' };
    if (mode === 'on') return { pageCache, reason: '--resident-reads is on' };
    if (startsReadAhead) return { reason: 'RWF_NOWAIT starts read-ahead on this kernel' };
    return { pageCache, reason: 'RWF_NOWAIT starts no I/O on this kernel' };
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === 'EPERM')
      return { reason: `another user owns ${directory}` };
    return { reason: `failed to probe the file system: ${messageOf(error)}` };
  }
}

function thisHost(): Host {
  return {
    linuxRelease: process.platform === 'linux' ? release() : undefined,
    hasUnknownFilter: hasUnknownFilter(processFile('status')),
    loadRead,
  };
}

function loadRead(): NoWaitRead | string {
  const preadv2 = libcFunction(PREADV2);
  if (preadv2 === undefined) return loadFailure();
  const iovec = new BigUint64Array(2);
  return (descriptor, target, position) => {
    iovec[0] = addressOf(target);
    iovec[1] = BigInt(target.length);
    return preadv2(descriptor, iovec, 1, position, RWF_NOWAIT);
  };
}

/** From Linux 5.9 to 6.11, RWF_NOWAIT implies IOCB_NOIO. Distributions backport changes, hence the probe. */
function forbidsReadAhead(linuxRelease: string): boolean {
  const [major, minor = 0] = linuxRelease.split('.').map((part) => Number.parseInt(part, 10));
  return (major === 5 && minor >= 9) || (major === 6 && minor <= 11);
}

/** Reads a hole of an unnamed file. It is not cached, but read-ahead would fill it at once. */
function probe(
  pageCache: PageCache,
  directory: string,
): { isSupported: boolean; startsReadAhead: boolean } {
  const byte = new Uint8Array(1);
  // Only the owner may set O_NOATIME, and the row files have the owner of their directory.
  closeSync(openSync(directory, constants.O_RDONLY | constants.O_NOATIME));
  const descriptor = openSync(directory, O_TMPFILE | constants.O_RDWR, 0o600);
  try {
    ftruncateSync(descriptor, byte.length);
    pageCache.read(descriptor, byte, 0);
    const startsReadAhead = pageCache.read(descriptor, byte, 0);
    readSync(descriptor, byte, 0, byte.length, 0);
    return { isSupported: pageCache.read(descriptor, byte, 0), startsReadAhead };
  } finally {
    closeSync(descriptor);
  }
}
