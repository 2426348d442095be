/**
 * Keeps file descriptors for the process's own files: clients that take all of them would end a
 * member, which then cannot open the next file of its state.
 */
import type { Socket } from 'node:net';
import type { Clock } from '../../base/ports/clock.ts';
import type { Logger } from '../../base/ports/logger.ts';
import { descriptorOf } from '../platform/socket-descriptor.ts';

/** Descriptors that no connection gets; half of all of them if the process may have few. */
export const RESERVED_FILES_MAX = 512;
/** The part of the reserve that other members may use: without them, nobody can be served. */
const SHARE_OF_PEERS = 0.5;
const LOG_PERIOD_MS = 1000;

export type CallerKind = 'client' | 'peer';

export interface FileReservePorts {
  readonly logger: Logger;
  readonly clock: Pick<Clock, 'monotonicMs'>;
}

/** Judges the connections of one address. */
export class FileReserve {
  readonly #ports: FileReservePorts;
  /** The first descriptor that is too high for a connection. */
  readonly #end: number;
  readonly #limit: number;
  #loggedAtMs = -Infinity;
  #suppressed = 0;

  /** `limit`: how many files the process may have open; undefined when that is not known. */
  constructor(limit: number | undefined, callers: CallerKind, ports: FileReservePorts) {
    this.#ports = ports;
    this.#limit = limit ?? Infinity;
    const reserved = Math.min(RESERVED_FILES_MAX, this.#limit / 2);
    this.#end = this.#limit - reserved * (callers === 'peer' ? SHARE_OF_PEERS : 1);
  }

  /** Closes a new connection and returns false if it takes what is reserved. */
  admits(socket: Socket): boolean {
    // A new descriptor has the lowest number that is free: all below it are in use.
    if (descriptorOf(socket) < this.#end) return true;
    socket.destroy();
    this.refused(`too many open files: the limit of this process is ${this.#limit} (ulimit -n)`);
    return false;
  }

  /** Says in the log, once a second at most, that a connection was refused. */
  refused(error: Error | string): void {
    const nowMs = this.#ports.clock.monotonicMs();
    if (nowMs - this.#loggedAtMs < LOG_PERIOD_MS) {
      this.#suppressed++;
      return;
    }
    const left = this.#suppressed === 0 ? {} : { 'not-logged-before': this.#suppressed };
    this.#loggedAtMs = nowMs;
    this.#suppressed = 0;
    this.#ports.logger.warn('failed to accept a connection', { error, ...left });
  }
}
