/** A watch on a prefix that reconnects by itself, and buffers whole revisions up to a limit. */
import type { Revision } from '../../base/ids.ts';
import { RpcError } from '../../grpc/index.ts';
import {
  Event,
  EventType,
  FilterType,
  type KeyValue,
  WatchCreateRequest,
  WatchRequest,
  WatchResponse,
  WatchService,
} from '../../pb/index.ts';
import { retain } from '../../server/client/attempt.ts';
import { ProgressProbe } from '../../server/client/progress-probe.ts';
import type { RemoteCall } from '../../server/client/remote-call.ts';
import { rangeOf } from '../restore/differences.ts';
import { PROGRESS_MS } from '../restore/key-history.ts';
import { LostTrack } from './errors.ts';
import type { Remote } from './remote.ts';

const BUFFER_BYTES_MAX = 8 * 1024 * 1024;
/** The memory of an event apart from its encoded bytes. */
const EVENT_BYTES = 400;

/** A put, or a delete if there is no `row`. The key has no prefix. */
export interface Change {
  readonly key: Uint8Array;
  readonly row: KeyValue | undefined;
}

/** What one txn has changed. */
export interface RevisionChanges {
  readonly revision: Revision;
  readonly changes: Change[];
}

export class ChangeFeed {
  /** All changes up to this revision are buffered, or have been taken. */
  received: Revision;
  readonly #remote: Remote;
  readonly #filters: FilterType[];
  readonly #timer = setInterval(() => this.#poll(), PROGRESS_MS);
  #buffer: RevisionChanges[] = [];
  #bytes = 0;
  /** The revision that the next fragment may continue. */
  #partial: RevisionChanges | undefined;
  #stream: { readonly call: RemoteCall; readonly probe: ProgressProbe } | 'opening' | undefined;
  #failure: Error | undefined;
  #wake = (): void => undefined;

  /** Delivers the changes after the revision `after`. */
  constructor(remote: Remote, after: Revision, { onlyPuts = false } = {}) {
    this.#remote = remote;
    this.received = after;
    this.#filters = onlyPuts ? [FilterType.NODELETE] : [];
    this.#poll();
  }

  /** Empties the buffer. Throws LostTrack after a compaction, or RpcError. */
  take(): RevisionChanges[] {
    const taken = this.#buffer;
    if (taken.length === 0 && this.#failure !== undefined) throw this.#failure;
    [this.#buffer, this.#bytes] = [[], 0];
    if (typeof this.#stream === 'object') this.#stream.call.resume();
    return taken;
  }

  /** Resolves at the next response, and within {@link PROGRESS_MS}. For one caller at a time. */
  async wait(): Promise<void> {
    if (this.#buffer.length === 0) await new Promise<void>((resolve) => (this.#wake = resolve));
  }

  [Symbol.dispose](): void {
    clearInterval(this.#timer);
    this.#fail(new LostTrack('the watch is closed'));
  }

  #poll(): void {
    this.#wake();
    if (this.#failure !== undefined || this.#isFull) return;
    if (this.#stream === undefined) {
      this.#stream = 'opening';
      // The read waits for the cluster, and renews the token that the stream uses.
      this.#remote.header().then(
        () => this.#open(),
        (error: Error) => this.#fail(error),
      );
    } else if (this.#stream !== 'opening' && !this.#stream.probe.isPremature) {
      this.#stream.call.send(WatchRequest.encode(WatchRequest.create({ progressRequest: {} })));
    }
  }

  get #isFull(): boolean {
    return this.#bytes > BUFFER_BYTES_MAX && this.#buffer.length > 0;
  }

  #open(): void {
    if (this.#failure !== undefined) return;
    const { session, prefix } = this.#remote;
    const reopen = (): void => this.#close();
    const onMessage = (message: Uint8Array): void => {
      const response = WatchResponse.decode(retain(message));
      if (!probe.observe(response)) this.#receive(response, probe);
      if (this.#isFull) call.pause();
      this.#wake();
    };
    const events = { onMessage, onEnd: reopen, onAvoided: reopen };
    const call = session.open(WatchService.methods.Watch.path, events, { hasleader: 'true' });
    const probe = new ProgressProbe(call);
    this.#stream = { call, probe };
    const createRequest = WatchCreateRequest.create({
      ...rangeOf(prefix),
      startRevision: this.received + 1,
      filters: this.#filters,
      fragment: true,
    });
    call.send(WatchRequest.encode(WatchRequest.create({ createRequest })));
  }

  #receive(response: WatchResponse, probe: ProgressProbe): void {
    const { canceled, cancelReason, compactRevision, created, events, fragment, header } = response;
    const { name } = this.#remote;
    if (compactRevision > 0)
      return this.#fail(new LostTrack(`the ${name} has compacted revision ${this.received + 1}`));
    if (canceled && /permission denied|user name is empty/.test(cancelReason))
      return this.#fail(new RpcError('PermissionDenied', `${name}: ${cancelReason}`));
    if (canceled) return this.#close();
    for (const event of events) this.#add(event);
    if (!fragment) this.#complete();
    if (events.length === 0 && !created && !probe.isPremature)
      this.received = Math.max(this.received, header?.revision ?? 0);
  }

  #add(bytes: Uint8Array): void {
    const { type, kv } = Event.decode(bytes);
    const row = this.#remote.rowOf(kv);
    if (this.#partial?.revision !== row.modRevision) this.#complete();
    this.#partial ??= { revision: row.modRevision, changes: [] };
    this.#partial.changes.push({ key: row.key, row: type === EventType.DELETE ? undefined : row });
    this.#bytes += bytes.length + EVENT_BYTES;
  }

  #complete(): void {
    if (this.#partial === undefined) return;
    this.#buffer.push(this.#partial);
    this.received = this.#partial.revision;
    this.#partial = undefined;
  }

  #close(): void {
    if (typeof this.#stream === 'object') this.#stream.call.cancel();
    [this.#stream, this.#partial] = [undefined, undefined];
  }

  #fail(error: Error): void {
    this.#failure ??= error;
    this.#close();
    this.#wake();
  }
}
