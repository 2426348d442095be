/** Counts and logs the bugs that a process survives (docs/failures.md). */
import { BoundedLog } from '../../../base/bounded-log.ts';
import {
  ERROR_SCOPES,
  type ErrorScope,
  type LogFields,
  type Logger,
} from '../../../base/ports/logger.ts';
import { realClock } from '../real-ports.ts';
import { logTimers } from './last-lines.ts';

export const CONTAINED_MESSAGE = 'contained an internal error';
/** Lines per second. A client may repeat its request at any rate, and each line has a stack. */
export const CONTAINED_LINES_MAX = 2;

/** `etcd_ts_contained_errors_total`, of all members of this process. */
export const containedErrors = Object.fromEntries(
  ERROR_SCOPES.map((scope) => [scope, 0]),
) as Record<ErrorScope, number>;

/** Implements `Logger.contained` on top of the `error` method of `logger`. */
export function containedErrorLog(logger: Logger): Logger['contained'] {
  const ports = { clock: realClock, scheduler: logTimers };
  const log = new BoundedLog(logger, ports, CONTAINED_LINES_MAX);
  return (scope, error, given) => {
    containedErrors[scope]++;
    const fields = (): LogFields => ({ scope, ...given, error, stacktrace: stackOf(error) });
    log.repeat('error', CONTAINED_MESSAGE, { kind: scope, fields });
  };
}

/** An error that wraps another has been made by a catch, so the stack of its cause says more. */
export function stackOf(error: unknown): string | undefined {
  return error instanceof Error ? (stackOf(error.cause) ?? error.stack) : undefined;
}
