/** The main thread's side of a relay: serves the calls that one connection thread forwards. */
import { defined } from '../../base/assert.ts';
import { fromJsonBytes } from '../../base/json-bytes.ts';
import type { ServiceMethod } from '../call.ts';
import { BatchWriter, type RecordTaker, Relayed, type RelayPort, readBatch } from './batch.ts';
import type { RelayPlan } from './call-forwarder.ts';
import type { RelayedCaller } from './caller-slots.ts';
import { type FairTurnPorts, FairTurns } from './fair-turns.ts';
import { RelayedCall, RelayedStream, type RelayScope } from './relayed-call.ts';

export type RelayedMethod = ServiceMethod & {
  /**
   * Set if one call does the work of several connections. It is handled on arrival, because in the
   * queue of one connection it would delay the others. Its handler must be cheap and bounded.
   */
  readonly isShared?: true;
};

export type RelayedTable = ReadonlyMap<string, RelayedMethod>;

export class RelayServer {
  /** For the `CallForwarder`. */
  readonly plan: RelayPlan;
  readonly #methods: readonly { readonly path: string; readonly method: RelayedMethod }[];
  readonly #callers: RelayedCaller[] = [];
  readonly #turns: FairTurns;
  readonly #scope: RelayScope;
  /** When the current batch arrived, on the monotonic clock. */
  #receivedMs = 0;
  /** The deadline for the next OPEN, set by the TIMEOUT before it. */
  #deadlineMs = Infinity;

  /** `metadata` names all that the handlers of `table` ask for. */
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
    readBatch(batch, this.#take);
  }

  /** Cancels all calls: the connection thread has exited. */
  close(): void {
    for (const call of this.#scope.calls) call?.lost();
  }

  readonly #take: RecordTaker = (kind, id, argument, body) => {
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
    if (kind === Relayed.CANCEL) return call?.lost();
    if (!(call instanceof RelayedStream)) return;
    if (kind === Relayed.CREDIT) call.credited(argument);
    else call.take(kind === Relayed.MESSAGE ? body : undefined);
  };

  #open(id: number, argument: number, request: Uint8Array): void {
    const scope = this.#scope;
    const { path, method } = defined(this.#methods[argument & 0xff], 'both sides have one plan');
    const caller = defined(this.#callers[argument >>> 8], 'CALLER precedes OPEN');
    const call =
      method.kind === 'unary'
        ? new RelayedCall(scope, id, caller, path)
        : new RelayedStream(scope, id, caller, path);
    scope.calls[id] = call;
    call.deadlineMs = this.#deadlineMs;
    this.#deadlineMs = Infinity;
    // The MESSAGE records of a stream follow at once, and need its handler's listeners.
    const isQueued = method.kind !== 'bidi' && !this.#turns.hasTime() && method.isShared !== true;
    if (isQueued) this.#turns.wait(caller.connection, () => handle(method, call, request));
    else handle(method, call, request);
  }
}

function handle(method: ServiceMethod, call: RelayedCall, request: Uint8Array): void {
  try {
    if (!call.cancelled) method.handler(call as RelayedStream, request);
  } catch (error) {
    call.caught(error);
  }
}
