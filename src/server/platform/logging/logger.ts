/**
 * The log: one JSON object a line, with the names, order and time format that etcd's logger has,
 * so that what reads etcd's log reads ours.
 */

import { type Logger as Pino, pino } from 'pino';
import { BoundedLog } from '../../../base/bounded-log.ts';
import { messageOf } from '../../../base/error-text.ts';
import type { LogFields, Logger } from '../../../base/ports/logger.ts';
import { JOURNAL, type LogLevel, type LogOptions } from '../../config/log-options.ts';
import { realClock } from '../real-ports.ts';
import { openJournal } from './journal-output.ts';
import { logTimers, writeLastLines } from './last-lines.ts';
import { LogThread } from './log-thread.ts';
import { isFileOutput, openLogOutputs } from './logger-outputs.ts';
import { zapTime } from './zap-time.ts';

/**
 * Lines of one caller, level and text that are written in a second, whatever repeats them. The
 * logger of etcd writes as many before it begins to leave lines out.
 */
export const SAME_LINES_MAX = 100;

/** Takes the lines of a log, each with its line feed. Must not throw. */
export type LogSink = (line: string) => void;

export interface NamedLogger extends Logger {
  /** The logger of a part of the server: its lines have `caller` in the field of that name. */
  named(caller: string): NamedLogger;
  /** Holds for all parts. */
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
  const write: LogSink =
    style.format === 'console' ? (line) => sink(consoleLine(line)) : (line) => sink(line);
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

/** We log nothing as dpanic or panic: of the levels from there on, `fatal` is what is left. */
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

  /** The process may end right after this line: it and all before it are written at once. */
  override fatal(message: string, fields?: LogFields): void {
    writeLastLines();
    super.fatal(message, fields);
    writeLastLines();
  }
}

class PinoLogger implements Logger {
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

/** The fields of a line, the message in front as in etcd: pino itself would write it last. */
function line(message: string, fields: LogFields = {}): Record<string, unknown> {
  const written: Record<string, unknown> = { msg: message };
  for (const [name, value] of Object.entries(fields)) {
    written[name] = value instanceof Error ? messageOf(value) : value;
  }
  return written;
}

/** A line of the JSON format: the fields that every line begins with, and the others as `rest`. */
const JSON_LINE =
  /^\{"level":"(?<level>\w+)","ts":"(?<ts>[^"]*)","caller":"(?<caller>[^"]*)","msg":(?<msg>"(?:[^"\\]|\\.)*")(?:,(?<rest>.*))?\}\n$/s;

/**
 * Turns a line of the JSON format into one of `--log-format=console`, as zap has it: time, level,
 * caller, message and the other fields, separated by tabs.
 */
function consoleLine(jsonLine: string): string {
  const parts = JSON_LINE.exec(jsonLine)?.groups;
  if (parts === undefined) return jsonLine;
  const { level = '', ts = '', caller = '', msg = '""', rest } = parts;
  const columns = [ts, level, caller, JSON.parse(msg) as string];
  if (rest !== undefined) columns.push(spaced(`{${rest}}`));
  return `${columns.join('\t')}\n`;
}

/** JSON text with spaces behind `:` and `,`, as zap writes it; strings stay as they are. */
function spaced(json: string): string {
  return json.replace(/"(?:[^"\\]|\\.)*"|[:,]/g, (token) =>
    token.length === 1 ? `${token} ` : token,
  );
}
