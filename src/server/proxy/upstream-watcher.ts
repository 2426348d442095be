/** A feed's watcher in the cluster: where it must resume, and its state on the current call. */
import type { Revision } from '../../base/ids.ts';
import type { RpcFailure } from '../../grpc/index.ts';
import type { WatchCreateRequest, WatchResponse } from '../../pb/index.ts';
import { wholeRevisions } from './watch-update.ts';

/** Implemented by the feed. After `onCancelled` or `onDenied` the watcher no longer exists. */
export interface WatcherOwner {
  readonly request: WatchCreateRequest;
  /** The revision after the last one that the owner has received. */
  readonly next: Revision;
  /** Events of whole revisions, or a progress notification. They may begin before `next`. */
  onResponses(responses: readonly WatchResponse[]): void;
  onCancelled(response: WatchResponse): void;
  onDenied(reason: string): void;
  /** No member has a leader. The watcher stays open. */
  onLeaderLost(failure: RpcFailure): void;
}

export class UpstreamWatcher {
  readonly owner: WatcherOwner;
  /** Its watch ID on the current call. */
  id = -1n;
  /** Whether its create request named a start revision, or left that to the member. */
  start: 'explicit' | 'current' = 'explicit';
  /** The member's revision when it created the watcher on the current call. */
  createdAt: Revision | undefined = undefined;
  /** The progress requests that were sent on the current call before its create request. */
  progressRequestsBefore = 0;
  /** Whether any member has created it. */
  isEstablished = false;
  /** Whether the owner waits for a progress notification. */
  wantsProgress = false;
  /** It has no events up to this revision that the owner lacks. */
  #quietUntil: Revision = 0;
  /** The fragments received so far of an incomplete revision. */
  #fragments: readonly WatchResponse[] = [];

  constructor(owner: WatcherOwner) {
    this.owner = owner;
  }

  /** The revision from which it must be resumed. */
  get next(): Revision {
    return Math.max(this.owner.next, this.#quietUntil + 1);
  }

  /** Whether it has received the history that preceded its creation on the current call. */
  get hasCaughtUp(): boolean {
    return this.createdAt !== undefined && this.next > this.createdAt;
  }

  /** Old releases of etcd report progress before they have sent the events up to it. */
  distrustProgress(): void {
    this.#quietUntil = 0;
  }

  /** Forgets its state on the previous call, and returns its create request. */
  restart(id: bigint, start: UpstreamWatcher['start']): WatchCreateRequest {
    this.id = id;
    this.start = start;
    this.createdAt = undefined;
    this.#fragments = [];
    const startRevision = start === 'current' ? 0 : this.next;
    // Without fragments a member may put a thousand revisions into one message.
    return {
      ...this.owner.request,
      watchId: id,
      startRevision,
      progressNotify: true,
      fragment: true,
    };
  }

  /**
   * How it must start at a member with this revision. A start revision in the member's future, even
   * the very next one, would stop the progress notifications of the whole stream.
   */
  startAt(revision: Revision): UpstreamWatcher['start'] {
    return this.next > revision ? 'current' : 'explicit';
  }

  receive(response: WatchResponse): void {
    if (response.events.length > 0) this.distrustProgress();
    const [whole, rest] = wholeRevisions([...this.#fragments, response]);
    this.#fragments = rest;
    if (whole.length > 0) this.owner.onResponses(whole);
  }

  /** Receives a progress notification for the whole stream. */
  receiveProgress(response: WatchResponse): void {
    this.#quietUntil = Math.max(this.#quietUntil, response.header?.revision ?? 0);
    if (!this.wantsProgress) return;
    this.wantsProgress = false;
    this.owner.onResponses([response]);
  }
}
