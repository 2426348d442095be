/** The console's methods about keys. */

import { setTimeout as sleep } from 'node:timers/promises';
import { AuthError, readableBy } from '../../../auth/index.ts';
import { EMPTY_BYTES } from '../../../base/bytes.ts';
import { RpcError } from '../../../grpc/index.ts';
import type { ServiceEntry } from '../../../member/api/decoded-request.ts';
import { failureOf } from '../../../member/api/rpc-errors.ts';
import { ServerError } from '../../../member/cluster/server-error.ts';
import type { MemberView } from '../../../member/runtime/member-view.ts';
import {
  clipped,
  type KeySpan,
  type ListedKey,
  PrefixShares,
  prefixSpan,
  without,
} from '../../../mvcc/index.ts';
import {
  ConsoleService,
  type HistoryRequest,
  type HistoryResponse,
  type KeyVersion,
  type PageRequest,
  type PageResponse,
  type SizesResponse,
} from '../../../pb/generated/console.ts';
import { AlarmType, KeyValue } from '../../../pb/index.ts';
import type { ChangeNotes } from './change-notes.ts';
import type { ConsoleCaller, ConsoleMethods } from './console-method.ts';
import { summarize } from './key-summary.ts';
import { children, search, type Walk } from './key-walks.ts';
import { TimedCache } from './timed-cache.ts';

const PAGE_KEYS = 200;
export const VERSIONS_MAX = 50;
const VERSIONS_BYTES = 1024 * 1024;
/** Concurrent scans of each kind. Together they run for SLICE_MS, then pause four times as long. */
const WALKS_MAX = { search: 4, children: 64, summary: 4 };
const SLICE_MS = 2;

/** Bytes of values that one page reads from the disk to show their sizes. */
const PAGE_READ_BYTES = 16 * 1024 * 1024;

export class KeyMethods {
  readonly #member: MemberView;
  readonly #notes: ChangeNotes;
  readonly #walks = { search: 0, children: 0, summary: 0 };
  #sliceEndMs = 0;
  #pause: Promise<void> | undefined;
  readonly #sizes: TimedCache<SizesResponse>;

  constructor(member: MemberView, notes: ChangeNotes) {
    this.#member = member;
    this.#notes = notes;
    this.#sizes = new TimedCache(member.clock, () => this.#measure());
  }

  entries({ forUsers, forRoot }: ConsoleMethods): ServiceEntry[] {
    const { Children, Search, Page, History, RevisionAt, Sizes, Summary } = ConsoleService.methods;
    return [
      forUsers(Children, (request, caller) =>
        this.#walk('children', request.prefix, caller, (walk) => children(request, walk)),
      ),
      forUsers(Search, (request, caller) =>
        this.#walk('search', request.prefix, caller, (walk) => search(request, walk)),
      ),
      forUsers(Summary, (request, caller) =>
        this.#walk('summary', request.prefix, caller, ({ spans, step }) =>
          summarize(this.#member, spans, step),
        ),
      ),
      forUsers(Page, (request, caller) => this.#page(request, caller)),
      forUsers(History, (request, caller) => this.#history(request, caller)),
      forUsers(RevisionAt, ({ timeMs }) => ({ timeMs, revision: this.#notes.revisionAt(timeMs) })),
      forRoot(Sizes, () => this.#cachedSizes()),
    ];
  }

  /** The member, for reading keys. Throws while its state is known to have diverged. */
  get #readableMember(): MemberView {
    if (!this.#member.health.stateCondition.rejectsClients) return this.#member;
    const { code, message } = failureOf('API_REPAIRING');
    throw new RpcError(code, message);
  }

  #visible(prefix: Uint8Array, { identity }: ConsoleCaller): KeySpan[] {
    const { auth, v2Protection } = this.#readableMember;
    const spans = clipped(readableBy(auth.permissionsHeld(identity)).spans, prefixSpan(prefix));
    const hidden = v2Protection.hiddenFrom(identity.username);
    if (spans.length > 0) return hidden === undefined ? spans : without(spans, hidden);
    throw auth.staleness(identity) ?? new AuthError('AUTH_PERMISSION_DENIED', 'permission denied');
  }

  async #walk<T>(
    kind: keyof typeof WALKS_MAX,
    prefix: Uint8Array,
    caller: ConsoleCaller,
    run: (walk: Walk) => Promise<T>,
  ): Promise<T> {
    const spans = this.#visible(prefix, caller);
    if (this.#walks[kind] >= WALKS_MAX[kind])
      throw new ServerError('SERVER_TOO_MANY_REQUESTS', 'too many requests');
    const step: Walk['step'] = async () => {
      await this.#throttle();
      if (caller.call.cancelled) throw new RpcError('Canceled', 'context canceled');
      const stale = this.#member.auth.staleness(caller.identity);
      if (stale !== undefined) throw stale;
      return this.#readableMember.store.browser;
    };
    this.#walks[kind]++;
    return run({ spans, step }).finally(() => this.#walks[kind]--);
  }

  #throttle(): Promise<void> | undefined {
    const { clock } = this.#member;
    if (clock.monotonicMs() < this.#sliceEndMs) return undefined;
    this.#pause ??= sleep(4 * SLICE_MS).then(() => {
      this.#pause = undefined;
      this.#sliceEndMs = clock.monotonicMs() + SLICE_MS;
    });
    return this.#pause;
  }

  async #page(request: PageRequest, caller: ConsoleCaller): Promise<PageResponse> {
    const { browser, currentRevision: revision } = this.#member.store;
    const spans = this.#visible(request.prefix, caller);
    const total = browser.count(spans);
    const fromPosition = browser.count(clipped(spans, { start: EMPTY_BYTES, end: request.from }));
    const position = Math.max(0, Math.min(fromPosition + request.position, total - 1));
    const rows = browser.keys(spans, position, PAGE_KEYS).map((key) => browser.describe(key));
    await this.#readSizes(rows, revision);
    return { rows, position, total, fromPosition, revision };
  }

  /** Completes the rows whose values are not in memory, up to {@link PAGE_READ_BYTES} of them. */
  async #readSizes(rows: ListedKey[], revision: number): Promise<void> {
    let bytes = 0;
    for (const [at, row] of rows.entries()) {
      if (row.size >= 0 || bytes >= PAGE_READ_BYTES) continue;
      const [encoded] = await this.#readableMember.store.valuesAt([{ key: row.key, revision }]);
      if (encoded === undefined) continue;
      const { value, lease } = KeyValue.decode(encoded);
      rows[at] = { ...row, size: value.length, lease };
      bytes += value.length;
    }
  }

  async #history(
    { key, revision: newest }: HistoryRequest,
    { identity }: ConsoleCaller,
  ): Promise<HistoryResponse> {
    if (newest < 0)
      throw new RpcError('InvalidArgument', 'the revision must be positive, or 0 for the newest');
    const versions: KeyVersion[] = [];
    for (let bytes = 0, upTo = newest || Infinity; ;) {
      const { store, auth, cluster, v2Protection } = this.#readableMember;
      const denial = auth.keyAccess(identity).readDenial({ key, rangeEnd: EMPTY_BYTES });
      if (denial !== undefined) throw denial;
      if (v2Protection.hides(key, identity.username))
        return { versions: [], more: false, newer: 0 };
      const floor = store.compactRevision;
      const revision = upTo < floor ? undefined : store.browser.changeAt(key, upTo);
      const isFull = versions.length === VERSIONS_MAX || bytes >= VERSIONS_BYTES;
      if (revision === undefined || isFull)
        return {
          versions,
          more: revision !== undefined,
          newer: this.#changeAfter(key, newest || Infinity),
        };
      const [row] = await store.valuesAt([{ key, revision: Math.max(revision, floor) }]);
      const { value, lease } = KeyValue.decode(row ?? EMPTY_BYTES);
      const author = this.#notes.authorOf(revision, cluster.members);
      versions.push({ revision, isDelete: row === undefined, value, lease, author });
      bytes += value.length;
      upTo = revision - 1;
    }
  }

  /** The first change of a key after a revision, by bisection; 0 for none. */
  #changeAfter(key: Uint8Array, revision: number): number {
    const { browser, currentRevision, compactRevision } = this.#member.store;
    let found = 0;
    for (let low = Math.max(revision + 1, compactRevision), high = currentRevision; low <= high;) {
      // The sum of two revisions can exceed 2^53, where it is rounded.
      const middle = low + Math.floor((high - low) / 2);
      const change = browser.changeAt(key, middle);
      if (change !== undefined && change > revision) [found, high] = [change, change - 1];
      else low = middle + 1;
    }
    return found;
  }

  /** A compaction or an alarm makes the cached result misleading, and v2 auth may forbid it. */
  #cachedSizes(): Promise<SizesResponse> {
    const { store, alarms, v2Protection } = this.#member;
    const isFull = alarms.isActive(AlarmType.NOSPACE);
    return this.#sizes.get([store.compactRevision, isFull, v2Protection.isActive].join());
  }

  async #measure(): Promise<SizesResponse> {
    const { store, clock, v2Protection } = this.#member;
    const prefixes = new PrefixShares();
    const reader = v2Protection.readerFor({ cancelled: false }, '');
    const isComplete = await store.walkUsage(
      (key, usage) => prefixes.addLive(key, usage),
      {},
      reader,
    );
    if (!isComplete) throw new ServerError('SERVER_STOPPED', 'the store was closed');
    const { shares, total } = prefixes.finish();
    const historyBytes = Math.max(0, store.rowBytes - total.liveBytes);
    return {
      shares,
      liveBytes: total.liveBytes,
      historyBytes,
      timeMs: clock.wallMs(),
    };
  }
}
