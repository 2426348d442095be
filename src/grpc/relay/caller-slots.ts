/** Tells the core who calls once for a connection, and not with each call. */
import { jsonBytes } from '../../base/json-bytes.ts';
import type { Call } from '../call.ts';
import { type BatchWriter, Relayed } from './batch.ts';

/** Callers that the core remembers for a thread. When all slots are taken, they are given anew. */
export const CALLER_SLOTS_MAX = 16_384;
/** A caller with longer metadata is told with each call, in slot 0. */
const KEPT_CALLER_BYTES = 2048;

export interface RelayedCaller {
  readonly peer: string;
  readonly clientCommonName: string | undefined;
  /** The values of the relayed metadata, in the order of their names. */
  readonly values: readonly (string | null)[];
}

export class CallerSlots {
  readonly #names: readonly string[];
  readonly #out: BatchWriter;
  /** The last caller from each address. */
  readonly #told = new Map<string, { readonly slot: number; readonly caller: RelayedCaller }>();

  constructor(names: readonly string[], out: BatchWriter) {
    this.#names = names;
    this.#out = out;
  }

  /** The slot in which the core will find the caller when it reads the next record. */
  slotOf(call: Call): number {
    const { peer, clientCommonName } = call;
    const told = this.#told.get(peer);
    if (told !== undefined && this.#isSame(told.caller, call)) return told.slot;
    const values = this.#names.map((name) => call.metadata(name) ?? null);
    const caller = { peer, clientCommonName, values };
    const body = jsonBytes(caller);
    let slot = 0;
    if (body.length <= KEPT_CALLER_BYTES) {
      if (told === undefined && this.#told.size === CALLER_SLOTS_MAX) this.#told.clear();
      slot = told?.slot ?? this.#told.size + 1;
      this.#told.set(peer, { slot, caller });
    }
    this.#out.write(Relayed.CALLER, 0, slot, body);
    return slot;
  }

  #isSame({ clientCommonName, values }: RelayedCaller, call: Call): boolean {
    const names = this.#names;
    for (let at = 0; at < names.length; at++) {
      if (values[at] !== (call.metadata(names[at] as string) ?? null)) return false;
    }
    return clientCommonName === call.clientCommonName;
  }
}
