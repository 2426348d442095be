/**
 * Keeps this member's copy of the tree as its store is: reads the rows once, then takes in each
 * change as it is committed.
 */

import { assert, defined } from '../../base/assert.ts';
import { fromLatin1, keySuccessor, latin1 } from '../../base/bytes.ts';
import type { Revision } from '../../base/ids.ts';
import type { Scheduler } from '../../base/ports/scheduler.ts';
import { joinUnspooled } from '../../base/spool.ts';
import { MvccError, type WatchHub, type WatchStream } from '../../mvcc/index.ts';
import {
  Event,
  KeyValue,
  RangeRequest,
  WatchCreateRequest,
  WatchRequest,
  WatchResponse,
} from '../../pb/index.ts';
import { type CommittedRow, INDEX_KEY, type Replica, ROW_PREFIX } from '../../v2/index.ts';
import type { MemberView } from '../member/member-view.ts';
import type { Turns } from './turns.ts';

const FIRST_KEY = fromLatin1(ROW_PREFIX);
/** The key behind all that begin with the prefix, whose last character is a slash. */
const END_KEY = fromLatin1(`${ROW_PREFIX.slice(0, -1)}0`);
/** Rows that are read at once. */
const PAGE_ROWS = 1000;

export interface FollowerPorts {
  readonly member: Pick<MemberView, 'store' | 'fatal'>;
  readonly hub: WatchHub;
  readonly scheduler: Scheduler;
  /** Makes a copy of a tree that is empty. */
  readonly empty: () => Replica;
  readonly turns: Pick<Turns, 'note' | 'clear'>;
  /** Called when the copy has become complete, and after each change of it. */
  readonly onChange: () => void;
}

export class TreeFollower {
  readonly #ports: FollowerPorts;
  #replica: Replica;
  #stream: WatchStream | undefined;
  /** Changes that were committed while the rows are read. */
  #later: KeyValue[] = [];
  /** Readers that wait for the copy to reach a revision. */
  #waiting: { readonly revision: Revision; readonly run: () => void }[] = [];
  /** The copy has every change up to here. */
  #revision: Revision = 0;
  /** Where the index was written last; 0 for never. */
  #indexRevision: Revision = 0;
  #isReady = false;
  #isStopped = false;

  constructor(ports: FollowerPorts) {
    this.#ports = ports;
    this.#replica = ports.empty();
  }

  /** The copy. Ask for it at each use: another one may take its place. */
  get replica(): Replica {
    return this.#replica;
  }

  /** Revision of the row that changes with every write. */
  get indexRevision(): Revision {
    return this.#indexRevision;
  }

  get isReady(): boolean {
    return this.#isReady;
  }

  start(): void {
    this.#load().catch((error: unknown) => {
      if (!this.#isStopped) this.#ports.member.fatal(error);
    });
  }

  stop(): void {
    this.#isStopped = true;
    this.#stream?.close();
    this.#stream = undefined;
  }

  /** Calls `run` when the copy has all that the store has now. After a snapshot it is behind. */
  whenCaughtUp(run: () => void): void {
    const { member } = this.#ports;
    const request = RangeRequest.create({ key: fromLatin1(INDEX_KEY), keysOnly: true });
    Promise.resolve(member.store.range(request))
      .then((answer) => {
        if (answer instanceof MvccError) return this.whenCaughtUp(run);
        const [row] = answer.kvs.map((kv) => KeyValue.decode(kv));
        this.#waiting.push({ revision: row?.modRevision ?? 0, run });
        this.#wake();
      })
      .catch((error: unknown) => member.fatal(error));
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
    this.#later = [];
    this.#ports.turns.clear();
    const stream = this.#follow(revision + 1);
    const isWhole = await this.#read(revision, (rows) => {
      if (this.#stream === stream) replica.load(rows.map((row) => this.#change(row)));
    });
    if (this.#stream !== stream) return;
    if (!isWhole) return this.#startOver();
    this.#replica.retire();
    this.#replica = replica;
    this.#revision = revision;
    this.#isReady = true;
    this.#apply(this.#later.splice(0));
  }

  /** Hands all rows of a revision to `take`; false when it was compacted meanwhile. */
  async #read(revision: Revision, take: (rows: KeyValue[]) => void): Promise<boolean> {
    let key = FIRST_KEY;
    for (;;) {
      const { store } = this.#ports.member;
      const request = RangeRequest.create({ key, rangeEnd: END_KEY, revision, limit: PAGE_ROWS });
      const answer = await store.range(request);
      if (answer instanceof MvccError) return false;
      const rows = answer.kvs.map((kv) => KeyValue.decode(kv));
      take(rows);
      const last = rows.at(-1);
      if (!answer.more || last === undefined) return true;
      key = keySuccessor(last.key);
    }
  }

  #follow(startRevision: Revision): WatchStream {
    const stream = this.#ports.hub.openStream({
      readsEvents: true,
      send: (response) => {
        if (this.#stream === stream) this.#take(WatchResponse.decode(joinUnspooled(response)));
        return true;
      },
    });
    this.#stream = stream;
    const range = { key: FIRST_KEY, rangeEnd: END_KEY };
    const createRequest = WatchCreateRequest.create({ ...range, startRevision });
    const isTaken = stream.handle(WatchRequest.create({ createRequest }));
    assert(isTaken, 'a stream that always takes more is never full');
    return stream;
  }

  #take({ canceled, events }: WatchResponse): void {
    const rows = events.map((event) =>
      KeyValue.decode(defined(Event.decode(event).kv, 'an event has its key')),
    );
    // Canceled: another member's state has taken the place of this one's, and what happened in
    // between is compacted. The index is deleted by way of a member that does not guard it.
    if (canceled || rows.some((row) => isGone(row) && latin1(row.key) === INDEX_KEY)) {
      this.#startOver();
    } else if (this.#isReady) this.#apply(rows);
    else for (const row of rows) this.#later.push(row);
  }

  #startOver(): void {
    const stream = this.#stream;
    this.#stream = undefined;
    this.#isReady = false;
    // A stream must not be closed while it sends.
    this.#ports.scheduler.defer(() => {
      stream?.close();
      if (!this.#isStopped) this.start();
    });
  }

  #apply(rows: readonly KeyValue[]): void {
    this.#replica.apply(rows.map((row) => this.#change(row)));
    this.#revision = rows.at(-1)?.modRevision ?? this.#revision;
    this.#ports.onChange();
    this.#wake();
  }

  #change(row: KeyValue): CommittedRow {
    const key = latin1(row.key);
    if (key === INDEX_KEY) this.#indexRevision = row.modRevision;
    this.#ports.turns.note(key, row.createRevision);
    return { key, value: isGone(row) ? undefined : row.value };
  }
}

function isGone(row: KeyValue): boolean {
  return row.version === 0;
}
