/**
 * Encodes responses to txns and deletes that hold many rows. Their slices have encoded the rows
 * already; the generated codecs would handle each row again, all in one turn.
 */
import { concatBytes } from '../../base/bytes.ts';
import { lengthOf } from '../../base/chunks.ts';
import {
  BLOCK_BYTES,
  joinUnspooled,
  type Part,
  type Spool,
  type SpoolableMessage,
  settleParts,
} from '../../base/spool.ts';
import {
  DeleteRangeResponse,
  encodeBrief,
  type MessageCodec,
  PutResponse,
  type ResponseHeader,
  ResponseOp,
  TxnResponse,
  Writer,
} from '../../pb/index.ts';
import { EncodedRangeResponse } from '../range/range-response.ts';
import { RowPages } from '../range/row-pages.ts';

/** Tags of length-delimited fields. */
const PREV_KVS_TAG = 0x1a;
export const RESPONSES_TAG = 0x1a;
export const OP_RANGE_TAG = 0x0a;
const PREV_KV_TAG = 0x12;
const OP_PUT_TAG = 0x12;
const OP_DELETE_TAG = 0x1a;
const OP_TXN_TAG = 0x22;

const SHORT_PART_BYTES = 4096;

const writer = new Writer();

/** The response to a delete of a range with `prev_kv`, whose rows are encoded already. */
export class PrevKvsResponse implements DeleteRangeResponse {
  header: ResponseHeader | undefined;
  readonly #rows = new RowPages(PREV_KVS_TAG);
  readonly #spool: Spool | undefined;

  constructor(spool: Spool | undefined) {
    this.#spool = spool;
  }

  /** Adds the encoded KeyValue of a deleted key. `follow` estimates the remaining rows. */
  add(prevKv: Uint8Array, follow: number): void {
    const rows = this.#rows;
    rows.add(prevKv, follow);
    if (follow === 0 || rows.bytes - rows.spooledBytes >= BLOCK_BYTES) rows.offerTo(this.#spool);
  }

  get deleted(): number {
    return this.#rows.length;
  }

  get prevKvs(): Uint8Array[] {
    return DeleteRangeResponse.decode(concatBytes(this.#rows.chunks())).prevKvs;
  }

  encode(): readonly Part[] {
    const head = { header: this.header, deleted: this.deleted, prevKvs: [] };
    return [DeleteRangeResponse.encode(head), ...this.#rows.parts()];
  }
}

/** The response to a put in a txn, with a long previous value. */
export class PrevKvResponse implements PutResponse {
  header: ResponseHeader | undefined;
  readonly #rows = new RowPages(PREV_KV_TAG);

  constructor(header: ResponseHeader | undefined, prevKv: Uint8Array, spool: Spool | undefined) {
    this.header = header;
    this.#rows.add(prevKv, 0);
    this.#rows.offerTo(spool);
  }

  get prevKv(): Uint8Array | undefined {
    return PutResponse.decode(concatBytes(this.#rows.chunks())).prevKv;
  }

  encode(): readonly Part[] {
    return [PutResponse.encode({ header: this.header, prevKv: undefined }), ...this.#rows.parts()];
  }
}

/** The response to a read-only txn. */
export class ReadTxnResponse implements TxnResponse {
  header: ResponseHeader | undefined;
  readonly succeeded: boolean;
  readonly #responses: readonly Part[];

  /** `responses` are the encoded fields of that name, unsettled: the spool is not written yet. */
  constructor(header: ResponseHeader, succeeded: boolean, responses: readonly Part[]) {
    this.header = header;
    this.succeeded = succeeded;
    this.#responses = responses;
  }

  get responses(): ResponseOp[] {
    return TxnResponse.decode(joinUnspooled(settleParts(this.#responses))).responses;
  }

  encode(): readonly Part[] {
    const { header, succeeded } = this;
    const head = encodeBrief(TxnResponse, { header, succeeded, responses: [] });
    return [head, ...settleParts(this.#responses)];
  }
}

/** A range's response as an unsettled element of `TxnResponse.responses`. */
export function rangeOpParts(response: EncodedRangeResponse): readonly Part[] {
  return delimited(RESPONSES_TAG, delimited(OP_RANGE_TAG, [response.encodeUnsettled()].flat()));
}

/**
 * Encodes any response of the store. Unlike `encodeBrief`, it does not copy the rows of a long one.
 */
export function encodeResponse<T extends object>(
  codec: MessageCodec<T>,
  response: T,
): SpoolableMessage {
  return isLong(response) ? joinShort(chunksOf(response)) : encodeBrief(codec, response);
}

/** Joins adjacent short parts. A queued part takes hundreds of bytes, and only its length is counted. */
function joinShort(parts: readonly Part[]): SpoolableMessage {
  const joined: Part[] = [];
  const short: Uint8Array[] = [];
  const endShort = (): void => {
    if (short.length <= 1) return void joined.push(...short.splice(0));
    writer.reset();
    for (const part of short.splice(0).reverse()) writer.fields(part);
    joined.push(writer.finishBrief());
  };
  for (const part of parts) {
    if (part instanceof Uint8Array && part.length < SHORT_PART_BYTES) short.push(part);
    else {
      endShort();
      joined.push(part);
    }
  }
  endShort();
  return joined.length === 1 && joined[0] instanceof Uint8Array ? joined[0] : joined;
}

/** The length of {@link encodeResponse}'s result, without copying the rows of a long response. */
export function responseBytes<T extends object>(codec: MessageCodec<T>, response: T): number {
  return isLong(response) ? lengthOf(chunksOf(response)) : codec.encode(response).length;
}

function isLong(response: object): boolean {
  if (response instanceof ReadTxnResponse) return true;
  if ('responses' in response) return (response as TxnResponse).responses.some(isLongOp);
  if (response instanceof EncodedRangeResponse) return response.isLong;
  return response instanceof PrevKvsResponse;
}

function isLongOp({
  responseRange,
  responsePut,
  responseDeleteRange,
  responseTxn,
}: ResponseOp): boolean {
  if (responsePut instanceof PrevKvResponse) return true;
  const response = responseRange ?? responseDeleteRange ?? responseTxn;
  return response !== undefined && isLong(response);
}

/** The encoding of a response that {@link isLong}. */
function chunksOf(response: object): readonly Part[] {
  if (response instanceof EncodedRangeResponse || response instanceof PrevKvsResponse) {
    return [response.encode()].flat();
  }
  if (response instanceof ReadTxnResponse) return response.encode();
  const { header, succeeded, responses } = response as TxnResponse;
  const head = TxnResponse.encode({ header, succeeded, responses: [] });
  return [head, ...responses.flatMap((op) => delimited(RESPONSES_TAG, opChunks(op)))];
}

function opChunks(op: ResponseOp): readonly Part[] {
  if (!isLongOp(op)) return [ResponseOp.encode(op)];
  const { responseRange, responsePut, responseDeleteRange, responseTxn } = op;
  if (responsePut instanceof PrevKvResponse) return delimited(OP_PUT_TAG, responsePut.encode());
  if (responseRange !== undefined) return delimited(OP_RANGE_TAG, chunksOf(responseRange));
  if (responseTxn !== undefined) return delimited(OP_TXN_TAG, chunksOf(responseTxn));
  return delimited(OP_DELETE_TAG, chunksOf(responseDeleteRange as DeleteRangeResponse));
}

/** A field with a length prefix, whose value is `chunks`. */
export function delimited<Chunk extends Part>(
  tag: number,
  chunks: readonly Chunk[],
): (Uint8Array | Chunk)[] {
  writer.reset();
  writer.uint32(lengthOf(chunks));
  writer.tag(tag);
  return [writer.finish(), ...chunks];
}
