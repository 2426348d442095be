/**
 * The server log: one JSON object per line, with etcd's field names, field order and time format,
 * so that existing log parsers keep working.
 */

import { type Logger as Pino, pino } from 'pino';
import { BoundedLog } from '../../../base/bounded-log.ts';
import { messageOf } from '../../../base/error-text.ts';
import type { LogFields, Logger } from '../../../base/ports/logger.ts';
import { JOURNAL, type LogLevel, type LogOptions } from '../../../member/config/log-options.ts';
import { withoutUrlPasswords } from '../../../member/config/secrets.ts';
import { realClock } from '../real-ports.ts';
import { containedErrorLog } from './contained-errors.ts';
import { openJournal } from './journal-output.ts';
import { flushLogs, logTimers } from './last-lines.ts';
import { LogThread } from './log-thread.ts';
import { isFileOutput, openLogOutputs } from './logger-outputs.ts';
import { zapTime } from './zap-time.ts';

/**
 * Limit per second on lines with the same caller, level and message. etcd's logger starts sampling
 * at the same number.
 */
export const SAME_LINES_MAX = 100;

/** Receives newline-terminated log lines. Must not throw. */
export type LogSink = (line: string) => void;

export interface NamedLogger extends Logger {
  /** Returns a child logger whose lines have the given `caller` field. */
  named(caller: string): NamedLogger;
  /** Applies to the root logger and all its children. */
  setLevel(level: LogLevel): void;
}

export interface LogStyle {
  readonly level: LogLevel;
  readonly format: 'json' | 'console';
}

/**
 * Opens the outputs and makes the logger of the process. Lines that wait for a file or a full pipe
 * are written before the process exits. Rejects with LogOutputError.
 */
export async function openLogger(options: LogOptions): Promise<NamedLogger> {
  const style: LogStyle = { level: options.logLevel, format: options.logFormat };
  const sink = options.logOutputs.includes(JOURNAL) ? await openJournal() : await openSink(options);
  return makeLogger(style, sink);
}

async function openSink({ logOutputs, logRotation }: LogOptions): Promise<LogSink> {
  const files = logOutputs.filter(isFileOutput);
  const thread =
    files.length === 0
      ? undefined
      : await LogThread.start(files, logRotation).catch(() => undefined);
  // This also reports a file that the thread could not open.
  if (thread === undefined) return openLogOutputs(logOutputs, logRotation);
  const writeStreams = openLogOutputs(logOutputs.filter((output) => !files.includes(output)));
  return (line) => {
    thread.write(line);
    writeStreams(line);
  };
}

/** Makes a logger that writes to `sink`; `now` gives the wall clock in milliseconds. */
export function makeLogger(
  style: LogStyle,
  sink: LogSink,
  now: () => number = Date.now,
): NamedLogger {
  const write: LogSink = (json) => {
    const line = withoutUrlPasswords(json);
    sink(style.format === 'console' ? consoleLine(line) : line);
  };
  const root = pino(
    {
      level: pinoLevel(style.level),
      base: null,
      messageKey: 'msg',
      timestamp: () => `,"ts":"${zapTime(now())}"`,
      formatters: { level: (label) => ({ level: label }) },
    },
    { write },
  );
  return new ProcessLogger(root, 'etcd-ts');
}

/** etcd-ts logs nothing at dpanic or panic, so those thresholds are equivalent to `fatal`. */
function pinoLevel(level: LogLevel): string {
  return level === 'dpanic' || level === 'panic' ? 'fatal' : level;
}

class ProcessLogger extends BoundedLog implements NamedLogger {
  readonly #root: Pino<never>;

  constructor(root: Pino<never>, caller: string) {
    const ports = { clock: realClock, scheduler: logTimers };
    super(new PinoLogger(root.child({ caller })), ports, SAME_LINES_MAX);
    this.#root = root;
  }

  named(caller: string): NamedLogger {
    return new ProcessLogger(this.#root, caller);
  }

  setLevel(level: LogLevel): void {
    this.#root.level = pinoLevel(level);
  }

  /** Flushes the log synchronously, since the process may exit right after this line. */
  override fatal(message: string, fields?: LogFields): void {
    flushLogs();
    super.fatal(message, fields);
    flushLogs();
  }
}

class PinoLogger implements Logger {
  readonly contained: Logger['contained'] = containedErrorLog(this);
  readonly #log: Pino<never>;

  constructor(log: Pino<never>) {
    this.#log = log;
  }

  debug(message: string, fields?: LogFields): void {
    if (this.#log.isLevelEnabled('debug')) this.#log.debug(line(message, fields));
  }

  info(message: string, fields?: LogFields): void {
    if (this.#log.isLevelEnabled('info')) this.#log.info(line(message, fields));
  }

  warn(message: string, fields?: LogFields): void {
    this.#log.warn(line(message, fields));
  }

  error(message: string, fields?: LogFields): void {
    this.#log.error(line(message, fields));
  }

  fatal(message: string, fields?: LogFields): void {
    this.#log.fatal(line(message, fields));
  }
}

/** Puts `msg` before the other fields, as etcd does. pino would write it last. */
function line(message: string, fields: LogFields = {}): Record<string, unknown> {
  const written: Record<string, unknown> = { msg: message };
  for (const [name, value] of Object.entries(fields)) {
    written[name] = value instanceof Error ? messageOf(value) : value;
  }
  return written;
}

/**
 * Turns a line of the JSON format into one of `--log-format=console`, as zap has it: time, level,
 * caller, message and the other fields, separated by tabs.
 */
function consoleLine(jsonLine: string): string {
  const { level, ts, caller, msg, ...fields } = JSON.parse(jsonLine, keepDigits) as LogFields;
  const columns = [ts, level, caller, msg];
  if (Object.keys(fields).length > 0) columns.push(spacedJson(fields));
  return `${columns.join('\t')}\n`;
}

/** A number would round a 64-bit integer. */
function keepDigits(_key: string, value: unknown, context?: { source: string }): unknown {
  return typeof value === 'number' && context ? JSON.rawJSON(context.source) : value;
}

/** One line, with a space after each `:` and `,`, as zap writes it. */
function spacedJson(fields: LogFields): string {
  return JSON.stringify(fields, undefined, '\t')
    .replaceAll(',\n', ', ')
    .replace(/[\n\t]/g, '');
}
