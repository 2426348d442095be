/** The warning "apply request took too long", with etcd's text and fields. */
import type { BoundedLog } from '../../../base/bounded-log.ts';
import { goDurationText } from '../../../base/go-duration.ts';
import { responseBytes } from '../../../mvcc/index.ts';
import {
  InternalRaftRequest,
  type MessageCodec,
  messageText,
  SERVICES,
} from '../../../pb/index.ts';
import type { LoggedRequest, Outcome, RequestKind } from '../../apply/requests.ts';
import type { OnSlowApply } from '../../meters/apply-meters.ts';

export interface SlowApply {
  readonly tookMs: number;
  /** The threshold, `--warning-apply-duration`. */
  readonly expectedMs: number;
  readonly kind: RequestKind | 'range';
  /** Lazy, because formatting a request is expensive: called only if the line is logged. */
  readonly texts: () => SlowApplyTexts;
}

export interface SlowApplyTexts {
  /** The kind of read; empty for a write. */
  readonly prefix: '' | 'read-only range ' | 'read-only txn ';
  readonly request: string;
  /** Size of the response, such as `size:27`; empty when the request failed. */
  readonly response: string;
  readonly error: string | undefined;
}

/** Logs the warning for an entry or a read. `log` is rate limited, and only counts the excess. */
export function warnOfSlowApply(
  log: BoundedLog,
  { tookMs, expectedMs, kind, texts }: SlowApply,
): void {
  log.repeat('warn', 'apply request took too long', {
    kind,
    weight: tookMs,
    fields: () => {
      const { prefix, request, response, error } = texts();
      return {
        took: goDurationText(tookMs),
        'expected-duration': goDurationText(expectedMs),
        prefix,
        request,
        response,
        ...(error === undefined ? {} : { error }),
      };
    },
  });
}

/** Returns the callback that logs the warning for an entry that took longer than `expectedMs`. */
export function warningOfSlowEntries(log: BoundedLog, expectedMs: number): OnSlowApply {
  return (request, outcome, tookMs) =>
    warnOfSlowApply(log, {
      tookMs,
      expectedMs,
      kind: request.kind,
      texts: () => entryTexts(request, outcome),
    });
}

/** The fields of the warning that describe an entry and its outcome. */
export function entryTexts({ kind, id, request }: LoggedRequest, outcome: Outcome): SlowApplyTexts {
  const field = InternalRaftRequest.fields.find(({ name }) => name === kind);
  const codec = field?.message?.();
  const text = codec === undefined ? '' : messageText(codec, request);
  return {
    prefix: '',
    request: `header:<ID:${id} > ${field?.protoName}:<${text}>`,
    response: responseText(codec, outcome),
    error: outcome.error?.message,
  };
}

/** The codec of the response, by the codec of the request. */
const RESPONSES: ReadonlyMap<MessageCodec<object>, MessageCodec<object>> = new Map(
  SERVICES.flatMap(({ methods }) => Object.values(methods)).map(({ request, response }) => [
    request,
    response,
  ]),
);

function responseText(request: MessageCodec<object> | undefined, outcome: Outcome): string {
  const codec = request === undefined ? undefined : RESPONSES.get(request);
  if (codec === undefined || outcome.error !== undefined) return '';
  return outcome.response === undefined ? '' : `size:${responseBytes(codec, outcome.response)}`;
}
