/**
 * Logs slow calls with etcd's messages and field names: reads that exceed
 * `--warning-apply-duration` (also the threshold for applying entries), and unary calls that exceed
 * `--warning-unary-request-duration`.
 */

import { BoundedLog, type BoundedLogPorts } from '../../base/bounded-log.ts';
import { concatBytes, EMPTY_BYTES } from '../../base/bytes.ts';
import { lengthOf } from '../../base/chunks.ts';
import { goDurationText } from '../../base/go-duration.ts';
import type { Clock } from '../../base/ports/clock.ts';
import type { LogFields, Logger } from '../../base/ports/logger.ts';
import { type CallRecorder, type EndedCall, RpcError } from '../../grpc/index.ts';
import { decoded } from '../../member/api/decoded-request.ts';
import type { SlowCall, SlowCalls } from '../../member/meters/slow-calls.ts';
import { type SlowApplyTexts, warnOfSlowApply } from '../../member/runtime/node/slow-applies.ts';
import { KVService, type MessageCodec, messageText, type TxnResponse } from '../../pb/index.ts';
import { zapTime } from '../platform/logging/zap-time.ts';
import { requestText } from './audit-log.ts';

/**
 * The largest response that is decoded to count its keys, since decoding blocks the event loop. For
 * a larger response, the logged count is -1.
 */
export const COUNTED_RESPONSE_BYTES_MAX: number = 256 * 1024;
/** Enough for the key range of a read, or the first keys of a transaction. */
const LISTED_REQUEST_LENGTH_MAX = 400;

export interface SlowRequestOptions {
  readonly warningApplyDurationMs: number;
  readonly warningUnaryRequestDurationMs: number;
  /** Whether all unary calls are logged, at level debug. */
  readonly isDebugging: boolean;
  /** Overrides the default limit on lines per message and second. */
  readonly linesMax?: number | undefined;
}

export interface SlowRequestPorts extends BoundedLogPorts {
  readonly clock: Clock;
  readonly logger: Logger;
  /** The slow read counter, which is incremented here. */
  readonly reads: { slow: number };
  readonly recent: Pick<SlowCalls, 'offer'>;
}

/**
 * Returns a recorder that logs slow calls. It counts all slow reads, but formats only the lines
 * that the log's rate limit may let pass: under overload every call is slow, and logging each would add to
 * the load.
 */
export function slowRequests(options: SlowRequestOptions, ports: SlowRequestPorts): CallRecorder {
  const { warningApplyDurationMs, warningUnaryRequestDurationMs, isDebugging } = options;
  const { clock, logger, reads, recent } = ports;
  const log = new BoundedLog(logger, ports, options.linesMax);
  const thresholdMs = isDebugging
    ? -1
    : Math.min(warningApplyDurationMs, warningUnaryRequestDurationMs);
  const report = (call: EndedCall, tookMs: number, endMs: number): void => {
    const kind = call.reads;
    const isSlowRead = kind !== undefined && tookMs > warningApplyDurationMs;
    const isSlowStream = call.path === RangeStream.path && tookMs > warningApplyDurationMs;
    // The console's own polls are slow whenever a member is down, and would fill the list.
    if (
      call.via !== 'console' &&
      (isSlowRead || isSlowStream || tookMs > warningUnaryRequestDurationMs)
    )
      recent.offer(endMs, tookMs, () => slowCallOf(call, tookMs, clock.wallMs()));
    if (isSlowRead) {
      reads.slow++;
      const texts = (): SlowApplyTexts => readTexts(call, kind);
      warnOfSlowApply(log, { tookMs, expectedMs: warningApplyDurationMs, kind, texts });
    }
    if (tookMs <= warningUnaryRequestDurationMs && !isDebugging) return;
    const startMs = clock.wallMs() - (endMs - call.startMs);
    const fields = (): LogFields => ({ 'start time': zapTime(startMs), ...statsOf(call, tookMs) });
    if (isDebugging) logger.debug('request stats', fields());
    else log.repeat('warn', 'request stats', { kind: call.path, weight: tookMs, fields });
  };
  return (calls, endMs) => {
    for (const call of calls) {
      const tookMs = (call.readyMs ?? endMs) - call.startMs - (call.blockedMs ?? 0);
      const isTimed = call.kind === 'unary' || call.path === RangeStream.path;
      if (tookMs > thresholdMs && isTimed) report(call, tookMs, endMs);
    }
  };
}

function slowCallOf(call: EndedCall, tookMs: number, timeMs: number): SlowCall {
  const { path, peer, user, clientCommonName, request = EMPTY_BYTES } = call;
  return {
    path,
    timeMs: Math.round(timeMs),
    tookMs: Math.round(tookMs),
    remote: peer,
    user: user ?? clientCommonName ?? '',
    request: requestText(path, request)?.slice(0, LISTED_REQUEST_LENGTH_MAX) ?? '',
    responseBytes: sizeOf(call),
  };
}

const { Range, RangeStream, Put, DeleteRange, Txn } = KVService.methods;

type ReadKind = NonNullable<EndedCall['reads']>;

function readTexts(call: EndedCall, kind: ReadKind): SlowApplyTexts {
  const error = call.failure?.message;
  if (kind === 'range') {
    const { request, response } = messagesOf(call, Range);
    const found = response === undefined ? '' : `range_response_count:${response.kvs.length} `;
    return {
      prefix: 'read-only range ',
      request: textOf(Range.request, request),
      response: `${found}${sizeText(call)}`,
      error,
    };
  }
  const { request, response } = messagesOf(call, Txn);
  const found = response === undefined ? '' : `responses:<${countsText(response)}> `;
  return {
    prefix: 'read-only txn ',
    request: textOf(Txn.request, request),
    response: `${found}${sizeText(call)}`,
    error,
  };
}

function textOf<T extends object>(codec: MessageCodec<T>, request: T | undefined): string {
  return request === undefined ? '' : messageText(codec, request);
}

function countsText({ responses }: TxnResponse): string {
  return responses
    .map(({ responseRange }) => `range_response_count:${responseRange?.kvs.length ?? 0}`)
    .join(' ');
}

function sizeText(call: EndedCall): string {
  return call.response === undefined ? '' : `size:${sizeOf(call)}`;
}

/** The response size. Its chunks are not concatenated: for 32 MiB that would take 170 ms. */
function sizeOf({ response = [], spooledBytes, streamedBytes }: EndedCall): number {
  return streamedBytes ?? spooledBytes ?? lengthOf(response);
}

/**
 * The fields of `request stats`. As in etcd, only Range, Put, DeleteRange and Txn have counts and
 * sizes.
 */
function statsOf(call: EndedCall, tookMs: number): Record<string, unknown> {
  const counted = countsOf(call);
  const { counts, content } = counted ?? { counts: [-1, -1], content: '' };
  const { request = EMPTY_BYTES } = call;
  return {
    'time spent': goDurationText(tookMs),
    remote: call.peer,
    'response type': call.path,
    'request count': counts[0],
    'request size': counted === undefined ? -1 : request.length,
    'response count': counts[1],
    'response size': counted === undefined ? -1 : sizeOf(call),
    'request content': content,
  };
}

/** The `request count`, `response count` and `request content` fields of a call. */
interface CallCounts {
  readonly counts: readonly [request: number, response: number];
  readonly content: string;
}

function countsOf(call: EndedCall): CallCounts | undefined {
  switch (call.path) {
    case Range.path:
      return counted(call, Range, (_request, response) => [0, response?.count ?? uncounted(call)]);
    case Put.path:
      return counted(call, Put, () => [1, 0]);
    case DeleteRange.path:
      return counted(call, DeleteRange, (_request, response) => [0, response?.deleted ?? 0]);
    case Txn.path:
      return counted(call, Txn, ({ success, failure }, response) => [
        (response?.succeeded === true ? success : failure).length,
        0,
      ]);
    default:
      return undefined;
  }
}

/** The count for an undecoded response: 0 if there was none, -1 if it was too large. */
function uncounted({ response }: EndedCall): number {
  return response === undefined ? 0 : -1;
}

interface Codecs<Request, Response> {
  readonly request: MessageCodec<Request>;
  readonly response: MessageCodec<Response>;
}

function counted<Request extends object, Response>(
  call: EndedCall,
  codecs: Codecs<Request, Response>,
  count: (request: Request, response: Response | undefined) => CallCounts['counts'],
): CallCounts | undefined {
  const { request, response } = messagesOf(call, codecs);
  if (request === undefined) return undefined;
  return { counts: count(request, response), content: messageText(codecs.request, request) };
}

/** Decodes a call's request (undefined if malformed) and response (undefined if too large). */
function messagesOf<Request, Response>(
  { request, response, spooledBytes }: EndedCall,
  codecs: Codecs<Request, Response>,
): { readonly request: Request | undefined; readonly response: Response | undefined } {
  const message = request === undefined ? undefined : decoded(codecs.request, request, 'unary');
  const isCounted =
    response !== undefined &&
    spooledBytes === undefined &&
    lengthOf(response) <= COUNTED_RESPONSE_BYTES_MAX;
  return {
    request: message instanceof RpcError ? undefined : message,
    response: isCounted ? codecs.response.decode(concatBytes(response)) : undefined,
  };
}
