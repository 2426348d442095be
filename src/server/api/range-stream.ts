/**
 * KV.RangeStream of etcd 3.7: a range in chunks, the last of which has the header and counts, too.
 * Each chunk is read when the client has room for it, all of them at the revision that the stream
 * began with. Nothing is held in between, so a compaction above that revision ends the stream.
 *
 * A range with a sort target other than the key has no first row until all rows are known. It is read
 * at once, as a Range is, and only sent in chunks.
 */
import type { Identity } from '../../auth/index.ts';
import { defined } from '../../base/assert.ts';
import { keySuccessor } from '../../base/bytes.ts';
import type { Revision } from '../../base/ids.ts';
import { RpcError, type ServerStreamCall } from '../../grpc/index.ts';
import {
  type Caller,
  checkRangeStreamRequest,
  MvccError,
  type RangePart,
} from '../../mvcc/index.ts';
import {
  KeyValue,
  RangeRequest,
  type RangeResponse,
  RangeStreamResponse,
  SortTarget,
} from '../../pb/index.ts';
import { keyRefusal } from '../apply/key-permissions.ts';
import { fullHeader, type MemberView } from '../member/member-view.ts';
import type { Callers } from './callers.ts';
import { decoded, type ServiceEntry } from './decoded-request.ts';
import { measuredRange } from './kv.ts';
import { PacedSender } from './paced-sender.ts';
import { rpcFailure, unexpectedFailure } from './rpc-errors.ts';

/** Rows of the first chunk, as in etcd; later chunks grow to the size that is wanted. */
const FIRST_CHUNK_ROWS = 10;

export function rangeStreamMethod(
  { maxRequestBytes }: { readonly maxRequestBytes: number },
  member: MemberView,
  callers: Callers,
): ServiceEntry {
  const handler = (call: ServerStreamCall, bytes: Uint8Array): void => {
    const request = decoded(RangeRequest, bytes, 'stream');
    if (request instanceof RpcError) return call.fail(request);
    const mistake = checkRangeStreamRequest(request);
    if (mistake !== undefined) return call.fail(rpcFailure(mistake));
    const serve = (identity: Identity): void => {
      const caller = {
        readsRows: true,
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
  while (!chunks.areOver && !call.cancelled) {
    const chunk = await chunks.next();
    call.charge?.(chunk.length);
    await sender.send([chunk]);
  }
  call.end();
}

interface ChunkSource {
  readonly member: MemberView;
  readonly call: Caller;
  readonly identity: Identity;
  /** The size that chunks should have, about. */
  readonly chunkBytes: number;
}

/**
 * Reads a range in chunks, one after the other. Its methods reject with the error of a failed read.
 */
class RangeChunks {
  readonly #request: RangeRequest;
  readonly #source: ChunkSource;
  areOver = false;
  /** The revision of the store when the stream began. */
  #current: Revision = 0;
  #count = 0;
  #rowsLeft = 0;
  #hasMore = false;
  #rowsMax = FIRST_CHUNK_ROWS;
  /** The request for the rest of the range, of which the next chunk reads the beginning. */
  #rest: RangeRequest;
  /** The rows that are not sent yet, of a range that is not in key order. */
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
    const { header, count, kvs } = await this.#read({ ...this.#request, countOnly: !isSorted });
    if (isSorted) this.#sorted = kvs;
    this.#current = defined(header, 'a range has its header').revision;
    this.#rest = { ...this.#request, revision: revision > 0 ? revision : this.#current };
    this.#count = count;
    if (countOnly) return;
    this.#hasMore = limit > 0 && count > limit;
    this.#rowsLeft = this.#hasMore ? limit : count;
  }

  /** Reads and encodes the next chunk. */
  async next(): Promise<Uint8Array> {
    const kvs = this.#rowsLeft === 0 ? [] : await this.#readRows();
    this.#rowsLeft -= kvs.length;
    this.areOver = this.#rowsLeft === 0;
    if (this.areOver) {
      const header = fullHeader(this.#source.member, this.#current);
      return encoded({ header, kvs, more: this.#hasMore, count: this.#count });
    }
    const chunk = encoded({ header: undefined, kvs, more: false, count: 0 });
    this.#rowsMax = rowsOfNext(kvs.length, chunk.length / this.#source.chunkBytes);
    this.#rest.key = keySuccessor(KeyValue.decode(defined(kvs.at(-1), HAS_ROWS)).key);
    return chunk;
  }

  async #readRows(): Promise<Uint8Array[]> {
    const rowsMax = Math.min(this.#rowsMax, this.#rowsLeft);
    const part = { rowsMax, bytesMax: this.#source.chunkBytes };
    if (this.#sorted === undefined) return (await this.#read(this.#rest, part)).kvs;
    this.#checkAccess();
    return takePart(this.#sorted, part);
  }

  async #read(request: RangeRequest, part?: RangePart): Promise<RangeResponse> {
    const result = await measuredRange(request, this.#source.member, this.#source.call, part);
    if (result instanceof MvccError) throw result;
    // Permissions may have changed since the last chunk.
    this.#checkAccess();
    return result;
  }

  #checkAccess(): void {
    const { member, identity } = this.#source;
    const refusal = keyRefusal({ kind: 'range', request: this.#request }, identity, member);
    if (refusal !== undefined) throw refusal;
  }
}

/** Removes the first rows from `rows`, up to the one that reaches `bytesMax`, and returns them. */
function takePart(rows: Uint8Array[], { rowsMax, bytesMax }: RangePart): Uint8Array[] {
  let count = 0;
  for (let bytes = 0; count < rowsMax && bytes < bytesMax; count++) {
    bytes += defined(rows[count], HAS_ROWS).length;
  }
  return rows.splice(0, count);
}

const HAS_ROWS = 'the keys that were counted are there';

function encoded(rangeResponse: RangeResponse): Uint8Array {
  return RangeStreamResponse.encode({ rangeResponse });
}

/**
 * Goes towards chunks of the size that is wanted, given the rows of one and its share of that size.
 */
function rowsOfNext(rows: number, share: number): number {
  if (share < 0.5) return rows * 2;
  return share > 2 ? Math.max(1, Math.trunc(rows / 2)) : rows;
}
