/**
 * The KV service of a proxy: serializable ranges are answered from a cache, and writes remove from
 * it what they change.
 */
import { latin1 } from '../../base/bytes.ts';
import { type Call, RpcError, type UnaryCall } from '../../grpc/index.ts';
import {
  KVService,
  type MethodDescriptor,
  RangeRequest,
  type RequestOp,
  type TxnRequest,
} from '../../pb/index.ts';
import { decoded, type ServiceEntry } from '../api/decoded-request.ts';
import { forwardUnary } from './forwarded.ts';
import { keysOf, type RangeCache } from './range-cache.ts';
import { failureBy, optionsFor, type Upstream } from './upstream.ts';

export interface KvPorts {
  readonly upstream: Upstream;
  readonly cache: RangeCache;
  readonly counters: CacheCounters;
}

/** How many serializable ranges the cache had an answer for, and how many it had not. */
export interface CacheCounters {
  hits: number;
  misses: number;
}

export function kvService(ports: KvPorts): ServiceEntry[] {
  const { Range, Put, DeleteRange, Txn, Compact } = KVService.methods;
  const { cache } = ports;
  const range = (call: UnaryCall, bytes: Uint8Array): void => answerRange(call, bytes, ports);
  return [
    [Range.path, { kind: 'unary', handler: range }],
    changing(Put, ports, ({ key }) => cache.invalidate(keysOf(key))),
    changing(DeleteRange, ports, ({ key, rangeEnd }) => cache.invalidate(keysOf(key, rangeEnd))),
    changing(Txn, ports, (txn) => invalidateTxn(txn, cache)),
    changing(Compact, ports, ({ revision }) => cache.compact(revision)),
  ];
}

function answerRange(
  call: UnaryCall,
  bytes: Uint8Array,
  { upstream, cache, counters }: KvPorts,
): void {
  const request = decoded(RangeRequest, bytes, 'unary');
  if (request instanceof RpcError) return call.fail(request);
  const { key, rangeEnd, revision, serializable } = request;
  const id = idOf(call, request);
  if (serializable) {
    const kept = cache.get(id);
    if (kept !== undefined) {
      counters.hits++;
      return call.reply(kept);
    }
    counters.misses++;
  }
  const expected = cache.expect(id, keysOf(key, rangeEnd), revision);
  const options = { ...optionsFor(call), isRepeatable: true };
  upstream.call(KVService.methods.Range.path, bytes, options).then(
    (response) => {
      cache.keep(expected, response);
      call.reply(response);
    },
    (error: unknown) => {
      cache.abandon(expected);
      call.fail(failureBy(error));
    },
  );
}

/**
 * Name of an answer in the cache. Answers belong to a user. That of a linearizable range also
 * serves serializable ones, so both have one name.
 */
function idOf(call: Call, request: RangeRequest): string {
  const user = call.metadata('token') ?? call.metadata('authorization') ?? '';
  return `${user}\n${latin1(RangeRequest.encode({ ...request, serializable: true }))}`;
}

/**
 * Passes a call that may change keys on. `invalidate` runs before the caller is answered, even with
 * a failure: a client that has heard of a change, or of a comparison that failed, must not read
 * older data from the cache.
 */
function changing<Request, Response>(
  { path, request: codec }: MethodDescriptor<Request, Response>,
  { upstream }: KvPorts,
  invalidate: (request: Request) => void,
): ServiceEntry {
  const handler = (call: UnaryCall, bytes: Uint8Array): void => {
    const request = decoded(codec, bytes, 'unary');
    if (request instanceof RpcError) call.fail(request);
    else forwardUnary(call, bytes, { path, upstream, onAnswer: () => invalidate(request) });
  };
  return [path, { kind: 'unary', handler }];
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
