/** Splits a byte stream into fixed-size chunks. */

/** Supplies a buffer of the given size, which need not be zeroed. */
export type NewChunk = (bytes: number) => Uint8Array;

export function freshChunk(bytes: number): Uint8Array {
  return new Uint8Array(bytes);
}

/** Repacks `parts` into chunks of `chunkBytes`. The last chunk may be shorter; none is empty. */
export async function* inChunks(
  parts: AsyncIterable<Uint8Array | readonly Uint8Array[]>,
  chunkBytes: number,
  newChunk: NewChunk = freshChunk,
): AsyncGenerator<Uint8Array, void, undefined> {
  let chunk = newChunk(chunkBytes);
  let filled = 0;
  for await (const batch of parts) {
    for (const part of batch instanceof Uint8Array ? [batch] : batch) {
      for (let at = 0; at < part.length;) {
        const taken = part.subarray(at, at + chunkBytes - filled);
        chunk.set(taken, filled);
        filled += taken.length;
        at += taken.length;
        if (filled < chunkBytes) continue;
        yield chunk;
        chunk = newChunk(chunkBytes);
        filled = 0;
      }
    }
  }
  if (filled > 0) yield chunk.subarray(0, filled);
}
