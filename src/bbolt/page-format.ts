/** Layout of pages and of their contents; see README for the format. */

import { readU32Le } from '../base/bytes.ts';
import { readU16Le, readU64Le, writeU16Le, writeU32Le, writeU64Le } from './little-endian.ts';

export const PAGE_HEADER_BYTES = 16;
/** Size of an element header: bbolt's `leafPageElement` or `branchPageElement`. */
export const ELEMENT_BYTES = 16;
/** Size of the header at the start of a bucket's value: its root page ID and sequence number. */
export const BUCKET_HEADER_BYTES = 16;

export const PageFlag = { branch: 0x01, leaf: 0x02, meta: 0x04, freelist: 0x10 } as const;
/** Flag of a row whose value is a bucket. */
export const BUCKET_ELEMENT = 0x01;

export const PAGE_BYTES_DEFAULT = 4096;
export const PAGE_BYTES_MIN = 1024;
/** bbolt uses the OS page size (4 to 64 KiB). A meta page with a size above this is invalid. */
export const PAGE_BYTES_MAX: number = 1 << 20;

/** bbolt's MaxKeySize. */
export const KEY_BYTES_MAX = 32_768;
/** bbolt's MaxValueSize, which also bounds a request. A larger value throws BBOLT_ROW_SIZE. */
export const VALUE_BYTES_MAX: number = 2 ** 31 - 2;

/** Pages 0 and 1 are the meta pages, so tree pages are numbered from 2. */
export const META_PAGES = 2;

export interface PageHeader {
  readonly id: number;
  readonly flags: number;
  /** Elements in the page. */
  readonly count: number;
  /** The number of overflow pages that follow. They have no header. */
  readonly overflow: number;
}

export function readPageHeader(page: Uint8Array): PageHeader {
  return {
    id: readU64Le(page, 0),
    flags: readU16Le(page, 8),
    count: readU16Le(page, 10),
    overflow: readU32Le(page, 12),
  };
}

export function writePageHeader(page: Uint8Array, header: PageHeader): void {
  writeU64Le(page, 0, header.id);
  writeU16Le(page, 8, header.flags);
  writeU16Le(page, 10, header.count);
  writeU32Le(page, 12, header.overflow);
}
