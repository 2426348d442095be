/**
 * Keeps the local v2 replica in sync with the MVCC store: loads its rows, then watches them. It decides
 * whether the replica may be served (V2-I7).
 */

import { assert, defined } from '../../base/assert.ts';
import { fromLatin1, keySuccessor, latin1 } from '../../base/bytes.ts';
import type { Revision } from '../../base/ids.ts';
import type { Logger } from '../../base/ports/logger.ts';
import type { Scheduler, Timer } from '../../base/ports/scheduler.ts';
import { joinUnspooled } from '../../base/spool.ts';
import type { MemberView } from '../../member/runtime/member-view.ts';
import { MvccError, type WatchHub, type WatchStream } from '../../mvcc/index.ts';
import {
  Event,
  KeyValue,
  RangeRequest,
  WatchCreateRequest,
  WatchRequest,
  WatchResponse,
} from '../../pb/index.ts';
import {
  type CommittedRow,
  INDEX_KEY,
  type InvalidRow,
  type Replica,
  ROW_PREFIX,
  ROW_SPAN,
} from '../../v2/index.ts';
import type { Turns } from './turns.ts';
import { shownKey, V2UnavailableError } from './unavailable-error.ts';

const { start: FIRST_KEY, end: END_KEY } = ROW_SPAN;
/** Page size for loading the rows. */
const PAGE_ROWS = 1000;
/** The pause before a reload after an exception. It doubles until a load succeeds. */
const RETRY_MS = { first: 500, max: 30_000 };

export interface FollowerPorts {
  readonly member: Pick<MemberView, 'store' | 'requestFailed' | 'v2Protection'>;
  readonly logger: Logger;
  readonly hub: WatchHub;
  readonly scheduler: Scheduler;
  /** Creates an empty replica. */
  readonly empty: () => Replica;
  readonly turns: Pick<Turns, 'note' | 'clear'>;
  /** Called when the replica has loaded, after each change, and after an exception. */
  readonly onChange: () => void;
}

export class TreeFollower {
  readonly #ports: FollowerPorts;
  #replica: Replica;
  #stream: WatchStream | undefined;
  /** Changes committed while the replica is loading. */
  #bufferedChanges: KeyValue[] = [];
  /** Readers that wait for the replica to reach a revision. */
  #waiting: { readonly revision: Revision; readonly run: () => void }[] = [];
  /** The replica has every change up to this revision. */
  #revision: Revision = 0;
  /** Mod revision of `INDEX_KEY`; 0 if the key does not exist. */
  #indexRevision: Revision = 0;
  #isReady = false;
  /** From an exception until the next complete load. */
  #hasFailed = false;
  #retryMs = RETRY_MS.first;
  #restart: Timer | undefined;
  /** The invalid row that the log has named last. */
  #reported: InvalidRow | undefined;
  #isStopped = false;

  constructor(ports: FollowerPorts) {
    this.#ports = ports;
    this.#replica = ports.empty();
  }

  /** The local replica. Do not cache it: a reload replaces it. */
  get replica(): Replica {
    return this.#replica;
  }

  /** Mod revision of `INDEX_KEY`, which every v2 write updates. */
  get indexRevision(): Revision {
    return this.#indexRevision;
  }

  get isReady(): boolean {
    return this.#isReady;
  }

  /** Why requests must fail. Undefined also during an ordinary load, for which they wait. */
  get problem(): V2UnavailableError | undefined {
    if (this.#hasFailed)
      return new V2UnavailableError('this member reloads its keys after an internal error');
    const row = this.#invalidRow;
    return row && V2UnavailableError.forRow(row, this.#ports.member.v2Protection.isActive);
  }

  get #invalidRow(): InvalidRow | undefined {
    const { invalidRows } = this.#replica;
    return this.#isReady && invalidRows.size > 0 ? invalidRows.values().next().value : undefined;
  }

  start(): void {
    this.#load().catch((error: unknown) => this.fail(error));
  }

  stop(): void {
    this.#isStopped = true;
    this.#restart?.cancel();
    this.#stream?.close();
    this.#stream = undefined;
  }

  /** Reports an exception that may have left the replica half changed, and loads another. */
  fail(error: unknown): void {
    if (this.#isStopped) return;
    this.#hasFailed = true;
    this.#reload(this.#retryMs);
    this.#retryMs = Math.min(2 * this.#retryMs, RETRY_MS.max);
    this.#ports.member.requestFailed(error);
    this.#replica.retire();
    this.#ports.onChange();
    for (const { run } of this.#waiting.splice(0)) run();
  }

  /**
   * Calls `run` once the replica has caught up with the local MVCC store, or has a {@link problem}. The
   * replica can lag after a raft snapshot is installed.
   */
  whenCaughtUp(run: () => void): void {
    const { member, scheduler } = this.#ports;
    const request = RangeRequest.create({ key: fromLatin1(INDEX_KEY), keysOnly: true });
    const read = async (): Promise<void> => {
      const response = await member.store.range(request);
      if (this.#isStopped) return;
      // The store is being replaced, which takes further turns.
      if (response instanceof MvccError) return scheduler.defer(() => this.whenCaughtUp(run));
      const [row] = response.kvs.map((kv) => KeyValue.decode(kv));
      this.#waiting.push({ revision: row?.modRevision ?? 0, run });
      this.#wake();
    };
    read().catch((error: unknown) => {
      this.fail(error);
      if (!this.#isStopped) run();
    });
  }

  #wake(): void {
    if (!this.#isReady || this.#waiting.length === 0) return;
    const due = this.#waiting.filter(({ revision }) => revision <= this.#revision);
    this.#waiting = this.#waiting.filter(({ revision }) => revision > this.#revision);
    for (const { run } of due) run();
  }

  async #load(): Promise<void> {
    const replica = this.#ports.empty();
    const revision = this.#ports.member.store.currentRevision;
    this.#indexRevision = 0;
    this.#bufferedChanges = [];
    this.#ports.turns.clear();
    const stream = this.#follow(revision + 1);
    const isComplete = await this.#read(revision, (rows) => {
      if (this.#stream === stream) replica.load(rows.map((row) => this.#change(row)));
    });
    if (this.#stream !== stream) return;
    if (!isComplete) return this.#reload();
    this.#replica.retire();
    this.#replica = replica;
    this.#revision = revision;
    this.#isReady = true;
    this.#hasFailed = false;
    this.#apply(this.#bufferedChanges.splice(0));
    this.#retryMs = RETRY_MS.first;
    this.#reportMissingDirectories();
  }

  /** Pages through all rows at `revision`. Returns false if it was compacted meanwhile. */
  async #read(revision: Revision, onPage: (rows: KeyValue[]) => void): Promise<boolean> {
    let key = FIRST_KEY;
    for (;;) {
      const { store } = this.#ports.member;
      const request = RangeRequest.create({ key, rangeEnd: END_KEY, revision, limit: PAGE_ROWS });
      const response = await store.range(request);
      if (response instanceof MvccError) return false;
      const rows = response.kvs.map((kv) => KeyValue.decode(kv));
      onPage(rows);
      const last = rows.at(-1);
      if (!response.more || last === undefined) return true;
      key = keySuccessor(last.key);
    }
  }

  #follow(startRevision: Revision): WatchStream {
    const stream = this.#ports.hub.openStream({
      readsEvents: true,
      send: (response) => {
        try {
          if (this.#stream === stream)
            this.#onWatchResponse(WatchResponse.decode(joinUnspooled(response)));
        } catch (error) {
          this.fail(error);
        }
        return true;
      },
    });
    this.#stream = stream;
    const range = { key: FIRST_KEY, rangeEnd: END_KEY };
    const createRequest = WatchCreateRequest.create({ ...range, startRevision });
    const isAccepted = stream.handle(WatchRequest.create({ createRequest }));
    assert(isAccepted, 'a stream without backpressure must accept the watch request');
    return stream;
  }

  #onWatchResponse({ canceled, events }: WatchResponse): void {
    const rows = events.map((event) =>
      KeyValue.decode(defined(Event.decode(event).kv, 'an event must have a kv')),
    );
    // The watch is cancelled if a snapshot was installed and the missed revisions are compacted.
    // The index key can be deleted through a member that does not protect the v2 prefix.
    if (canceled || rows.some((row) => isTombstone(row) && latin1(row.key) === INDEX_KEY)) {
      this.#reload();
    } else if (this.#isReady) this.#apply(rows);
    else for (const row of rows) this.#bufferedChanges.push(row);
  }

  #reload(delayMs = 0): void {
    const stream = this.#stream;
    this.#stream = undefined;
    this.#isReady = false;
    // Deferred, because a stream must not be closed from within its `send` callback.
    this.#ports.scheduler.defer(() => stream?.close());
    this.#restart?.cancel();
    this.#restart = this.#ports.scheduler.after(delayMs, () => this.start());
  }

  #apply(rows: readonly KeyValue[]): void {
    this.#replica.apply(rows.map((row) => this.#change(row)));
    this.#revision = rows.at(-1)?.modRevision ?? this.#revision;
    this.#reportInvalidRow();
    this.#ports.onChange();
    this.#wake();
  }

  #reportInvalidRow(): void {
    const { logger } = this.#ports;
    const row = this.#invalidRow;
    if (row === this.#reported) return;
    this.#reported = row;
    if (row === undefined) return logger.info('the v2 API is available again');
    const { key, revision, reason } = row;
    const range = `--from-revision ${revision} --to-revision ${revision - 1}`;
    logger.error('the v2 API is unavailable, since one of its v3 keys is invalid', {
      key: shownKey(key),
      revision,
      reason,
      'invalid-keys': this.#replica.invalidRows.size,
      hint: `with --endpoints of a member that runs without --enable-v2, run: etcdutl-ts undo ${ROW_PREFIX} ${range} --delete-new --apply`,
    });
  }

  #reportMissingDirectories(): void {
    const keys = this.#replica.missingDirectoryKeys();
    if (keys[0] === undefined) return;
    this.#ports.logger.warn('some v2 keys are not listed, since their directory has no v3 key', {
      key: shownKey(keys[0]),
      directories: keys.length,
      hint: 'create the directory again through the v2 API',
    });
  }

  #change(row: KeyValue): CommittedRow {
    const key = latin1(row.key);
    if (key === INDEX_KEY) this.#indexRevision = row.modRevision;
    this.#ports.turns.note(key, row.createRevision);
    return { key, value: isTombstone(row) ? undefined : row.value, revision: row.modRevision };
  }
}

function isTombstone(row: KeyValue): boolean {
  return row.version === 0;
}
