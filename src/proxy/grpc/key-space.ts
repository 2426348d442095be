/**
 * A namespace (`--namespace`): all keys of clients have a prefix in the cluster that clients never
 * see.
 */
import { concatBytes } from '../../base/bytes.ts';
import { utf8Bytes } from '../../base/utf8.ts';
import { Event, KeyValue } from '../../pb/index.ts';

/** A request's key range: `rangeEnd` is empty for one key, and `\0` for all keys from `key`. */
export interface ProxyKeyRange {
  key: Uint8Array;
  rangeEnd: Uint8Array;
}

export class KeySpace {
  readonly #prefix: Uint8Array;
  /** The first key after the namespace; `\0` when no key comes after it. */
  readonly #end: Uint8Array;

  constructor(prefix: string) {
    this.#prefix = utf8Bytes(prefix);
    this.#end = endOfPrefix(this.#prefix);
  }

  /** All keys of the namespace. */
  get everything(): ProxyKeyRange {
    return { key: this.#prefix, rangeEnd: this.#end };
  }

  /** Puts the prefix before a name, such as that of a lock. */
  inside(name: Uint8Array): Uint8Array {
    return concatBytes([this.#prefix, name]);
  }

  /** Prepends the prefix. An empty key stays empty, so that the cluster still rejects it. */
  insideKey(key: Uint8Array): Uint8Array {
    return key.length === 0 ? key : this.inside(key);
  }

  /** Moves a range into the namespace, in place. */
  enter(range: ProxyKeyRange): void {
    const { rangeEnd } = range;
    range.key = this.insideKey(range.key);
    range.rangeEnd = isOpenEnd(rangeEnd) ? this.#end : this.insideKey(rangeEnd);
  }

  has(key: Uint8Array): boolean {
    return this.#prefix.every((byte, at) => key[at] === byte);
  }

  /** Removes the prefix from a key. */
  outside(key: Uint8Array): Uint8Array {
    return key.subarray(this.#prefix.length);
  }

  /** Removes the prefix from the key of an encoded `KeyValue`. */
  outsideKv(encoded: Uint8Array): Uint8Array {
    const kv = KeyValue.decode(encoded);
    kv.key = this.outside(kv.key);
    return KeyValue.encode(kv);
  }

  /** Removes the prefix from the keys of an encoded `Event`. */
  outsideEvent(encoded: Uint8Array): Uint8Array {
    const event = Event.decode(encoded);
    event.kv = event.kv && this.outsideKv(event.kv);
    event.prevKv = event.prevKv && this.outsideKv(event.prevKv);
    return Event.encode(event);
  }
}

const OPEN_END = Uint8Array.of(0);

function isOpenEnd(rangeEnd: Uint8Array): boolean {
  return rangeEnd.length === 1 && rangeEnd[0] === 0;
}

function endOfPrefix(prefix: Uint8Array): Uint8Array {
  const last = prefix.findLastIndex((byte) => byte < 0xff);
  if (last < 0) return OPEN_END;
  const end = prefix.slice(0, last + 1);
  end[last] = (end[last] as number) + 1;
  return end;
}
