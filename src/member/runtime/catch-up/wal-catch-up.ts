/**
 * Gives a leader's raft the entries that it has dropped from memory, by reading them from the WAL.
 * Decides when a follower gets a snapshot instead; `README.md` has the rules.
 */

import type { LogIndex, MemberId } from '../../../base/ids.ts';
import { FileError } from '../../../base/ports/file-system.ts';
import { runningMsSince } from '../../../base/running-time.ts';
import type { Entry } from '../../../pb/index.ts';
import type { CompactedLog, EntryId, Raft } from '../../../raft/index.ts';
import { StoredLog, type StoredLogSource, WalError } from '../../../wal/index.ts';
import { hexId } from '../../cluster/member.ts';
import type { StateMachine } from '../state/state-machine.ts';
import { sharesHistory, type TailReport } from './log-tail.ts';
import { ReplayBudget } from './replay-budget.ts';
import { SnapshotHold, type SnapshotHoldPorts } from './snapshot-hold.ts';

/** After a read has hung for this long, followers get snapshots until it completes. */
export const WAL_READ_TIMEOUT_MS = 5000;

const UNPROVEN = 'the follower has not shown that it shares this history';

export interface WalCatchUpPorts extends SnapshotHoldPorts {
  readonly source: StoredLogSource;
  readonly raft: () => Pick<Raft, 'base' | 'appliedIndex' | 'lastIndex' | 'entryAt'>;
  readonly floors: () => Pick<StateMachine, 'catchUpFloor' | 'unprovenFloor'>;
  readonly snapshotBytes: () => number;
  /** Changes when the connection to a follower breaks, as it does if the follower restarts. */
  readonly activeSince: (id: MemberId) => number | undefined;
  /** Must settle in bounded time. */
  readonly askLogTail: (id: MemberId) => Promise<TailReport | undefined>;
  /** Called when a read or a peer request has completed or failed, so that raft asks again. */
  readonly onLoaded: () => void;
  readonly fatal: (error: unknown) => void;
}

/** What is known about one follower, for as long as one connection to it lasts. */
interface Feed {
  readonly to: MemberId;
  readonly activeSince: number | undefined;
  /** From this index on, the follower's log is known to be this leader's. */
  provenIndex: LogIndex;
  /**
   * A request for the entries after this index has been rejected. Without this record, each
   * response of the follower would cause another scan of the WAL.
   */
  refusedIndex?: LogIndex;
  /** `asking` while the request `log-tail` is in flight, then its response until it is verified. */
  report?: TailReport | 'asking' | undefined;
  hold?: SnapshotHold;
  budget?: ReplayBudget;
  /**
   * The follower's view of the WAL. Unset during a read, because a scan modifies the `StoredLog`,
   * and nothing may be served from it meanwhile.
   */
  log?: StoredLog | undefined;
  /** The result of the last read. */
  entries?: readonly Entry[];
}

/** Resolves to the reason for a snapshot, or to undefined if the catch-up can continue. */
type Read = Promise<string | undefined>;
type Result = ReturnType<CompactedLog['after']>;

export class WalCatchUp implements CompactedLog {
  readonly #ports: WalCatchUpPorts;
  readonly #feeds = new Map<MemberId, Feed>();
  /**
   * When the WAL read in flight began or last made progress. Only one read runs at a time, so a
   * hung disk blocks only one thread of libuv's pool.
   */
  #readingSinceMs: number | undefined;

  constructor(ports: WalCatchUpPorts) {
    this.#ports = ports;
  }

  get unprovenFloor(): LogIndex {
    return this.#ports.floors().unprovenFloor;
  }

  after(to: MemberId, index: LogIndex): Result {
    const activeSince = this.#ports.activeSince(to);
    let feed = this.#feeds.get(to);
    // The follower may have returned with another data directory.
    if (feed === undefined || feed.activeSince !== activeSince) {
      feed = { to, activeSince, provenIndex: Infinity };
      this.#feeds.set(to, feed);
    }
    const result = this.#serve(feed, index);
    if (result !== undefined) return result;
    const hold = (feed.hold ??= new SnapshotHold(to, this.#ports));
    const decision = hold.decide();
    if (decision === 'retry') this.#feeds.set(to, { to, activeSince, provenIndex: Infinity, hold });
    // `loading` sends no snapshot. Raft calls again at the follower's next heartbeat response.
    if (decision !== 'send') return 'loading';
    // The snapshot gives the follower this leader's history, so it needs no proof from here on. If
    // it had to prove that, it might be sent one snapshot after another.
    const provenIndex = this.#ports.raft().appliedIndex;
    this.#feeds.set(to, { to, activeSince, provenIndex, refusedIndex: index });
    return undefined;
  }

  findConflictByTerm(to: MemberId, { index, term }: EntryId): LogIndex {
    return this.#feeds.get(to)?.log?.findConflictByTerm(index, term) ?? index;
  }

  release(to: MemberId): void {
    if (this.#feeds.size > 0) this.#feeds.delete(to);
  }

  /** Forgets all followers, and abandons the read in flight. For a change of role, and a stop. */
  reset(): void {
    this.#feeds.clear();
  }

  /**
   * The cost of a snapshot, in bytes. Infinite while this leader's state may have diverged: entries
   * are then preferred, however many there are.
   */
  get #snapshotCost(): number {
    return this.#ports.trust() === 'trusted' ? this.#ports.snapshotBytes() : Infinity;
  }

  #serve(feed: Feed, index: LogIndex): Result {
    const { catchUpFloor, unprovenFloor } = this.#ports.floors();
    // A follower with an empty log needs a snapshot: after a restore, the restored data is in no
    // entry of the raft log.
    if (index === 0 || index === feed.refusedIndex) return undefined;
    if (index < catchUpFloor && this.#ports.trust() === 'trusted') return undefined;
    if (index < Math.max(catchUpFloor, unprovenFloor) && index < feed.provenIndex)
      return this.#prove(feed, index);
    if (index >= this.#ports.raft().base.index) return 'in-memory';
    const { entries = [] } = feed;
    const logTerm = feed.log?.term(index);
    const at = index + 1 - (entries[0]?.index ?? Infinity);
    if (logTerm === undefined || at < 0 || at >= entries.length)
      return this.#load(feed, index, () => this.#readAfter(feed, index));
    return { logTerm, entries: entries.slice(at) };
  }

  #prove(feed: Feed, index: LogIndex): 'loading' | undefined {
    const { askLogTail, onLoaded, fatal } = this.#ports;
    const { report } = feed;
    if (report === 'asking') return 'loading';
    if (report !== undefined)
      return this.#load(feed, index, () => this.#verify(feed, index, report));
    feed.report = 'asking';
    askLogTail(feed.to)
      .then((received) => {
        feed.report = received;
        if (received === undefined) this.#refuse(feed, index, UNPROVEN);
        onLoaded();
      })
      .catch(fatal);
    return 'loading';
  }

  #load(feed: Feed, index: LogIndex, read: () => Read): 'loading' | undefined {
    const { clock, onLoaded, logger, fatal } = this.#ports;
    if (this.#readingSinceMs !== undefined)
      return runningMsSince(clock, this.#readingSinceMs) < WAL_READ_TIMEOUT_MS
        ? 'loading'
        : undefined;
    this.#readingSinceMs = clock.monotonicMs();
    read()
      .catch((error: unknown) => {
        if (!(error instanceof FileError || error instanceof WalError)) throw error;
        if (isPurged(error)) return 'they are purged; see --max-wals';
        logger.warn('failed to read entries from the WAL', { member: hexId(feed.to), error });
        feed.refusedIndex = index;
        return undefined;
      })
      .then((reason) => {
        this.#readingSinceMs = undefined;
        if (reason !== undefined) this.#refuse(feed, index, reason);
        onLoaded();
      })
      .catch(fatal);
    return 'loading';
  }

  /** Compares the follower's log with this one, and counts all entries that the follower lacks. */
  async #verify(feed: Feed, index: LogIndex, report: TailReport): Read {
    const raft = this.#ports.raft();
    const { base, lastIndex } = raft;
    const { first, commit, tail } = report;
    const budget = new ReplayBudget(this.#snapshotCost, report);
    budget.countedIndex = commit;
    // Collect the in-memory entries first, because raft may compact them during the WAL scan.
    const own = new Map<LogIndex, Entry>();
    for (let at = Math.max(first, base.index + 1); at <= lastIndex; at++) {
      const entry = raft.entryAt(at) as Entry;
      if (at < first + tail.length) own.set(at, entry);
      if (!budget.add(entry)) return budget.excess;
    }
    feed.log = undefined;
    const log = first > base.index ? undefined : new StoredLog(this.#ports.source);
    if (log !== undefined) {
      const reason = await this.#scan(feed, log, { after: Math.min(index, first), budget });
      if (reason !== undefined) return reason;
      const end = Math.min(first + tail.length, base.index + 1);
      for (let at = first; at < end;) for (const entry of await log.read(at)) own.set(at++, entry);
    }
    if (!sharesHistory(report, own)) return UNPROVEN;
    budget.countedIndex = lastIndex;
    Object.assign(feed, { provenIndex: Math.min(index, first), report: undefined, budget, log });
    return undefined;
  }

  async #readAfter(feed: Feed, index: LogIndex): Read {
    const { source, logger } = this.#ports;
    const log = feed.log?.term(index) === undefined ? new StoredLog(source) : feed.log;
    feed.log = undefined;
    if (log.lastIndex <= index) {
      const budget = feed.budget ?? new ReplayBudget(this.#snapshotCost);
      const reason = await this.#scan(feed, log, { after: index, budget });
      if (reason !== undefined) return reason;
      budget.countedIndex = Math.max(budget.countedIndex, log.lastIndex);
    }
    if (feed.entries === undefined)
      logger.info('sending entries from the WAL', { member: hexId(feed.to), 'after-index': index });
    feed.entries = await log.read(index + 1);
    feed.log = log;
    return undefined;
  }

  /** Extends `log` up to the entries in memory. */
  async #scan(
    feed: Feed,
    log: StoredLog,
    { after, budget }: { readonly after: LogIndex; readonly budget: ReplayBudget },
  ): Read {
    const shouldContinue = (): boolean => {
      this.#readingSinceMs = this.#ports.clock.monotonicMs();
      return this.#feeds.get(feed.to) === feed;
    };
    const limits = { after, fits: (entry: Entry) => budget.add(entry), shouldContinue };
    if (!(await log.scanTo(this.#ports.raft().base, limits))) return budget.excess ?? 'abandoned';
    return log.term(after) === undefined ? 'this member has received a snapshot since' : undefined;
  }

  #refuse(feed: Feed, index: LogIndex, reason: string): void {
    if (this.#feeds.get(feed.to) !== feed) return;
    feed.refusedIndex = index;
    const fields = { member: hexId(feed.to), 'after-index': index, reason };
    this.#ports.logger.info('not sending entries from the WAL', fields);
  }
}

function isPurged({ code }: FileError | WalError): boolean {
  return code === 'FILE_NOT_FOUND' || code === 'WAL_NO_SEGMENT';
}
