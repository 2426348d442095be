import { assert } from '../../base/assert.ts';
import { CODE_BITS, CODES } from './huffman-code.ts';

/** The Huffman-coded length of the Latin-1 string `text` in bits, without padding. */
export function huffmanBits(text: string): number {
  let bits = 0;
  for (let at = 0; at < text.length; at++) {
    const unit = text.charCodeAt(at);
    assert(unit <= 0xff, 'header text: must be Latin-1');
    bits += CODE_BITS[unit] as number;
  }
  return bits;
}

/** Writes the padded Huffman code of `text` to `target` from `at` on; returns where it ends. */
export function encodeHuffman(text: string, target: Uint8Array, at: number): number {
  let end = at;
  let byte = 0;
  let freeBits = 8;
  for (let i = 0; i < text.length; i++) {
    const symbol = text.charCodeAt(i);
    const code = CODES[symbol] as number;
    let left = CODE_BITS[symbol] as number;
    while (left >= freeBits) {
      left -= freeBits;
      target[end++] = byte | (code >>> left);
      byte = 0;
      freeBits = 8;
    }
    byte |= code << (freeBits - left);
    freeBits -= left;
  }
  if (freeBits < 8) target[end++] = byte | ((1 << freeBits) - 1);
  return end;
}
