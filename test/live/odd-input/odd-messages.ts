/**
 * Messages of any type, from the codecs' field tables, as protobuf and as JSON. The codecs cannot encode
 * them: they hold counters beyond 2^53, and strings that are not UTF-8.
 */
import protobuf from 'protobufjs';
import type { FieldDescriptor, MessageCodec } from '../../../src/pb/index.ts';
import { type Draw, isOdd, rarely } from './draw.ts';
import { fieldValue, type Scalar } from './field-values.ts';
import { jsonNumber, oddJson } from './odd-json.ts';
import { bytesOf } from './odd-values.ts';

/** The fields that are set, each with its values: one, unless the field is repeated. */
export type OddMessage = readonly (readonly [FieldDescriptor, readonly (Scalar | OddMessage)[]])[];

const NESTING_MAX = 5;

/** A scalar field, after the message fields that lead to it. */
export type FieldPath = readonly FieldDescriptor[];

/** The fields that can hold a mistake, also those one level down. */
export function fieldPaths({ fields }: MessageCodec<object>): FieldPath[] {
  const isScalar = ({ kind }: FieldDescriptor): boolean => kind !== 'message' && kind !== 'bool';
  return fields.flatMap((field) => {
    const inner = field.message?.().fields ?? [];
    return isScalar(field) ? [[field]] : inner.filter(isScalar).map((one) => [field, one]);
  });
}

/** The field at `focus` is always set and odd. */
export function oddMessage(
  draw: Draw,
  codec: MessageCodec<object>,
  [focus, ...innerFocus]: FieldPath = [],
  nesting = 0,
): OddMessage {
  const { random } = draw;
  const name = codec.typeName.slice(codec.typeName.lastIndexOf('.') + 1);
  const groups = Map.groupBy(codec.fields, (field) => field.oneof ?? field.name);
  // A message with many fields would otherwise always fail at the same check.
  const perField = { ...draw, oddness: Math.min(draw.oddness, (3 * draw.oddness) / groups.size) };
  const valueOf = (field: FieldDescriptor): Scalar | OddMessage => {
    const inner = field.message?.();
    if (inner !== undefined) {
      const path = field === focus ? innerFocus : [];
      return nesting < NESTING_MAX ? oddMessage(draw, inner, path, nesting + 1) : [];
    }
    if (field === focus) return fieldValue(draw, name, field, true);
    return fieldValue({ ...draw, turn: random.below(1000) }, name, field, isOdd(perField));
  };
  return [...groups.values()].flatMap((members): OddMessage => {
    if (focus !== undefined && members.includes(focus)) return [[focus, [valueOf(focus)]]];
    const setCount = isOdd(rarely(perField)) ? random.below(3) : 1;
    const fields = random.shuffle(members).slice(0, setCount);
    return fields.map((field) => {
      const count = field.presence === 'repeated' ? lengthOf(perField, nesting) : 1;
      return [field, Array.from({ length: count }, () => valueOf(field))] as const;
    });
  });
}

function lengthOf(draw: Draw, nesting: number): number {
  if (nesting > 0) return draw.random.below(2);
  return isOdd(rarely(draw)) ? draw.random.pick([0, 2, 3, 129]) : 1;
}

/** The encoding, at times cut short or with an unknown field. No byte is changed: it may be of a URL. */
export function asProtobuf(draw: Draw, message: OddMessage): Buffer {
  const { random } = draw;
  const bytes = encode(message);
  if (!isOdd(rarely(rarely(draw)))) return bytes;
  if (random.chance(500)) return bytes.subarray(0, random.below(bytes.length));
  return Buffer.concat([bytes, Buffer.of(0xf8 + random.below(8), 0x7f, 1)]);
}

function encode(message: OddMessage): Buffer {
  const writer = protobuf.Writer.create();
  for (const [{ number }, values] of message) {
    for (const value of values) {
      if (typeof value === 'string') writer.uint32(number * 8 + 2).bytes(bytesOf(value));
      else if (typeof value === 'object') writer.uint32(number * 8 + 2).bytes(encode(value));
      else writer.uint32(number * 8).uint64(String(BigInt.asUintN(64, BigInt(value))));
    }
  }
  return Buffer.from(writer.finish());
}

/** The message as the JSON gateway takes it, at times with a wrong type or syntax. */
export function asJson(draw: Draw, message: OddMessage): string {
  return oddJson(rarely(draw), jsonOf(draw, message));
}

function jsonOf(draw: Draw, message: OddMessage): object {
  const { random } = draw;
  return Object.fromEntries(
    message.map(([{ protoName, kind, presence }, values]) => {
      const converted = values.map((value) => {
        if (typeof value === 'object') return jsonOf(draw, value);
        if (typeof value !== 'bigint') return kind === 'bytes' ? btoa(String(value)) : value;
        return kind.endsWith('64') && random.chance(500) ? String(value) : jsonNumber(value);
      });
      return [protoName, presence === 'repeated' ? converted : converted[0]];
    }),
  );
}
