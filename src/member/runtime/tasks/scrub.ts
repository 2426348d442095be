/**
 * Periodically verifies all rows of the backend, at a limited rate. A start reads only keys, so a
 * corrupt value could otherwise stay unnoticed until it is needed, perhaps when no intact copy is
 * left.
 */
import { EMPTY_BYTES } from '../../../base/bytes.ts';
import { BackendError, isCorruption } from '../../../base/ports/backend.ts';
import type { Logger } from '../../../base/ports/logger.ts';
import type { MemberView } from '../member-view.ts';
import type { PeriodicTask, PeriodicTasks } from '../periodic-tasks.ts';

/** The first pass begins this long after the start, unless the interval is shorter. */
const DELAY_MS = 60_000;
/** 4 MB/s: 30 GB take about two hours. */
const BYTES_PER_MS = 4000;

export interface ScrubPorts {
  readonly member: { readonly store: Pick<MemberView['store'], 'verifyRows' | 'currentRevision'> };
  readonly periodic: PeriodicTasks;
  readonly logger: Logger;
}

export class Scrub implements PeriodicTask {
  readonly purpose = 'scrub the backend';
  /** The pause until the next step. */
  intervalMs: number;
  /** Passes by their outcome. A pass fails at the first data that is corrupt or lost. */
  readonly passes = { intact: 0, failed: 0 };
  readonly #passIntervalMs: number;
  readonly #ports: ScrubPorts;
  /** The row key at which the next step begins; undefined during the delay after a start. */
  #from: Uint8Array | undefined;
  /** A pass ends at the revision at which it began, since writes may be faster than it is. */
  #lastRevision = 0;

  constructor(passIntervalMs: number, ports: ScrubPorts) {
    this.intervalMs = Math.min(DELAY_MS, passIntervalMs);
    this.#passIntervalMs = passIntervalMs;
    this.#ports = ports;
  }

  start(): void {
    if (this.#passIntervalMs > 0) void this.#ports.periodic.withFixedDelay(this);
  }

  async run(): Promise<void> {
    const { member, logger } = this.#ports;
    const from = this.#from;
    this.#from ??= EMPTY_BYTES;
    if (from === undefined) return;
    if (from.length === 0) this.#lastRevision = member.store.currentRevision;
    try {
      const step = await member.store.verifyRows(from, this.#lastRevision);
      if (step === undefined) return this.#endPass('intact');
      this.#from = step.next;
      this.intervalMs = Math.ceil(step.bytes / BYTES_PER_MS);
    } catch (error) {
      // Not fatal here: no request has needed the row, and the member still serves all others.
      if (!(error instanceof BackendError)) throw error;
      if (error.code === 'BACKEND_CLOSED') return;
      if (!isCorruption(error)) {
        // Such as too many open files, which is no reason to replace a member.
        logger.warn('failed to scrub the backend; will retry', { error });
        this.intervalMs = Math.min(DELAY_MS, this.#passIntervalMs);
        return;
      }
      const hint = 'check the disk, and replace this member';
      logger.error('scrub failed to read stored data', { error, hint });
      this.#endPass('failed');
    }
  }

  #endPass(outcome: keyof Scrub['passes']): void {
    this.passes[outcome]++;
    this.#from = EMPTY_BYTES;
    this.intervalMs = this.#passIntervalMs;
  }
}
