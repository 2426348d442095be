/**
 * Avoids sending the caller's address, certificate name and metadata with every call. A CALLER
 * record stores them in a numbered slot on the main thread, and each OPEN names a slot. A
 * connection has one slot, which is rewritten when its metadata changes. Slots can be reused at any
 * time, because records arrive in order and the main thread resolves the slot when it reads the
 * OPEN.
 */
import { jsonBytes } from '../../base/json-bytes.ts';
import type { Call } from '../call.ts';
import { type BatchWriter, Relayed } from './batch.ts';

/**
 * Closing a connection frees no slot; when all are in use, all are cleared. A thread has two slots for
 * each open connection, within these bounds, so that closed connections do not pile up.
 */
export const CALLER_SLOTS_MIN = 256;
export const CALLER_SLOTS_MAX = 16_384;
/** A `RelayedCaller` whose JSON exceeds this is not cached, but sent with every call, in slot 0. */
const KEPT_CALLER_BYTES = 2048;

export interface RelayedCaller {
  readonly peer: string;
  /** Identifies the connection. `peer` is not unique on a Unix socket. */
  readonly connection: string;
  readonly clientCommonName: string | undefined;
  /** See `Call.joinsParts`. */
  readonly joinsParts?: boolean | undefined;
  /** The metadata values in the order of `RelayPlan.metadata`; null for an absent key. */
  readonly values: readonly (string | null)[];
}

export class CallerSlots {
  readonly #names: readonly string[];
  readonly #out: BatchWriter;
  readonly #openConnections: () => number;
  /** By connection: its slot, and the caller that the main thread has in that slot. */
  readonly #sent = new Map<string, { readonly slot: number; readonly caller: RelayedCaller }>();

  constructor(names: readonly string[], out: BatchWriter, openConnections: () => number) {
    this.#names = names;
    this.#out = out;
    this.#openConnections = openConnections;
  }

  /** Returns the caller's slot for the next OPEN, after writing a CALLER record if one is needed. */
  slotOf(call: Call): number {
    const { peer, clientCommonName, joinsParts, connection = peer } = call;
    const sent = this.#sent.get(connection);
    if (sent !== undefined && this.#isSame(sent.caller, call)) return sent.slot;
    const values = this.#names.map((name) => call.metadata(name) ?? null);
    const caller = { peer, connection, clientCommonName, joinsParts, values };
    const body = jsonBytes(caller);
    let slot = 0;
    if (body.length <= KEPT_CALLER_BYTES) {
      if (sent === undefined && this.#sent.size >= this.#slotCount()) this.#sent.clear();
      slot = sent?.slot ?? this.#sent.size + 1;
      this.#sent.set(connection, { slot, caller });
    }
    this.#out.write(Relayed.CALLER, 0, slot, body);
    return slot;
  }

  #slotCount(): number {
    return Math.min(CALLER_SLOTS_MAX, Math.max(CALLER_SLOTS_MIN, 2 * this.#openConnections()));
  }

  #isSame({ clientCommonName, joinsParts, values }: RelayedCaller, call: Call): boolean {
    const names = this.#names;
    for (let at = 0; at < names.length; at++) {
      if (values[at] !== (call.metadata(names[at] as string) ?? null)) return false;
    }
    return clientCommonName === call.clientCommonName && joinsParts === call.joinsParts;
  }
}
