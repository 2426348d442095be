/** A private temporary directory for a command, which may be run because a disk is full. */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { resolve } from 'node:path';
import { CodedError } from '../../../base/coded-error.ts';
import { messageOf } from '../../../base/error-text.ts';
import { freeBytes } from './disk-space.ts';

/** Among the directories with this much free space, the first is used. */
const AMPLE_BYTES = 256 * 1024 * 1024;
const STOP_SIGNALS = ['SIGINT', 'SIGTERM'] as const;

/** Temporary files cannot be written. That says nothing about the command's input. */
export class ScratchError extends CodedError<'SCRATCH_UNAVAILABLE'> {
  override readonly name = 'ScratchError';
  readonly hint = 'set TMPDIR to a writable directory with free space';

  constructor(cause: string) {
    super('SCRATCH_UNAVAILABLE', `failed to write temporary files: ${cause}`);
  }
}

export function temporaryDirectories(): string[] {
  return [tmpdir(), '/tmp', '/var/tmp', '/dev/shm'];
}

export class ScratchDirectory {
  readonly path: string;

  /**
   * Creates a directory in one of `parents`, and calls `fill` with its path. If either fails, the
   * next parent is tried, and finally `lastResort`. Throws ScratchError if none is left.
   */
  static create(
    parents: readonly string[],
    fill: (path: string) => void,
    lastResort?: string,
  ): ScratchDirectory {
    const failures: string[] = [];
    for (const parent of sortByFreeSpace(parents).concat(lastResort ?? [])) {
      let scratch: ScratchDirectory | undefined;
      try {
        scratch = new ScratchDirectory(parent);
        fill(scratch.path);
        return scratch;
      } catch (error) {
        scratch?.remove();
        failures.push(`${parent}: ${(error as NodeJS.ErrnoException).code ?? messageOf(error)}`);
      }
    }
    throw new ScratchError(failures.join(', '));
  }

  private constructor(parent: string) {
    this.path = mkdtempSync(resolve(parent, 'etcdutl-ts-'));
    process.on('exit', this.remove);
    for (const signal of STOP_SIGNALS) process.on(signal, this.#removeAndRaise);
  }

  /** Also runs if the process exits or is interrupted. Follows no symbolic link, and never throws. */
  readonly remove = (): void => {
    process.off('exit', this.remove);
    for (const signal of STOP_SIGNALS) process.off(signal, this.#removeAndRaise);
    try {
      rmSync(this.path, { recursive: true, force: true });
    } catch {
      // A leftover directory does not change the command's result.
    }
  };

  readonly #removeAndRaise = (signal: NodeJS.Signals): void => {
    this.remove();
    if (process.listenerCount(signal) === 0) process.kill(process.pid, signal);
  };
}

function sortByFreeSpace(paths: readonly string[]): string[] {
  const free = new Map<string, number>();
  for (const path of paths) free.set(path, Math.min(AMPLE_BYTES, freeBytes(path)));
  return [...free].sort(([, a], [, b]) => b - a).map(([path]) => path);
}
