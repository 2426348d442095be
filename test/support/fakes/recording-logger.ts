/** A log that keeps its lines. */
import type { LogFields, Logger } from '../../../src/base/ports/logger.ts';
import { type ErrorScope, type LineLevel } from '../../../src/base/ports/logger.ts';
import { failTest } from '../contained-errors.ts';

interface LogLine {
  readonly level: LineLevel;
  readonly message: string;
  readonly fields: LogFields;
}

export class RecordingLogger implements Logger {
  readonly lines: LogLine[] = [];
  /** A contained error fails the test, unless the test has set this to collect them. */
  containedErrors: { scope: ErrorScope; error: unknown }[] | undefined;

  debug(message: string, fields: LogFields = {}): void {
    this.lines.push({ level: 'debug', message, fields });
  }

  info(message: string, fields: LogFields = {}): void {
    this.lines.push({ level: 'info', message, fields });
  }

  warn(message: string, fields: LogFields = {}): void {
    this.lines.push({ level: 'warn', message, fields });
  }

  error(message: string, fields: LogFields = {}): void {
    this.lines.push({ level: 'error', message, fields });
  }

  fatal(message: string, fields: LogFields = {}): void {
    this.lines.push({ level: 'fatal', message, fields });
  }

  contained(scope: ErrorScope, error: unknown): void {
    if (this.containedErrors === undefined) failTest(error);
    else this.containedErrors.push({ scope, error });
  }

  /** The `error` fields of what was warned of, as texts. */
  get warnings(): string[] {
    return this.lines
      .filter(({ level }) => level === 'warn')
      .map(({ fields }) => String(fields['error']));
  }
}
