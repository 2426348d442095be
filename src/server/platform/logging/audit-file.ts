/**
 * Writes the lines of the audit log to its file in the background, one write after the other. Lines
 * that cannot be written are lost, and the member goes on: the log says so, and the file has a line
 * with their number, `{"lost":3}`, as soon as it can be written again.
 */

import { open, write } from 'node:fs';
import { promisify } from 'node:util';
import type { Logger } from '../../../base/ports/logger.ts';
import type { LogRotation } from '../../config/log-rotation.ts';
import { RotatingFile } from './rotating-file.ts';

/** Bytes that may wait for a slow disk; lines that come while it is more are lost. */
export const AUDIT_WAITING_BYTES_MAX: number = 16 * 1024 * 1024;

const LINE_FEED = 10;

/** The mode of a new file: the lines hold users' keys, so that only its owner may read them. */
const MODE = 0o600;

export class AuditFile {
  readonly #file: RotatingFile;
  readonly #logger: Logger;
  #waiting: string[] = [];
  #waitingCharacters = 0;
  /** How many lines are lost that the file does not tell of yet. */
  #lostLines = 0;
  /** How many lost lines the present write tells of. */
  #toldLines = 0;
  #isLosing = false;
  #isWriting = false;
  /** Whether the last line in the file is incomplete. */
  #isCut = false;
  /** Called when nothing is left to write; set by {@link close}. */
  #onIdle: (() => void) | undefined;

  /** Opens the file, or throws the system's error. */
  constructor(path: string, rotation: LogRotation, logger: Logger, descriptor?: number) {
    this.#file = new RotatingFile(path, { rotation, mode: MODE, descriptor });
    this.#logger = logger;
  }

  /** As the constructor, but without blocking a serving member. */
  static async open(path: string, rotation: LogRotation, logger: Logger): Promise<AuditFile> {
    return new AuditFile(path, rotation, logger, await promisify(open)(path, 'a', MODE));
  }

  /** Takes any number of lines, each with its line feed. */
  write(lines: string): void {
    if (this.#waitingCharacters >= AUDIT_WAITING_BYTES_MAX) {
      this.#lost(Buffer.from(lines), 'the disk is too slow');
      return;
    }
    this.#waiting.push(lines);
    this.#waitingCharacters += lines.length;
    if (!this.#isWriting) this.#writeNext();
  }

  /** Resolves when everything has been written, or lost. Nothing may be written afterwards. */
  async close(): Promise<void> {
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
    const bytes = Buffer.from(this.#opening() + lines);
    void this.#file
      .descriptorForAsync(bytes.length)
      .then((descriptor) => this.#put(descriptor, bytes));
  }

  /** Text before further lines: the end of one that was cut, and the count of lost ones. */
  #opening(): string {
    const end = this.#isCut ? '\n' : '';
    this.#toldLines = this.#lostLines;
    this.#lostLines = 0;
    return this.#toldLines === 0 ? end : `${end}{"lost":${this.#toldLines}}\n`;
  }

  #put(descriptor: number, bytes: Uint8Array): void {
    write(descriptor, bytes, (error, written) => {
      if (error === null && written < bytes.length) {
        this.#isCut = true;
        this.#toldLines = 0;
        this.#put(descriptor, bytes.subarray(written));
        return;
      }
      if (error === null) {
        this.#isCut = false;
        this.#isLosing = this.#lostLines > 0;
      } else {
        // The line `{"lost":…}` is lost too, but does not count.
        if (this.#toldLines > 0) this.#lostLines += this.#toldLines - 1;
        this.#lost(bytes, error.message);
      }
      this.#writeNext();
    });
  }

  /** Counts lines that are lost. The log is told once, until something could be written again. */
  #lost(lines: Uint8Array, error: string): void {
    if (!this.#isLosing) this.#logger.error('lines of the audit log are lost', { error });
    this.#isLosing = true;
    for (const byte of lines) if (byte === LINE_FEED) this.#lostLines++;
  }
}
