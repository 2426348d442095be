/**
 * Reads one message stream from one peer. The receiver dials: it sends a GET, and the peer writes
 * its messages into the long-lived response. A lost stream is redialled.
 */

import { BoundedLog } from '../../../base/bounded-log.ts';
import { latin1 } from '../../../base/bytes.ts';
import { reasonOf } from '../../../base/error-text.ts';
import type { Timer } from '../../../base/ports/scheduler.ts';
import { Timeout } from '../../../base/running-time.ts';
import { hexId } from '../../../member/cluster/member.ts';
import type { MemberUrl } from '../../../member/config/member-url.ts';
import type { Message } from '../../../pb/index.ts';
import { ClientError } from '../../client/errors.ts';
import { type PeerContext, type PeerView, requestHeaders } from '../peer-context.ts';
import { PeerError } from '../peer-error.ts';
import { REQUESTS_HEADER, type StreamRequests } from '../stream-requests.ts';
import { hasStreams, headerVersion } from '../versions.ts';
import { AppendDecoder } from '../wire/append-stream.ts';
import { announcesFailover, FAILOVER_HEADER } from '../wire/bound-proposals.ts';
import { isLinkHeartbeat } from '../wire/message-bytes.ts';
import { MessageDecoder } from '../wire/message-stream.ts';
import type { ResponseHead } from '../wire/response-parser.ts';
import { STREAM_NAME, type StreamDecoder, type StreamKind } from '../wire/stream-codec.ts';
import { preconditionError, RESPONSE_BYTES_MAX } from './response.ts';
import type { StreamConnection, StreamListener } from './stream-connection.ts';
import type { UrlPicker } from './url-picker.ts';

/** Minimum time between the starts of two dials. */
export const DIAL_RETRY_MS = 100;
/**
 * After this many failed dials, a peer that is down is dialled less often. Messages
 * use the pipeline meanwhile, and the first contact in either direction ends the backoff.
 */
export const QUICK_DIALS_MAX = 30;
export const DIAL_BACKOFF_MS = 1000;
/** A stream that receives nothing for this long, not even a heartbeat, is considered broken. */
export const STREAM_READ_TIMEOUT_MS = 5000;

type BodyReader = Omit<StreamListener, 'onHead'>;

export class StreamReader {
  readonly #requests: StreamRequests;
  readonly #kind: StreamKind;
  readonly #peer: PeerView;
  readonly #picker: UrlPicker;
  readonly #context: PeerContext;
  /** Rate-limited per stream, since the peer's other streams log the same messages. */
  readonly #log: BoundedLog;
  #connection: StreamConnection | undefined;
  #retry: Timer | undefined;
  #dialledMs = -Infinity;
  #failedDials = 0;
  #isStopped = false;

  constructor(
    kind: StreamKind,
    peer: PeerView,
    { picker, requests }: { picker: UrlPicker; requests: StreamRequests },
    context: PeerContext,
  ) {
    this.#requests = requests;
    this.#kind = kind;
    this.#peer = peer;
    this.#picker = picker;
    this.#context = context;
    this.#log = new BoundedLog(context.logger, context, 1);
  }

  start(): void {
    this.#context.logger.info('started stream reader with remote peer', this.#fields());
    this.#dial();
  }

  stop(): void {
    this.#isStopped = true;
    this.#retry?.cancel();
    this.#connection?.close();
    this.#log.flush();
    this.#context.logger.info('stopped stream reader with remote peer', this.#fields());
  }

  get isInBackoff(): boolean {
    return this.#failedDials >= QUICK_DIALS_MAX;
  }

  endBackoff(): void {
    const isWaiting = this.isInBackoff && this.#retry !== undefined;
    this.#failedDials = 0;
    if (!isWaiting || this.#isStopped) return;
    this.#retry?.cancel();
    this.#dialLater();
  }

  #dial(): void {
    this.#retry = undefined;
    const { identity, client, clock } = this.#context;
    const url = this.#picker.pick();
    this.#dialledMs = clock.monotonicMs();
    const path = `/raft/stream/${this.#kind}/${hexId(identity.memberId)}`;
    const headers = {
      ...requestHeaders(identity),
      'X-Raft-To': hexId(this.#peer.id),
      [FAILOVER_HEADER]: '1',
    };
    const idle = new Timeout(this.#context, STREAM_READ_TIMEOUT_MS, () => {
      this.#connection?.close(new PeerError('PEER_UNREACHABLE', 'read timed out'));
    });
    let body: BodyReader | undefined;
    this.#connection = client.openStream(
      { url, path, headers },
      {
        onHead: (head) => {
          const version = headerVersion(head.headers['x-server-version']);
          if (version === undefined || !hasStreams(version)) this.#connection?.close();
          else
            body =
              head.status === 200 ? this.#readMessages(head, idle) : this.#readError(head, url);
        },
        onBody: (bytes) => body?.onBody(bytes),
        onRead: () => body?.onRead(),
        onClose: (error) => {
          idle.cancel();
          if (body === undefined) this.#onDialFailed(url, error);
          else body.onClose(error);
        },
      },
    );
  }

  #readError(head: ResponseHead, url: MemberUrl): BodyReader {
    let text = '';
    return {
      onBody: (bytes) => {
        text += latin1(bytes);
        if (text.length > RESPONSE_BYTES_MAX)
          throw new PeerError('PEER_TOO_LARGE', "the peer's response is too large");
      },
      onRead: () => undefined,
      onClose: (error) => {
        if (!this.#isStopped) this.#onDialFailed(url, error ?? this.#handleErrorStatus(head, text));
      },
    };
  }

  #handleErrorStatus(response: ResponseHead, text: string): PeerError {
    const { identity, events } = this.#context;
    switch (response.status) {
      case 410:
        events.removed();
        return new PeerError(
          'PEER_REMOVED',
          'the member has been permanently removed from the cluster',
        );
      case 404:
        return new PeerError(
          'PEER_REFUSED',
          `peer ${hexId(this.#peer.id)} failed to find local node ${hexId(identity.memberId)}`,
        );
      case 412: {
        const error = preconditionError(text);
        this.#warnRejected(error, response);
        return error;
      }
      default:
        return new PeerError('PEER_REFUSED', `unhandled http status ${response.status}`);
    }
  }

  #warnRejected(error: PeerError, response: ResponseHead): void {
    const { clusterId } = this.#context.identity;
    const fields = { ...this.#fields(), error: error.message };
    if (error.message === 'incompatible version') {
      this.#peer.boundedLog.warn(
        'request sent was ignored by remote peer due to server version incompatibility',
        fields,
      );
    } else if (error.message === 'cluster ID mismatch') {
      this.#peer.boundedLog.warn(
        'request sent was ignored by remote peer due to cluster ID mismatch',
        {
          ...fields,
          'remote-peer-cluster-id': response.headers['x-etcd-cluster-id'] ?? '',
          'local-member-cluster-id': hexId(clusterId),
        },
      );
    }
  }

  /** Redials. `error` is undefined if the peer is too old for streams, which is not a failure. */
  #onDialFailed(url: MemberUrl, error: unknown): void {
    if (this.#isStopped) return;
    this.#picker.unreachable(url);
    // A peer that responds with an error runs, and may be about to learn of this member.
    if (this.#peer.status.isDown && !(error instanceof PeerError)) this.#failedDials++;
    if (!isTimeout(error)) this.#peer.status.dialFailed();
    if (error !== undefined) {
      const reason = reasonOf(error, this.#context.logger, 'peer');
      this.#peer.status.deactivate({ action: 'dial', source: STREAM_NAME[this.#kind], reason });
    }
    this.#dialLater();
  }

  #readMessages(head: ResponseHead, idle: Timeout): BodyReader {
    const { status, counters } = this.#peer;
    const decoder = this.#newDecoder();
    const requests = this.#kind === 'message' ? this.#requests : undefined;
    status.supportsFailover = announcesFailover(head);
    status.streamOpened();
    status.activate();
    requests?.setServed(head.headers[REQUESTS_HEADER] === '1');
    this.#log.info('established TCP streaming connection with remote peer', this.#fields());
    let messages: Message[] = [];
    return {
      onBody: (bytes) => {
        counters.receivedBytes += bytes.length;
        for (const message of decoder.decode(bytes)) {
          if (isLinkHeartbeat(message)) requests?.receive(message);
          else messages.push(message);
        }
      },
      onRead: () => {
        idle.touch();
        // A POST sent during a partition can fail after the streams have reconnected. No further
        // stream is dialled then, so nothing else would reactivate the peer.
        status.activate();
        const received = messages;
        messages = [];
        if (received.length > 0) this.#context.receive(received);
        requests?.flush();
      },
      onClose: (error) => {
        this.#onStreamLost(
          error === undefined ? undefined : reasonOf(error, this.#context.logger, 'peer'),
        );
        status.streamClosed();
        requests?.setServed(false);
      },
    };
  }

  /** Redials. `error` is undefined if the peer closed the stream cleanly. */
  #onStreamLost(error: string | undefined): void {
    if (this.#isStopped) return;
    const fields = { ...this.#fields(), error: error ?? 'EOF' };
    this.#log.warn('lost TCP streaming connection with remote peer', fields);
    if (error !== undefined) {
      const source = STREAM_NAME[this.#kind];
      this.#peer.status.deactivate({ action: 'read', source, reason: error });
    }
    this.#dialLater();
  }

  #dialLater(): void {
    const { clock, scheduler } = this.#context;
    const intervalMs = this.isInBackoff ? DIAL_BACKOFF_MS : DIAL_RETRY_MS;
    const delayMs = Math.max(0, this.#dialledMs + intervalMs - clock.monotonicMs());
    this.#retry = scheduler.after(delayMs, () => this.#dial());
  }

  #newDecoder(): StreamDecoder {
    if (this.#kind === 'message') return new MessageDecoder();
    return new AppendDecoder(this.#context.identity.memberId, this.#peer.id);
  }

  #fields(): Record<string, string> {
    return {
      'stream-reader-type': STREAM_NAME[this.#kind],
      'local-member-id': hexId(this.#context.identity.memberId),
      'remote-peer-id': hexId(this.#peer.id),
    };
  }
}

/** Silence says nothing about the peer's process: it may be paused, or cut off. */
function isTimeout(error: unknown): boolean {
  if (error instanceof ClientError) return error.code === 'CLIENT_TIMEOUT';
  return error instanceof PeerError && error.code === 'PEER_UNREACHABLE';
}
