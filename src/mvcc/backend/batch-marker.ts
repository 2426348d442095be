/**
 * Batch markers, which detect at startup that a committed batch is missing from the backend.
 *
 * LevelDB silently skips a corrupt record of its own log, and a batch is one record, so a later
 * batch can survive an earlier one. To detect that, each batch deletes a token:
 *
 * - Batch 1 creates token 0, which is permanent, and tokens 2 to 64. Batch n > 1 deletes token n
 *   and, if n is a multiple of 64, creates the next 64 tokens. Each batch also stores its n.
 * - So after batch n, exactly token 0 and the tokens above n (up to a multiple of 64) exist.
 *
 * Let k be the first missing batch, with a later one present. An earlier batch created token k, and
 * only batch k deletes it, so it still exists although k is below the last batch number. If k is 1,
 * token 0 is missing. Reading at most 65 rows therefore detects any lost batch, however old, except
 * the most recent ones. Losing those is harmless: consistent_index is then lower, and their entries
 * are replayed from the WAL.
 */
import { readU64Be, u64BeBytes, writeU64Be } from '../../base/bytes.ts';
import { type Backend, BackendError, Bucket } from '../../base/ports/backend.ts';
import type { BucketWriter } from '../../base/ports/bucket-writer.ts';
import { utf8Bytes } from '../../base/utf8.ts';

/** Number of the last batch, 0 when there was none. */
export type BatchNumber = number;

/** The row of bucket `own` with the number of the last batch. */
export const BATCH_NUMBER_KEY: Uint8Array = utf8Bytes('batch');
const TOKEN_PREFIX = utf8Bytes('batch-token/');
/** Exclusive end of the token keys: the prefix with its last byte incremented. */
const TOKENS_END = utf8Bytes('batch-token0');
const TOKEN_NONE = new Uint8Array(0);
/** Number of tokens that are created at a time. */
const TOKENS_STEP = 64;

/** Adds a marker to each batch. Use one instance for all batches of a backend. */
export class BatchMarker {
  #last: BatchNumber;

  /** `last` is what {@link verifyBatches} returned. */
  constructor(last: BatchNumber) {
    this.#last = last;
  }

  /** Writes the next batch's marker to `writer`, as the last operations of that batch. */
  mark(writer: BucketWriter): void {
    const number = this.#last + 1;
    if (number === 1) writer.put(Bucket.own, tokenKey(0), TOKEN_NONE);
    else writer.remove(Bucket.own, tokenKey(number));
    for (
      let token = Math.max(tokensUpTo(this.#last), 1) + 1;
      token <= tokensUpTo(number);
      token++
    ) {
      writer.put(Bucket.own, tokenKey(token), TOKEN_NONE);
    }
    writer.put(Bucket.own, BATCH_NUMBER_KEY, u64BeBytes(BigInt(number)));
    this.#last = number;
  }
}

/** The number of the last batch; throws BACKEND_CORRUPT when a batch before it is missing. */
export async function verifyBatches(backend: Backend): Promise<BatchNumber> {
  const [stored] = await backend.getMany(Bucket.own, [BATCH_NUMBER_KEY]);
  const last = stored === undefined ? 0 : batchNumber(stored);
  const tokens = await readTokens(backend);
  const expected = last === 0 ? [] : [0];
  for (let token = last + 1; last > 0 && token <= tokensUpTo(last); token++) expected.push(token);
  const isComplete =
    tokens.length === expected.length && tokens.every((token, i) => token === expected[i]);
  if (isComplete) return last;
  // The first token that should have been consumed belongs to the first batch that is missing.
  const missing = tokens[0] === 0 ? (tokens.find((token) => token > 0 && token <= last) ?? '?') : 1;
  throw new BackendError(
    'BACKEND_CORRUPT',
    `the backend is incomplete: of its ${last} committed batches, number ${missing} is missing`,
  );
}

/** The highest token that exists after batch `number`. */
function tokensUpTo(number: BatchNumber): number {
  return number === 0 ? 0 : (Math.floor(number / TOKENS_STEP) + 1) * TOKENS_STEP;
}

function tokenKey(token: number): Uint8Array {
  const key = new Uint8Array(TOKEN_PREFIX.length + 8);
  key.set(TOKEN_PREFIX);
  writeU64Be(key, TOKEN_PREFIX.length, token);
  return key;
}

async function readTokens(backend: Backend): Promise<number[]> {
  const cursor = backend.scan({ bucket: Bucket.own, from: TOKEN_PREFIX, to: TOKENS_END });
  const tokens: number[] = [];
  try {
    let rows = await cursor.next(TOKENS_STEP);
    while (rows.length > 0) {
      for (const { key } of rows) tokens.push(batchNumber(key.subarray(TOKEN_PREFIX.length)));
      rows = await cursor.next(TOKENS_STEP);
    }
  } finally {
    await cursor.close();
  }
  return tokens;
}

function batchNumber(bytes: Uint8Array): BatchNumber {
  if (bytes.length !== 8) {
    throw new BackendError(
      'BACKEND_CORRUPT',
      `invalid batch number in the backend: ${bytes.length} bytes, expected 8`,
    );
  }
  return readU64Be(bytes, 0);
}
