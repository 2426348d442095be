/**
 * Writes the log to stderr, stdout and files. Writes are synchronous, so that a crash loses no
 * lines. Only if a pipe is full are lines queued, so that the member does not block. Writes never
 * throw: a full disk or a closed pipe must not stop the member.
 */

import { fstatSync, writeSync } from 'node:fs';
import { isMainThread } from 'node:worker_threads';
import { CodedError } from '../../../base/coded-error.ts';
import { messageOf } from '../../../base/error-text.ts';
import type { LogRotation } from '../../../member/config/log-rotation.ts';
import { logTimers } from './last-lines.ts';
import { RotatingFile } from './rotating-file.ts';

/** Thrown when an output of `--log-outputs` cannot be opened. */
export class LogOutputError extends CodedError<'LOG_OUTPUT'> {
  override readonly name = 'LogOutputError';

  constructor(message: string, cause: unknown) {
    super('LOG_OUTPUT', message, { cause });
  }
}

/** Retries of a full pipe at exit, {@link PIPE_WAIT_MS} apart. */
export const PIPE_WAITS_MAX = 20;
const PIPE_WAIT_MS = 5;
/** Limits the queue for a full pipe. New lines are dropped while the queue is full. */
export const PIPE_WAITING_BYTES_MAX: number = 1024 * 1024;

const DESCRIPTORS = { stdout: 1, stderr: 2 } as const;

/** Writes a whole line. */
type Output = (line: Uint8Array) => void;

/**
 * Opens the outputs, `stderr`, `stdout` or paths of files, and returns a function that writes a
 * line to all of them. Files are appended to, and rotated if `rotation` is given. Throws
 * LogOutputError.
 */
export function openLogOutputs(
  outputs: readonly string[],
  rotation?: LogRotation,
): (line: string) => void {
  const opened = outputs.map((output) => openOutput(output, rotation));
  return (line) => {
    const bytes = Buffer.from(line);
    for (const output of opened) output(bytes);
  };
}

/** Whether the output is a path, or a standard stream that is redirected to a file. */
export function isFileOutput(output: string): boolean {
  return (output !== 'stderr' && output !== 'stdout') || fstatSync(DESCRIPTORS[output]).isFile();
}

function openOutput(output: string, rotation: LogRotation | undefined): Output {
  if (output === 'stderr' || output === 'stdout') {
    // Node makes a pipe or socket non-blocking when it opens the stream for it.
    const fd = isMainThread ? process[output].fd : DESCRIPTORS[output];
    const pipe = new PipeOutput((rest) => writeSync(fd, rest));
    return (line) => pipe.write(line);
  }
  try {
    const file = new RotatingFile(output, { rotation });
    return (line) => {
      const descriptor = file.descriptorFor(line.length);
      writeAll(line, (rest) => writeSync(descriptor, rest));
    };
  } catch (error) {
    const sink = JSON.stringify(output);
    throw new LogOutputError(`open sink ${sink}: ${messageOf(error)}`, error);
  }
}

/** Writes lines synchronously. While the pipe is full, queues them in order instead of blocking. */
export class PipeOutput {
  readonly #write: (rest: Uint8Array) => number;
  #waiting: Uint8Array[] = [];
  #waitingBytes = 0;

  /** `write` returns the number of bytes written, and throws EAGAIN when the pipe is full. */
  constructor(write: (rest: Uint8Array) => number) {
    this.#write = write;
  }

  write(line: Uint8Array): void {
    if (this.#waitingBytes >= PIPE_WAITING_BYTES_MAX) return;
    this.#waiting.push(line);
    this.#waitingBytes += line.length;
    if (this.#waiting.length === 1) this.#drain();
  }

  /** Writes until the pipe is full, and schedules a retry for the rest. */
  #drain(): void {
    let written = 0;
    for (const line of this.#waiting) {
      const rest = writeAll(line, this.#write);
      this.#waitingBytes -= line.length - rest.length;
      if (rest.length > 0) {
        this.#waiting[written] = rest;
        break;
      }
      written++;
    }
    this.#waiting.splice(0, written);
    if (this.#waiting.length > 0) {
      logTimers.after(PIPE_WAIT_MS, (isExiting) => (isExiting ? this.#drainSync() : this.#drain()));
    }
  }

  /** Blocks until the queue is written, but with a time limit: the reader may have stalled. */
  #drainSync(): void {
    let rest: Uint8Array = Buffer.concat(this.#waiting);
    this.#waiting = [];
    this.#waitingBytes = 0;
    for (let waits = 0; rest.length > 0 && waits < PIPE_WAITS_MAX; waits++) {
      Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, PIPE_WAIT_MS);
      rest = writeAll(rest, this.#write);
    }
  }
}

/**
 * Repeats `write` until all bytes are written or the pipe is full, and returns the unwritten rest.
 * On any other error the rest is dropped.
 */
function writeAll(bytes: Uint8Array, write: (rest: Uint8Array) => number): Uint8Array {
  let rest = bytes;
  try {
    while (rest.length > 0) rest = rest.subarray(write(rest));
  } catch (error) {
    if (!isFullPipe(error)) return rest.subarray(rest.length);
  }
  return rest;
}

function isFullPipe(error: unknown): boolean {
  return error instanceof Error && 'code' in error && error.code === 'EAGAIN';
}
