/** Receives a snapshot: a MsgSnap, followed by its database. */
import { reasonOf } from '../../../base/error-text.ts';
import { humanBytes } from '../../../base/human-bytes.ts';
import type { SnapshotFormat } from '../../../base/ports/peer-transport.ts';
import { hexId } from '../../../member/cluster/member.ts';
import { type Message, MessageType } from '../../../pb/index.ts';
import { allowMethod, sendText } from '../../http/responses.ts';
import { PeerError } from '../peer-error.ts';
import type { PeerCounters } from '../peer-meters.ts';
import { ByteQueue } from '../wire/byte-queue.ts';
import { FRAME_BYTES_MAX } from '../wire/message-bytes.ts';
import { takeMessage } from '../wire/message-stream.ts';
import type { PeerCall } from './peer-call.ts';
import { bodyChunks, closeAfterResponse } from './request-body.ts';
import { addSender, checkClusterCompatibility } from './request-checks.ts';

/** Maximum size of the MsgSnap, which holds etcd's whole v2 store. The database is not limited here. */
export const SNAPSHOT_MESSAGE_BYTES_MAX: number = FRAME_BYTES_MAX;
/** Maximum number of concurrent incoming snapshots. Another one gets 503. */
export const SNAPSHOTS_RECEIVING_MAX = 4;

/** A stalled member fails a snapshot only after this time, since leaders retry without a pause. */
const STALLED_DELAY_MS = 4000;

interface ReceivedHead {
  readonly message: Message;
  /** The first bytes of the database, which were read together with the message. */
  readonly rest: Uint8Array;
}

export async function serveSnapshot(call: PeerCall, format: SnapshotFormat): Promise<void> {
  const { request, response, transport } = call;
  if (call.services.isStalled()) {
    // It could not be installed, and one copy after another would fill the disk.
    const timer = call.scheduler.after(STALLED_DELAY_MS, () => response.destroy());
    response.once('close', () => timer.cancel());
    return;
  }
  if (format === 'rows' && request.method === 'GET') {
    response.writeHead(204).end();
    return;
  }
  const unknown = transport.meters.unknownSender;
  if (!allowMethod(request, response, 'POST') || !checkClusterCompatibility(call)) {
    unknown.snapshotsReceived.failed++;
    return;
  }
  addSender(call);
  const chunks = bodyChunks(request, call);
  const head = await readHead(chunks);
  if (head instanceof PeerError) {
    unknown.snapshotsReceived.failed++;
    reject(call, 400, `failed to decode raft message (${head.message})`);
    return;
  }
  const { message } = head;
  const counters = transport.countersOf(message.from);
  if (message.type !== MessageType.MsgSnap || message.snapshot === undefined) {
    counters.snapshotsReceived.failed++;
    reject(call, 400, 'wrong raft message type');
  } else if (transport.meters.snapshotsReceiving >= SNAPSHOTS_RECEIVING_MAX) {
    counters.snapshotsReceived.failed++;
    reject(call, 503, 'too many snapshots');
  } else {
    counters.snapshotsReceived.inFlight++;
    try {
      await save(call, message, restOfBody(head.rest, chunks, counters), format);
    } finally {
      counters.snapshotsReceived.inFlight--;
    }
  }
}

/** Reads the message at the start of the body, or returns the error if it is invalid. */
async function readHead(
  chunks: AsyncGenerator<Uint8Array, void, undefined>,
): Promise<ReceivedHead | PeerError> {
  const queue = new ByteQueue();
  try {
    for (;;) {
      const message = takeMessage(queue, SNAPSHOT_MESSAGE_BYTES_MAX);
      if (message !== undefined) return { message, rest: queue.take(queue.length) };
      const next = await chunks.next();
      if (next.done === true) return new PeerError('PEER_MALFORMED', 'unexpected EOF');
      queue.push(next.value);
    }
  } catch (error) {
    if (error instanceof PeerError) return error;
    throw error;
  }
}

async function* restOfBody(
  first: Uint8Array,
  chunks: AsyncGenerator<Uint8Array, void, undefined>,
  counters: PeerCounters,
): AsyncGenerator<Uint8Array, void, undefined> {
  counters.receivedBytes += first.length;
  if (first.length > 0) yield first;
  for await (const chunk of chunks) {
    counters.receivedBytes += chunk.length;
    yield chunk;
  }
}

async function save(
  call: PeerCall,
  message: Message,
  body: AsyncGenerator<Uint8Array, void, undefined>,
  format: SnapshotFormat,
): Promise<void> {
  const { response, transport, snapshots, clock, logger } = call;
  const counters = transport.countersOf(message.from);
  const startMs = clock.monotonicMs();
  const bytesBefore = counters.receivedBytes;
  logger.info('receiving database snapshot', fieldsOf(call, message));
  try {
    await snapshots.save(message, body, format);
  } catch (error) {
    const reason = reasonOf(error, call.logger, 'request');
    counters.snapshotsReceived.failed++;
    transport.boundedLog.warn('failed to save incoming database snapshot', {
      ...fieldsOf(call, message),
      error: reason,
    });
    reject(call, 500, `failed to save KV snapshot (${reason})`);
    return;
  }
  const tookMs = clock.monotonicMs() - startMs;
  const bytes = counters.receivedBytes - bytesBefore;
  logger.info('received and saved database snapshot', {
    ...fieldsOf(call, message),
    'incoming-snapshot-size-bytes': bytes,
    'incoming-snapshot-size': humanBytes(bytes),
    'download-took': `${tookMs}ms`,
  });
  const rejection = transport.inbox.post(message);
  if (rejection !== undefined) {
    counters.snapshotsReceived.failed++;
    reject(call, 500, `failed to process raft message (${rejection})`);
    return;
  }
  counters.snapshotsReceived.done++;
  counters.snapshotsReceived.seconds.observe(tookMs / 1000);
  response.writeHead(204).end();
}

function reject({ response }: PeerCall, status: number, reason: string): void {
  closeAfterResponse(response);
  sendText(response, status, `${reason}\n`);
}

function fieldsOf({ transport }: PeerCall, { from, snapshot }: Message): Record<string, unknown> {
  return {
    'local-member-id': hexId(transport.identity.memberId),
    'remote-snapshot-sender-id': hexId(from),
    'incoming-snapshot-index': snapshot?.metadata.index ?? 0,
  };
}
