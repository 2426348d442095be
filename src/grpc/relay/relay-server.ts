/** The main thread's side of a relay; `batch.ts` describes the protocol. */
import { defined } from '../../base/assert.ts';
import { fromJsonBytes } from '../../base/json-bytes.ts';
import type { ServiceMethod } from '../call.ts';
import { BatchWriter, type RecordHandler, Relayed, readBatch } from './batch.ts';
import type { RelayPort } from './batch-queue.ts';
import type { RelayPlan } from './call-forwarder.ts';
import type { RelayedCaller } from './caller-slots.ts';
import { type FairTurnPorts, FairTurns } from './fair-turns.ts';
import { RelayedCall, RelayedStream, type RelayScope } from './relayed-call.ts';

export type RelayedMethod = ServiceMethod & {
  /**
   * Set if one call does work for several connections, such as a shared ReadIndex or a batch of
   * puts. Such a call bypasses {@link FairTurns}, where one connection's backlog would delay the
   * others. Its handler must therefore be cheap and bounded.
   */
  readonly isShared?: true;
};

export type RelayedTable = ReadonlyMap<string, RelayedMethod>;

/**
 * Runs the handlers for the calls that one connection thread forwards. A handler gets a
 * {@link RelayedCall}, which has the same interface as a call that the main thread accepted itself.
 */
export class RelayServer {
  /** Pass this to the thread's `CallForwarder`, so that both sides number the methods alike. */
  readonly plan: RelayPlan;
  readonly #methods: readonly { readonly path: string; readonly method: RelayedMethod }[];
  /** The callers received in CALLER records, indexed by slot number; see `CallerSlots`. */
  readonly #callers: RelayedCaller[] = [];
  readonly #turns: FairTurns;
  readonly #scope: RelayScope;
  /** When the current batch arrived, on the monotonic clock. */
  #receivedMs = 0;
  /** The deadline for the next OPEN, set by the TIMEOUT before it. */
  #deadlineMs = Infinity;

  /** `metadata` must list every metadata key that a handler in `table` reads. */
  constructor(
    table: RelayedTable,
    metadata: readonly string[],
    ports: RelayPort & FairTurnPorts & Pick<RelayScope, 'shared' | 'onHandlerError'>,
  ) {
    const { clock, shared, onHandlerError } = ports;
    const out = new BatchWriter(ports);
    this.#methods = [...table].map(([path, method]) => ({ path, method }));
    this.#turns = new FairTurns(ports);
    this.#scope = {
      out,
      clock,
      shared,
      metadata,
      calls: [],
      lastMessage: undefined,
      onHandlerError,
    };
    const methods = [...table].map(([path, { kind }]) => [path, kind] as const);
    this.plan = { metadata, methods, shared: shared.memory };
  }

  /** Handles a batch from the connection thread. */
  receive(batch: Uint8Array): void {
    this.#receivedMs = this.#scope.clock.monotonicMs();
    readBatch(batch, this.#handleRecord);
  }

  /** Cancels all calls: the connection thread has exited. */
  close(): void {
    for (const call of this.#scope.calls) call?.handleCancel();
  }

  readonly #handleRecord: RecordHandler = (kind, id, argument, body) => {
    if (kind === Relayed.OPEN) return this.#open(id, argument, body);
    if (kind === Relayed.TIMEOUT) {
      this.#deadlineMs = this.#receivedMs + argument;
      return;
    }
    if (kind === Relayed.CALLER) {
      this.#callers[argument] = fromJsonBytes(body) as RelayedCaller;
      return;
    }
    // The call may have completed while this record was in flight.
    const call = this.#scope.calls[id];
    if (kind === Relayed.CANCEL) return call?.handleCancel();
    if (kind === Relayed.PART) return call?.handlePart();
    if (!(call instanceof RelayedStream)) return;
    if (kind === Relayed.CREDIT) call.handleCredit(argument);
    else call.handleMessage(kind === Relayed.MESSAGE ? body : undefined);
  };

  #open(id: number, argument: number, request: Uint8Array): void {
    const scope = this.#scope;
    const { path, method } = defined(
      this.#methods[argument & 0xff],
      'a relayed call must name a known method',
    );
    const caller = defined(this.#callers[argument >>> 8], 'the record CALLER must precede OPEN');
    const call =
      method.kind === 'unary'
        ? new RelayedCall(scope, id, caller, path)
        : new RelayedStream(scope, id, caller, path);
    scope.calls[id] = call;
    call.deadlineMs = this.#deadlineMs;
    this.#deadlineMs = Infinity;
    const isQueued = !this.#turns.hasTime() && method.isShared !== true;
    if (isQueued) this.#turns.wait(caller.connection, () => handle(method, call, request));
    else handle(method, call, request);
  }
}

/** Runs the handler, unless the call was cancelled while it was queued. */
function handle(method: ServiceMethod, call: RelayedCall, request: Uint8Array): void {
  try {
    if (!call.cancelled) method.handler(call as RelayedStream, request);
  } catch (error) {
    call.handleError(error);
  }
  if (method.kind === 'bidi') (call as RelayedStream).startDelivery();
}
