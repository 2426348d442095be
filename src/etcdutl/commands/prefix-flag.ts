/** Reads a key or prefix that is written as reports print it. */
import { concatBytes } from '../../base/bytes.ts';
import { utf8Bytes } from '../../base/utf8.ts';
import type { CommandCall } from './command.ts';

export const PREFIX_ESCAPES = 'As in the output, \\xNN stands for one byte';

export function prefixOf({ flags }: CommandCall): Uint8Array {
  return unescapeBytes(flags.text('prefix'));
}

/** The inverse of `printableBytes`. */
export function unescapeBytes(text: string): Uint8Array {
  const parts = text.split(/\\x([\da-fA-F]{2})/);
  return concatBytes(
    parts.map((part, at) =>
      at % 2 === 0 ? utf8Bytes(part) : Uint8Array.of(Number.parseInt(part, 16)),
    ),
  );
}
