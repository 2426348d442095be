/**
 * The in-process client that locks and elections are built on. It calls the handlers of the other
 * services, so its requests pass the same checks as those of an external client.
 */
import { assert } from '../../base/assert.ts';
import { type Call, RpcError, type ServiceTable } from '../../grpc/index.ts';
import {
  DeleteRangeRequest,
  DeleteRangeResponse,
  LeaseGrantRequest,
  LeaseGrantResponse,
  LeaseRevokeRequest,
  LeaseRevokeResponse,
  type MessageCodec,
  RangeRequest,
  RangeResponse,
  TxnRequest,
  TxnResponse,
  type WatchCreateRequest,
} from '../../pb/index.ts';
import type { MemberView } from '../runtime/member-view.ts';
import { type ServiceEntry, unary } from './decoded-request.ts';
import { LocalUnaryCall, localError } from './local-call.ts';
import { LocalWatch } from './local-watch.ts';
import type { OpenCalls } from './open-calls.ts';
import { unexpectedFailure } from './rpc-errors.ts';

/**
 * Acts for one client call, with that client's identity. Cancelling the call closes the watch, but
 * unary requests still work, so that keys can be cleaned up.
 */
export class LocalClient {
  readonly #table: ServiceTable;
  readonly #caller: Call;
  #watch: LocalWatch | undefined;

  /** Replaces the `onCancel` listener of `caller`. */
  constructor(table: ServiceTable, caller: Call) {
    this.#table = table;
    this.#caller = caller;
    caller.onCancel(() => this.#watch?.close());
  }

  range(request: Partial<RangeRequest>): Promise<RangeResponse> {
    return this.#unary('/etcdserverpb.KV/Range', RangeRequest, RangeResponse, request);
  }

  txn(request: Partial<TxnRequest>): Promise<TxnResponse> {
    return this.#unary('/etcdserverpb.KV/Txn', TxnRequest, TxnResponse, request);
  }

  deleteKey(key: Uint8Array): Promise<DeleteRangeResponse> {
    const path = '/etcdserverpb.KV/DeleteRange';
    return this.#unary(path, DeleteRangeRequest, DeleteRangeResponse, { key });
  }

  /** Grants a new lease and returns its ID. */
  async grantLease(ttlS: number): Promise<bigint> {
    const path = '/etcdserverpb.Lease/LeaseGrant';
    const request = { TTL: ttlS };
    const { ID } = await this.#unary(path, LeaseGrantRequest, LeaseGrantResponse, request);
    return ID;
  }

  async revokeLease(ID: bigint): Promise<void> {
    const path = '/etcdserverpb.Lease/LeaseRevoke';
    await this.#unary(path, LeaseRevokeRequest, LeaseRevokeResponse, { ID });
  }

  /** Opens a watch, which the caller must close before it opens the next one. */
  watch(request: Partial<WatchCreateRequest>): LocalWatch {
    const method = this.#table.get('/etcdserverpb.Watch/Watch');
    assert(method?.kind === 'bidi', 'the service table must have the Watch method');
    this.throwIfCancelled();
    this.#watch = LocalWatch.open(method, request, this.#caller);
    return this.#watch;
  }

  get isCancelled(): boolean {
    return this.#caller.cancelled;
  }

  throwIfCancelled(): void {
    if (this.isCancelled) throw new RpcError('Canceled', 'context canceled');
  }

  /** Calls a unary method. Rejects with the RpcError that is meant for the client. */
  async #unary<Request, Response>(
    path: string,
    requests: MessageCodec<Request>,
    responses: MessageCodec<Response>,
    request: Partial<Request>,
  ): Promise<Response> {
    const method = this.#table.get(path);
    assert(method?.kind === 'unary', 'the service table must have this unary method');
    const bytes = requests.encode(requests.create(request));
    const outcome = await new Promise<Uint8Array | Parameters<Call['fail']>[0]>((resolve) =>
      method.handler(new LocalUnaryCall(this.#caller, resolve), bytes),
    );
    if (!(outcome instanceof Uint8Array)) throw localError(outcome);
    return responses.decode(outcome);
  }
}

/** The dependencies of services that use a {@link LocalClient}. */
export interface LocalServicePorts {
  /** The services that the local client calls. */
  readonly table: ServiceTable;
  readonly member: Pick<MemberView, 'requestFailed'>;
  /** Tracks the calls so that shutdown can abort them: they may wait indefinitely for a lock. */
  readonly calls: OpenCalls;
}

/** A unary method that uses a {@link LocalClient}: `handle` resolves with the encoded response. */
export function localUnary<Request>(
  path: string,
  codec: MessageCodec<Request>,
  { table, member, calls }: LocalServicePorts,
  handle: (client: LocalClient, request: Request) => Promise<Uint8Array>,
): ServiceEntry {
  return unary(path, codec, (call, request) => {
    calls.add(call, { leader: false });
    handle(new LocalClient(table, call), request)
      .then((response) => call.reply(response))
      .catch((error: unknown) => call.fail(unexpectedFailure(error, member)));
  });
}
