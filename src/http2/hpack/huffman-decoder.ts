/**
 * A table-driven Huffman decoder that consumes four bits per step. The states are the 256 inner
 * nodes of the code tree. No code is shorter than five bits, so a step emits at most one symbol.
 */

import { latin1 } from '../../base/bytes.ts';
import { HpackError } from './hpack-error.ts';
import { CODE_BITS, CODES, EOS } from './huffman-code.ts';

/** An entry of `STEPS` packs the next state (low byte), a symbol (second byte) and these flags. */
const EMITS = 0x1_0000;
const FAILS = 0x2_0000;
/** States below this are valid padding: up to seven 1 bits from the root. */
const PADDING_STATES = 8;

const STEPS = makeSteps();

const SHORT_TEXT_BYTES = 4096;
const SHORT_TEXT = new Uint8Array(SHORT_TEXT_BYTES);

/** Decodes `bytes[start, end)` to a Latin-1 string. Throws HPACK_HUFFMAN. */
export function decodeHuffman(bytes: Uint8Array, start: number, end: number): string {
  // Each symbol takes at least five bits.
  const lengthMax = Math.ceil((end - start) * 1.6);
  const text = lengthMax <= SHORT_TEXT_BYTES ? SHORT_TEXT : new Uint8Array(lengthMax);
  let length = 0;
  let state = 0;
  let seen = 0;
  for (let at = start; at < end; at++) {
    const byte = bytes[at] as number;
    const high = STEPS[(state << 4) | (byte >> 4)] as number;
    if ((high & EMITS) !== 0) text[length++] = high >> 8;
    const low = STEPS[((high & 0xff) << 4) | (byte & 0xf)] as number;
    if ((low & EMITS) !== 0) text[length++] = low >> 8;
    state = low & 0xff;
    seen |= high | low;
  }
  if ((seen & FAILS) !== 0) throw new HpackError('HPACK_HUFFMAN', 'EOS inside a string');
  if (state >= PADDING_STATES) throw new HpackError('HPACK_HUFFMAN', 'bad padding of a string');
  return latin1(text.subarray(0, length));
}

/** Builds the transition table, indexed by `state << 4 | nibble`. */
function makeSteps(): Uint32Array {
  const children = makeTree();
  const steps = new Uint32Array(256 * 16);
  for (let start = 0; start < 256; start++) {
    for (let nibble = 0; nibble < 16; nibble++) {
      let state = start;
      let flags = 0;
      for (let bit = 3; bit >= 0; bit--) {
        const child = children[(state << 1) | ((nibble >> bit) & 1)] as number;
        state = child < 0 ? 0 : child;
        if (child === ~EOS) flags |= FAILS;
        else if (child < 0) flags |= EMITS | (~child << 8);
      }
      steps[(start << 4) | nibble] = flags | state;
    }
  }
  return steps;
}

/**
 * Builds the code tree. Entry `node << 1 | bit` is an inner node, or `~symbol` for a leaf. EOS is
 * inserted first, so node n < 30 is the one reached by n 1 bits.
 */
function makeTree(): Int16Array {
  const children = new Int16Array(256 * 2);
  let nodes = 1;
  for (let symbol = EOS; symbol >= 0; symbol--) {
    const code = CODES[symbol] as number;
    let node = 0;
    for (let bit = (CODE_BITS[symbol] as number) - 1; bit > 0; bit--) {
      const branch = (node << 1) | ((code >> bit) & 1);
      if (children[branch] === 0) children[branch] = nodes++;
      node = children[branch] as number;
    }
    children[(node << 1) | (code & 1)] = ~symbol;
  }
  return children;
}
