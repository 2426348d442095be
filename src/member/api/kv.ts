/** The KV service: validates requests, serves reads from the store, and proposes writes to raft. */

import type { AuthError, Identity } from '../../auth/index.ts';
import { EMPTY_BYTES } from '../../base/bytes.ts';
import { lengthOf } from '../../base/chunks.ts';
import { isLasting } from '../../base/owned-bytes.ts';
import type { Scheduler } from '../../base/ports/scheduler.ts';
import type { SpoolableMessage } from '../../base/spool.ts';
import type { UnaryCall } from '../../grpc/index.ts';
import {
  type Caller,
  checkDeleteRangeRequest,
  checkPutRequest,
  checkRangeRequest,
  checkTxnRequest,
  encodeGetResponse,
  encodeResponse,
  isPlainGet,
  isReadTxn,
  isSerializableTxn,
  MvccError,
  type OrMvccError,
  type RangePart,
  type RangeResult,
} from '../../mvcc/index.ts';
import {
  AlarmType,
  CompactionRequest,
  CompactionResponse,
  DeleteRangeRequest,
  DeleteRangeResponse,
  type MessageCodec,
  PutRequest,
  PutResponse,
  RangeRequest,
  type ResponseHeader,
  TxnRequest,
  TxnResponse,
} from '../../pb/index.ts';
import { bypassesNoSpace } from '../apply/dispatch.ts';
import { type KeyRequest, keyDenial } from '../apply/key-permissions.ts';
import type { Outcome } from '../apply/requests.ts';
import { completeHeader, fullHeader, type MemberView } from '../runtime/member-view.ts';
import type { Callers } from './callers.ts';
import { reply, responder, type ServiceEntry, unary } from './decoded-request.ts';
import { hideFromCompares } from './hidden-compares.ts';
import { RangeCaller, RangeReply, takesParts } from './range-reply.ts';
import type { Redirector } from './redirect/redirector.ts';
import { failureOf, rpcFailure, unexpectedFailure } from './rpc-errors.ts';
import {
  chosenRangeError,
  hasDroppedRanges,
  nestRanges,
  rangeError,
  unnestRanges,
} from './txn-ranges.ts';

interface KvPorts {
  readonly redirector: Redirector;
  readonly scheduler: Scheduler;
}

export function kvService(
  options: { maxTxnOps: number },
  member: MemberView,
  callers: Callers,
  ports: KvPorts,
): ServiceEntry[] {
  const kv = new KvService(options.maxTxnOps, member, callers, ports);
  return [
    unary('/etcdserverpb.KV/Range', RangeRequest, (call, request) => kv.range(call, request)),
    unary('/etcdserverpb.KV/Put', PutRequest, (call, request) => kv.put(call, request)),
    unary('/etcdserverpb.KV/DeleteRange', DeleteRangeRequest, (call, request) =>
      kv.deleteRange(call, request),
    ),
    unary('/etcdserverpb.KV/Txn', TxnRequest, (call, request) => kv.txn(call, request)),
    unary('/etcdserverpb.KV/Compact', CompactionRequest, (call, request) =>
      kv.compact(call, request),
    ),
  ];
}

interface WithHeader {
  header: ResponseHeader | undefined;
}

/** The result of a read; a promise if it needs disk I/O. */
type ReadResult<Response> = OrMvccError<Response> | Promise<OrMvccError<Response>>;

class KvService {
  readonly #maxTxnOps: number;
  readonly #member: MemberView;
  readonly #callers: Callers;
  readonly #redirector: Redirector;
  readonly #scheduler: Scheduler;

  constructor(maxTxnOps: number, member: MemberView, callers: Callers, ports: KvPorts) {
    this.#redirector = ports.redirector;
    this.#scheduler = ports.scheduler;
    this.#maxTxnOps = maxTxnOps;
    this.#member = member;
    this.#callers = callers;
  }

  range(call: UnaryCall, request: RangeRequest): void {
    if (rejectIfInvalid(call, checkRangeRequest(request))) return;
    call.reads = 'range';
    this.#whenReadable(call, request.serializable, (identity) => {
      const operation = { kind: 'range', request } as const;
      if (this.#rejectIfDenied(call, operation, identity)) return;
      const isHidden = this.#member.v2Protection.hides(request.key, identity.username);
      if (!isHidden && isPlainGet(request) && this.#getFromCache(call, request.key)) return;
      const member = this.#member;
      const rejectIfDenied = (): boolean => this.#rejectIfDenied(call, operation, identity);
      const outlet =
        request.rangeEnd.length > 0 && takesParts(call)
          ? new RangeReply(call, { member, scheduler: this.#scheduler, rejectIfDenied })
          : undefined;
      const reader = new RangeCaller(
        call,
        member.v2Protection.hiddenFrom(identity.username),
        outlet,
      );
      this.#respond(call, measuredRange(request, member, reader), {
        key: request.key,
        // A response that has begun was allowed then, and no error can follow its first part.
        rejectIfDenied: () => outlet?.hasBegun !== true && rejectIfDenied(),
        send: (response) =>
          outlet?.hasBegun === true
            ? outlet.finish(response)
            : replyToRead(call, response.encode()),
      });
    });
  }

  put(call: UnaryCall, request: PutRequest): void {
    const operation = { kind: 'put', request } as const;
    if (rejectIfInvalid(call, checkPutRequest(request))) return;
    const done = responder<'put'>(call, (response) => this.#encode(PutResponse, response));
    this.#authorizeWrite(call, operation, (identity) =>
      this.#member.propose('put', request, done, { identity, call }),
    );
  }

  deleteRange(call: UnaryCall, request: DeleteRangeRequest): void {
    if (rejectIfInvalid(call, checkDeleteRangeRequest(request))) return;
    const done = responder<'deleteRange'>(call, (response) => {
      call.changedKeys = response.deleted > 0;
      return this.#encode(DeleteRangeResponse, response);
    });
    this.#authorizeWrite(call, { kind: 'deleteRange', request }, (identity) =>
      this.#member.propose('deleteRange', request, done, { identity, call }),
    );
  }

  txn(call: UnaryCall, request: TxnRequest): void {
    const operation = { kind: 'txn', request } as const;
    if (rejectIfInvalid(call, checkTxnRequest(request, this.#maxTxnOps))) return;
    if (isReadTxn(request)) {
      call.reads = 'txn';
      this.#whenReadable(call, isSerializableTxn(request), (identity) => {
        const rejectIfDenied = (): boolean => this.#rejectIfDenied(call, operation, identity);
        if (rejectIfDenied()) return;
        this.#respond(call, this.#member.store.readTxn(request, this.#readerFor(call, identity)), {
          key: request.success[0]?.requestRange?.key,
          rejectIfDenied,
          send: (response) => replyToRead(call, encodeResponse(TxnResponse, response)),
        });
      });
      return;
    }
    const member = this.#member;
    this.#authorizeWrite(call, operation, (identity) => {
      const hidden = member.v2Protection.hiddenFrom(identity.username);
      if (hidden !== undefined && !hideFromCompares(request, hidden))
        return call.fail(failureOf('API_RESERVED_KEYS'));
      const propose = (): void => this.#proposeTxn(call, request, identity);
      if (!bypassesNoSpace(operation, member) && !this.#hasFailingRange(request)) return propose();
      // Catch up first: through another member, the client may just have disarmed the alarm, or
      // created the revision.
      member.linearizable({
        call,
        run: () => {
          if (bypassesNoSpace(operation, member)) return call.fail(failureOf('SERVER_NO_SPACE'));
          // An alarm's error takes precedence, and only apply decides that.
          const hasAlarm = member.alarms.list(AlarmType.NONE).length > 0;
          if (hasAlarm || !this.#hasFailingRange(request)) return propose();
          chosenRangeError(request, member.store)
            .then((error) => rejectIfInvalid(call, error) || propose())
            .catch((error: unknown) => call.fail(unexpectedFailure(error, member)));
        },
        fail: (error) => call.fail(rpcFailure(error)),
      });
    });
  }

  /** Whether a branch has a range that fails here, but that etcd would drop. */
  #hasFailingRange(request: TxnRequest): boolean {
    const { cluster, store } = this.#member;
    return (
      hasDroppedRanges(request, cluster.version) &&
      (rangeError(request.success, store) ?? rangeError(request.failure, store)) !== undefined
    );
  }

  #proposeTxn(call: UnaryCall, request: TxnRequest, identity: Identity): void {
    const isNested = hasDroppedRanges(request, this.#member.cluster.version);
    const done = responder<'txn'>(call, (response) => {
      if (isNested) unnestRanges(request, response);
      call.changedKeys = hasWritten(response);
      const encoded = this.#encode(TxnResponse, response);
      call.charge?.(lengthOf(encoded));
      return encoded;
    });
    if (!isNested) return this.#member.propose('txn', request, done, { identity, call });
    const nested = nestRanges(request);
    const addedBytes = TxnRequest.encode(nested).length - TxnRequest.encode(request).length;
    this.#member.propose('txn', nested, done, { identity, call, addedBytes });
  }

  compact(call: UnaryCall, request: CompactionRequest): void {
    const done = (outcome: Outcome<'compaction'>): void => {
      const respond = responder<'compaction'>(call, (response) =>
        this.#encode(CompactionResponse, response),
      );
      const isCompacted = outcome.error === undefined || outcome.error.code === 'MVCC_COMPACTED';
      if (!request.physical || !isCompacted) {
        respond(outcome);
        return;
      }
      // With `physical`, respond only after the old revisions are removed from disk, even if
      // another client requested this compaction first.
      this.#member.store
        .compactionsSettled()
        .then(() => respond(outcome))
        .catch((error: unknown) => call.fail(unexpectedFailure(error, this.#member)));
    };
    this.#member.propose('compaction', request, done, { call });
  }

  /** Calls `propose` if the caller may write these keys, and fails the call otherwise. */
  #authorizeWrite(
    call: UnaryCall,
    request: KeyRequest,
    propose: (identity: Identity) => void,
  ): void {
    const authorize = (identity: Identity): AuthError | undefined =>
      keyDenial(request, identity, this.#member);
    this.#callers.admit(call, authorize, propose);
  }

  /** Runs a serializable read immediately, and a linearizable read after a ReadIndex. */
  #whenReadable(call: UnaryCall, serializable: boolean, read: (identity: Identity) => void): void {
    const run = (): void => {
      // A client that cancels reads as fast as it sends them must not keep the member busy.
      if (!call.cancelled) this.#callers.identify(call, read);
    };
    if (serializable) run();
    else this.#member.linearizable({ call, run, fail: (error) => call.fail(rpcFailure(error)) });
  }

  #readerFor(call: UnaryCall, { username }: Identity): Caller {
    return this.#member.v2Protection.readerFor(call, username);
  }

  /** Fails the call if the caller lacks a permission for `request`. */
  #rejectIfDenied(call: UnaryCall, request: KeyRequest, identity: Identity): boolean {
    const denial = keyDenial(request, identity, this.#member);
    if (denial !== undefined) call.fail(rpcFailure(denial));
    return denial !== undefined;
  }

  /**
   * The fast path of the most common read, which allocates far less than a range. Returns false,
   * without responding, unless the key's value is short and cached.
   */
  #getFromCache(call: UnaryCall, key: Uint8Array): boolean {
    const { store, clock, meters } = this.#member;
    const startMs = clock.monotonicMs();
    const row = store.cachedRow(key);
    // A range sends a long row without copying it.
    if (row === undefined || isLasting(row)) return false;
    store.counters.ranges++;
    meters.ranges.ended(true, clock.monotonicMs() - startMs);
    replyToRead(call, encodeGetResponse(fullHeader(this.#member), row));
    return true;
  }

  #respond<Response extends WithHeader>(
    call: UnaryCall,
    result: ReadResult<Response>,
    hooks: {
      key: Uint8Array | undefined;
      rejectIfDenied: () => boolean;
      send: (response: Response) => void;
    },
  ): void {
    if (result instanceof Promise) {
      this.#redirector.trackRead(call, hooks.key ?? EMPTY_BYTES, result);
      result
        .then((found) => {
          // Permissions may have changed while the disk was read.
          if (!call.cancelled && !hooks.rejectIfDenied()) this.#respond(call, found, hooks);
        })
        .catch((error: unknown) => call.fail(unexpectedFailure(error, this.#member)));
    } else if (result instanceof MvccError) {
      if (result.code === 'MVCC_TOO_MANY_READS')
        this.#redirector.rejectRead(call, hooks.key ?? EMPTY_BYTES);
      if (!call.cancelled) call.fail(rpcFailure(result));
    } else hooks.send(this.#fillHeader(result));
  }

  /** Completes the header of a response, and encodes it. */
  #encode<Response extends WithHeader>(
    codec: MessageCodec<Response>,
    response: Response,
  ): SpoolableMessage {
    return encodeResponse(codec, this.#fillHeader(response));
  }

  #fillHeader<Response extends WithHeader>(response: Response): Response {
    response.header = completeHeader(this.#member, response.header);
    return response;
  }
}

/** Sends the response to a read, and charges its bytes to the caller's rate limit. */
function replyToRead(call: UnaryCall, response: SpoolableMessage): void {
  call.charge?.(lengthOf(response));
  reply(call, response);
}

export function hasWritten({ responses }: TxnResponse): boolean {
  return responses.some(({ responsePut, responseDeleteRange, responseTxn }) =>
    responseTxn === undefined
      ? responsePut !== undefined || (responseDeleteRange?.deleted ?? 0) > 0
      : hasWritten(responseTxn),
  );
}

function rejectIfInvalid(call: UnaryCall, error: MvccError | undefined): boolean {
  if (error === undefined) return false;
  call.fail(rpcFailure(error));
  return true;
}

/** Reads a range from the store, and measures how long it takes. */
export function measuredRange(
  request: RangeRequest,
  { store, clock, meters }: Pick<MemberView, 'store' | 'clock' | 'meters'>,
  caller?: Caller,
  part?: RangePart,
): RangeResult {
  const startMs = clock.monotonicMs();
  const record = (isSuccess: boolean): void =>
    meters.ranges.ended(isSuccess, clock.monotonicMs() - startMs - (caller?.outlet?.waitedMs ?? 0));
  const result = store.range(request, part, caller);
  if (result instanceof Promise) {
    result.then(
      (found) => record(!(found instanceof MvccError)),
      () => record(false),
    );
  } else {
    record(!(result instanceof MvccError));
  }
  return result;
}
