/**
 * A log for lines that load can repeat. Of each text it writes the first lines of a second as they
 * are. The others are counted, and at the end of the second the worst of them is written, with how
 * many more there were.
 */
import type { Clock } from './ports/clock.ts';
import type { LogFields, Logger } from './ports/logger.ts';
import type { Scheduler, Timer } from './ports/scheduler.ts';

/** Lines of one text that are written in a second, unless the log is made for another number. */
export const REPEATED_LINES_MAX = 10;
const PERIOD_MS = 1000;
/** Texts that are remembered before those are looked for whose second is over. */
const TEXTS_KEPT = 256;

export interface BoundedLogPorts {
  readonly clock: Pick<Clock, 'monotonicMs'>;
  readonly scheduler: Pick<Scheduler, 'after'>;
}

type RepeatedLevel = Exclude<keyof Logger, 'fatal'>;

/** A line that is perhaps not written. */
export interface RepeatedLine {
  /** The subject of the line, out of a fixed set: lines that are left out are counted by it. */
  readonly kind?: string;
  /** The greater, the worse. Of equal ones the last is the worst. */
  readonly weight?: number;
  /** Makes the fields: called once if the line is written, up to a second later, or never. */
  readonly fields: () => LogFields;
}

export class BoundedLog implements Logger {
  readonly #logger: Logger;
  readonly #ports: BoundedLogPorts;
  readonly #linesMax: number;
  /** The present second of each text. */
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

  /** Not bounded: who asks for this level wants to see everything. */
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

  /** Not bounded, and what was left out is told before it. */
  fatal(message: string, fields?: LogFields): void {
    this.flush();
    this.#logger.fatal(message, fields);
  }

  /** Writes the line, or counts it. */
  repeat(level: RepeatedLevel, message: string, line: RepeatedLine): void {
    const { clock, scheduler } = this.#ports;
    const nowMs = clock.monotonicMs();
    const periods = this.#periods[level];
    let period = periods.get(message);
    if (period === undefined || nowMs >= period.endMs) {
      period?.end();
      if (periods.size >= TEXTS_KEPT) forgetOver(periods, nowMs);
      period = new Period(nowMs + PERIOD_MS, (fields) => this.#logger[level](message, fields));
      periods.set(message, period);
    }
    if (period.written < this.#linesMax) {
      period.write(line);
      return;
    }
    period.leaveOut(line);
    period.timer ??= scheduler.after(period.endMs - nowMs, () => {
      periods.delete(message);
      period.end();
    });
  }

  /** Tells at once what was left out. To be called when the owner stops. */
  flush(): void {
    for (const periods of Object.values(this.#periods)) {
      for (const period of periods.values()) period.end();
      periods.clear();
    }
  }
}

/** Texts may hold numbers, such as a term: those that do not come again must not pile up. */
function forgetOver(periods: Map<string, Period>, nowMs: number): void {
  for (const [message, period] of periods) {
    if (nowMs < period.endMs) continue;
    periods.delete(message);
    period.end();
  }
}

/** A second of one text. */
class Period {
  readonly endMs: number;
  written = 0;
  /** Ends the period; there once a line was left out. */
  timer: Timer | undefined;
  readonly #write: (fields: LogFields) => void;
  #leftOut = 0;
  readonly #kinds = new Map<string, number>();
  #worst: RepeatedLine | undefined;

  constructor(endMs: number, write: (fields: LogFields) => void) {
    this.endMs = endMs;
    this.#write = write;
  }

  write(line: RepeatedLine): void {
    this.written++;
    this.#write(line.fields());
  }

  leaveOut(line: RepeatedLine): void {
    this.#leftOut++;
    if (line.kind !== undefined) this.#count(line.kind, 1);
    if ((line.weight ?? 0) >= (this.#worst?.weight ?? 0)) this.#worst = line;
  }

  /** Writes the worst line that was left out, with the number and the kinds of the others. */
  end(): void {
    this.timer?.cancel();
    const worst = this.#worst;
    if (worst === undefined) return;
    if (worst.kind !== undefined) this.#count(worst.kind, -1);
    const kinds = [...this.#kinds].filter(([, count]) => count > 0);
    this.#write({
      ...worst.fields(),
      ...(this.#leftOut === 1 ? {} : { 'not-logged-before': this.#leftOut - 1 }),
      ...(kinds.length === 0 ? {} : { 'not-logged-kinds': Object.fromEntries(kinds) }),
    });
  }

  #count(kind: string, by: number): void {
    this.#kinds.set(kind, (this.#kinds.get(kind) ?? 0) + by);
  }
}
