/** A RangeResponse whose rows are already in wire format. */
import type { Revision } from '../../base/ids.ts';
import { type Part, type SpoolableMessage, SpooledBytes } from '../../base/spool.ts';
import { encodeBrief, RangeResponse, ResponseHeader, Writer } from '../../pb/index.ts';
import { type RowPages, SHORT_RESPONSE_BYTES } from './row-pages.ts';

/** Up to this many rows, the generated codec is fast enough. */
const SHORT_RESPONSE_ROWS = 256;

const writer = new Writer();

/** The response to a plain get. `row` is copied; it is empty if the key does not exist. */
export function encodeGetResponse(header: ResponseHeader, row: Uint8Array): Uint8Array {
  const kvs = row.length === 0 ? [] : [row];
  return encodeBrief(RangeResponse, { header, kvs, more: false, count: kvs.length });
}

/** The fields of a response that come before its rows, and those after them. */
export function encodeRangeEnds({
  header,
  more,
  count,
}: Omit<RangeResponse, 'kvs'>): [head: Uint8Array, tail: Uint8Array] {
  return [
    RangeResponse.encode({ header, kvs: [], more: false, count: 0 }),
    RangeResponse.encode({ header: undefined, kvs: [], more, count }),
  ];
}

export class EncodedRangeResponse implements RangeResponse {
  header: ResponseHeader | undefined;
  readonly more: boolean;
  readonly count: number;
  /** Of a part: the key of its last row. */
  lastKey: Uint8Array | undefined = undefined;
  readonly rows: RowPages;
  #kvs: Uint8Array[] | undefined = undefined;

  constructor(rows: RowPages, about: { current: Revision; more: boolean; count: number }) {
    this.header = ResponseHeader.create({ revision: about.current });
    this.more = about.more;
    this.count = about.count;
    this.rows = rows;
  }

  /** Whether decoding the rows, to encode them again, would take too long for one turn. */
  get isLong(): boolean {
    return this.rows.length > SHORT_RESPONSE_ROWS || this.rows.bytes > SHORT_RESPONSE_BYTES;
  }

  /** The encoded KeyValue of each row. */
  get kvs(): Uint8Array[] {
    this.#kvs ??= this.rows.rows();
    return this.#kvs;
  }

  /** The encoded response. A large one is a list of immutable chunks, to be sent in order. */
  encode(): SpoolableMessage {
    return this.#encodeWith(this.rows.parts());
  }

  /** See {@link RowPages.unsettledParts}. */
  encodeUnsettled(): SpoolableMessage {
    return this.#encodeWith(this.rows.unsettledParts());
  }

  #encodeWith(rows: readonly Part[]): SpoolableMessage {
    const [first] = rows;
    if (rows.length > 1 || first instanceof SpooledBytes) {
      const [head, tail] = encodeRangeEnds(this);
      return [head, ...rows, tail];
    }
    writer.reset();
    RangeResponse.write({ header: undefined, kvs: [], more: this.more, count: this.count }, writer);
    if (first !== undefined) writer.fields(first);
    RangeResponse.write({ header: this.header, kvs: [], more: false, count: 0 }, writer);
    return writer.finishBrief();
  }
}
