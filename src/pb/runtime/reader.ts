/**
 * Reads the protobuf wire format, https://protobuf.dev/programming-guides/encoding/. It rejects the
 * malformed input that etcd 3.7's Go decoder rejects.
 */
import { latin1 } from '../../base/bytes.ts';
import { int64Of, uint64Of } from '../../base/halves.ts';
import { losslessText, utf8Text } from '../../base/utf8.ts';
import { WireError } from './wire-error.ts';

/**
 * Maximum nesting in a client's message; deeper input throws WIRE_DEPTH. Go allows 10,000, but each
 * level costs stack, here and in code that walks the result. Node's default stack overflows at
 * about 7,000 levels, so this leaves a sevenfold margin.
 */
export const MESSAGE_DEPTH_MAX = 1000;

const FIELD_NUMBER_MAX = 0x1fff_ffff;
const TWO_TO_32 = 0x1_0000_0000;

const WireType = { varint: 0, fixed64: 1, delimited: 2, groupStart: 3, groupEnd: 4, fixed32: 5 };

type Merge<Message> = (message: Message, reader: Reader) => void;
type Postponed = readonly [merge: Merge<never>, message: unknown, start: number, end: number];

/**
 * A cursor over one message. Methods throw {@link WireError}, after which the reader is unusable.
 * Bytes fields are views of the input: copy them if they must outlive it.
 */
export class Reader {
  readonly #bytes: Uint8Array;
  #at: number;
  /** End of the innermost message being read, exclusive. Invariant: at <= end <= bytes.length. */
  #end: number;
  #depth = 0;
  #isLenient = false;
  /** The nested messages that the outermost {@link recurse} has yet to read. */
  #postponed: Postponed[] | undefined;
  /** Halves of the last varint read by #varint, as unsigned 32-bit numbers. */
  #low = 0;
  #high = 0;

  /** Reads `bytes[start, end)`. */
  constructor(bytes: Uint8Array, start = 0, end: number = bytes.length) {
    this.#bytes = bytes;
    this.#at = start;
    this.#end = end;
  }

  /**
   * Reads replicated data, which a member must accept if any etcd did. Up to 3.6, etcd limits
   * nesting only by `--max-txn-ops`, does not validate strings, and passes on unknown fields that it
   * has hardly checked. Invalid UTF-8 is read with {@link losslessText}.
   */
  static lenient(bytes: Uint8Array): Reader {
    const reader = new Reader(bytes);
    reader.#isLenient = true;
    return reader;
  }

  /** True when the innermost message or packed field has been read to its end. */
  get done(): boolean {
    return this.#at === this.#end;
  }

  /** The next field's tag: number << 3 | wire type, unsigned. */
  tag(): number {
    if (this.#at < this.#end) {
      const byte = this.#bytes[this.#at] as number;
      if (byte < 0x80 && byte >= 8) {
        this.#at++;
        return byte;
      }
    }
    this.#varint();
    if (this.#high !== 0 && this.#isLenient)
      return ((FIELD_NUMBER_MAX << 3) | (this.#low & 7)) >>> 0;
    const number = this.#low >>> 3;
    if (this.#high !== 0 || number === 0) {
      throw new WireError('WIRE_FIELD_NUMBER', `field number must be in [1, ${FIELD_NUMBER_MAX}]`);
    }
    return this.#low;
  }

  /** Enters an embedded message or packed field. Returns the outer limit, for {@link leave}. */
  enter(): number {
    const length = this.#length();
    if (++this.#depth > MESSAGE_DEPTH_MAX) {
      throw new WireError('WIRE_DEPTH', `messages nested deeper than ${MESSAGE_DEPTH_MAX}`);
    }
    const outerEnd = this.#end;
    this.#end = this.#at + length;
    return outerEnd;
  }

  /** Returns to the outer message. Call it once `done` is true. */
  leave(outerEnd: number): void {
    this.#depth--;
    this.#end = outerEnd;
  }

  /**
   * Reads the entered message, which can contain its own type. A lenient reader reads such messages
   * one after another, so that their depth costs no stack.
   */
  recurse<Message>(merge: Merge<Message>, message: Message): void {
    if (!this.#isLenient) return merge(message, this);
    const outerEnd = this.#end;
    const entered: Postponed = [merge, message, this.#at, outerEnd];
    if (this.#postponed === undefined) {
      this.#postponed = [entered];
      for (const [mergeNext, next, start, end] of this.#postponed) {
        this.#at = start;
        this.#end = end;
        mergeNext(next as never, this);
      }
      this.#postponed = undefined;
    } else this.#postponed.push(entered);
    this.#at = outerEnd;
    this.#end = outerEnd;
  }

  bool(): boolean {
    this.#varint();
    return (this.#low | this.#high) !== 0;
  }

  /** An enum value: the low 32 bits, signed; unknown values are accepted. */
  enum(): number {
    this.#varint();
    return this.#low | 0;
  }

  uint32(): number {
    this.#varint();
    return this.#low;
  }

  /** Reads an int64 as a number, clamped to the safe integer range. */
  int64Counter(): number {
    this.#varint();
    const value = (this.#high | 0) * TWO_TO_32 + this.#low;
    if (value > Number.MAX_SAFE_INTEGER) return Number.MAX_SAFE_INTEGER;
    return value < Number.MIN_SAFE_INTEGER ? Number.MIN_SAFE_INTEGER : value;
  }

  /** A uint64 as a number; beyond 2^53 - 1 it saturates. */
  uint64Counter(): number {
    this.#varint();
    const value = this.#high * TWO_TO_32 + this.#low;
    return value > Number.MAX_SAFE_INTEGER ? Number.MAX_SAFE_INTEGER : value;
  }

  int64(): bigint {
    this.#varint();
    return int64Of(this.#low, this.#high);
  }

  uint64(): bigint {
    this.#varint();
    return uint64Of(this.#low, this.#high);
  }

  /** Reads a length-delimited value as a view of the input, without copying. */
  bytes(): Uint8Array {
    const length = this.#length();
    const start = this.#at;
    this.#at = start + length;
    return this.#bytes.subarray(start, this.#at);
  }

  string(): string {
    if (this.#isLenient) return losslessText(this.bytes());
    const text = utf8Text(this.bytes());
    if (text === undefined) throw new WireError('WIRE_UTF8', 'string is not valid UTF-8');
    return text;
  }

  /** A proto2 string, which may hold any bytes: what is not UTF-8 is read as Latin-1. */
  uncheckedString(): string {
    const bytes = this.bytes();
    return utf8Text(bytes) ?? latin1(bytes);
  }

  /**
   * Skips an unknown field. `known` lists the message's field numbers: a known field only gets here
   * if it has the wrong wire type, which throws WIRE_TYPE.
   */
  skipUnknown(tag: number, known: readonly number[]): void {
    if (known.includes(tag >>> 3)) {
      throw new WireError('WIRE_TYPE', `field ${tag >>> 3} has wire type ${tag & 7}`);
    }
    this.#skip(tag);
  }

  #skip(tag: number): void {
    switch (tag & 7) {
      case WireType.varint:
        this.#varint();
        return;
      case WireType.fixed64:
        this.#advance(8);
        return;
      case WireType.delimited:
        this.#advance(this.#length());
        return;
      case WireType.groupStart:
        if (this.#isLenient) this.#skipUncheckedGroup();
        else this.#skipGroup(tag >>> 3);
        return;
      case WireType.groupEnd:
        throw new WireError('WIRE_GROUP', `end of group ${tag >>> 3} without a start`);
      case WireType.fixed32:
        this.#advance(4);
        return;
      default:
        throw new WireError('WIRE_TYPE', `wire type ${tag & 7} does not exist`);
    }
  }

  #skipGroup(number: number): void {
    if (++this.#depth > MESSAGE_DEPTH_MAX) {
      throw new WireError('WIRE_DEPTH', `groups nested deeper than ${MESSAGE_DEPTH_MAX}`);
    }
    const end = ((number << 3) | WireType.groupEnd) >>> 0;
    for (let tag = this.tag(); tag !== end; tag = this.tag()) this.#skip(tag);
    this.#depth--;
  }

  /** Ignores field numbers, so any end matches any start. */
  #skipUncheckedGroup(): void {
    for (let open = 1; open > 0;) {
      this.#varint();
      const type = this.#low & 7;
      if (type === WireType.groupStart) open++;
      else if (type === WireType.groupEnd) open--;
      else this.#skip(type);
    }
  }

  #advance(length: number): void {
    if (length > this.#end - this.#at) throw truncated();
    this.#at += length;
  }

  /** Reads a length prefix, and checks that this many bytes remain. */
  #length(): number {
    this.#varint();
    if (this.#high !== 0 || this.#low > this.#end - this.#at) throw truncated();
    return this.#low;
  }

  /** Reads a varint of up to 64 bits into #low and #high. */
  #varint(): void {
    const bytes = this.#bytes;
    let at = this.#at;
    if (at >= this.#end) throw truncated();
    let byte = bytes[at++] as number;
    let low = byte & 0x7f;
    let high = 0;
    for (let shift = 7; byte >= 0x80; shift += 7) {
      if (at >= this.#end) throw truncated();
      byte = bytes[at++] as number;
      const part = byte & 0x7f;
      if (shift < 28) low |= part << shift;
      else if (shift === 28) {
        low |= part << 28;
        high = part >>> 4;
      } else if (shift < 63) high |= part << (shift - 32);
      else if (byte > (this.#isLenient ? 0x7f : 1))
        throw new WireError('WIRE_VARINT', 'varint is longer than 64 bits');
      else high |= byte << 31;
    }
    this.#at = at;
    this.#low = low >>> 0;
    this.#high = high >>> 0;
  }
}

function truncated(): WireError {
  return new WireError('WIRE_TRUNCATED', 'unexpected end of input');
}
