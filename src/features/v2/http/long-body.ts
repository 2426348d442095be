/** Sends a response body that may be too long for one turn of the event loop, or for one string. */
import type { ServerResponse } from 'node:http';
import { pipeline } from 'node:stream/promises';
import { setImmediate as nextTurn } from 'node:timers/promises';

/** The texts of a body. Undefined marks a slice of work that has produced no text. */
export type BodyParts = Generator<string | undefined, void, undefined>;

/** A turn produces about this many characters. */
const CHUNK_CHARACTERS: number = 64 * 1024;

/**
 * A body of one chunk is sent at once, with its length. A longer one is produced as fast as the client
 * reads it. The promise then rejects if `parts` throws, and the response is aborted.
 */
export function sendBody(response: ServerResponse, parts: BodyParts): Promise<void> | undefined {
  const first = nextChunk(parts);
  if (first.isLast) return void response.end(first.text);
  if (response.req.method === 'HEAD') return void response.end();
  async function* chunks(): AsyncIterable<string> {
    for (let chunk = first; ; chunk = nextChunk(parts)) {
      yield chunk.text;
      if (chunk.isLast) return;
      await nextTurn();
    }
  }
  return pipeline(chunks(), response).catch((error: NodeJS.ErrnoException) => {
    if (!CLIENT_GONE.has(error.code)) throw error;
  });
}

const CLIENT_GONE = new Set<unknown>(['ERR_STREAM_PREMATURE_CLOSE', 'ERR_STREAM_UNABLE_TO_PIPE']);

function nextChunk(parts: BodyParts): { readonly text: string; readonly isLast: boolean } {
  let text = '';
  while (text.length < CHUNK_CHARACTERS) {
    const { done, value } = parts.next();
    if (value === undefined) return { text, isLast: done === true };
    text += value;
  }
  return { text, isLast: false };
}
