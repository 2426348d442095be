import { utf8Bytes, utf8Characters } from './utf8.ts';

const PRINTABLE = /^[\p{L}\p{M}\p{N}\p{P}\p{S} ]$/u;

/** Whether Go prints the character unescaped: no control character, and no space except U+0020. */
export function isPrintable(character: string): boolean {
  return PRINTABLE.test(character);
}

/**
 * User-supplied bytes as text for a log: printable UTF-8 as it is, other bytes and `\` as `\xNN`.
 */
export function printableBytes(bytes: Uint8Array): string {
  let text = '';
  for (const character of utf8Characters(bytes)) {
    if (typeof character === 'number') text += escaped(character);
    else if (character !== '\\' && isPrintable(character)) text += character;
    else for (const byte of utf8Bytes(character)) text += escaped(byte);
  }
  return text;
}

function escaped(byte: number): string {
  return `\\x${byte.toString(16).padStart(2, '0')}`;
}

/** {@link printableBytes} for a text that a client has chosen. */
export function printableText(text: string): string {
  return printableBytes(utf8Bytes(text));
}
