/** The proxy's Watch service. Identical client watchers share one upstream `WatchFeed`. */
import { compareBytes } from '../../base/bytes.ts';
import type { Revision } from '../../base/ids.ts';
import type { Scheduler } from '../../base/ports/scheduler.ts';
import { joinUnspooled } from '../../base/spool.ts';
import { type BidiCall, RpcError, type RpcFailure } from '../../grpc/index.ts';
import { decoded, type ServiceEntry } from '../../member/api/decoded-request.ts';
import type { OpenCalls } from '../../member/api/open-calls.ts';
import { failureOf } from '../../member/api/rpc-errors.ts';
import { denialReason, failureForRevocation, isOverLimit } from '../../member/api/watch-denial.ts';
import { type BacklogMemory, ResponseBacklog } from '../../mvcc/index.ts';
import {
  KVService,
  type RangeRequest,
  type RangeResponse,
  type ResponseHeader,
  type WatchCreateRequest,
  WatchRequest,
  WatchResponse,
  WatchService,
} from '../../pb/index.ts';
import { rejectionOf } from '../../server/client/retry-rules.ts';
import type { Logins } from './logins.ts';
import { type NotifiedWatcher, ProgressNotifier } from './progress-notifier.ts';
import type { SharedWatches } from './shared-watches.ts';
import {
  ask,
  asRpcFailure,
  hasToken,
  type Metadata,
  metadataOf,
  type Upstream,
} from './upstream.ts';
import type { Follower, WatchFeed } from './watch-feed.ts';
import { NO_WATCHER, type WatchUpdate } from './watch-update.ts';

export interface WatchPorts {
  readonly upstream: Upstream;
  readonly watches: SharedWatches;
  readonly logins: Pick<Logins, 'lookUp'>;
  readonly calls: OpenCalls;
  readonly backlogs: BacklogMemory;
  readonly scheduler: Pick<Scheduler, 'after'>;
}

export function watchService(ports: WatchPorts): ServiceEntry {
  const handler = (call: BidiCall): void => {
    // Leader loss is handled by the feeds (`leaderLost`), not by `OpenCalls`.
    ports.calls.add(call, { leader: false });
    new WatchCall(call, ports).serve();
  };
  return [WatchService.methods.Watch.path, { kind: 'bidi', handler }];
}

/** Cancel reasons for a failed create, identical to a member's. */
const EMPTY_RANGE = 'mvcc: watcher range is empty';
const DUPLICATE_ID = 'mvcc: duplicate watch ID provided on the WatchStream';

/** Codes that reject only the new watcher. Other codes are cluster faults, and fail the stream. */
const REJECTION_CODES: ReadonlySet<RpcFailure['code']> = new Set([
  'Unauthenticated',
  'PermissionDenied',
  'InvalidArgument',
  'FailedPrecondition',
]);

/** How long a new watch waits for the read that tells a lagging member from a restored cluster. */
const RESTORE_CHECK_MS = 1000;
/** How long a denied watcher waits for the read that shows the cause. */
const DENIAL_CHECK_MS = 5000;
const RESTORED: RpcFailure = {
  code: 'Unavailable',
  message: "the cluster's revision has decreased",
};

class WatchCall {
  readonly metadata: Readonly<Record<string, string>>;
  readonly progress: ProgressNotifier;
  readonly #call: BidiCall;
  readonly #ports: WatchPorts;
  readonly #backlog: ResponseBacklog;
  readonly #watchers = new Map<bigint, ClientWatcher>();
  #nextId = 0n;
  #isClosed = false;
  /** The backlog has no room: nothing is sent, and no request read, until the client reads. */
  #isFull = false;
  /** A permission check is in flight. The client's next request waits for its result. */
  #isCheckingAccess = false;
  #cancelCheck: (() => void) | undefined = undefined;
  /** Watchers whose updates are blocked by backpressure, in round-robin order. */
  readonly #waiting = new Set<ClientWatcher>();
  #header: ResponseHeader | undefined = undefined;

  constructor(call: BidiCall, ports: WatchPorts) {
    this.metadata = metadataOf(call);
    this.#call = call;
    this.#ports = ports;
    this.#backlog = new ResponseBacklog(
      { send: (response) => call.send(joinUnspooled(response)) },
      ports.backlogs,
    );
    this.progress = new ProgressNotifier({
      watchers: this.#watchers,
      scheduler: ports.scheduler,
      send: (message) => this.#send(message),
      notify: (watchId, revision) =>
        this.#send(WatchResponse.create({ header: { ...this.#lastHeader, revision }, watchId })),
    });
  }

  serve(): void {
    this.#call.onMessage((bytes) => this.#accept(bytes));
    this.#call.onDrain(() => this.#onDrain());
    this.#call.onCancel(() => this.#close());
  }

  /** Fails the whole stream. The client reconnects and resumes from its last revision. */
  fail(failure: RpcFailure): void {
    this.#call.fail(failure);
    this.#close();
  }

  isWritableFor(watcher: ClientWatcher): boolean {
    // Other streams may have taken the memory for backlogs since the last response.
    this.#checkFull();
    if (this.#isFull) this.#waiting.add(watcher);
    return !this.#isFull;
  }

  #send(response: WatchResponse | Uint8Array): void {
    const bytes = response instanceof Uint8Array ? response : WatchResponse.encode(response);
    if (this.#isClosed) return;
    this.#backlog.send(bytes);
    this.#checkFull();
  }

  #checkFull(): void {
    if (this.#isFull || this.#backlog.hasRoom(this.#watchers.size)) return;
    this.#isFull = true;
    this.#call.pause();
  }

  /** Cancels one watcher. `reason` holds fields for the cancel response. */
  end(watcher: ClientWatcher, reason: Partial<WatchResponse>): void {
    this.#watchers.delete(watcher.id);
    this.#waiting.delete(watcher);
    this.#respond({ ...reason, watchId: watcher.id, canceled: true });
    this.progress.onCancelled(watcher);
  }

  /** The member has cancelled the upstream watcher, because its user may no longer read the keys. */
  revoke(watcher: ClientWatcher, reason: Partial<WatchResponse>): void {
    const isAnonymous = !hasToken(this.metadata);
    const failure = failureForRevocation(this.#call, {
      denial: failureOf('AUTH_PERMISSION_DENIED'),
      isAnonymous,
      isTotal: this.#watchers.size === 1,
    });
    if (failure === undefined) return this.end(watcher, reason);
    if (isAnonymous) this.#notifyQuietWatchers();
    this.fail(failure);
  }

  /**
   * A member has denied the upstream watcher. If it exceeds a limit, or the user lacks the permission,
   * only this watcher ends. Otherwise the token has expired, and the client must open another stream to
   * log in. A read tells the last two apart, since etcd 3.4 gives both the same cancel reason.
   */
  async deny(watcher: ClientWatcher, message: string): Promise<void> {
    if (isOverLimit(message)) return this.end(watcher, { cancelReason: message });
    const expired: RpcFailure = { code: 'Unavailable', message };
    const { metadata } = this;
    if (!hasToken(metadata)) return this.fail(expired);
    const options = { metadata, timeoutMs: DENIAL_CHECK_MS, isRepeatable: true };
    const probe = this.#probeOf(watcher.request);
    const failure = await ask(this.#ports.upstream, KVService.methods.Range, probe, options).then(
      () => undefined,
      asRpcFailure,
    );
    if (this.#watchers.get(watcher.id) !== watcher) return;
    if (failure?.code !== 'PermissionDenied') this.fail(expired);
    else this.revoke(watcher, { cancelReason: denialReason(failure) });
  }

  /** Before the stream ends: a client resumes after a watcher's last event, which may be compacted. */
  #notifyQuietWatchers(): void {
    // Sends the events that were held back.
    this.progress.advanceTo(0);
    for (const [watchId, watcher] of this.#watchers) {
      const next = watcher.feed?.resumeRevisionOf(watcher) ?? watcher.next;
      const header = { ...this.#lastHeader, revision: next - 1 };
      if (next > watcher.afterEvents) this.#send(WatchResponse.create({ header, watchId }));
    }
    this.#backlog.flush();
  }

  recordHeader(update: WatchUpdate): void {
    this.#header = update.header;
  }

  #accept(bytes: Uint8Array): void {
    const request = decoded(WatchRequest, bytes, 'stream');
    if (request instanceof RpcError) return this.fail(request);
    const { createRequest, cancelRequest, progressRequest } = request;
    if (createRequest !== undefined) this.#create(createRequest);
    else if (cancelRequest !== undefined) this.#cancel(cancelRequest.watchId);
    else if (progressRequest !== undefined) this.progress.request();
  }

  #create(request: WatchCreateRequest): void {
    const { startRevision, watchId } = request;
    const watch = withFirstKey(request);
    if (startRevision < 0) this.#rejectCreate(failureOf('MVCC_COMPACTED').message);
    else if (isEmptyRange(watch)) this.#rejectCreate(EMPTY_RANGE);
    else if (watchId !== 0n && this.#watchers.has(watchId)) this.#rejectCreate(DUPLICATE_ID);
    else this.#checkAccess(watch);
  }

  /** Asks the cluster whether the user may read these keys, and what the current revision is. */
  #checkAccess(watch: WatchCreateRequest): void {
    const { key } = watch;
    const { logins, upstream } = this.#ports;
    this.#isCheckingAccess = true;
    this.#call.pause();
    const sent = this.progress.revision;
    const check = this.#askPreferringLeader(this.#probeOf(watch));
    Promise.all([check, logins.lookUp(this.metadata, upstream)])
      .then(
        async ([{ header }]) => {
          // After a restore, a watch that started at the stream's revision would miss events.
          if ((header?.revision ?? sent) < sent && (await this.#isClusterBelow(sent, key)))
            this.fail(RESTORED);
          else this.#addWatcher(watch, header);
        },
        (error: unknown) => this.#onCheckFailed(asRpcFailure(error)),
      )
      .finally(() => {
        this.#isCheckingAccess = false;
        this.#cancelCheck = undefined;
        this.#resumeReading();
      });
  }

  #probeOf({ key, rangeEnd }: WatchCreateRequest): Partial<RangeRequest> {
    // Without a token only the revision is needed, and counting a single key is cheaper.
    const end = hasToken(this.metadata) ? { rangeEnd } : {};
    return { key, ...end, serializable: true, countOnly: true, limit: 1 };
  }

  /** Whether the cluster has lost `revision`, as after a restore. False if that is unknown. */
  #isClusterBelow(revision: Revision, key: Uint8Array): Promise<boolean> {
    const metadata = { ...this.metadata, hasleader: 'true' };
    const options = { metadata, timeoutMs: RESTORE_CHECK_MS, isRepeatable: true };
    return ask(
      this.#ports.upstream,
      KVService.methods.Range,
      { key, countOnly: true },
      options,
    ).then(
      ({ header }) => !this.#isClosed && (header?.revision ?? revision) < revision,
      () => false,
    );
  }

  /** The revision of a member that is cut off may be one that the others have compacted. */
  #askPreferringLeader(range: Partial<RangeRequest>): Promise<RangeResponse> {
    const caller = {
      onCancel: (listener: () => void): void => {
        if (this.#isClosed) listener();
        else this.#cancelCheck = listener;
      },
    };
    const attempt = (metadata: Metadata): Promise<RangeResponse> =>
      ask(this.#ports.upstream, KVService.methods.Range, range, {
        metadata,
        caller,
        isRepeatable: true,
      });
    return attempt({ ...this.metadata, hasleader: 'true' }).catch((error: unknown) => {
      const isLeaderless = rejectionOf(asRpcFailure(error)) === 'no-leader';
      if (!isLeaderless || this.metadata['hasleader'] === 'true') throw error;
      return attempt(this.metadata);
    });
  }

  #onCheckFailed(failure: RpcFailure): void {
    if (REJECTION_CODES.has(failure.code)) this.#rejectCreate(failure.message);
    else this.fail(failure);
  }

  #addWatcher(watch: WatchCreateRequest, header: ResponseHeader | undefined): void {
    if (this.#isClosed) return;
    this.#header = header;
    const id = watch.watchId === 0n ? this.#freeId() : watch.watchId;
    // The member that has checked the access may lag behind those that feed the stream.
    const revision = this.progress.advanceTo(this.#lastHeader.revision);
    const watcher = new ClientWatcher(this, { id, watch, revision });
    this.#watchers.set(id, watcher);
    this.#respond({ watchId: id, created: true });
    this.#ports.watches.follow(watch, watcher, watcher.next > revision ? 'live' : 'history');
    this.progress.onCreated(watcher);
  }

  #freeId(): bigint {
    while (this.#watchers.has(this.#nextId)) this.#nextId++;
    return this.#nextId++;
  }

  #rejectCreate(cancelReason: string): void {
    this.#respond({ watchId: NO_WATCHER, created: true, canceled: true, cancelReason });
  }

  #cancel(id: bigint): void {
    const watcher = this.#watchers.get(id);
    if (watcher === undefined) return;
    watcher.feed?.remove(watcher);
    this.end(watcher, {});
  }

  #respond(fields: Partial<WatchResponse>): void {
    const revision = this.progress.advanceTo(this.#lastHeader.revision);
    this.#send(WatchResponse.create({ header: { ...this.#lastHeader, revision }, ...fields }));
  }

  get #lastHeader(): ResponseHeader {
    return this.#header ?? { clusterId: 0n, memberId: 0n, revision: 0, raftTerm: 0 };
  }

  #onDrain(): void {
    this.#backlog.drained();
    this.#isFull = !this.#backlog.hasRoom(this.#watchers.size);
    for (const watcher of this.#waiting) {
      if (this.#isFull) break;
      // A watcher that hits backpressure again is requeued at the end.
      this.#waiting.delete(watcher);
      watcher.feed?.serve(watcher);
    }
    this.#resumeReading();
  }

  #resumeReading(): void {
    if (!this.#isFull && !this.#isCheckingAccess) this.#call.resume();
  }

  #close(): void {
    this.#isClosed = true;
    this.#cancelCheck?.();
    this.#backlog.close();
    this.progress.close();
    for (const watcher of this.#watchers.values()) watcher.feed?.remove(watcher);
    this.#watchers.clear();
    this.#waiting.clear();
  }
}

/** One watcher in a client's stream. */
class ClientWatcher implements Follower, NotifiedWatcher {
  feed: WatchFeed | undefined = undefined;
  at = 0;
  next: Revision;
  /** `next`, as it was after the creation or the last events. */
  afterEvents: Revision;
  readonly id: bigint;
  readonly request: WatchCreateRequest;
  readonly startRevision: Revision;
  readonly wantsProgress: boolean;
  readonly client: WatchCall;

  /** `revision` is the one in the header of its `created` response. */
  constructor(
    client: WatchCall,
    options: {
      readonly id: bigint;
      readonly watch: WatchCreateRequest;
      readonly revision: Revision;
    },
  ) {
    const { startRevision, progressNotify } = options.watch;
    this.client = client;
    this.id = options.id;
    this.request = options.watch;
    this.startRevision = startRevision;
    this.next = startRevision === 0 ? options.revision + 1 : startRevision;
    this.afterEvents = this.next;
    this.wantsProgress = progressNotify;
  }

  get metadata(): Metadata {
    return this.client.metadata;
  }

  isWritable(): boolean {
    return this.client.isWritableFor(this);
  }

  onUpdate(update: WatchUpdate): void {
    const { client, next: from } = this;
    // Older updates include all progress before a future start, which a member does not report.
    if (update.last + 1 < from) return;
    const isNews = update.last >= from;
    this.next = update.last + 1;
    if (isNews && !update.isProgress) this.afterEvents = this.next;
    client.recordHeader(update);
    if (update.isProgress) client.progress.onProgress(this, update, isNews);
    else if (isNews) client.progress.onEvents(this, update, update.messages(this.id, from));
  }

  cancelled({ header, compactRevision, cancelReason }: WatchResponse): void {
    if (compactRevision === 0 && cancelReason !== '')
      this.client.revoke(this, { header, cancelReason });
    else this.client.end(this, { header, compactRevision, cancelReason });
  }

  onDenied(message: string): void {
    void this.client.deny(this, message);
  }

  leaderLost(failure: RpcFailure): void {
    if (this.metadata['hasleader'] === 'true') this.client.fail(failure);
  }
}

const FIRST_KEY = Uint8Array.of(0);

/** Replaces an empty start key with the smallest possible key. */
function withFirstKey(request: WatchCreateRequest): WatchCreateRequest {
  return request.key.length === 0 ? { ...request, key: FIRST_KEY } : request;
}

function isEmptyRange({ key, rangeEnd }: WatchCreateRequest): boolean {
  const isOpen = rangeEnd.length === 1 && rangeEnd[0] === 0;
  return rangeEnd.length > 0 && !isOpen && compareBytes(key, rangeEnd) >= 0;
}
