import { fromLatin1 } from '../../base/bytes.ts';
import { CodedError } from '../../base/coded-error.ts';
import { printableBytes } from '../../base/printable-bytes.ts';
import { type InvalidRow, ROW_PREFIX } from '../../v2/index.ts';

/** A longer key is cut off in messages. */
const SHOWN_KEY_BYTES = 256;

/** Fails v2 requests while the member's replica must not be served. Clients get its message. */
export class V2UnavailableError extends CodedError<'V2_UNAVAILABLE'> {
  override readonly name = 'V2UnavailableError';

  /** `hidesKey`: v2 auth may be enabled, and the caller cannot be authenticated. */
  static forRow({ key, revision, reason }: InvalidRow, hidesKey: boolean): V2UnavailableError {
    const named = hidesKey ? `under ${ROW_PREFIX}` : shownKey(key);
    return new V2UnavailableError(
      `the v3 key ${named}, written at revision ${revision}, is invalid: ${reason}; ` +
        "the member's log has the command that undoes that write",
    );
  }

  constructor(cause: string) {
    super('V2_UNAVAILABLE', `the v2 API is unavailable: ${cause}`);
  }
}

export function shownKey(key: string): string {
  const shown = printableBytes(fromLatin1(key.slice(0, SHOWN_KEY_BYTES)));
  return key.length > SHOWN_KEY_BYTES ? `${shown}...` : shown;
}
