/** Collects what a check finds, in the order in which it is found. */
import { CodedError } from '../../../base/coded-error.ts';

/** The limit for faults, and for notes. Further faults are only counted; notes are dropped. */
export const FINDINGS_MAX = 100;

export interface Finding {
  /** A file, with the position in it if that is known, or a row, such as `key/5_0`. */
  readonly where: string;
  readonly what: string;
}

export class Findings {
  /** Faults. Any one of them fails the check. */
  readonly wrong: Finding[] = [];
  /** Anomalies that do not fail the check, such as a torn last write, which a start repairs. */
  readonly notes: Finding[] = [];
  #leftOut = 0;

  /** The number of faults omitted from `wrong` because of {@link FINDINGS_MAX}. */
  get leftOut(): number {
    return this.#leftOut;
  }

  /** Number of all faults. */
  get count(): number {
    return this.wrong.length + this.#leftOut;
  }

  add(where: string, what: string): void {
    if (this.wrong.length < FINDINGS_MAX) this.wrong.push({ where, what });
    else this.#leftOut++;
  }

  note(where: string, what: string): void {
    if (this.notes.length < FINDINGS_MAX) this.notes.push({ where, what });
  }

  /**
   * Runs one step of a check. If it throws a CodedError, records a fault at `where` and resolves to
   * undefined.
   */
  async of<T>(where: string, step: () => T | Promise<T>): Promise<T | undefined> {
    try {
      return await step();
    } catch (error) {
      if (!(error instanceof CodedError)) throw error;
      this.add(where, error.message);
      return undefined;
    }
  }
}
