/** Describes the methods of a console port to the page, from the server's own tables. */

import { CONSOLE_ROUTES } from '../../src/features/console/api/offered-methods.ts';
import type {
  WireField,
  WireSchema,
  WireType,
} from '../../src/features/console/front-end/api/wire.ts';
import type { FieldDescriptor, MessageCodec } from '../../src/pb/index.ts';

export function wireSchema(): WireSchema {
  const codecs: MessageCodec<object>[] = [];
  const indexOf = (codec: MessageCodec<object>): number =>
    codecs.includes(codec) ? codecs.indexOf(codec) : codecs.push(codec) - 1;
  const typeOf = ({ kind, message, values, counter }: FieldDescriptor): WireType => {
    if (message !== undefined) return indexOf(message());
    if (values !== undefined) return Object.keys(values);
    if (kind === 'bytes' || kind === 'string' || kind === 'bool') return kind;
    return kind === 'uint32' || counter === true ? 'number' : 'bigint';
  };
  const fieldOf = (field: FieldDescriptor): WireField =>
    field.presence === 'repeated' ? [field.name, typeOf(field), 1] : [field.name, typeOf(field)];
  const methods = [...CONSOLE_ROUTES].map(
    ([path, { name, request, response, console: effect }]) =>
      [name, [path.slice(1), indexOf(request), indexOf(response), effect === 'write']] as const,
  );
  const messages = [];
  // The list grows while it is gone through.
  for (const { fields } of codecs)
    messages.push(Object.fromEntries(fields.map((field) => [field.protoName, fieldOf(field)])));
  return { messages, methods: Object.fromEntries(methods) };
}
