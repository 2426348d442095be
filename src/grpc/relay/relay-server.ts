/** The end of a relay that has the handlers: serves the calls that one other thread forwards. */
import { defined } from '../../base/assert.ts';
import { fromJsonBytes } from '../../base/json-bytes.ts';
import type { ServiceMethod, ServiceTable } from '../call.ts';
import { BatchWriter, type RecordTaker, Relayed, type RelayPort, readBatch } from './batch.ts';
import type { RelayPlan } from './call-forwarder.ts';
import type { RelayedCaller } from './caller-slots.ts';
import { type FairTurnPorts, FairTurns } from './fair-turns.ts';
import { RelayedCall, RelayedStream, type RelayScope } from './relayed-call.ts';

export class RelayServer {
  /** For the other end. */
  readonly plan: RelayPlan;
  readonly #methods: readonly { readonly path: string; readonly method: ServiceMethod }[];
  readonly #callers: RelayedCaller[] = [];
  readonly #turns: FairTurns;
  readonly #scope: RelayScope;

  /** `metadata` names all that the handlers of `table` ask for. */
  constructor(
    table: ServiceTable,
    metadata: readonly string[],
    ports: RelayPort & FairTurnPorts & Pick<RelayScope, 'shared' | 'onHandlerError'>,
  ) {
    const { shared, onHandlerError } = ports;
    const out = new BatchWriter(ports);
    this.#methods = [...table].map(([path, method]) => ({ path, method }));
    this.#turns = new FairTurns(ports);
    this.#scope = { out, shared, metadata, calls: [], lastMessage: undefined, onHandlerError };
    const methods = [...table].map(([path, { kind }]) => [path, kind] as const);
    this.plan = { metadata, methods, shared: shared.memory };
  }

  /** Takes a batch of the other thread. */
  receive(batch: Uint8Array): void {
    readBatch(batch, this.#take);
  }

  /** Cancels all calls: the other thread is gone. */
  close(): void {
    for (const call of this.#scope.calls) call?.lost();
  }

  readonly #take: RecordTaker = (kind, id, argument, body) => {
    if (kind === Relayed.OPEN) return this.#open(id, argument, body);
    if (kind === Relayed.CALLER) {
      this.#callers[argument] = fromJsonBytes(body) as RelayedCaller;
      return;
    }
    // The end of a call may have crossed this record.
    const call = this.#scope.calls[id];
    if (kind === Relayed.CANCEL) return call?.lost();
    if (!(call instanceof RelayedStream)) return;
    if (kind === Relayed.CREDIT) call.credited(argument);
    else call.take(kind === Relayed.MESSAGE ? body : undefined);
  };

  #open(id: number, argument: number, request: Uint8Array): void {
    const scope = this.#scope;
    const { path, method } = defined(this.#methods[argument & 0xff], 'both ends have one plan');
    const caller = defined(this.#callers[argument >>> 8], 'a caller is told before its call');
    const call =
      method.kind === 'unary'
        ? new RelayedCall(scope, id, caller, path)
        : new RelayedStream(scope, id, caller, path);
    scope.calls[id] = call;
    // Messages of a stream follow at once, and need its handler.
    if (method.kind === 'bidi' || this.#turns.hasTime()) handle(method, call, request);
    else this.#turns.wait(caller.peer, () => handle(method, call, request));
  }
}

function handle(method: ServiceMethod, call: RelayedCall, request: Uint8Array): void {
  try {
    if (!call.cancelled) method.handler(call as RelayedStream, request);
  } catch (error) {
    call.caught(error);
  }
}
