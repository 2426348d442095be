/** Logs why a member without data waits, and what would end the wait. */
import type { MemberId } from '../../base/ids.ts';
import type { Clock } from '../../base/ports/clock.ts';
import type { Logger } from '../../base/ports/logger.ts';
import type { Wait } from './decide.ts';

/** A usual start waits for less, so it logs nothing. Also the least time between two lines. */
const QUIET_MS = 1500;
/** An unchanged reason is logged again after this time. */
const REMINDER_MS = 30_000;

interface WaitLogPorts {
  readonly clock: Clock;
  readonly logger: Logger;
  readonly disks: { readonly confirmations: { command(id: MemberId): string } };
}

export class WaitLog {
  readonly #ports: WaitLogPorts;
  #last: { readonly reason: string; readonly atMs: number };

  constructor(ports: WaitLogPorts) {
    this.#ports = ports;
    this.#last = { reason: '', atMs: ports.clock.monotonicMs() };
  }

  note(wait: Wait): void {
    const { clock, logger, disks } = this.#ports;
    const { reason, remedy } = wait;
    const atMs = clock.monotonicMs();
    const quietMs =
      reason === this.#last.reason ? REMINDER_MS : remedy?.kind === 'restart' ? 0 : QUIET_MS;
    if (atMs - this.#last.atMs < quietMs) return;
    this.#last = { reason, atMs };
    const hint = hintOf(wait, disks);
    if (remedy?.kind === 'restart')
      logger.error('this member has no data, and waits for an operator', { error: reason, hint });
    else
      logger.warn('this member has no data; waiting until it can safely start', { reason, hint });
  }
}

export function hintOf(
  { remedy }: Wait,
  { confirmations }: WaitLogPorts['disks'],
): string | undefined {
  if (remedy?.kind === 'restart') return remedy.hint;
  if (remedy?.kind !== 'confirm') return undefined;
  return (
    'Start those members. If that is impossible, and you are sure that this member has never run under ' +
    `this ID, run this as its user: ${confirmations.command(remedy.member)}`
  );
}
