import type { Reader } from './reader.ts';
import type { Writer } from './writer.ts';

/** Turns messages of one type into bytes and back. */
export interface MessageCodec<T> {
  /** Full protobuf name, as `etcdserverpb.PutRequest`. */
  readonly typeName: string;
  /** Fields in ascending number. */
  readonly fields: readonly FieldDescriptor[];

  /** A message with the given fields and zero values for the rest. */
  create(partial?: Partial<T>): T;
  /**
   * Reads one whole message. Unknown fields are skipped; byte and lazy fields are views of
   * `bytes`. Throws {@link WireError}.
   */
  decode(bytes: Uint8Array): T;
  /** Reads a message up to the reader's end. Throws {@link WireError}. */
  decodeFrom(reader: Reader): T;
  /** Returns the canonical encoding in a new buffer: ascending fields, no proto3 zero values. */
  encode(message: T): Uint8Array;
  /** Prepends the fields to the writer's contents, without a length prefix. */
  write(message: T, writer: Writer): void;
}

export type FieldKind =
  'bool' | 'uint32' | 'int64' | 'uint64' | 'string' | 'bytes' | 'enum' | 'message';

/**
 * - implicit: always set, written unless zero (proto3 scalars)
 * - optional: may be undefined, then not written (messages, oneof members, proto2 `optional`)
 * - required: always set and always written (proto2 `required`)
 * - repeated: an array
 */
export type FieldPresence = 'implicit' | 'optional' | 'required' | 'repeated';

/** Field metadata for code that handles messages generically, such as the JSON gateway. */
export interface FieldDescriptor {
  /** Name in the .proto file, as `range_end`. */
  readonly protoName: string;
  /** Name of the property, as `rangeEnd`. */
  readonly name: string;
  readonly number: number;
  readonly kind: FieldKind;
  readonly presence: FieldPresence;
  /** Name of the oneof it is a member of. */
  readonly oneof?: string;
  /** Set for a 64-bit field that is a saturating `number` instead of a bigint. */
  readonly counter?: true;
  /** Set for a message field that is left encoded, as a Uint8Array. */
  readonly lazy?: true;
  /** The codec of a message field. A function, because message types can be mutually recursive. */
  readonly message?: () => MessageCodec<object>;
  /** Names and numbers of an enum field. */
  readonly values?: Readonly<Record<string, number>>;
}

/** One method of a gRPC service. */
export interface MethodDescriptor<Request, Response> {
  readonly name: string;
  /** The method's path as HTTP/2 carries it: `/etcdserverpb.KV/Put`. */
  readonly path: string;
  readonly request: MessageCodec<Request>;
  readonly response: MessageCodec<Response>;
  readonly requestStream: boolean;
  readonly responseStream: boolean;
}

export interface ServiceDescriptor {
  /** Full name, as `etcdserverpb.KV`. */
  readonly typeName: string;
  readonly methods: Readonly<Record<string, MethodDescriptor<object, object>>>;
}
