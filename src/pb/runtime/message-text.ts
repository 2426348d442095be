/**
 * Formats requests for logging in Go's compact protobuf text format, such as `key:"a" range_end:"z"
 * `, with stored values and credentials redacted.
 */
import { utf8Bytes } from '../../base/utf8.ts';
import type { FieldDescriptor, MessageCodec } from './codec.ts';

/** {@link messageText} truncates its result to this many characters, and then appends `...`. */
export const MESSAGE_TEXT_CHARACTERS_MAX = 4096;

const SECRETS: ReadonlySet<string> = new Set([
  'password',
  'hashedPassword',
  'token',
  'simple_token',
]);

/**
 * Formats `message` on one line, such as `key:"a" value_size:3 `. Values appear only as their size;
 * passwords and tokens are omitted.
 */
export function messageText<T extends object>(codec: MessageCodec<T>, message: T): string {
  const text = appendFields('', codec, message);
  return text.length <= MESSAGE_TEXT_CHARACTERS_MAX
    ? text
    : `${text.slice(0, MESSAGE_TEXT_CHARACTERS_MAX)}...`;
}

/** Stops at the maximum length, which also bounds the recursion. */
function appendFields(before: string, codec: MessageCodec<object>, message: object): string {
  const properties = new Map<string, unknown>(Object.entries(message));
  let text = before;
  for (const field of codec.fields) {
    const value = properties.get(field.name);
    for (const one of Array.isArray(value) ? value : [value]) {
      if (text.length > MESSAGE_TEXT_CHARACTERS_MAX) return text;
      if (isLeftOut(field, one)) continue;
      if (field.message === undefined || one instanceof Uint8Array) text += fieldText(field, one);
      else
        text = `${appendFields(`${text}${field.protoName}:<`, field.message(), one as object)}> `;
    }
  }
  return text;
}

function isLeftOut({ protoName, presence }: FieldDescriptor, value: unknown): boolean {
  if (value === undefined || SECRETS.has(protoName)) return true;
  if (presence !== 'implicit') return false;
  return value instanceof Uint8Array ? value.length === 0 : !value;
}

function fieldText({ protoName, values, lazy }: FieldDescriptor, value: unknown): string {
  if (value instanceof Uint8Array) {
    const isHidden = protoName === 'value' || lazy === true;
    return `${protoName}${isHidden ? `_size:${value.length}` : `:${quoted(value)}`} `;
  }
  if (typeof value === 'string') return `${protoName}:${quoted(utf8Bytes(value))} `;
  const name = Object.entries(values ?? {}).find(([, number]) => number === value)?.[0];
  return `${protoName}:${name ?? String(value)} `;
}

const ESCAPES: Readonly<Record<string, string>> = {
  '\n': '\\n',
  '\r': '\\r',
  '\t': '\\t',
  '"': '\\"',
  '\\': '\\\\',
};

/** Quotes `bytes` as Go's text format does, with octal escapes for all but printable ASCII. */
function quoted(bytes: Uint8Array): string {
  let text = '"';
  for (const byte of bytes.subarray(0, MESSAGE_TEXT_CHARACTERS_MAX)) {
    const character = String.fromCharCode(byte);
    const isPlain = byte >= 0x20 && byte < 0x7f;
    const plain = isPlain ? character : `\\${byte.toString(8).padStart(3, '0')}`;
    text += ESCAPES[character] ?? plain;
  }
  return `${text}"`;
}
