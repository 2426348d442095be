/**
 * Formats header values as Go's `fmt` does, to match grpc-go's error texts. The values are byte
 * strings (one character per byte); the results go into `grpc-message`, which is UTF-8.
 */
import { fromLatin1 } from '../base/bytes.ts';
import { isPrintable } from '../base/printable-bytes.ts';
import { utf8Characters } from '../base/utf8.ts';

const ESCAPES: Readonly<Record<string, string>> = {
  '"': '\\"',
  '\\': '\\\\',
  '\x07': '\\a',
  '\b': '\\b',
  '\f': '\\f',
  '\n': '\\n',
  '\r': '\\r',
  '\t': '\\t',
  '\v': '\\v',
};

/** Go's `%q`: quoted, with escapes for unprintable characters and invalid UTF-8. */
export function quotedText(value: string): string {
  let text = '"';
  for (const character of utf8Characters(fromLatin1(value))) {
    text += typeof character === 'number' ? `\\x${hex(character, 2)}` : quotedCharacter(character);
  }
  return `${text}"`;
}

/** Go's `%s`, with invalid UTF-8 replaced by U+FFFD, as grpc-go does in `grpc-message`. */
export function unquotedText(value: string): string {
  let text = '';
  for (const character of utf8Characters(fromLatin1(value))) {
    text += typeof character === 'number' ? '\ufffd' : character;
  }
  return text;
}

function quotedCharacter(character: string): string {
  const escaped = ESCAPES[character];
  if (escaped !== undefined) return escaped;
  if (isPrintable(character)) return character;
  const code = character.codePointAt(0) as number;
  if (code < 0x20 || code === 0x7f) return `\\x${hex(code, 2)}`;
  return code < 0x10000 ? `\\u${hex(code, 4)}` : `\\U${hex(code, 8)}`;
}

function hex(code: number, digits: number): string {
  return code.toString(16).padStart(digits, '0');
}
