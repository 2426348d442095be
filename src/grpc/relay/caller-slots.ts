/** Sends a caller's address and metadata to the main thread once per connection, not once per call. */
import { jsonBytes } from '../../base/json-bytes.ts';
import type { Call } from '../call.ts';
import { type BatchWriter, Relayed } from './batch.ts';

/** Callers that the main thread keeps for one thread. When all slots are taken, all are reused. */
export const CALLER_SLOTS_MAX = 16_384;
/** A caller with longer metadata is sent with each call, in slot 0. */
const KEPT_CALLER_BYTES = 2048;

/** The address of every client of a unix socket. */
const UNNAMED_PEER = '@';

export interface RelayedCaller {
  readonly peer: string;
  /** Tells connections apart; see `#connectionOf`. */
  readonly connection: string;
  readonly clientCommonName: string | undefined;
  /** The values of the relayed metadata, in the order of their names. */
  readonly values: readonly (string | null)[];
}

export class CallerSlots {
  readonly #names: readonly string[];
  readonly #out: BatchWriter;
  /** The last caller of each connection. */
  readonly #sent = new Map<string, { readonly slot: number; readonly caller: RelayedCaller }>();
  readonly #unnamed = new WeakMap<object, string>();
  #unnamedCount = 0;

  constructor(names: readonly string[], out: BatchWriter) {
    this.#names = names;
    this.#out = out;
  }

  /** Returns the caller's slot for the next OPEN, after writing a CALLER record if one is needed. */
  slotOf(call: Call): number {
    const { peer, clientCommonName } = call;
    const connection = this.#connectionOf(call);
    const sent = this.#sent.get(connection);
    if (sent !== undefined && this.#isSame(sent.caller, call)) return sent.slot;
    const values = this.#names.map((name) => call.metadata(name) ?? null);
    const caller = { peer, connection, clientCommonName, values };
    const body = jsonBytes(caller);
    let slot = 0;
    if (body.length <= KEPT_CALLER_BYTES) {
      if (sent === undefined && this.#sent.size === CALLER_SLOTS_MAX) this.#sent.clear();
      slot = sent?.slot ?? this.#sent.size + 1;
      this.#sent.set(connection, { slot, caller });
    }
    this.#out.write(Relayed.CALLER, 0, slot, body);
    return slot;
  }

  /** The client's address, or a serial number if it has none. */
  #connectionOf({ peer, origin }: Call): string {
    if (peer !== UNNAMED_PEER || origin === undefined) return peer;
    let name = this.#unnamed.get(origin);
    if (name === undefined) {
      name = `${peer}${++this.#unnamedCount}`;
      this.#unnamed.set(origin, name);
    }
    return name;
  }

  #isSame({ clientCommonName, values }: RelayedCaller, call: Call): boolean {
    const names = this.#names;
    for (let at = 0; at < names.length; at++) {
      if (values[at] !== (call.metadata(names[at] as string) ?? null)) return false;
    }
    return clientCommonName === call.clientCommonName;
  }
}
