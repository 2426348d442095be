/**
 * Gives a leader's raft the entries that it has dropped from memory, by reading them from the WAL.
 * Decides when a follower gets a snapshot instead: if that is cheaper, or the WAL cannot serve it.
 */
import type { LogIndex, MemberId } from '../../../base/ids.ts';
import type { Clock } from '../../../base/ports/clock.ts';
import { FileError } from '../../../base/ports/file-system.ts';
import type { Logger } from '../../../base/ports/logger.ts';
import type { Entry } from '../../../pb/index.ts';
import type { CompactedLog, CompactedSpan, EntryId } from '../../../raft/index.ts';
import { type BlockSource, StoredLog, WalError } from '../../../wal/index.ts';
import { hexId } from '../../cluster/member.ts';

/** After a read has hung for this long, followers get snapshots until it completes. */
export const WAL_READ_TIMEOUT_MS = 5000;

export interface WalCatchUpPorts {
  readonly source: BlockSource;
  /** Only the entries after this index may be sent. */
  readonly floor: () => LogIndex;
  readonly snapshotBytes: () => number;
  /** Called when a read has completed or failed, so that raft asks again. */
  readonly onLoaded: () => void;
  readonly clock: Clock;
  readonly logger: Logger;
  readonly fatal: (error: unknown) => void;
}

/** What is known about the WAL for one follower. */
type Feed =
  | { readonly name: 'serving'; readonly log: StoredLog; readonly entries: readonly Entry[] }
  /** The entries after `index` cannot be served. Each response would otherwise cause a scan. */
  | { readonly name: 'unavailable'; readonly index: LogIndex };

export class WalCatchUp implements CompactedLog {
  readonly #ports: WalCatchUpPorts;
  #feeds = new Map<MemberId, Feed>();
  /** When the read in flight began. There is only one, so a hung disk takes one pool thread. */
  #readingSinceMs: number | undefined;

  constructor(ports: WalCatchUpPorts) {
    this.#ports = ports;
  }

  after(to: MemberId, index: LogIndex, base: EntryId): CompactedSpan | 'loading' | undefined {
    // A member without a log needs a snapshot: the log of a restored cluster lacks its first data.
    if (index === 0 || index < this.#ports.floor()) return undefined;
    const feed = this.#feeds.get(to);
    if (feed?.name === 'unavailable' && feed.index === index) return undefined;
    const serving = feed?.name === 'serving' ? feed : undefined;
    const logTerm = serving?.log.term(index);
    if (serving === undefined || logTerm === undefined) return this.#load(to, index, base);
    const at = index + 1 - (serving.entries[0]?.index ?? Infinity);
    if (at < 0 || at >= serving.entries.length) return this.#load(to, index, base, serving.log);
    return { logTerm, entries: serving.entries.slice(at) };
  }

  findConflictByTerm(to: MemberId, { index, term }: EntryId): LogIndex {
    const feed = this.#feeds.get(to);
    return feed?.name === 'serving' ? feed.log.findConflictByTerm(index, term) : index;
  }

  release(to: MemberId): void {
    if (this.#feeds.size > 0) this.#feeds.delete(to);
  }

  /** Forgets all followers, and abandons the read in flight. For a change of role, and a stop. */
  reset(): void {
    this.#feeds = new Map();
  }

  #load(to: MemberId, index: LogIndex, base: EntryId, log?: StoredLog): 'loading' | undefined {
    const { clock, onLoaded, fatal } = this.#ports;
    if (this.#readingSinceMs !== undefined)
      return clock.monotonicMs() < this.#readingSinceMs + WAL_READ_TIMEOUT_MS
        ? 'loading'
        : undefined;
    const feeds = this.#feeds;
    const shouldContinue = (): boolean => {
      this.#readingSinceMs = clock.monotonicMs();
      return feeds === this.#feeds;
    };
    shouldContinue();
    // A scan changes the log, so nothing may be served from it meanwhile.
    feeds.delete(to);
    this.#read({ to, index, base, log, shouldContinue })
      .catch((error: unknown) => this.#failed(to, index, error))
      .then((feed) => {
        this.#readingSinceMs = undefined;
        feeds.set(to, feed);
        onLoaded();
      })
      .catch(fatal);
    return 'loading';
  }

  async #read(request: {
    readonly to: MemberId;
    readonly index: LogIndex;
    readonly base: EntryId;
    readonly log: StoredLog | undefined;
    readonly shouldContinue: () => boolean;
  }): Promise<Feed> {
    const { source, snapshotBytes, logger } = this.#ports;
    const { to, index, base, log = new StoredLog(source), shouldContinue } = request;
    if (log.lastIndex <= index) {
      const limits = { after: index, bytesMax: snapshotBytes(), shouldContinue };
      if (!(await log.scanTo(base, limits)))
        return this.#unavailable(
          to,
          index,
          shouldContinue() ? 'a snapshot is smaller' : 'this member no longer leads',
        );
      if (log.term(index) === undefined)
        return this.#unavailable(to, index, 'this member has received a snapshot since');
    }
    if (request.log === undefined)
      logger.info('sending entries from the WAL', { member: hexId(to), 'after-index': index });
    return { name: 'serving', log, entries: await log.read(index + 1) };
  }

  #failed(to: MemberId, index: LogIndex, error: unknown): Feed {
    if (!(error instanceof FileError || error instanceof WalError)) throw error;
    if (isPurged(error)) return this.#unavailable(to, index, 'they are purged; see --max-wals');
    this.#ports.logger.warn('failed to read entries from the WAL', { member: hexId(to), error });
    return { name: 'unavailable', index };
  }

  #unavailable(to: MemberId, index: LogIndex, reason: string): Feed {
    const fields = { member: hexId(to), 'after-index': index, reason };
    this.#ports.logger.info('not sending entries from the WAL', fields);
    return { name: 'unavailable', index };
  }
}

function isPurged({ code }: FileError | WalError): boolean {
  return code === 'FILE_NOT_FOUND' || code === 'WAL_NO_SEGMENT';
}
