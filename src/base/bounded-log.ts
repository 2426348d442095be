/**
 * A rate-limited logger for messages that repeat under load. For each message, the first lines in a
 * one-second period are logged and the rest suppressed. When the period ends, the suppressed line
 * with the highest weight is logged, with a count of the others.
 */
import type { Clock } from './ports/clock.ts';
import type { ErrorScope, LineLevel, LogFields, Logger } from './ports/logger.ts';
import type { Scheduler, Timer } from './ports/scheduler.ts';

/** The default limit of lines per message and second. */
export const REPEATED_LINES_MAX = 10;
const PERIOD_MS = 1000;
/** With this many messages tracked, ended periods are pruned. */
const PRUNE_THRESHOLD = 256;

export interface BoundedLogPorts {
  readonly clock: Pick<Clock, 'monotonicMs'>;
  readonly scheduler: Pick<Scheduler, 'after'>;
}

type RepeatedLevel = Exclude<LineLevel, 'fatal'>;

/** A log line that may be suppressed. */
export interface RepeatedLine {
  /** A category from a fixed set. Suppressed lines are counted per kind. */
  readonly kind?: string;
  /** The first suppressed line with the highest weight is logged; without weights, the latest. */
  readonly weight?: number;
  /** Called only if the line may be logged, and before `repeat` returns: it may read reused buffers. */
  readonly fields: () => LogFields;
}

export class BoundedLog implements Logger {
  readonly #logger: Logger;
  readonly #ports: BoundedLogPorts;
  readonly #linesMax: number;
  /** The current period of each message, by log level. */
  readonly #periods: Readonly<Record<RepeatedLevel, Map<string, Period>>> = {
    debug: new Map(),
    info: new Map(),
    warn: new Map(),
    error: new Map(),
  };

  constructor(logger: Logger, ports: BoundedLogPorts, linesMax: number = REPEATED_LINES_MAX) {
    this.#logger = logger;
    this.#ports = ports;
    this.#linesMax = linesMax;
  }

  /** Not rate-limited: debug logging should show everything. */
  debug(message: string, fields?: LogFields): void {
    this.#logger.debug(message, fields);
  }

  info(message: string, fields: LogFields = {}): void {
    this.repeat('info', message, { fields: () => fields });
  }

  warn(message: string, fields: LogFields = {}): void {
    this.repeat('warn', message, { fields: () => fields });
  }

  error(message: string, fields: LogFields = {}): void {
    this.repeat('error', message, { fields: () => fields });
  }

  /** Not rate-limited. Flushes the summaries of suppressed lines first. */
  fatal(message: string, fields?: LogFields): void {
    this.flush();
    this.#logger.fatal(message, fields);
  }

  /** Not rate-limited here: each error must be counted. */
  contained(scope: ErrorScope, error: unknown, fields?: LogFields): void {
    this.#logger.contained(scope, error, fields);
  }

  /** Logs the line, or suppresses it if `message` has reached its limit for this period. */
  repeat(level: RepeatedLevel, message: string, line: RepeatedLine): void {
    const { clock, scheduler } = this.#ports;
    const nowMs = clock.monotonicMs();
    const periods = this.#periods[level];
    let period = periods.get(message);
    if (period === undefined || nowMs >= period.endMs) {
      period?.end();
      if (periods.size >= PRUNE_THRESHOLD) pruneEndedPeriods(periods, nowMs);
      period = new Period(nowMs + PERIOD_MS, (fields) => this.#logger[level](message, fields));
      periods.set(message, period);
    }
    if (period.written < this.#linesMax) {
      period.write(line);
      return;
    }
    period.suppress(line);
    period.timer ??= scheduler.after(period.endMs - nowMs, () => {
      periods.delete(message);
      period.end();
    });
  }

  /** Logs the summaries of suppressed lines now. Call it on shutdown. */
  flush(): void {
    for (const periods of Object.values(this.#periods)) {
      for (const period of periods.values()) period.end();
      periods.clear();
    }
  }
}

/** Messages may contain numbers, such as a term, so without pruning the map would keep growing. */
function pruneEndedPeriods(periods: Map<string, Period>, nowMs: number): void {
  for (const [message, period] of periods) {
    if (nowMs < period.endMs) continue;
    periods.delete(message);
    period.end();
  }
}

/** The one-second rate limit period of one message. */
class Period {
  readonly endMs: number;
  written = 0;
  /** Fires at the end of the period. Set only once a line has been suppressed. */
  timer: Timer | undefined;
  readonly #write: (fields: LogFields) => void;
  #suppressed = 0;
  readonly #kinds = new Map<string, number>();
  #worst: { kind: string | undefined; weight: number; fields: LogFields } | undefined;

  constructor(endMs: number, write: (fields: LogFields) => void) {
    this.endMs = endMs;
    this.#write = write;
  }

  write(line: RepeatedLine): void {
    this.written++;
    this.#write(line.fields());
  }

  suppress({ kind, weight, fields }: RepeatedLine): void {
    this.#suppressed++;
    if (kind !== undefined) this.#count(kind, 1);
    if (weight === undefined || this.#worst === undefined || weight > this.#worst.weight)
      this.#worst = { kind, weight: weight ?? 0, fields: fields() };
  }

  /** Logs the suppressed line with the highest weight, with the count and kinds of the others. */
  end(): void {
    this.timer?.cancel();
    const worst = this.#worst;
    if (worst === undefined) return;
    if (worst.kind !== undefined) this.#count(worst.kind, -1);
    const kinds = [...this.#kinds].filter(([, count]) => count > 0);
    this.#write({
      ...worst.fields,
      ...(this.#suppressed === 1 ? {} : { 'not-logged-before': this.#suppressed - 1 }),
      ...(kinds.length === 0 ? {} : { 'not-logged-kinds': Object.fromEntries(kinds) }),
    });
  }

  #count(kind: string, by: number): void {
    this.#kinds.set(kind, (this.#kinds.get(kind) ?? 0) + by);
  }
}
