/**
 * Appends to the audit log asynchronously, one write at a time. Lines that cannot be written are
 * dropped and the member keeps serving. The loss is reported in the server log, and by a marker
 * such as `{"lost":3}` in the file once it is writable again. The events `start` and `stop` enclose the
 * lines of each run, so that a missing `stop` reveals a crash.
 */

import { fstat, open, write } from 'node:fs';
import { open as openHandle, stat } from 'node:fs/promises';
import { promisify } from 'node:util';
import type { Logger } from '../../../base/ports/logger.ts';
import type { LogRotation } from '../../../member/config/log-rotation.ts';
import { type OpenedFile, RotatingFile } from './rotating-file.ts';

/** Limits the queue for a slow disk. New lines are dropped while it is full. */
export const AUDIT_WAITING_BYTES_MAX: number = 16 * 1024 * 1024;

const LINE_FEED = 10;
/** The end of the line that {@link AuditFile.markStop} writes. */
const STOP_END = ',"event":"stop"}\n';

/** Only the owner may read the file, because it contains users' keys. */
const MODE = 0o600;

export class AuditFile {
  readonly path: string;
  readonly #file: RotatingFile;
  readonly #logger: Logger;
  #waiting: string[] = [];
  #waitingCharacters = 0;
  /** Dropped lines that no `lost` marker has reported yet. */
  #lostLines = 0;
  /** The count in the `lost` marker of the write in flight. */
  #markerCount = 0;
  #isLosing = false;
  #isWriting = false;
  #isClosed = false;
  /** Whether the last line in the file is incomplete. */
  #hasPartialLine = false;
  /** Called when nothing is left to write; set by {@link close}. */
  #onIdle: (() => void) | undefined;

  /** Opens the file, or throws the system's error. */
  constructor(path: string, rotation: LogRotation, logger: Logger, opened?: OpenedFile) {
    this.path = path;
    this.#file = new RotatingFile(path, { rotation, mode: MODE, opened });
    this.#logger = logger;
  }

  /** As the constructor, but without blocking a serving member. */
  static async open(path: string, rotation: LogRotation, logger: Logger): Promise<AuditFile> {
    const descriptor = await promisify(open)(path, 'a', MODE);
    const { size: bytes } = await promisify(fstat)(descriptor);
    return new AuditFile(path, rotation, logger, { descriptor, bytes });
  }

  /** Writes `start`, after a `gap` if the previous run did not stop. To be called before any write. */
  markStart(): void {
    const start = eventLine('start');
    const gap = eventLine('gap');
    this.#isWriting = true;
    void endOf(this.path)
      .catch((error: unknown) => {
        this.#logger.warn('failed to read the end of the audit log', { error });
        return '';
      })
      .then((end) => {
        this.#hasPartialLine = end !== '' && !end.endsWith('\n');
        this.#waiting.unshift(end === '' || end === STOP_END ? start : gap + start);
        this.#writeNext();
      });
  }

  /** To be called after the last write. It is queued however many lines wait. */
  markStop(): void {
    this.#waiting.push(eventLine('stop'));
    if (!this.#isWriting) this.#writeNext();
  }

  /** Queues any number of newline-terminated lines. */
  write(lines: string): void {
    // The descriptor's number may belong to another file by now.
    if (this.#isClosed) return this.#recordLoss(Buffer.from(lines), 'the file is closed');
    if (this.#waitingCharacters >= AUDIT_WAITING_BYTES_MAX) {
      this.#recordLoss(Buffer.from(lines), 'the disk is too slow');
      return;
    }
    this.#waiting.push(lines);
    this.#waitingCharacters += lines.length;
    if (!this.#isWriting) this.#writeNext();
  }

  /** The next write goes to a new file. */
  rotate(): void {
    this.#file.markFull();
  }

  /** Resolves when everything has been written, or lost. Nothing may be written afterwards. */
  async close(): Promise<void> {
    this.#isClosed = true;
    if (this.#isWriting) {
      await new Promise<void>((resolve) => {
        this.#onIdle = resolve;
      });
    }
    await this.#file
      .close()
      .catch((error: unknown) => this.#logger.warn('failed to close the audit log', { error }));
  }

  #writeNext(): void {
    const lines = this.#waiting.join('');
    this.#waiting = [];
    this.#waitingCharacters = 0;
    this.#isWriting = lines !== '';
    if (!this.#isWriting) {
      this.#onIdle?.();
      return;
    }
    const prefix = this.#takePrefix();
    const bytes = Buffer.from(prefix + lines);
    void this.#file
      .descriptorForAsync(bytes.length)
      .then((descriptor) => this.#writeAll(descriptor, bytes, prefix.length));
  }

  /** The prefix of the next write: a newline after a partial line, and any `lost` marker. */
  #takePrefix(): string {
    const end = this.#hasPartialLine ? '\n' : '';
    this.#markerCount = this.#lostLines;
    this.#lostLines = 0;
    return this.#markerCount === 0 ? end : `${end}{"lost":${this.#markerCount}}\n`;
  }

  /** `prefixBytes`: how many of `bytes` belong to the prefix; 0 or less once it is written. */
  #writeAll(descriptor: number, bytes: Uint8Array, prefixBytes: number): void {
    write(descriptor, bytes, (error, written) => {
      if (error === null && written < bytes.length) {
        if (written > 0) this.#hasPartialLine = bytes[written - 1] !== LINE_FEED;
        this.#writeAll(descriptor, bytes.subarray(written), prefixBytes - written);
        return;
      }
      if (error === null) {
        this.#hasPartialLine = false;
        this.#isLosing = this.#lostLines > 0;
      } else {
        // A marker or line that lacks only its newline is not lost: the next prefix completes it.
        if (prefixBytes > 1) this.#lostLines += this.#markerCount;
        this.#recordLoss(bytes.subarray(Math.max(prefixBytes, 1)), error.message);
      }
      this.#writeNext();
    });
  }

  /** Counts dropped lines. Logs only the first failure until a write succeeds again. */
  #recordLoss(lines: Uint8Array, error: string): void {
    if (!this.#isLosing) this.#logger.error('lines of the audit log are lost', { error });
    this.#isLosing = true;
    for (const byte of lines) if (byte === LINE_FEED) this.#lostLines++;
  }
}

function eventLine(event: 'start' | 'stop' | 'gap'): string {
  return `${JSON.stringify({ ts: new Date().toISOString(), event })}\n`;
}

/** As many of the last bytes as {@link STOP_END} has. Empty for a pipe or device, which must not be read. */
async function endOf(path: string): Promise<string> {
  const found = await stat(path);
  if (!found.isFile()) return '';
  const { length } = STOP_END;
  const file = await openHandle(path);
  const { buffer, bytesRead } = await file
    .read(Buffer.alloc(length), 0, length, Math.max(0, found.size - length))
    .finally(() => file.close());
  return buffer.toString('latin1', 0, bytesRead);
}
