import { CodedError } from '../../base/coded-error.ts';

export type HpackErrorCode =
  /** The block ends inside a field. */
  | 'HPACK_CUT'
  /** An index that neither table has. */
  | 'HPACK_INDEX'
  /** An integer has too many continuation bytes. */
  | 'HPACK_INTEGER'
  /** A string contains EOS, or its padding is longer than 7 bits or not a prefix of EOS. */
  | 'HPACK_HUFFMAN'
  /** A table size update exceeds the limit, follows a field, or is the third in its block. */
  | 'HPACK_TABLE_SIZE';

/**
 * Thrown when a header block cannot be decoded. The dynamic tables may now be out of sync, so the
 * connection must be closed with COMPRESSION_ERROR.
 */
export class HpackError extends CodedError<HpackErrorCode> {
  override readonly name = 'HpackError';

  constructor(code: HpackErrorCode, message: string) {
    super(code, message);
  }
}
