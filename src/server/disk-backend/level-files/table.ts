/**
 * Finds and verifies the blocks of a LevelDB table (`*.ldb`), which is laid out as
 *
 *     data blocks, filter block, metaindex block, index block, footer
 *
 * Each block is followed by its compression type and a checksum. The footer locates the metaindex
 * and the index, and the index locates the data blocks.
 */

import { uncompress } from 'snappyjs';
import { defined } from '../../../base/assert.ts';
import { equalBytes, readU32Le } from '../../../base/bytes.ts';
import { Reader, WireError } from '../../../pb/index.ts';
import { BlockEntries } from './block-entries.ts';
import { maskedCrc } from './log-records.ts';

const FOOTER_BYTES = 48;
const MAGIC = Uint8Array.of(0x57, 0xfb, 0x80, 0x8b, 0x24, 0x75, 0x47, 0xdb);
/** After each block: compression type (1), checksum (4). */
const TRAILER_BYTES = 5;
const SNAPPY = 1;

/** A block's extent in the file, without its trailer. */
export interface Block {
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
    // The footer has no checksum, so check that metaindex, index and footer are contiguous.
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

/** The data blocks and the filter block. The index block must have been verified. */
function otherBlocks(table: Uint8Array, { metaindex, index }: Footer): Block[] {
  const blocks = indexedBlocks(table, index);
  const start = (blocks.at(-1)?.end ?? -TRAILER_BYTES) + TRAILER_BYTES;
  if (start < metaindex.start) blocks.push({ start, end: metaindex.start - TRAILER_BYTES });
  return blocks;
}

/** The data blocks of an intact table, in order. */
export function dataBlocks(table: Uint8Array): Block[] {
  return indexedBlocks(
    table,
    defined(readFooter(table), 'an intact table must have a footer').index,
  );
}

function indexedBlocks(table: Uint8Array, index: Block): Block[] {
  const entries = new BlockEntries();
  entries.start(blockContents(table, index));
  const blocks: Block[] = [];
  while (entries.next()) blocks.push(readBlock(new Reader(entries.value)));
  return blocks;
}

/** The uncompressed bytes of an intact block. They may be a view of `table`. */
export function blockContents(table: Uint8Array, { start, end }: Block): Uint8Array {
  const stored = table.subarray(start, end);
  return table[end] === SNAPPY ? uncompress(stored) : stored;
}
