/**
 * Converts JSON to protobuf using field descriptors. Validation and error texts match Go's
 * `protojson` with unknown fields ignored, which etcd uses.
 */
import { defined } from '../../../base/assert.ts';
import { type FieldDescriptor, MESSAGE_DEPTH_MAX, type MessageCodec } from '../../../pb/index.ts';
import { fieldTable } from './field-table.ts';
import { JsonCursor, syntaxError } from './json-cursor.ts';
import { JsonError } from './json-error.ts';
import { INVALID_VALUE, scalarValue } from './scalar-value.ts';

/**
 * Encodes a JSON value as protobuf. `json` must be syntactically valid and trimmed. Throws
 * JSON_VALUE.
 */
export function messageFromJson(codec: MessageCodec<object>, json: Uint8Array): Uint8Array {
  return codec.encode(new MessageParser(new JsonCursor(json)).message(codec));
}

class MessageParser {
  readonly #cursor: JsonCursor;
  #depth = 0;

  constructor(cursor: JsonCursor) {
    this.#cursor = cursor;
  }

  message(codec: MessageCodec<object>): object {
    this.#open('{');
    if (++this.#depth > MESSAGE_DEPTH_MAX) {
      throw new JsonError('JSON_VALUE', 'proto: exceeded max recursion depth');
    }
    const message: Record<string, unknown> = {};
    const { byName } = fieldTable(codec);
    const seen = new Set<FieldDescriptor | string>();
    while (!this.#cursor.take('}')) {
      this.#cursor.take(',');
      this.#cursor.peek();
      const nameAt = this.#cursor.at;
      const field = byName.get(this.#cursor.scalar().text);
      this.#cursor.take(':');
      if (field === undefined) {
        this.#cursor.skip();
        continue;
      }
      if (seen.has(field)) throw this.#duplicateFieldError(nameAt);
      seen.add(field);
      const value = this.#value(field, { codec, nameAt, seen });
      if (value !== undefined) message[field.name] = value;
    }
    this.#depth--;
    return codec.create(message);
  }

  /** Parses a field value. Returns undefined for `null`, which leaves the field unset. */
  #value(field: FieldDescriptor, context: FieldContext): unknown {
    if (this.#cursor.peek() === 'n') {
      this.#cursor.skip();
      return undefined;
    }
    if (field.presence === 'repeated') return this.#list(field);
    if (field.oneof !== undefined) this.#claimOneof(field.oneof, context);
    return this.#single(field);
  }

  #list(field: FieldDescriptor): unknown[] {
    const values: unknown[] = [];
    this.#open('[');
    while (!this.#cursor.take(']')) {
      this.#cursor.take(',');
      const value = this.#single(field);
      if (value !== undefined) values.push(value);
    }
    return values;
  }

  #single(field: FieldDescriptor): unknown {
    if (field.kind === 'message') {
      const codec = defined(field.message, 'a message field must have a message type')();
      const message = this.message(codec);
      return field.lazy === true ? codec.encode(message) : message;
    }
    this.#cursor.peek();
    const start = this.#cursor.at;
    const value = scalarValue(field, this.#cursor.scalar());
    if (value !== INVALID_VALUE) return value;
    const what = `invalid value for ${field.kind} field ${field.name}`;
    throw this.#error(start, `${what}: ${this.#cursor.tokenAt(start)}`);
  }

  #open(bracket: '{' | '['): void {
    if (this.#cursor.take(bracket)) return;
    const { at } = this.#cursor;
    throw syntaxError(this.#cursor.location(at), `unexpected token ${this.#cursor.tokenAt(at)}`);
  }

  #claimOneof(oneof: string, { codec, nameAt, seen }: FieldContext): void {
    if (seen.has(oneof)) {
      const name = this.#cursor.tokenAt(nameAt);
      const text = `error parsing ${name}, oneof ${codec.typeName}.${oneof} is already set`;
      throw this.#error(nameAt, text);
    }
    seen.add(oneof);
  }

  #duplicateFieldError(nameAt: number): JsonError {
    return this.#error(nameAt, `duplicate field ${this.#cursor.tokenAt(nameAt)}`);
  }

  #error(at: number, text: string): JsonError {
    return new JsonError('JSON_VALUE', `proto: ${this.#cursor.location(at)}: ${text}`);
  }
}

/** Context for parsing one property of the JSON object that represents a message. */
interface FieldContext {
  /** The type of the message. */
  readonly codec: MessageCodec<object>;
  /** Offset of the property name. */
  readonly nameAt: number;
  /** The fields seen so far, and the names of their oneofs. */
  readonly seen: Set<FieldDescriptor | string>;
}
