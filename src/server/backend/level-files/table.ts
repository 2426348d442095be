/**
 * Verifies the checksums in a LevelDB table (`*.ldb`), which is laid out as
 *
 *     data blocks, filter block, metaindex block, index block, footer
 *
 * Each block is followed by its compression type and a checksum. The footer locates the metaindex
 * and the index, and the index locates the data blocks.
 */
import { equalBytes, readU32Le } from '../../../base/bytes.ts';
import { Reader, WireError } from '../../../pb/index.ts';
import { maskedCrc } from './log-records.ts';

const FOOTER_BYTES = 48;
const MAGIC = Uint8Array.of(0x57, 0xfb, 0x80, 0x8b, 0x24, 0x75, 0x47, 0xdb);
/** After each block: compression type (1), checksum (4). */
const TRAILER_BYTES = 5;
const SNAPPY = 1;

/** A block's extent in the file, without its trailer. */
interface Block {
  readonly start: number;
  readonly end: number;
}

/** What is wrong with the table; undefined if it is intact. */
export function tableFault(table: Uint8Array): string | undefined {
  const footer = readFooter(table);
  if (footer === undefined) return 'invalid footer';
  const { metaindex, index } = footer;
  const isCorrupt = ({ start, end }: Block): boolean =>
    end + TRAILER_BYTES > table.length ||
    maskedCrc(table, start, end + 1) !== readU32Le(table, end + 1);
  const corrupt = [metaindex, index].find(isCorrupt) ?? otherBlocks(table, footer).find(isCorrupt);
  return corrupt && `checksum mismatch in the block at offset ${corrupt.start}`;
}

type Footer = Readonly<Record<'metaindex' | 'index', Block>>;

function readFooter(table: Uint8Array): Footer | undefined {
  const start = table.length - FOOTER_BYTES;
  if (start < 0 || !equalBytes(table.subarray(-MAGIC.length), MAGIC)) return undefined;
  try {
    const reader = new Reader(table, start);
    const [metaindex, index] = [readBlock(reader), readBlock(reader)];
    // The footer has no checksum, but only one content makes the blocks adjoin.
    const adjoins =
      metaindex.end + TRAILER_BYTES === index.start && index.end + TRAILER_BYTES === start;
    return adjoins ? { metaindex, index } : undefined;
  } catch (error) {
    if (error instanceof WireError) return undefined;
    throw error;
  }
}

function readBlock(reader: Reader): Block {
  const start = reader.uint64Counter();
  return { start, end: start + reader.uint64Counter() };
}

/** The data blocks and the filter block, going by an index that has been verified. */
function otherBlocks(table: Uint8Array, { metaindex, index }: Footer): Block[] {
  const stored = table.subarray(index.start, index.end);
  const bytes = table[index.end] === SNAPPY ? uncompress(stored) : stored;
  // The entries are followed by 32-bit restart offsets, and by the number of those.
  const entriesEnd = bytes.length - 4 * (readU32Le(bytes, bytes.length - 4) + 1);
  const blocks: Block[] = [];
  for (let at = 0; at < entriesEnd; ) {
    // The lengths of the key's shared prefix, of the rest of the key, and of the value.
    const lengths = [0, 0, 0].map(() => {
      const [length, next] = varintAt(bytes, at);
      at = next;
      return length;
    });
    const [, keyBytes = 0, valueBytes = 0] = lengths;
    blocks.push(readBlock(new Reader(bytes, at + keyBytes)));
    at += keyBytes + valueBytes;
  }
  const start = (blocks.at(-1)?.end ?? -TRAILER_BYTES) + TRAILER_BYTES;
  if (start < metaindex.start) blocks.push({ start, end: metaindex.start - TRAILER_BYTES });
  return blocks;
}

/** Decodes valid input in Snappy's raw format. */
function uncompress(input: Uint8Array): Uint8Array {
  let [size, at] = varintAt(input, 0);
  const output = new Uint8Array(size);
  const take = (bytes: number): number => {
    let number = 0;
    for (let byte = 0; byte < bytes; byte++) number += (input[at++] as number) * 256 ** byte;
    return number;
  };
  for (size = 0; at < input.length; ) {
    const tag = take(1);
    const [kind, high] = [tag & 3, tag >> 2];
    if (kind === 0) {
      const end = size + 1 + (high < 60 ? high : take(high - 59));
      while (size < end) output[size++] = input[at++] as number;
    } else {
      const end = size + (kind === 1 ? (high & 7) + 4 : high + 1);
      const distance = kind === 1 ? (high >> 3) * 256 + take(1) : take(kind === 2 ? 2 : 4);
      for (; size < end; size++) output[size] = output[size - distance] as number;
    }
  }
  return output;
}

/** The varint at offset `start`, and the offset after it. */
function varintAt(bytes: Uint8Array, start: number): [value: number, next: number] {
  let value = 0;
  for (let at = start, unit = 1; ; unit *= 128) {
    const byte = bytes[at++] ?? 0;
    value += (byte & 127) * unit;
    if (byte < 128) return [value, at];
  }
}
