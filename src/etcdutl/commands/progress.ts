/** Shows progress: in the log, and in a terminal line with the bytes that a command has read and written. */
import { humanBytes } from '../../base/human-bytes.ts';
import type { Clock } from '../../base/ports/clock.ts';
import type { FileHandle, FileSystem } from '../../base/ports/file-system.ts';
import type { Logger } from '../../base/ports/logger.ts';

/** Time between two updates, and before the first: quick commands show nothing. */
const UPDATE_MS = 500;
const ERASE_LINE = '\r\x1b[K';

const LOG_MS = 2000;

/** Returns a function that logs `message` with a count, at most every two seconds. */
export function progressLog(
  message: string,
  {
    logger,
    ports: { clock },
  }: { readonly logger: Logger; readonly ports: { readonly clock: Clock } },
): (count: number, unit: string) => void {
  let loggedMs = clock.monotonicMs();
  return (count, unit) => {
    if (clock.monotonicMs() - loggedMs < LOG_MS) return;
    loggedMs = clock.monotonicMs();
    logger.info(message, { [unit]: count });
  };
}

export class ProgressLine {
  readonly #print: (text: string) => void;
  readonly #clock: Clock;
  #readBytes = 0;
  #writtenBytes = 0;
  #shownMs: number;
  #isShown = false;

  /** `print` writes to the terminal. */
  constructor(print: (text: string) => void, clock: Clock) {
    this.#print = print;
    this.#clock = clock;
    this.#shownMs = clock.monotonicMs();
  }

  /** Erases the progress line and prints `text`. The next update redraws the line below it. */
  readonly print = (text: string): void => {
    this.end();
    this.#print(text);
  };

  /** Erases the progress line. */
  end(): void {
    if (this.#isShown) this.#print(ERASE_LINE);
    this.#isShown = false;
  }

  /** Wraps `files` to count the bytes that are read and written. */
  counting(files: FileSystem): FileSystem {
    return {
      open: (path, mode) => this.#countingHandle(files.open(path, mode)),
      readFile: (path) => files.readFile(path),
      stat: (path) => files.stat(path),
      list: (path) => files.list(path),
      makeDirectory: (path) => files.makeDirectory(path),
      rename: (from, to) => files.rename(from, to),
      remove: (path) => files.remove(path),
      removeTree: (path) => files.removeTree(path),
      syncDirectory: (path) => files.syncDirectory(path),
      background: files.background,
    };
  }

  #countingHandle(file: FileHandle): FileHandle {
    return {
      path: file.path,
      sizeBytes: () => file.sizeBytes(),
      read: (target, position) => {
        const bytes = file.read(target, position);
        this.#readBytes += bytes;
        this.#update();
        return bytes;
      },
      write: (bytes, position) => {
        file.write(bytes, position);
        this.#writtenBytes += bytes.length;
        this.#update();
      },
      truncate: (sizeBytes) => file.truncate(sizeBytes),
      preallocate: (sizeBytes) => file.preallocate(sizeBytes),
      tryAllocate: (start, end) => file.tryAllocate(start, end),
      writeZeros: (start, end) => file.writeZeros(start, end),
      dataSync: () => file.dataSync(),
      dataSyncAsync: () => file.dataSyncAsync(),
      close: () => file.close(),
    };
  }

  #update(): void {
    const now = this.#clock.monotonicMs();
    if (now - this.#shownMs < UPDATE_MS) return;
    this.#shownMs = now;
    this.#isShown = true;
    const written = humanBytes(this.#writtenBytes);
    this.#print(`${ERASE_LINE}${humanBytes(this.#readBytes)} read, ${written} written`);
  }
}
