/** Names the entry in an exception that escapes apply, since every member may meet the same one. */

import { EMPTY_BYTES } from '../../base/bytes.ts';
import { CodedError } from '../../base/coded-error.ts';
import { messageOf } from '../../base/error-text.ts';
import { BackendError } from '../../base/ports/backend.ts';
import { type Entry, EntryType } from '../../pb/index.ts';
import { ServerError } from '../cluster/server-error.ts';
import { decodeEntry } from './entry-data.ts';

export class EntryFailedError extends CodedError<'APPLY_FAILED'> {
  override readonly name = 'EntryFailedError';
  readonly hint: string;

  constructor(entry: Entry, cause: unknown) {
    super('APPLY_FAILED', failureText(entry, cause), { cause });
    this.hint =
      'if every member fails at this entry, save the writes before it with ' +
      `etcdutl-ts snapshot save --before-entry ${entry.index}/${entry.term}, and restore that snapshot; ` +
      'see "All members fail at one entry" in docs/troubleshooting.md';
  }
}

/**
 * The entry is not at fault for a BackendError, which keeps its code and gets no hint, nor for a
 * ServerError, with which a member rejects a cluster version as etcd does.
 */
export function entryFailure(entry: Entry, error: unknown): Error {
  if (error instanceof ServerError) return error;
  if (!(error instanceof BackendError)) return new EntryFailedError(entry, error);
  return new BackendError(error.code, failureText(entry, error), error);
}

function failureText(entry: Entry, cause: unknown): string {
  const { index, term } = entry;
  return `failed to apply entry ${index} (term ${term}, ${kindOf(entry)}): ${messageOf(cause)}`;
}

function kindOf({ type, data = EMPTY_BYTES }: Entry): string {
  if (type !== EntryType.EntryNormal) return 'membership change';
  if (data.length === 0) return 'empty';
  try {
    return decodeEntry(data)?.kind ?? 'v2 request';
  } catch {
    // The cause says why.
    return 'unknown request';
  }
}
