/** Reads and validates tree nodes by page number, with bounded reads and memory. */
import { BboltError } from './bbolt-error.ts';
import {
  ELEMENT_BYTES,
  META_PAGES,
  PAGE_HEADER_BYTES,
  type PageHeader,
  readPageHeader,
} from './page-format.ts';
import { type PageSource, readExactly } from './page-source.ts';
import { ReadAhead } from './read-ahead.ts';
import { TreeNode } from './tree-node.ts';

/**
 * A node up to this size, including overflow pages, is read at once. For a larger node, only the
 * header and the element array are loaded, and each row is read on demand.
 */
export const NODE_HEAD_BYTES_MAX: number = 1 << 20;

export interface PageReaderOptions {
  readonly source: PageSource;
  readonly pageBytes: number;
  /** The number of pages in the file (bbolt's high-water mark). */
  readonly pages: number;
}

/** An extent: one page and the overflow pages after it. */
export interface PageRun {
  readonly header: PageHeader;
  /** The first page. */
  readonly page: Uint8Array;
}

export class PageReader {
  readonly #options: PageReaderOptions;
  readonly #reads: ReadAhead;

  constructor(options: PageReaderOptions) {
    const { source, pageBytes, pages } = options;
    this.#options = options;
    this.#reads = new ReadAhead(source, pageBytes, pages * pageBytes);
  }

  /** Reads the tree node at page `id`. Throws BboltError if the page is not a valid node. */
  node(id: number): TreeNode {
    const { source, pageBytes } = this.#options;
    const { header, page } = this.run(id);
    const start = id * pageBytes;
    const length = (header.overflow + 1) * pageBytes;
    const elementsEnd = PAGE_HEADER_BYTES + ELEMENT_BYTES * header.count;
    if (elementsEnd > length) {
      throw new BboltError(
        'BBOLT_PAGE_HEADER',
        `page ${id}: its ${header.count} elements do not fit into the page`,
      );
    }
    const headBytes = length <= NODE_HEAD_BYTES_MAX ? length : elementsEnd;
    return new TreeNode({
      name: `page ${id}`,
      header,
      length,
      head: headBytes <= pageBytes ? page : this.#reads.read(start, headBytes),
      read: (offset, bytes) => readExactly(source, start + offset, bytes),
    });
  }

  /** Reads page `id`, and checks its header's ID and that its overflow pages are in the file. */
  run(id: number): PageRun {
    const { pageBytes, pages } = this.#options;
    if (id < META_PAGES || id >= pages) {
      throw new BboltError(
        'BBOLT_PAGE_ID',
        `page ${id} is out of range: the file has ${pages} pages`,
      );
    }
    const page = this.#reads.read(id * pageBytes, pageBytes);
    const header = readPageHeader(page);
    if (header.id !== id) {
      throw new BboltError(
        'BBOLT_PAGE_HEADER',
        `page ${id} has the wrong page ID ${header.id} in its header`,
      );
    }
    if (id + header.overflow >= pages) {
      throw new BboltError(
        'BBOLT_PAGE_HEADER',
        `page ${id}: its ${header.overflow} overflow pages extend past the last page`,
      );
    }
    return { header, page };
  }
}

/** Parses the leaf that an inline bucket stores in its value. */
export function inlineNode(image: Uint8Array): TreeNode {
  const name = 'inline bucket';
  if (image.length < PAGE_HEADER_BYTES)
    throw new BboltError('BBOLT_BUCKET', `${name}: the page header is truncated`);
  const header = readPageHeader(image);
  if (PAGE_HEADER_BYTES + ELEMENT_BYTES * header.count > image.length) {
    throw new BboltError(
      'BBOLT_PAGE_HEADER',
      `${name}: its ${header.count} elements do not fit into the page`,
    );
  }
  const node = new TreeNode({
    name,
    header,
    length: image.length,
    head: image,
    read: (offset, bytes) => image.subarray(offset, offset + bytes),
  });
  if (!node.isLeaf) throw new BboltError('BBOLT_BUCKET', `${name}: not a leaf page`);
  for (let index = 0; index < node.count; index++) {
    if (node.isBucket(index))
      throw new BboltError('BBOLT_BUCKET', `${name}: unexpected nested bucket`);
  }
  return node;
}
