/** Fields of one log line; values are written as JSON, bigint as a decimal number. */
export type LogFields = Readonly<Record<string, unknown>>;

/** The levels, named as zap names them. */
export type LineLevel = 'debug' | 'info' | 'warn' | 'error' | 'fatal';

/** What a contained error has failed. `uncaught` is an error that no other catch has taken. */
export const ERROR_SCOPES = [
  'request',
  'connection',
  'peer',
  'task',
  'thread',
  'uncaught',
] as const;
export type ErrorScope = (typeof ERROR_SCOPES)[number];

/** Structured log. `fatal` only logs: its caller decides whether to exit. */
export interface Logger {
  debug(message: string, fields?: LogFields): void;
  info(message: string, fields?: LogFields): void;
  warn(message: string, fields?: LogFields): void;
  error(message: string, fields?: LogFields): void;
  fatal(message: string, fields?: LogFields): void;
  /** Reports a bug that the process survives. It is counted, and logged with its stack. */
  contained(scope: ErrorScope, error: unknown, fields?: LogFields): void;
}
