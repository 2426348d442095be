/**
 * Errors for raft entries that cannot be applied. They are fatal: a member that skipped such an
 * entry would diverge from the others.
 */
import { CodedError } from '../../base/coded-error.ts';
import type { LogIndex } from '../../base/ids.ts';
import { type Entry, WireError } from '../../pb/index.ts';

/** Thrown for an entry whose bytes cannot be decoded. */
export class UnreadableEntryError extends CodedError<'APPLY_UNREADABLE_ENTRY'> {
  override readonly name = 'UnreadableEntryError';

  constructor(index: LogIndex, cause: WireError) {
    const message = `entry ${index} of the raft log cannot be decoded: ${cause.message}`;
    super('APPLY_UNREADABLE_ENTRY', message, { cause });
  }
}

/** Returns `decode(entry)`, rethrowing a WireError as an UnreadableEntryError. */
export function decodeEntryWith<T>(entry: Entry, decode: (entry: Entry) => T): T {
  try {
    return decode(entry);
  } catch (error) {
    if (!(error instanceof WireError)) throw error;
    throw new UnreadableEntryError(entry.index, error);
  }
}

/** Thrown for an entry that can be decoded, but asks for something that this version cannot do. */
export class UnsupportedEntryError extends CodedError<'APPLY_UNSUPPORTED_ENTRY'> {
  override readonly name = 'UnsupportedEntryError';

  constructor(what: string) {
    super(
      'APPLY_UNSUPPORTED_ENTRY',
      `the raft log holds a request this version cannot apply: ${what}`,
    );
  }
}
