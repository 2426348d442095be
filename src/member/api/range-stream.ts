/**
 * KV.RangeStream of etcd 3.7: sends a range in chunks; the last one also has the header and count.
 * Each chunk is read only when the stream is writable, at the revision at which the stream started.
 * That revision is not pinned, so a compaction above it fails the stream.
 *
 * A range that is sorted by anything but the key needs all rows before it can send the first. It is
 * read whole, like a Range, and only sent in chunks.
 */
import type { Identity } from '../../auth/index.ts';
import { assert, defined } from '../../base/assert.ts';
import { keySuccessor } from '../../base/bytes.ts';
import { type Chunks, lengthOf } from '../../base/chunks.ts';
import type { Revision } from '../../base/ids.ts';
import { isInMemory } from '../../base/spool.ts';
import { RpcError, type ServerStreamCall } from '../../grpc/index.ts';
import {
  type Caller,
  checkRangeStreamRequest,
  delimited,
  EncodedRangeResponse,
  MvccError,
  type RangePart,
  RowPages,
} from '../../mvcc/index.ts';
import { RangeRequest, type RangeResponse, SortTarget } from '../../pb/index.ts';
import { keyDenial } from '../apply/key-permissions.ts';
import { fullHeader, type MemberView } from '../runtime/member-view.ts';
import type { Callers } from './callers.ts';
import { decoded, type ServiceEntry } from './decoded-request.ts';
import { measuredRange } from './kv.ts';
import { PacedSender } from './paced-sender.ts';
import { rpcFailure, unexpectedFailure } from './rpc-errors.ts';

/** Rows in the first chunk, as in etcd. Later chunks grow towards `chunkBytes`. */
const FIRST_CHUNK_ROWS = 10;
/** Tag of `RangeStreamResponse.range_response`. */
const RANGE_RESPONSE_TAG = 0x0a;

export function rangeStreamMethod(
  { maxRequestBytes }: { readonly maxRequestBytes: number },
  member: MemberView,
  callers: Callers,
): ServiceEntry {
  const handler = (call: ServerStreamCall, bytes: Uint8Array): void => {
    const request = decoded(RangeRequest, bytes, 'stream');
    if (request instanceof RpcError) return call.fail(request);
    const invalid = checkRangeStreamRequest(request);
    if (invalid !== undefined) return call.fail(rpcFailure(invalid));
    const serve = (identity: Identity): void => {
      const caller = {
        readsRows: true,
        // Fixed, like the revision, so that the chunks add up to the count.
        hidden: member.v2Protection.hiddenFrom(identity.username),
        get cancelled() {
          return call.cancelled;
        },
      };
      const source = { member, call: caller, identity, chunkBytes: maxRequestBytes };
      send(call, new RangeChunks(request, source)).catch((error: unknown) =>
        call.fail(unexpectedFailure(error, member)),
      );
    };
    const run = (): void => {
      if (!call.cancelled) callers.identify(call, serve);
    };
    if (request.serializable) run();
    else member.linearizable({ run, fail: (error) => call.fail(rpcFailure(error)) });
  };
  return ['/etcdserverpb.KV/RangeStream', { kind: 'server-stream', handler }];
}

async function send(call: ServerStreamCall, chunks: RangeChunks): Promise<void> {
  const sender = new PacedSender(call);
  await chunks.begin();
  while (!chunks.isDone && !call.cancelled) {
    const chunk = await chunks.next();
    call.charge?.(lengthOf(chunk));
    await sender.send(chunk);
  }
  call.end();
}

interface ChunkSource {
  readonly member: MemberView;
  readonly call: Caller;
  readonly identity: Identity;
  /** The approximate target size of a chunk. */
  readonly chunkBytes: number;
}

/** Reads a range chunk by chunk. Its methods reject if a read fails. */
class RangeChunks {
  readonly #request: RangeRequest;
  readonly #source: ChunkSource;
  isDone = false;
  /** The revision of the store when the stream began. */
  #startRevision: Revision = 0;
  #count = 0;
  #rowsLeft = 0;
  #hasMore = false;
  #rowsMax = FIRST_CHUNK_ROWS;
  /** The request for the part of the range that has not been read yet. */
  #rest: RangeRequest;
  /** The unsent rows, if the range is not sorted by key. */
  #sorted: Uint8Array[] | undefined;

  constructor(request: RangeRequest, source: ChunkSource) {
    this.#request = request;
    this.#source = source;
    this.#rest = request;
  }

  /** Counts the keys, so that the last chunk can be recognised. */
  async begin(): Promise<void> {
    const { limit, countOnly, revision } = this.#request;
    this.#checkAccess();
    const isSorted = this.#request.sortTarget !== SortTarget.KEY && !countOnly;
    const response = await this.#read({ ...this.#request, countOnly: !isSorted });
    const { header, count } = response;
    if (isSorted) this.#sorted = response.kvs;
    this.#startRevision = defined(header, 'a range response must have a header').revision;
    this.#rest = { ...this.#request, revision: revision > 0 ? revision : this.#startRevision };
    this.#count = count;
    if (countOnly) return;
    this.#hasMore = limit > 0 && count > limit;
    this.#rowsLeft = this.#hasMore ? limit : count;
  }

  /** Reads and encodes the next chunk. */
  async next(): Promise<Chunks> {
    const rows = this.#rowsLeft === 0 ? new RowPages() : await this.#readRows();
    this.#rowsLeft -= rows.length;
    this.isDone = this.#rowsLeft === 0;
    if (this.isDone) {
      const header = fullHeader(this.#source.member, this.#startRevision);
      return encodeChunk(rows, { header, more: this.#hasMore, count: this.#count });
    }
    const chunk = encodeChunk(rows, { header: undefined, more: false, count: 0 });
    this.#rowsMax = nextChunkRows(rows.length, lengthOf(chunk) / this.#source.chunkBytes);
    return chunk;
  }

  async #readRows(): Promise<RowPages> {
    const rowsMax = Math.min(this.#rowsMax, this.#rowsLeft);
    const part = { rowsMax, bytesMax: this.#source.chunkBytes };
    if (this.#sorted !== undefined) {
      this.#checkAccess();
      return takePart(this.#sorted, part);
    }
    const { rows, lastKey } = await this.#read(this.#rest, part);
    this.#rest.key = keySuccessor(defined(lastKey, HAS_ROWS));
    return rows;
  }

  async #read(request: RangeRequest, part?: RangePart): Promise<EncodedRangeResponse> {
    const result = await measuredRange(request, this.#source.member, this.#source.call, part);
    if (result instanceof MvccError) throw result;
    // Permissions may have changed since the last chunk.
    this.#checkAccess();
    return result;
  }

  #checkAccess(): void {
    const { member, identity } = this.#source;
    const denial = keyDenial({ kind: 'range', request: this.#request }, identity, member);
    if (denial !== undefined) throw denial;
  }
}

/** Removes the first rows from `rows`, up to the one that reaches `bytesMax`, and returns them. */
function takePart(rows: Uint8Array[], { rowsMax, bytesMax }: RangePart): RowPages {
  let count = 0;
  for (let bytes = 0; count < rowsMax && bytes < bytesMax; count++) {
    bytes += defined(rows[count], HAS_ROWS).length;
  }
  const pages = new RowPages();
  for (const row of rows.splice(0, count)) pages.add(row, --count);
  return pages;
}

const HAS_ROWS = 'the range must return the keys that it counted';

/** A RangeStreamResponse, which refers to the pages of `rows`. */
function encodeChunk(rows: RowPages, { header, more, count }: Omit<RangeResponse, 'kvs'>): Chunks {
  const response = new EncodedRangeResponse(rows, { current: 0, more, count });
  response.header = header;
  const encoded = response.encode();
  assert(isInMemory(encoded), 'a chunk must not be spooled');
  return delimited(RANGE_RESPONSE_TAG, [encoded].flat());
}

/** The row limit of the next chunk. `sizeRatio` is the last chunk's size over the target size. */
function nextChunkRows(rows: number, sizeRatio: number): number {
  if (sizeRatio < 0.5) return rows * 2;
  return sizeRatio > 2 ? Math.max(1, Math.trunc(rows / 2)) : rows;
}
