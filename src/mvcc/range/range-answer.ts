/** The answer to a range: a RangeResponse whose rows are in their encoding already. */
import type { Revision } from '../../base/ids.ts';
import { encodeBrief, RangeResponse, ResponseHeader, Writer } from '../../pb/index.ts';
import type { RowPages } from './row-pages.ts';

const writer = new Writer();

/** The response to a plain get. `row` is copied; it is empty if the key does not exist. */
export function encodeGetResponse(header: ResponseHeader, row: Uint8Array): Uint8Array {
  const kvs = row.length === 0 ? [] : [row];
  return encodeBrief(RangeResponse, { header, kvs, more: false, count: kvs.length });
}

export class RangeAnswer implements RangeResponse {
  header: ResponseHeader | undefined;
  readonly more: boolean;
  readonly count: number;
  readonly #rows: RowPages;
  #kvs: Uint8Array[] | undefined = undefined;

  constructor(rows: RowPages, about: { current: Revision; more: boolean; count: number }) {
    this.header = ResponseHeader.create({ revision: about.current });
    this.more = about.more;
    this.count = about.count;
    this.#rows = rows;
  }

  get rowCount(): number {
    return this.#rows.length;
  }

  /** The encoded KeyValue of each row. */
  get kvs(): Uint8Array[] {
    this.#kvs ??= this.#rows.rows();
    return this.#kvs;
  }

  /**
   * The encoded response; a long one comes in pieces, which belong one behind the other. They do
   * not change any more.
   */
  encode(): Uint8Array | readonly Uint8Array[] {
    const rows = this.#rows.pieces();
    const head = { header: this.header, kvs: [], more: false, count: 0 };
    const tail = { header: undefined, kvs: [], more: this.more, count: this.count };
    if (rows.length > 1) return [RangeResponse.encode(head), ...rows, RangeResponse.encode(tail)];
    writer.reset();
    RangeResponse.write(tail, writer);
    if (rows[0] !== undefined) writer.fields(rows[0]);
    RangeResponse.write(head, writer);
    return writer.finishBrief();
  }
}
