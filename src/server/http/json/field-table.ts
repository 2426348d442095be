/** Looks up the fields of a message type: by name for JSON, by number for protobuf. */
import type { FieldDescriptor, MessageCodec } from '../../../pb/index.ts';

export interface FieldTable {
  /** Fields by both of their names: `range_end` as in the .proto file, and `rangeEnd`. */
  readonly byName: ReadonlyMap<string, FieldDescriptor>;
  readonly byNumber: ReadonlyMap<number, FieldDescriptor>;
}

const tables = new WeakMap<MessageCodec<object>, FieldTable>();

/** Returns the cached table of a message type, building it on first use. */
export function fieldTable(codec: MessageCodec<object>): FieldTable {
  let table = tables.get(codec);
  if (table === undefined) {
    const names = codec.fields.flatMap((field) => [
      [field.protoName, field] as const,
      [field.name, field] as const,
    ]);
    table = {
      byName: new Map(names),
      byNumber: new Map(codec.fields.map((field) => [field.number, field])),
    };
    tables.set(codec, table);
  }
  return table;
}
