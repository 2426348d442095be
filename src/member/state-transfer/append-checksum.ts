import { createHash } from 'node:crypto';

/** Yields `content`, then its SHA-256, which is how etcd's snapshot files end. */
export async function* appendChecksum(
  content: AsyncIterable<Uint8Array> | Iterable<Uint8Array>,
): AsyncIterable<Uint8Array> {
  const hash = createHash('sha256');
  for await (const chunk of content) {
    hash.update(chunk);
    yield chunk;
  }
  yield hash.digest();
}
