/** Reads `--to-revision` and `--to-time`. */

import { CommandError, type CommandFlagValues, ExitCode } from '../../cli/cobra/flag.ts';
import { nanosecondsToMs, readDuration } from '../../member/config/go-values.ts';
import type { Target } from '../restore/restore-plan.ts';

/**
 * A timestamp as RFC 3339, `date` or the server log writes it. Without a zone, it is local time.
 */
const TIME = /^(\d{4}-\d\d-\d\d)[T ](\d\d:\d\d(?::\d\d(?:\.\d+)?)?) ?(Z|[+-]\d\d:?\d\d)?$/;

export function targetOf(flags: CommandFlagValues, nowMs: number): Target {
  const [byRevision, byTime] = [flags.isGiven('to-revision'), flags.isGiven('to-time')];
  if (byRevision && byTime)
    throw new CommandError('give --to-revision or --to-time, not both', ExitCode.badArguments);
  return {
    revision: byRevision ? flags.number('to-revision') : Infinity,
    atMs: byTime ? timeOf(flags.text('to-time'), nowMs) : Infinity,
  };
}

export function timeOf(given: string, nowMs: number): number {
  const text = given.trim();
  const [, day = '', time, zone = ''] =
    TIME.exec(text.toUpperCase().replace(',', '.').replace('UTC', 'Z')) ?? [];
  const ms = Date.parse(`${day}T${time}${zone}`);
  // Check the day too: `Date.parse` rolls February 30 over into March.
  if (!Number.isNaN(ms) && new Date(day).toISOString().startsWith(day)) return ms;
  try {
    return nowMs - Math.abs(nanosecondsToMs(readDuration(text)));
  } catch {
    const forms = 'neither a time such as 2026-03-01T09:30:00Z nor an age such as 15m';
    throw new CommandError(`--to-time ${JSON.stringify(given)} is ${forms}`, ExitCode.badArguments);
  }
}
