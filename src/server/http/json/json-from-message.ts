/**
 * Turns an encoded message into JSON without decoding it as a whole: each field is read when it is
 * written. As in etcd, names are those of the .proto files, and 64-bit numbers are strings.
 */
import { defined } from '../../../base/assert.ts';
import { type FieldDescriptor, type MessageCodec, Reader } from '../../../pb/index.ts';
import { fieldTable } from './field-table.ts';

/** A chunk is yielded after the list element that brings it to this many characters. */
export const JSON_CHUNK_CHARACTERS = 65_536;

/**
 * Lazily yields a message's JSON in chunks, wrapped in `before` and `after`. `bytes` must be
 * encoded as the generated codecs do it: fields in number order, default values omitted.
 */
export function* jsonFromMessage(
  codec: MessageCodec<object>,
  bytes: Uint8Array,
  [before, after]: readonly [string, string] = ['', ''],
): Generator<string, void, undefined> {
  const writer = new JsonWriter(new Reader(bytes), before);
  yield* writer.message(codec);
  yield writer.text + after;
}

class JsonWriter {
  readonly #reader: Reader;
  /** Output that has not been yielded yet. */
  text: string;

  constructor(reader: Reader, text: string) {
    this.#reader = reader;
    this.text = text;
  }

  /** Writes one message. Yields full chunks; the remainder stays in `text`. */
  *message(codec: MessageCodec<object>): Generator<string, void, undefined> {
    const reader = this.#reader;
    const { byNumber } = fieldTable(codec);
    let list: FieldDescriptor | undefined;
    let separator = '{';
    while (!reader.done) {
      const tag = reader.tag();
      const field = byNumber.get(tag >>> 3);
      if (field === undefined) {
        reader.skipUnknown(tag, []);
        continue;
      }
      if (field === list) {
        this.text += ',';
      } else {
        if (list !== undefined) this.text += ']';
        list = field.presence === 'repeated' ? field : undefined;
        this.text += `${separator}"${field.protoName}":${list === undefined ? '' : '['}`;
        separator = ',';
      }
      if (field.kind === 'message') yield* this.#embedded(field);
      else if (isPacked(field, tag)) this.#packed(field);
      else this.text += this.#scalar(field);
      if (list === undefined || this.text.length < JSON_CHUNK_CHARACTERS) continue;
      yield this.text;
      this.text = '';
    }
    if (list !== undefined) this.text += ']';
    this.text += separator === '{' ? '{}' : '}';
  }

  *#embedded(field: FieldDescriptor): Generator<string, void, undefined> {
    const outerEnd = this.#reader.enter();
    yield* this.message(defined(field.message, 'a message field must have a message type')());
    this.#reader.leave(outerEnd);
  }

  #packed(field: FieldDescriptor): void {
    const outerEnd = this.#reader.enter();
    const values: string[] = [];
    while (!this.#reader.done) values.push(this.#scalar(field));
    this.#reader.leave(outerEnd);
    this.text += values.join(',');
  }

  #scalar({ kind, values }: FieldDescriptor): string {
    const reader = this.#reader;
    switch (kind) {
      case 'bool':
        return String(reader.bool());
      case 'uint32':
        return String(reader.uint32());
      case 'int64':
        return `"${reader.int64()}"`;
      case 'uint64':
        return `"${reader.uint64()}"`;
      case 'string':
        return JSON.stringify(reader.string());
      case 'enum':
        return enumText(
          reader.enum(),
          defined(values, 'an enum field must have the names of its values'),
        );
      default:
        return `"${reader.bytes().toBase64()}"`;
    }
  }
}

/** Whether this tag starts a packed repeated field. */
function isPacked({ kind, presence }: FieldDescriptor, tag: number): boolean {
  return presence === 'repeated' && kind !== 'string' && kind !== 'bytes' && (tag & 7) === 2;
}

/**
 * An enum value as JSON: its name in quotes, or the number if this release knows no name for it.
 */
function enumText(value: number, values: Readonly<Record<string, number>>): string {
  for (const name in values) if (values[name] === value) return `"${name}"`;
  return String(value);
}
