/**
 * Logs calls that took long, with etcd's texts and field names: reads beyond
 * `--warning-apply-duration`, which holds for applied entries, too, and unary calls beyond
 * `--warning-unary-request-duration`.
 */

import { BoundedLog, type BoundedLogPorts } from '../../base/bounded-log.ts';
import { concatBytes, EMPTY_BYTES } from '../../base/bytes.ts';
import { lengthOf } from '../../base/chunks.ts';
import { goDurationText } from '../../base/go-duration.ts';
import type { Clock } from '../../base/ports/clock.ts';
import type { LogFields, Logger } from '../../base/ports/logger.ts';
import { type CallRecorder, type EndedCall, RpcError } from '../../grpc/index.ts';
import { KVService, type MessageCodec, messageText, type TxnResponse } from '../../pb/index.ts';
import { decoded } from '../api/decoded-request.ts';
import { type SlowApplyTexts, warnOfSlowApply } from '../member/node/slow-applies.ts';
import { zapTime } from '../platform/logging/zap-time.ts';

/**
 * Longest answer that is decoded to count its keys: that takes time in which other requests wait.
 * The log has -1 for the count of a longer one.
 */
export const COUNTED_ANSWER_BYTES_MAX: number = 256 * 1024;

export interface SlowRequestOptions {
  readonly warningApplyDurationMs: number;
  readonly warningUnaryRequestDurationMs: number;
  /** Whether all unary calls are logged, at level debug. */
  readonly isDebugging: boolean;
  /** Lines of one text in a second, if not the usual number. */
  readonly linesMax?: number | undefined;
}

export interface SlowRequestPorts extends BoundedLogPorts {
  readonly clock: Clock;
  readonly logger: Logger;
  /** The meter of slow reads, which is counted up here. */
  readonly reads: { slow: number };
}

/**
 * The recorder that looks at the calls of each turn, and logs the slow ones. It counts all of them,
 * but makes texts only for those that the log takes: under overload every call is slow, and telling
 * of each would make the others slower still.
 */
export function slowRequests(options: SlowRequestOptions, ports: SlowRequestPorts): CallRecorder {
  const { warningApplyDurationMs, warningUnaryRequestDurationMs, isDebugging } = options;
  const { clock, logger, reads } = ports;
  const log = new BoundedLog(logger, ports, options.linesMax);
  const leastMs = isDebugging
    ? -1
    : Math.min(warningApplyDurationMs, warningUnaryRequestDurationMs);
  const look = (call: EndedCall, tookMs: number, endMs: number): void => {
    const kind = call.reads;
    if (kind !== undefined && tookMs > warningApplyDurationMs) {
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
      const tookMs = (call.readyMs ?? endMs) - call.startMs;
      if (tookMs > leastMs && call.kind === 'unary') look(call, tookMs, endMs);
    }
  };
}

const { Range, Put, DeleteRange, Txn } = KVService.methods;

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

/** The length of an answer. Its pieces are not joined: at 32 MiB that would take 170 ms. */
function sizeOf({ response = [], spooledBytes }: EndedCall): number {
  return spooledBytes ?? lengthOf(response);
}

/**
 * The fields of `request stats`. As in etcd, only the four calls about keys have counts and sizes.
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

/** The keys that a call asked for and got, and the text of its request. */
interface CallCounts {
  readonly counts: readonly [asked: number, answered: number];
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

/** The count for an answer that was not decoded: 0 if there was none, -1 if it was too long. */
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

/** The request, undefined if it cannot be decoded, and the answer, undefined if it is too long. */
function messagesOf<Request, Response>(
  { request, response, spooledBytes }: EndedCall,
  codecs: Codecs<Request, Response>,
): { readonly request: Request | undefined; readonly response: Response | undefined } {
  const asked = request === undefined ? undefined : decoded(codecs.request, request, 'unary');
  const isCounted =
    response !== undefined &&
    spooledBytes === undefined &&
    lengthOf(response) <= COUNTED_ANSWER_BYTES_MAX;
  return {
    request: asked instanceof RpcError ? undefined : asked,
    response: isCounted ? codecs.response.decode(concatBytes(response)) : undefined,
  };
}
