/**
 * Turns an encoded message into JSON without decoding it as a whole: each field is read when it is
 * written. As in etcd, names are those of the .proto files, and 64-bit numbers are strings.
 */
import { defined } from '../../../base/assert.ts';
import { type FieldDescriptor, type MessageCodec, Reader } from '../../../pb/index.ts';
import { fieldTable } from './field-table.ts';

/**
 * A piece ends after the element of a list that brings it to this many characters.
 */
export const JSON_PIECE_CHARACTERS = 65_536;

/**
 * The JSON of a message in pieces, each made when it is asked for. `bytes` must be encoded as our
 * codecs do: fields in the order of their numbers, zeros left out. `before` and `after` are added
 * in front of the JSON and behind it.
 */
export function* jsonFromMessage(
  codec: MessageCodec<object>,
  bytes: Uint8Array,
  [before, after]: readonly [string, string] = ['', ''],
): Generator<string, void, undefined> {
  const writing = new JsonWriting(new Reader(bytes), before);
  yield* writing.message(codec);
  yield writing.text + after;
}

class JsonWriting {
  readonly #reader: Reader;
  /** The text that has been written and not handed out yet. */
  text: string;

  constructor(reader: Reader, text: string) {
    this.#reader = reader;
    this.text = text;
  }

  /** Writes one message. Hands out full pieces; the last part stays in `text`. */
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
      else if (isPacked(field, tag)) this.#run(field);
      else this.text += this.#scalar(field);
      if (list === undefined || this.text.length < JSON_PIECE_CHARACTERS) continue;
      yield this.text;
      this.text = '';
    }
    if (list !== undefined) this.text += ']';
    this.text += separator === '{' ? '{}' : '}';
  }

  *#embedded(field: FieldDescriptor): Generator<string, void, undefined> {
    const outerEnd = this.#reader.enter();
    yield* this.message(defined(field.message, 'a message field knows its type')());
    this.#reader.leave(outerEnd);
  }

  #run(field: FieldDescriptor): void {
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
        return enumText(reader.enum(), defined(values, 'an enum field knows its names'));
      default:
        return `"${base64(reader.bytes())}"`;
    }
  }
}

/** Whether a repeated field has several numbers behind this one tag (protobuf's "packed" form). */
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

function base64({ buffer, byteOffset, length }: Uint8Array): string {
  return Buffer.from(buffer, byteOffset, length).toString('base64');
}
