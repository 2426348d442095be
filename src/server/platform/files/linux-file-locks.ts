/**
 * Finds files that other processes have locked by reading Linux's `/proc/locks`, since Node has no
 * file lock API. Other systems lack this list, and a container sees only part of it.
 */
import { readFileSync, statSync } from 'node:fs';
import { pid } from 'node:process';
import type { FileLocks } from '../../../member/data-dir/file-locks.ts';

const PROC_LOCKS = '/proc/locks';
/**
 * A line of the list, `3: FLOCK  ADVISORY  WRITE 17729 fe:00:10191467 0 EOF`: process, then file.
 * Lines of processes that wait for a lock have `->` in front and do not match.
 */
const LINE = /^\d+: \w+ +\w+ +\w+ (?<pid>-?\d+) (?<file>[0-9a-f]+:[0-9a-f]+:\d+) /;

export const linuxFileLocks: FileLocks = {
  lockedByOthers: (paths) => {
    const locked = lockedFiles();
    return locked.size === 0 ? [] : paths.filter((path) => locked.has(fileId(path)));
  },
};

/** The files that other processes have locked, as `major:minor:inode`. */
function lockedFiles(): Set<string> {
  const found = new Set<string>();
  for (const line of readProcLocks().split('\n')) {
    const parts = LINE.exec(line)?.groups;
    // Open file description (OFD) locks have pid -1, and are treated as another process's.
    if (parts === undefined || parts['pid'] === String(pid)) continue;
    found.add(parts['file'] ?? '');
  }
  return found;
}

function readProcLocks(): string {
  try {
    return readFileSync(PROC_LOCKS, 'latin1');
  } catch {
    // Not Linux, or `/proc/locks` is hidden.
    return '';
  }
}

/** Identifies a file as `/proc/locks` does: device major and minor in hex, then the inode. */
function fileId(path: string): string {
  const { dev, ino } = statSync(path, { bigint: true });
  const major = ((dev >> 8n) & 0xfffn) | ((dev >> 32n) & ~0xfffn);
  const minor = (dev & 0xffn) | ((dev >> 12n) & ~0xffn);
  const hex = (number: bigint): string => number.toString(16).padStart(2, '0');
  return `${hex(major)}:${hex(minor)}:${ino}`;
}
