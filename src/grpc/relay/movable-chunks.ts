/** Prepares a long response for its transfer to a connection thread. */
import { ChunkCutter, type Chunks, lengthOf } from '../../base/chunks.ts';
import { PAGE_BYTES, PAGE_FILL_MIN, responsePages } from '../../base/response-pages.ts';

/** Whether a result of {@link movableChunks} is a page, which the receiver should return. */
export function isPage({ buffer }: Uint8Array): boolean {
  return buffer.byteLength === PAGE_BYTES;
}

/**
 * Yields the bytes of `response` in chunks that each own their buffer. Its complete pages are yielded
 * as they are. All else is copied, since it may share its buffer, as a cached value does. Afterwards,
 * `response` must not be read.
 */
export function* movableChunks(response: Chunks): Generator<Uint8Array, void, undefined> {
  let toCopy: Uint8Array[] = [];
  for (const chunk of joinAdjacent(response)) {
    if (chunk.byteOffset === 0 && chunk.length >= PAGE_FILL_MIN && responsePages.endsPage(chunk)) {
      if (toCopy.length > 0) yield* copies(toCopy);
      toCopy = [];
      yield chunk;
    } else toCopy.push(chunk);
  }
  yield* copies(toCopy);
}

/** Rejoins the parts of a page, which is cut wherever a slice or a spool's block ends. */
function* joinAdjacent(chunks: Chunks): Generator<Uint8Array, void, undefined> {
  let last: Uint8Array | undefined;
  for (const chunk of chunks) {
    if (last?.buffer === chunk.buffer && last.byteOffset + last.length === chunk.byteOffset) {
      last = new Uint8Array(last.buffer, last.byteOffset, last.length + chunk.length);
    } else {
      if (last !== undefined) yield last;
      last = chunk;
    }
  }
  if (last !== undefined) yield last;
}

/** Copies `chunks` into pages, and a short rest into a buffer of its size. Frees the pages that they end. */
function* copies(chunks: Chunks): Generator<Uint8Array, void, undefined> {
  const cutter = new ChunkCutter(chunks);
  for (let left = lengthOf(chunks); left > 0; left -= PAGE_BYTES) {
    const length = Math.min(left, PAGE_BYTES);
    const copy = length < PAGE_FILL_MIN ? new Uint8Array(length) : responsePages.take();
    let at = 0;
    for (const part of cutter.take(length)) {
      copy.set(part, at);
      at += part.length;
      responsePages.release(part);
    }
    yield copy.subarray(0, length);
  }
}
