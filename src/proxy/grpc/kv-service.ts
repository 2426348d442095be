/**
 * The proxy's KV service: serves serializable ranges from a cache that writes invalidate.
 *
 * Reads are encoded again, as by etcd's proxy, which drops a `range_end` that is present but empty.
 * etcd before 3.5.37 and 3.6.18 authorizes that as one key, and returns all later keys too. A write
 * loses the field when the member proposes it.
 */
import { copyBytes, latin1 } from '../../base/bytes.ts';
import { type Call, RpcError, type UnaryCall } from '../../grpc/index.ts';
import { decoded, type ServiceEntry } from '../../member/api/decoded-request.ts';
import { overlapsReserved, RESERVED_PREFIX } from '../../member/api/reserved-keys.ts';
import { isReadTxn } from '../../mvcc/index.ts';
import {
  KVService,
  type MethodDescriptor,
  RangeRequest,
  Reader,
  type RequestOp,
  ResponseHeader,
  type TxnRequest,
} from '../../pb/index.ts';
import type { AccessChecks } from './access-checks.ts';
import { forwardUnary } from './forwarded.ts';
import { keysOf, type RangeCache } from './range-cache.ts';
import { asRpcFailure, optionsFor, type Upstream } from './upstream.ts';

export interface KvPorts {
  readonly upstream: Upstream;
  readonly cache: RangeCache;
  readonly counters: CacheCounters;
  readonly access: AccessChecks;
  /** Whether `upstream` has this read in memory, and so serves it even while no member responds. */
  readonly isLeased: (request: RangeRequest) => boolean;
}

/** Cache hits and misses of serializable ranges. */
export interface CacheCounters {
  hits: number;
  misses: number;
}

export function kvService(ports: KvPorts): ServiceEntry[] {
  const { Range, Put, DeleteRange, Txn, Compact } = KVService.methods;
  const { cache } = ports;
  const range = (call: UnaryCall, bytes: Uint8Array): void => serveRange(call, bytes, ports);
  return [
    [Range.path, { kind: 'unary', handler: range }],
    invalidatingMethod(Put, ports, ({ key }) => cache.invalidate(keysOf(key))),
    invalidatingMethod(DeleteRange, ports, ({ key, rangeEnd }) =>
      cache.invalidate(keysOf(key, rangeEnd)),
    ),
    invalidatingMethod(Txn, ports, (txn) => invalidateTxn(txn, cache), isReadTxn),
    invalidatingMethod(Compact, ports, ({ revision }) => cache.compact(revision)),
  ];
}

function serveRange(call: UnaryCall, lent: Uint8Array, ports: KvPorts): void {
  const { cache, counters, access } = ports;
  // A copy, since the request may wait for the check of its permission.
  const request = decoded(RangeRequest, copyBytes(lent), 'unary');
  if (request instanceof RpcError) return call.fail(request);
  const id = cacheKeyOf(call, request);
  const forward = (): void => {
    if (request.serializable) counters.misses++;
    forwardRange(call, { id, request }, ports);
  };
  if (!request.serializable || cache.get(id) === undefined || ports.isLeased(request))
    return forward();
  access.check(call, request, (isPermitted) => {
    const cached = isPermitted ? cache.get(id) : undefined;
    if (cached === undefined) return forward();
    counters.hits++;
    call.reply(cached);
  });
}

function forwardRange(
  call: UnaryCall,
  { id, request }: { id: string; request: RangeRequest },
  { upstream, cache }: KvPorts,
): void {
  const { key, rangeEnd, revision } = request;
  const pending = cache.expect(id, keysOf(key, rangeEnd), revision);
  const options = optionsFor(call, true);
  upstream.call(KVService.methods.Range.path, RangeRequest.encode(request), options).then(
    (response) => {
      if (holdsV2Keys(request, response)) cache.abandon(pending);
      else cache.keep(pending, response, revisionOf(response));
      call.reply(response);
    },
    (error: unknown) => {
      cache.abandon(pending);
      call.fail(asRpcFailure(error));
    },
  );
}

/** Once v2 auth is enabled, a member leaves those keys out. It denies nothing, so `access` would not notice. */
function holdsV2Keys(request: RangeRequest, response: Uint8Array): boolean {
  if (!overlapsReserved(request)) return false;
  return Buffer.from(response.buffer, response.byteOffset, response.length).includes(
    RESERVED_PREFIX,
  );
}

/**
 * The cache key includes the token, so users never share responses. It ignores `serializable`, so a
 * linearizable response also serves later serializable reads.
 */
function cacheKeyOf(call: Call, request: RangeRequest): string {
  const user = call.metadata('token') ?? call.metadata('authorization') ?? '';
  return `${user}\n${latin1(RangeRequest.encode({ ...request, serializable: true }))}`;
}

/**
 * Forwards a write. `invalidate` runs before the response is sent, even on failure: a client that
 * has seen a change or a failed comparison must not then read older data from the cache.
 */
function invalidatingMethod<Request, Response>(
  { path, request: codec }: MethodDescriptor<Request, Response>,
  { upstream, cache }: KvPorts,
  invalidate: (request: Request) => void,
  isReadOnly: (request: Request) => boolean = () => false,
): ServiceEntry {
  const handler = (call: UnaryCall, bytes: Uint8Array): void => {
    const request = decoded(codec, bytes, 'unary');
    if (request instanceof RpcError) return call.fail(request);
    const onResponse = (response?: Uint8Array): void => {
      invalidate(request);
      if (response !== undefined) cache.noteChange(revisionOf(response));
    };
    const isRead = isReadOnly(request);
    const forwarded = isRead ? codec.encode(request) : bytes;
    forwardUnary(call, forwarded, { path, upstream, onResponse, isRead });
  };
  return [path, { kind: 'unary', handler }];
}

/** Every KV response begins with its header, so the rest need not be decoded. */
function revisionOf(response: Uint8Array): number {
  const reader = new Reader(response);
  if (reader.done || reader.tag() >>> 3 !== 1) return 0;
  return ResponseHeader.decode(reader.bytes()).revision;
}

function invalidateTxn({ compare, success, failure }: TxnRequest, cache: RangeCache): void {
  for (const { key, rangeEnd } of compare) cache.invalidate(keysOf(key, rangeEnd));
  for (const operation of [...success, ...failure]) invalidateOperation(operation, cache);
}

function invalidateOperation(operation: RequestOp, cache: RangeCache): void {
  const { requestPut, requestDeleteRange, requestTxn } = operation;
  if (requestPut !== undefined) cache.invalidate(keysOf(requestPut.key));
  if (requestTxn !== undefined) invalidateTxn(requestTxn, cache);
  if (requestDeleteRange === undefined) return;
  cache.invalidate(keysOf(requestDeleteRange.key, requestDeleteRange.rangeEnd));
}
