/**
 * Reserves file descriptors for the process's own files. Otherwise clients could exhaust them, and
 * the member would exit when it fails to open its next data file.
 */
import { closeSync, openSync } from 'node:fs';
import type { Socket } from 'node:net';
import { devNull } from 'node:os';
import type { Clock } from '../../base/ports/clock.ts';
import type { Logger } from '../../base/ports/logger.ts';
import { descriptorOf } from '../platform/socket-descriptor.ts';

/** Descriptors withheld from client connections, but at most half of the process's limit. */
export const RESERVED_FILES_MAX = 512;
/** The fraction of the reserve that peers may use, since serving clients requires a quorum. */
const SHARE_OF_PEERS = 0.5;
const LOG_PERIOD_MS = 1000;

export type CallerKind = 'client' | 'peer';

export interface FileReservePorts {
  readonly logger: Logger;
  readonly clock: Pick<Clock, 'monotonicMs'>;
}

function firstReservedFd(limit: number, callers: CallerKind): number {
  const reserved = Math.min(RESERVED_FILES_MAX, limit / 2);
  return limit - reserved * (callers === 'peer' ? SHARE_OF_PEERS : 1);
}

/** Whether the next descriptor is one that clients may use. `limit` is that of open files, if known. */
export function hasSpareDescriptor(limit = Infinity): boolean {
  try {
    const next = openSync(devNull, 'r');
    closeSync(next);
    return next < firstReservedFd(limit, 'client');
  } catch {
    return false;
  }
}

/** Admits or rejects the new connections of one listen address. */
export class FileReserve {
  readonly #ports: FileReservePorts;
  /** Connections with this descriptor number or a higher one are rejected. */
  readonly #firstReservedFd: number;
  readonly #limit: number;
  #loggedAtMs = -Infinity;
  #suppressed = 0;

  /** `limit` is the process's open file limit, or undefined if unknown. */
  constructor(limit: number | undefined, callers: CallerKind, ports: FileReservePorts) {
    this.#ports = ports;
    this.#limit = limit ?? Infinity;
    this.#firstReservedFd = firstReservedFd(this.#limit, callers);
  }

  /** Closes a new connection and returns false if it uses a reserved descriptor. */
  admits(socket: Socket): boolean {
    // A new descriptor has the lowest number that is free: all below it are in use.
    if (descriptorOf(socket) < this.#firstReservedFd) return true;
    socket.destroy();
    this.logFailure(`too many open files: the limit of this process is ${this.#limit} (ulimit -n)`);
    return false;
  }

  /** Logs a failure to accept a connection, at most once a second. */
  logFailure(error: Error | string): void {
    const nowMs = this.#ports.clock.monotonicMs();
    if (nowMs - this.#loggedAtMs < LOG_PERIOD_MS) {
      this.#suppressed++;
      return;
    }
    const suppressed = this.#suppressed === 0 ? {} : { 'not-logged-before': this.#suppressed };
    this.#loggedAtMs = nowMs;
    this.#suppressed = 0;
    this.#ports.logger.warn('failed to accept a connection', { error, ...suppressed });
  }
}
