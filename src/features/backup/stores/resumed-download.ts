/**
 * Downloads an object, and resumes at the same offset if the response is cut or stalls. The SDK
 * retries only until it has response headers, so one dropped connection would fail a large
 * snapshot.
 */

import type { Readable } from 'node:stream';
import { setTimeout as sleep } from 'node:timers/promises';
import type { GetObjectCommandInput, GetObjectCommandOutput } from '@aws-sdk/client-s3';
import { Timeout } from '../../../base/running-time.ts';
import { realClock, realScheduler } from '../../../server/platform/real-ports.ts';
import { BackupError } from '../backup-error.ts';

/** The download fails after this many consecutive failures without a new byte in between. */
const ATTEMPTS = 5;
/** Delay before the first resumption; it doubles with each consecutive failure. */
const BACKOFF_MS = 100;

type Conditions = Pick<GetObjectCommandInput, 'Range' | 'IfMatch'>;

/**
 * Yields each byte of the object exactly once. Throws BACKUP_STORE if the ETag changes or a
 * response starts after the requested offset, so two versions are never spliced together. `get`
 * must do its own retries: its rejection is final.
 */
export async function* download(
  name: string,
  get: (conditions: Conditions) => Promise<GetObjectCommandOutput>,
  silenceMs: number,
): AsyncIterable<Uint8Array> {
  let response = await get({});
  const { ETag, ContentLength } = response;
  let offset = 0;
  for (let failures = 0; ;) {
    // A server that ignores Range sends no Content-Range, and starts at 0.
    let position = Number(/^bytes (\d+)-/.exec(response.ContentRange ?? '')?.[1] ?? 0);
    const body = (response.Body as Readable).on('error', () => undefined);
    if (response.ETag !== ETag || position > offset) {
      body.destroy();
      throw new BackupError(
        'BACKUP_STORE',
        `failed to resume the download of ${name}: the response does not continue the previous one`,
      );
    }
    try {
      for await (const chunk of chunksOf(body, silenceMs)) {
        // Skip the bytes that an earlier response has already delivered.
        const fresh = chunk.subarray(offset - position);
        position += chunk.length;
        if (fresh.length === 0) continue;
        [offset, failures] = [position, 0];
        yield fresh;
      }
      return;
    } catch (error) {
      // All bytes have arrived. A Range request from here would fail with 416.
      if (offset === ContentLength) return;
      if (++failures === ATTEMPTS) throw error;
    }
    await sleep(BACKOFF_MS * 2 ** (failures - 1));
    response = await get({ IfMatch: ETag, Range: offset > 0 ? `bytes=${offset}-` : undefined });
  }
}

/** Fails `body` if it sends nothing for `silenceMs`. Time spent in the consumer does not count. */
async function* chunksOf(body: Readable, silenceMs: number): AsyncIterable<Uint8Array> {
  const arm = () =>
    new Timeout({ clock: realClock, scheduler: realScheduler }, silenceMs, () =>
      body.destroy(new BackupError('BACKUP_STORE', `no data received for ${silenceMs} ms`)),
    );
  let timer = arm();
  try {
    for await (const chunk of body) {
      timer.cancel();
      yield chunk as Uint8Array;
      timer = arm();
    }
  } finally {
    timer.cancel();
  }
}
