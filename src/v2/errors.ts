/** v2 API errors: an error code, its fixed message, and a cause. */
import { CodedError } from '../base/coded-error.ts';

/** etcd's message for each v2 error code. */
export const TREE_ERROR_TEXTS = {
  100: 'Key not found',
  101: 'Compare failed',
  102: 'Not a file',
  104: 'Not a directory',
  105: 'Key already exists',
  107: 'Root is read only',
  108: 'Directory not empty',
  401: 'The event in requested index is outdated and cleared',
} as const;

export type TreeErrorNumber = keyof typeof TREE_ERROR_TEXTS;

/** Thrown when the v2 store rejects a request. The store is unchanged. */
export class TreeError extends CodedError<'V2_REFUSED'> {
  override readonly name = 'TreeError';
  readonly number: TreeErrorNumber;
  /** The `cause` field of the response, usually a path. */
  readonly reason: string;

  constructor(number: TreeErrorNumber, reason: string) {
    super('V2_REFUSED', `${TREE_ERROR_TEXTS[number]} (${reason})`);
    this.number = number;
    this.reason = reason;
  }
}
