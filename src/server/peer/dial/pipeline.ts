/** rafthttp's pipeline: sends each message in its own POST, to a peer that has no open stream. */

import type { ClientRequest } from 'node:http';
import { reasonOf } from '../../../base/error-text.ts';
import { Timeout } from '../../../base/running-time.ts';
import { hexId } from '../../../member/cluster/member.ts';
import { Message } from '../../../pb/index.ts';
import { type PeerContext, type PeerView, requestHeaders } from '../peer-context.ts';
import { PeerError } from '../peer-error.ts';
import { BOUND_PROPOSAL_PATH, isBoundProposal } from '../wire/bound-proposals.ts';
import { awaitPostAccepted } from './response.ts';
import type { UrlPicker } from './url-picker.ts';

/** Maximum number of concurrent POSTs to one peer. Further messages are queued. */
export const PIPELINE_POSTS_MAX = 4;
/** Maximum number of queued messages. Further messages are dropped. */
export const PIPELINE_QUEUE_MAX = 64;
/** A POST fails if it has no response after this time. */
export const POST_TIMEOUT_MS = 30_000;

export class Pipeline {
  readonly #peer: PeerView;
  readonly #picker: UrlPicker;
  readonly #context: PeerContext;
  #queue: Message[] = [];
  readonly #posts = new Set<ClientRequest>();
  #isStopped = false;

  constructor(peer: PeerView, picker: UrlPicker, context: PeerContext) {
    this.#peer = peer;
    this.#picker = picker;
    this.#context = context;
    context.logger.info('started HTTP pipelining with remote peer', this.#fields());
  }

  /** Sends a message, or queues it until another POST completes. False if the queue is full. */
  send(message: Message): boolean {
    if (this.#posts.size < PIPELINE_POSTS_MAX) this.#post(message);
    else if (this.#queue.length < PIPELINE_QUEUE_MAX) this.#queue.push(message);
    else return false;
    return true;
  }

  stop(): void {
    this.#isStopped = true;
    this.#queue = [];
    for (const post of this.#posts) post.destroy();
    this.#context.logger.info('stopped HTTP pipelining with remote peer', this.#fields());
  }

  #post(message: Message): void {
    const { client, identity } = this.#context;
    const bytes = Message.encode(message);
    const url = this.#picker.pick();
    const request = client.open({
      url,
      method: 'POST',
      path: isBoundProposal(message) ? BOUND_PROPOSAL_PATH : '/raft',
      headers: {
        ...requestHeaders(identity),
        'Content-Type': 'application/protobuf',
        'Content-Length': bytes.length,
      },
      connection: 'pooled',
    });
    const timer = new Timeout(this.#context, POST_TIMEOUT_MS, () => {
      request.destroy(new PeerError('PEER_UNREACHABLE', 'post timed out'));
    });
    this.#posts.add(request);
    awaitPostAccepted(request)
      .then(() => this.#onSuccess(bytes.length))
      .catch((error: unknown) => {
        this.#picker.unreachable(url);
        this.#onFailure(error);
      })
      .finally(() => {
        timer.cancel();
        this.#posts.delete(request);
        this.#postNext();
      });
    request.end(bytes);
  }

  #postNext(): void {
    if (this.#isStopped) return;
    const message = this.#queue.shift();
    if (message !== undefined) this.#post(message);
  }

  #onSuccess(bytes: number): void {
    if (this.#isStopped) return;
    this.#peer.status.activate();
    this.#peer.counters.sentBytes += bytes;
  }

  #onFailure(error: unknown): void {
    if (this.#isStopped) return;
    const { id, status, counters } = this.#peer;
    const { events } = this.#context;
    const reason = reasonOf(error, this.#context.logger, 'peer');
    status.deactivate({ action: 'write', source: 'pipeline', reason });
    counters.sentFailures++;
    events.unreachable(id);
  }

  #fields(): Record<string, string> {
    return {
      'local-member-id': hexId(this.#context.identity.memberId),
      'remote-peer-id': hexId(this.#peer.id),
    };
  }
}
