/**
 * Formats the audit log: one JSON line per completed call, with the caller, the keys and the
 * outcome. A stream also gets a line when it opens, and one for each watcher.
 */
import { concatBytes, EMPTY_BYTES } from '../../base/bytes.ts';
import { goDurationText } from '../../base/go-duration.ts';
import type { LeaseId } from '../../base/ids.ts';
import type { Clock } from '../../base/ports/clock.ts';
import {
  type Call,
  type CallRecorder,
  type EndedCall,
  type LateReplyRecorder,
  RpcError,
} from '../../grpc/index.ts';
import { decoded } from '../../member/api/decoded-request.ts';
import { hasWritten } from '../../member/api/kv.ts';
import type { StreamAudit } from '../../member/api/open-calls.ts';
import type { ResponseOf } from '../../member/apply/requests.ts';
import type { AuditScope } from '../../member/config/log-options.ts';
import type { LateWrite } from '../../member/runtime/writes/late-writes.ts';
import {
  InternalRaftRequest,
  KVService,
  LeaseService,
  type MessageCodec,
  messageText,
  Reader,
  ResponseHeader,
  SERVICES,
  type ServiceDescriptor,
  WatchCreateRequest,
  WatchService,
} from '../../pb/index.ts';
import { isChangeOrDenial, isRead, isReadMethod } from './audit-scope.ts';

export interface AuditPorts {
  readonly clock: Pick<Clock, 'wallMs'>;
  /** Writes complete lines, including their newlines. Must not throw. */
  readonly write: (lines: string) => void;
}

export interface AuditLog extends StreamAudit {
  readonly record: CallRecorder;
  readonly repliedLate: LateReplyRecorder;
  appliedLate(write: LateWrite): void;
}

export function auditLog({ clock, write }: AuditPorts, scope: AuditScope = 'all'): AuditLog {
  const isAll = scope === 'all';
  const time = (): string => new Date(clock.wallMs()).toISOString();
  return {
    record: (calls, endMs) => {
      const logged = isAll ? calls : calls.filter(isChangeOrDenial);
      if (logged.length === 0) return;
      const ts = time();
      write(logged.map((call) => line({ ts, ...completionFields(call, endMs) })).join(''));
    },
    repliedLate: (call, response) => {
      if (isRead(call)) return;
      const { path, request, changedKeys = false } = call;
      const outcome = outcomeFields({ path, request, changedKeys, response });
      write(
        line({ ts: time(), call: path, event: 'late', ...caller(call), ...outcome, code: 'OK' }),
      );
    },
    appliedLate: (late) => {
      const fields = lateFields(late);
      if (fields !== undefined) write(line({ ts: time(), ...fields }));
    },
    opened: (call, path) => {
      if (isAll) write(line({ ts: time(), call: path, event: 'open', ...caller(call) }));
    },
    renewed: (call, id) => {
      const { path } = LeaseService.methods.LeaseKeepAlive;
      write(
        line({ ts: time(), call: path, event: 'renew', ...caller(call), lease: leaseText(id) }),
      );
    },
    watched: (call, request, error) => {
      if (!isAll && error === undefined) return;
      const { path } = WatchService.methods.Watch;
      const text = messageText(WatchCreateRequest, request);
      const who = caller(call);
      write(line({ ts: time(), call: path, event: 'watch', ...who, request: text, error }));
    },
  };
}

/** One line; fields that are undefined are left out. */
function line(fields: Readonly<Record<string, string | number | boolean | undefined>>): string {
  return `${JSON.stringify(fields)}\n`;
}

function caller(call: Pick<Call, 'user' | 'clientCommonName' | 'peer' | 'via'>) {
  return {
    user: call.user,
    'common-name': call.clientCommonName,
    remote: call.peer,
    via: call.via,
  };
}

function completionFields(call: EndedCall, endMs: number) {
  const { path, kind, failure } = call;
  return {
    call: path,
    event: kind === 'unary' ? undefined : 'end',
    ...caller(call),
    ...outcomeFields(call),
    code: failure?.code ?? 'OK',
    error: failure?.message,
    took: goDurationText(endMs - call.startMs),
  };
}

type Exchange = Pick<EndedCall, 'path' | 'request' | 'response' | 'changedKeys'>;

function outcomeFields(exchange: Exchange) {
  const { path, request } = exchange;
  const changed = hasChangedKeys(exchange) || undefined;
  return {
    request: request === undefined ? undefined : requestText(path, request),
    revision: revisionOf(exchange),
    changed,
    succeeded: changed && path === KVService.methods.Txn.path ? hasSucceeded(exchange) : undefined,
    lease: leaseOf(exchange),
  };
}

/** Undefined for a request that changes nothing, or that the member has built from its client's. */
function lateFields(late: LateWrite) {
  const { kind, request } = late.request;
  const codec = InternalRaftRequest.fields.find(({ name }) => name === kind)?.message?.();
  const [path] = METHODS.entries().find(([, method]) => method.request === codec) ?? [];
  if (codec === undefined || path === undefined || isReadMethod(path)) return undefined;
  return {
    call: path,
    event: 'late',
    ...caller(late.author),
    request: messageText(codec, request),
    ...lateOutcome(late),
    lease: kind === 'leaseGrant' || kind === 'leaseRevoke' ? leaseText(request.ID) : undefined,
    code: 'OK',
  };
}

function lateOutcome({ request: { kind }, response }: LateWrite) {
  // The casts are safe: the response belongs to a request of `kind`.
  const txn = kind === 'txn' ? (response as ResponseOf['txn']) : undefined;
  const changed =
    kind === 'put' ||
    (txn !== undefined && hasWritten(txn)) ||
    (kind === 'deleteRange' && (response as ResponseOf['deleteRange']).deleted > 0) ||
    (kind === 'leaseRevoke' && (response as ResponseOf['leaseRevoke']).hasDeletedKeys === true);
  const revision = response?.header?.revision;
  return changed ? { revision, changed, succeeded: txn?.succeeded } : { revision };
}

interface Method {
  readonly request: MessageCodec<object>;
  /** Whether the first field of its response is etcd's header, which has the revision. */
  readonly hasHeader: boolean;
}

const METHODS = new Map<string, Method>();

/** Registers a service's codecs, so that the audit lines of its calls include the request. */
export function describeInAuditLog({ methods }: ServiceDescriptor): void {
  for (const { path, request, response } of Object.values(methods)) {
    METHODS.set(path, { request, hasHeader: response.fields[0]?.protoName === 'header' });
  }
}

for (const service of SERVICES) describeInAuditLog(service);

/** As etcdctl prints it. */
export function leaseText(id: LeaseId): string {
  return BigInt.asUintN(64, id).toString(16).padStart(16, '0');
}

function leaseOf({ path, request = EMPTY_BYTES, response }: Exchange): string | undefined {
  const { LeaseGrant, LeaseRevoke } = LeaseService.methods;
  if (path === LeaseGrant.path && response !== undefined)
    return leaseText(LeaseGrant.response.decode(concatBytes(response)).ID);
  if (path !== LeaseRevoke.path) return undefined;
  const revocation = decoded(LeaseRevoke.request, request, 'unary');
  return revocation instanceof RpcError ? undefined : leaseText(revocation.ID);
}

/** Whether the call itself created the revision in its response, by a put or a delete. */
function hasChangedKeys({ path, response, changedKeys }: Exchange): boolean {
  return response !== undefined && (changedKeys === true || path === KVService.methods.Put.path);
}

/** The request without values and passwords; undefined if it is malformed. */
export function requestText(path: string, request: Uint8Array): string | undefined {
  const codec = METHODS.get(path)?.request;
  if (codec === undefined) return undefined;
  const message = decoded(codec, request, 'unary');
  return message instanceof RpcError ? undefined : messageText(codec, message);
}

/** The revision in the response header. The rest, which may be large, is not decoded. */
function revisionOf({ path, response }: Exchange): number | undefined {
  const [head] = response ?? [];
  if (head === undefined || METHODS.get(path)?.hasHeader !== true) return undefined;
  const reader = new Reader(head);
  if (reader.done || reader.tag() !== HEADER_TAG) return undefined;
  return ResponseHeader.decode(reader.bytes()).revision;
}

/** The field `succeeded` of a TxnResponse, which follows the header if it is true. */
function hasSucceeded({ response = [] }: Exchange): boolean {
  const start = response.slice(0, 2).map((chunk) => chunk.subarray(0, HEADER_BYTES_MAX));
  const reader = new Reader(concatBytes(start));
  if (reader.done || reader.tag() !== HEADER_TAG) return false;
  reader.bytes();
  return !reader.done && reader.tag() === SUCCEEDED_TAG;
}

const HEADER_BYTES_MAX = 64;
const SUCCEEDED_TAG = 16;
/** The tag of field 1 with wire type 2, which is how the header of a response begins. */
const HEADER_TAG = 10;
