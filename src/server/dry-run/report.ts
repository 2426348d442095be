import { messageOf } from '../../base/error-text.ts';
import type { LogFields } from '../../base/ports/logger.ts';
import { hintLine } from '../cli/hints.ts';
import { makeLogger, type NamedLogger } from '../platform/logging/logger.ts';

/** The output of a dry run: one line for each finding. */
export class Report {
  errors = 0;
  /** The logger for startup code that the dry run reuses. Its warnings become findings. */
  readonly logger: NamedLogger = makeLogger({ level: 'warn', format: 'json' }, (line) => {
    const {
      level: _level,
      ts: _ts,
      caller: _caller,
      msg,
      ...fields
    } = JSON.parse(line) as LogFields;
    this.warn(String(msg), fields);
  });
  readonly #print: (text: string) => void;

  constructor(print: (text: string) => void) {
    this.#print = print;
  }

  ok(text: string): void {
    this.#print(`ok       ${text}\n`);
  }

  warn(text: string, fields: LogFields = {}): void {
    const details = Object.keys(fields).length === 0 ? '' : ` ${JSON.stringify(fields)}`;
    this.#print(`warning  ${text}${details}\n`);
  }

  error(text: string): void {
    this.errors++;
    this.#print(`error    ${text}\n`);
  }

  /** Runs one check. If it throws, that is reported, so that the other checks can still run. */
  async check<T>(topic: string, run: () => T | Promise<T>): Promise<T | undefined> {
    try {
      return await run();
    } catch (error) {
      this.error(`${topic}: ${messageOf(error)}`);
      this.#print(hintLine(error));
      return undefined;
    }
  }
}
