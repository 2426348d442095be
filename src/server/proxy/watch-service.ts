/**
 * The Watch service of a proxy. Each watcher in a client's stream follows a feed, which equal
 * watchers share.
 */
import { compareBytes } from '../../base/bytes.ts';
import type { Revision } from '../../base/ids.ts';
import { type BidiCall, RpcError, type RpcFailure } from '../../grpc/index.ts';
import {
  KVService,
  type ResponseHeader,
  type WatchCreateRequest,
  WatchRequest,
  WatchResponse,
  WatchService,
} from '../../pb/index.ts';
import { decoded, type ServiceEntry } from '../api/decoded-request.ts';
import type { OpenCalls } from '../api/open-calls.ts';
import { failureOf } from '../api/rpc-errors.ts';
import type { SharedWatches } from './shared-watches.ts';
import { ask, failureBy, metadataOf, type Upstream } from './upstream.ts';
import type { Follower, WatchFeed } from './watch-feed.ts';
import type { WatchUpdate } from './watch-update.ts';

export interface WatchPorts {
  readonly upstream: Upstream;
  readonly watches: SharedWatches;
  readonly calls: OpenCalls;
}

export function watchService(ports: WatchPorts): ServiceEntry {
  const handler = (call: BidiCall): void => {
    // Feeds end the calls that need a leader (`leaderLost`), so this need not.
    ports.calls.add(call, { leader: false });
    new WatchCall(call, ports).serve();
  };
  return [WatchService.methods.Watch.path, { kind: 'bidi', handler }];
}

/** Watch id of a response that is about no watcher, or about all of them. */
const NO_WATCHER = -1n;
/** Reasons why a watcher is refused, in the words of members. */
const EMPTY_RANGE = 'mvcc: watcher range is empty';
const DUPLICATE_ID = 'mvcc: duplicate watch ID provided on the WatchStream';

/** Codes by which the cluster refuses a request or its user. Others mean that it has a problem. */
const REFUSALS: ReadonlySet<RpcFailure['code']> = new Set([
  'Unauthenticated',
  'PermissionDenied',
  'InvalidArgument',
  'FailedPrecondition',
]);

class WatchCall {
  readonly metadata: Readonly<Record<string, string>>;
  readonly #call: BidiCall;
  readonly #ports: WatchPorts;
  readonly #watchers = new Map<bigint, ClientWatcher>();
  #nextId = 0n;
  /** The client is slow: nothing is sent, and no request read, until it has caught up. */
  #isFull = false;
  /** A question to the cluster is under way; the client's next request waits for the answer. */
  #isAsking = false;
  /** Watchers with news for which the client has no room yet, in the order in which they get it. */
  readonly #waiting = new Set<ClientWatcher>();
  /** Watchers that have not said how far they are since the client asked for progress. */
  #unsure = new Set<ClientWatcher>();
  #header: ResponseHeader | undefined = undefined;

  constructor(call: BidiCall, ports: WatchPorts) {
    this.metadata = metadataOf(call);
    this.#call = call;
    this.#ports = ports;
  }

  serve(): void {
    this.#call.onMessage((bytes) => this.#accept(bytes));
    this.#call.onDrain(() => this.#drained());
    this.#call.onCancel(() => this.#close());
  }

  /** Ends the whole call with a failure. The client opens another one, and goes on where it was. */
  fail(failure: RpcFailure): void {
    this.#call.fail(failure);
    this.#close();
  }

  hasRoomFor(watcher: ClientWatcher): boolean {
    if (this.#isFull) this.#waiting.add(watcher);
    return !this.#isFull;
  }

  send(response: WatchResponse | Uint8Array): void {
    const bytes = response instanceof Uint8Array ? response : WatchResponse.encode(response);
    if (this.#call.send(bytes)) return;
    this.#isFull = true;
    this.#call.pause();
  }

  /** Ends one watcher. `by` has what the client is told about the reason. */
  end(watcher: ClientWatcher, by: Partial<WatchResponse>): void {
    this.#watchers.delete(watcher.id);
    this.#waiting.delete(watcher);
    this.#answer({ ...by, watchId: watcher.id, canceled: true });
    this.sure(watcher);
  }

  heard(news: WatchUpdate): void {
    this.#header = news.header;
  }

  /**
   * The watcher has sent everything up to the client's request for progress, or has ended. When
   * this is so for all, the client gets its answer.
   */
  sure(watcher: ClientWatcher): void {
    if (!this.#unsure.delete(watcher) || this.#unsure.size > 0) return;
    const nexts = [...this.#watchers.values()].map(({ next }) => next);
    if (nexts.length === 0 || this.#isFull) return;
    const header = { ...this.#lastHeader, revision: Math.min(...nexts) - 1 };
    this.#answer({ header, watchId: NO_WATCHER });
  }

  #accept(bytes: Uint8Array): void {
    const request = decoded(WatchRequest, bytes, 'stream');
    if (request instanceof RpcError) return this.fail(request);
    const { createRequest, cancelRequest, progressRequest } = request;
    if (createRequest !== undefined) this.#create(createRequest);
    else if (cancelRequest !== undefined) this.#cancel(cancelRequest.watchId);
    else if (progressRequest !== undefined) this.#askProgress();
  }

  #create(request: WatchCreateRequest): void {
    const { startRevision, watchId } = request;
    const asks = withFirstKey(request);
    if (startRevision < 0) this.#refuse(failureOf('MVCC_COMPACTED').message);
    else if (isEmptyRange(asks)) this.#refuse(EMPTY_RANGE);
    else if (watchId !== 0n && this.#watchers.has(watchId)) this.#refuse(DUPLICATE_ID);
    else this.#ask(asks);
  }

  /** Asks the cluster whether the user may read these keys, and what the current revision is. */
  #ask(asks: WatchCreateRequest): void {
    const { key, rangeEnd } = asks;
    // Without users, counting one key answers that as well, and costs the member less.
    const end = 'token' in this.metadata || 'authorization' in this.metadata ? { rangeEnd } : {};
    const range = { key, ...end, serializable: true, countOnly: true, limit: 1 };
    const options = { metadata: this.metadata, isRepeatable: true };
    this.#isAsking = true;
    this.#call.pause();
    ask(this.#ports.upstream, KVService.methods.Range, range, options)
      .then(
        ({ header }) => this.#allowed(asks, header),
        (error: unknown) => this.#denied(failureBy(error)),
      )
      .finally(() => {
        this.#isAsking = false;
        this.#readOn();
      });
  }

  #denied(failure: RpcFailure): void {
    if (REFUSALS.has(failure.code)) this.#refuse(failure.message);
    else this.fail(failure);
  }

  #allowed(asks: WatchCreateRequest, header: ResponseHeader | undefined): void {
    if (this.#call.cancelled) return;
    this.#header = header;
    const id = asks.watchId === 0n ? this.#freeId() : asks.watchId;
    const next = asks.startRevision === 0 ? this.#lastHeader.revision + 1 : asks.startRevision;
    const watcher = new ClientWatcher(this, { id, next, wantsProgress: asks.progressNotify });
    this.#watchers.set(id, watcher);
    this.#answer({ watchId: id, created: true });
    this.#ports.watches.follow(asks, watcher);
  }

  #freeId(): bigint {
    while (this.#watchers.has(this.#nextId)) this.#nextId++;
    return this.#nextId++;
  }

  #refuse(cancelReason: string): void {
    this.#answer({ watchId: NO_WATCHER, created: true, canceled: true, cancelReason });
  }

  #cancel(id: bigint): void {
    const watcher = this.#watchers.get(id);
    if (watcher === undefined) return;
    watcher.feed?.remove(watcher);
    this.end(watcher, {});
  }

  #askProgress(): void {
    this.#unsure = new Set(this.#watchers.values());
    for (const { feed } of this.#unsure) feed?.askProgress();
  }

  #answer(fields: Partial<WatchResponse>): void {
    this.send(WatchResponse.create({ header: this.#lastHeader, ...fields }));
  }

  get #lastHeader(): ResponseHeader {
    return this.#header ?? { clusterId: 0n, memberId: 0n, revision: 0, raftTerm: 0 };
  }

  #drained(): void {
    this.#isFull = false;
    for (const watcher of this.#waiting) {
      if (this.#isFull) break;
      // A watcher that does not get room for all its news queues up again, behind the others.
      this.#waiting.delete(watcher);
      watcher.feed?.serve(watcher);
    }
    this.#readOn();
  }

  #readOn(): void {
    if (!this.#isFull && !this.#isAsking) this.#call.resume();
  }

  #close(): void {
    for (const watcher of this.#watchers.values()) watcher.feed?.remove(watcher);
    this.#watchers.clear();
    this.#waiting.clear();
  }
}

/** One watcher in a client's stream. */
class ClientWatcher implements Follower {
  feed: WatchFeed | undefined = undefined;
  at = 0;
  next: Revision;
  readonly id: bigint;
  readonly #wantsProgress: boolean;
  readonly #call: WatchCall;

  constructor(
    call: WatchCall,
    options: { readonly id: bigint; readonly next: Revision; readonly wantsProgress: boolean },
  ) {
    this.#call = call;
    this.id = options.id;
    this.next = options.next;
    this.#wantsProgress = options.wantsProgress;
  }

  get metadata(): Readonly<Record<string, string>> {
    return this.#call.metadata;
  }

  hasRoom(): boolean {
    return this.#call.hasRoomFor(this);
  }

  hear(news: WatchUpdate): void {
    this.#call.heard(news);
    if (!news.isProgress || this.#wantsProgress) {
      for (const message of news.messages(this.id, this.next)) this.#call.send(message);
    }
    this.next = Math.max(this.next, news.last + 1);
    if (news.isProgress) this.#call.sure(this);
  }

  cancelled({ header, compactRevision, cancelReason }: WatchResponse): void {
    this.#call.end(this, { header, compactRevision, cancelReason });
  }

  refused(message: string): void {
    this.#call.fail({ code: 'Unavailable', message });
  }

  leaderLost(failure: RpcFailure): void {
    if (this.metadata['hasleader'] === 'true') this.#call.fail(failure);
  }
}

const FIRST_KEY = Uint8Array.of(0);

/** Gives a range without a first key the smallest key there is. */
function withFirstKey(request: WatchCreateRequest): WatchCreateRequest {
  return request.key.length === 0 ? { ...request, key: FIRST_KEY } : request;
}

function isEmptyRange({ key, rangeEnd }: WatchCreateRequest): boolean {
  const isOpen = rangeEnd.length === 1 && rangeEnd[0] === 0;
  return rangeEnd.length > 0 && !isOpen && compareBytes(key, rangeEnd) >= 0;
}
