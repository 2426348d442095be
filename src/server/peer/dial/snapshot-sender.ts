/** Sends snapshots to one peer. The POST body is a length-prefixed MsgSnap, then the database. */

import type { ClientRequest } from 'node:http';
import { reasonOf } from '../../../base/error-text.ts';
import { humanBytes } from '../../../base/human-bytes.ts';
import type { OutgoingSnapshot, SnapshotFormat } from '../../../base/ports/peer-transport.ts';
import { Timeout } from '../../../base/running-time.ts';
import { hexId } from '../../../member/cluster/member.ts';
import type { MemberUrl } from '../../../member/config/member-url.ts';
import type { Message } from '../../../pb/index.ts';
import { type PeerContext, type PeerView, requestHeaders } from '../peer-context.ts';
import { PeerError } from '../peer-error.ts';
import { FrameBuffer } from '../wire/frame-buffer.ts';
import { messageEncoder } from '../wire/message-stream.ts';
import { SNAPSHOT_PATH } from '../wire/snapshot-paths.ts';
import type { PeerRequest } from './peer-client.ts';
import { awaitPostAccepted, responseStatus } from './response.ts';
import type { UrlPicker } from './url-picker.ts';

/**
 * Maximum number of concurrent snapshots to one peer. Any more are reported to raft as failed. Raft
 * itself sends one at a time.
 */
export const SNAPSHOTS_SENDING_MAX = 2;
/** A transfer is aborted when the peer has read nothing for this long. */
export const SNAPSHOT_STALL_MS = 30_000;
const NEGOTIATION_TIMEOUT_MS = 5000;

export class SnapshotSender {
  readonly #peer: PeerView;
  readonly #picker: UrlPicker;
  readonly #context: PeerContext;
  /** The transfers in flight, each with its abort controller. */
  readonly #sending = new Map<Promise<void>, AbortController>();

  constructor(peer: PeerView, picker: UrlPicker, context: PeerContext) {
    this.#peer = peer;
    this.#picker = picker;
    this.#context = context;
  }

  send(message: Message): void {
    if (this.#sending.size >= SNAPSHOTS_SENDING_MAX) {
      this.#reportFailure(
        message,
        new PeerError('PEER_REFUSED', 'too many snapshots are being sent'),
      );
      return;
    }
    const stop = new AbortController();
    const sent: Promise<void> = this.#send(message, stop.signal).finally(() => {
      this.#sending.delete(sent);
    });
    this.#sending.set(sent, stop);
  }

  /** Aborts the transfers in flight, and resolves when their snapshots are closed. */
  async stop(): Promise<void> {
    const sending = [...this.#sending];
    for (const [, stop] of sending) stop.abort();
    await Promise.all(sending.map(([sent]) => sent));
  }

  async #send(message: Message, stop: AbortSignal): Promise<void> {
    const counters = this.#peer.counters.snapshotsSent;
    const startMs = this.#context.clock.monotonicMs();
    counters.inFlight++;
    try {
      const bytes = await this.#transfer(message, stop);
      if (stop.aborted) return;
      counters.done++;
      counters.seconds.observe((this.#context.clock.monotonicMs() - startMs) / 1000);
      this.#peer.counters.sentBytes += bytes;
      this.#peer.status.activate();
      this.#context.events.snapshotSent(this.#peer.id, true);
    } catch (error) {
      if (!stop.aborted) this.#reportFailure(message, error);
    } finally {
      counters.inFlight--;
    }
  }

  /** Sends one snapshot; resolves with the length of the body when the peer has saved it. */
  async #transfer(message: Message, stop: AbortSignal): Promise<number> {
    const url = this.#picker.pick();
    const format = await this.#negotiate(url, stop);
    const snapshot = await this.#context.snapshots.open(message, format);
    try {
      const fields = this.#fields(snapshot.message);
      this.#context.logger.info('sending database snapshot', { ...fields, format });
      const bytes = await this.#post(snapshot, { url, format }, stop);
      const size = { bytes, size: humanBytes(bytes) };
      this.#context.logger.info('sent database snapshot', { ...fields, ...size });
      return bytes;
    } finally {
      await snapshot.close();
    }
  }

  /** The row stream if the peer accepts it. etcd does not. */
  async #negotiate(url: MemberUrl, stop: AbortSignal): Promise<SnapshotFormat> {
    const request = this.#open({ url, method: 'GET', path: SNAPSHOT_PATH.rows }, stop);
    const stalled = new Timeout(this.#context, NEGOTIATION_TIMEOUT_MS, () => {
      request.destroy(new PeerError('PEER_UNREACHABLE', 'read timed out'));
    });
    try {
      return (await responseStatus(request.end())) === 204 ? 'rows' : 'bbolt';
    } catch (error) {
      this.#picker.unreachable(url);
      throw error;
    } finally {
      stalled.cancel();
      request.destroy();
    }
  }

  #open(target: Pick<PeerRequest, 'url' | 'method' | 'path'>, stop: AbortSignal): ClientRequest {
    stop.throwIfAborted();
    const { client, identity } = this.#context;
    const headers = { ...requestHeaders(identity), 'Content-Type': 'application/octet-stream' };
    const request = client.open({ ...target, headers, connection: 'stream' });
    stop.addEventListener('abort', () => void request.destroy());
    return request;
  }

  async #post(
    snapshot: OutgoingSnapshot<Message>,
    { url, format }: { readonly url: MemberUrl; readonly format: SnapshotFormat },
    stop: AbortSignal,
  ): Promise<number> {
    const request = this.#open({ url, method: 'POST', path: SNAPSHOT_PATH[format] }, stop);
    const accepted = awaitPostAccepted(request);
    const written = this.#write(snapshot, request);
    try {
      const [bytes] = await Promise.all([written, accepted]);
      return bytes;
    } catch (error) {
      this.#picker.unreachable(url);
      throw error;
    } finally {
      request.destroy();
      await Promise.allSettled([accepted, written]);
    }
  }

  /** Writes the message and the database, and resolves with the number of bytes written. */
  async #write(
    { message, body }: OutgoingSnapshot<Message>,
    request: ClientRequest,
  ): Promise<number> {
    const head = new FrameBuffer();
    messageEncoder.encode(message, head);
    let bytes = head.length;
    request.write(head.take());
    for await (const chunk of body) {
      bytes += chunk.length;
      if (!request.write(chunk)) await this.#waitForDrain(request);
    }
    request.end();
    return bytes;
  }

  async #waitForDrain(request: ClientRequest): Promise<void> {
    if (request.destroyed) throw new PeerError('PEER_UNREACHABLE', 'connection closed');
    const stalled = new Timeout(this.#context, SNAPSHOT_STALL_MS, () => {
      request.destroy(new PeerError('PEER_UNREACHABLE', 'write timed out'));
    });
    await new Promise<void>((resolve) => {
      // Also resume on `close`. The next write then detects the closed connection.
      const resume = (): void => {
        request.off('drain', resume).off('close', resume);
        resolve();
      };
      request.on('drain', resume).on('close', resume);
    });
    stalled.cancel();
  }

  #reportFailure(message: Message, error: unknown): void {
    const { id, status, counters } = this.#peer;
    const { events } = this.#context;
    const reason = reasonOf(error, this.#context.logger, 'peer');
    this.#peer.boundedLog.warn('failed to send database snapshot', {
      ...this.#fields(message),
      error: reason,
    });
    status.deactivate({ action: 'post', source: 'sendMsgSnap', reason });
    counters.sentFailures++;
    counters.snapshotsSent.failed++;
    events.unreachable(id);
    events.snapshotSent(id, false);
  }

  #fields({ snapshot }: Message): Record<string, unknown> {
    return {
      'snapshot-index': snapshot?.metadata.index ?? 0,
      'remote-peer-id': hexId(this.#peer.id),
    };
  }
}
