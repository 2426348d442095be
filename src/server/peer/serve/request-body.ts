/** Reads the bodies of peer requests, with a size limit and a read timeout. */

import type { IncomingMessage, ServerResponse } from 'node:http';
import type { Clock } from '../../../base/ports/clock.ts';
import type { Scheduler } from '../../../base/ports/scheduler.ts';
import { Timeout } from '../../../base/running-time.ts';
import { sendText } from '../../http/responses.ts';
import { PeerError } from '../peer-error.ts';
import { ByteQueue } from '../wire/byte-queue.ts';
import type { PeerCall } from './peer-call.ts';

/** A request is aborted when no body bytes have arrived for this long. */
export const BODY_READ_TIMEOUT_MS = 5000;

interface BodyPorts {
  readonly clock: Clock;
  readonly scheduler: Scheduler;
}

/**
 * Yields the chunks of a body. The timeout runs only while a chunk is awaited, so the consumer may
 * be slow. Throws if the connection fails.
 */
export async function* bodyChunks(
  request: IncomingMessage,
  ports: BodyPorts,
): AsyncGenerator<Uint8Array, void, undefined> {
  const chunks = request[Symbol.asyncIterator]() as AsyncIterator<Uint8Array, void>;
  for (;;) {
    const next = await withReadTimeout(request, ports, chunks.next());
    if (next.done === true) return;
    yield next.value;
  }
}

async function withReadTimeout<T>(
  request: IncomingMessage,
  ports: BodyPorts,
  awaited: Promise<T>,
): Promise<T> {
  const idle = new Timeout(ports, BODY_READ_TIMEOUT_MS, () => {
    request.destroy(new PeerError('PEER_UNREACHABLE', 'read timed out'));
  });
  try {
    return await awaited;
  } finally {
    idle.cancel();
  }
}

/** Reads the whole body. If it exceeds `bytesMax`, responds with 413 and returns undefined. */
export async function readWholeBody(
  { request, response, clock, scheduler }: PeerCall,
  bytesMax: number,
): Promise<Uint8Array | undefined> {
  const queue = new ByteQueue();
  for await (const chunk of bodyChunks(request, { clock, scheduler })) {
    if (queue.length + chunk.length > bytesMax) {
      closeAfterResponse(response);
      sendText(response, 413, 'request body too large\n');
      return undefined;
    }
    queue.push(chunk);
  }
  return queue.take(queue.length);
}

/** Closes the connection after the response, instead of reading the rest of the request body. */
export function closeAfterResponse(response: ServerResponse): void {
  response.setHeader('Connection', 'close');
}
