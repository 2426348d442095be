/**
 * The peer request `log-tail`, by which a follower proves that it shares its leader's history.
 *
 * Index and term do not identify an entry across a restore or `--force-new-cluster`. The content of
 * a _request_, an ordinary entry with data, does: it holds a unique request ID. So the follower
 * reports the checksums of its last committed request, and of all entries after it.
 */
import { EMPTY_BYTES } from '../../../base/bytes.ts';
import { crc32c } from '../../../base/crc32c.ts';
import type { LogIndex, Term } from '../../../base/ids.ts';
import { FileError } from '../../../base/ports/file-system.ts';
import { type Entry, EntryType } from '../../../pb/index.ts';
import type { Raft } from '../../../raft/index.ts';
import { StoredLog, type StoredLogSource, WalError } from '../../../wal/index.ts';
import type { ClusterMember } from '../../cluster/member.ts';
import type { CallPeer } from '../peers/call-peer.ts';
import type { Headroom } from './replay-budget.ts';

/**
 * A follower with a longer tail reports none. This keeps the response far below the limit for peer
 * responses, 1 MiB.
 */
const TAIL_ENTRIES_MAX = 20_000;

/** The response, as JSON. The names are on the wire, and must not change. */
export interface TailReport extends Headroom {
  readonly commit: LogIndex;
  /** The index of the first entry in `tail`, which continues to the end of the follower's log. */
  readonly first: LogIndex;
  readonly tail: readonly (readonly [term: Term, checksum: number])[];
}

export interface LogTailPorts {
  readonly source: StoredLogSource;
  readonly raft: Pick<Raft, 'base' | 'commitIndex' | 'lastIndex' | 'entryAt' | 'isInstalling'>;
  readonly headroom: () => Headroom;
}

/** Serves the peer request `log-tail` on a follower. */
export class LogTail {
  readonly #ports: LogTailPorts;
  #isReading = false;

  constructor(ports: LogTailPorts) {
    this.#ports = ports;
  }

  /**
   * Resolves to a {@link TailReport} as JSON, or to an empty string if the follower can prove
   * nothing: its raft log has no request, or the tail is too long.
   */
  async report(): Promise<string> {
    const { raft, headroom } = this.#ports;
    const { base, commitIndex: commit } = raft;
    const entries: Entry[] = [];
    for (let index = raft.lastIndex; index > base.index; index--) {
      const entry = raft.entryAt(index) as Entry;
      if (entries.push(entry) > TAIL_ENTRIES_MAX) return '';
      if (index <= commit && isRequest(entry)) break;
    }
    // After a restart, the log in memory begins at the last log snapshot.
    if (!entries.some((entry) => entry.index <= commit && isRequest(entry)))
      entries.push(...(await this.#readBase()));
    const first = entries.at(-1)?.index;
    if (first === undefined || !entries.some(isRequest)) return '';
    const tail = entries.toReversed().map((entry) => [entry.term, checksumOf(entry)] as const);
    return JSON.stringify({ ...headroom(), commit, first, tail } satisfies TailReport);
  }

  /**
   * Reads from the WAL the entry just before the in-memory raft log; empty if it is unavailable.
   * Only one read is in flight at a time, so that reads do not pile up on a hung disk.
   */
  async #readBase(): Promise<Entry[]> {
    const { raft, source } = this.#ports;
    const { base } = raft;
    if (base.index === 0 || raft.isInstalling || this.#isReading) return [];
    this.#isReading = true;
    try {
      const log = new StoredLog(source);
      await log.scanTo(base, { after: base.index, fits: () => true, shouldContinue: () => true });
      return log.term(base.index) === undefined ? [] : await log.read(base.index);
    } catch (error) {
      if (error instanceof FileError || error instanceof WalError) return [];
      throw error;
    } finally {
      this.#isReading = false;
    }
  }
}

/** Undefined unless `follower` sends a valid report before `callPeer` times out. */
export async function askLogTail(
  callPeer: CallPeer,
  follower: ClusterMember | undefined,
): Promise<TailReport | undefined> {
  if (follower === undefined) return undefined;
  try {
    const report = JSON.parse(await callPeer(follower, 'log-tail', '')) as TailReport;
    const { commit, first, tail, quotaBytes, dataBytes, entries } = report;
    const isValid =
      [quotaBytes, dataBytes, entries].every(Number.isFinite) &&
      [commit, first].every(Number.isSafeInteger) &&
      first > 0 &&
      tail.every(Array.isArray);
    return isValid ? report : undefined;
  } catch {
    return undefined;
  }
}

/**
 * Whether the reported tail proves a shared history: every entry of it that raft will keep equals
 * the leader's, and at least one of them is a request. `own` has the leader's entries by index.
 */
export function sharesHistory(
  { commit, first, tail }: TailReport,
  own: ReadonlyMap<LogIndex, Entry>,
): boolean {
  let hasRequest = false;
  for (const [at, [term, checksum]] of tail.entries()) {
    const entry = own.get(first + at);
    // Raft overwrites an uncommitted entry of another term, and all entries after it.
    if (entry?.term !== term) return hasRequest && first + at > commit;
    if (checksumOf(entry) !== checksum) return false;
    hasRequest ||= isRequest(entry);
  }
  return hasRequest;
}

/** Membership changes do not count: a restore writes the same ones each time. */
function isRequest({ type, data }: Entry): boolean {
  return type === EntryType.EntryNormal && data !== undefined && data.length > 0;
}

function checksumOf({ type, data }: Entry): number {
  return crc32c(data ?? EMPTY_BYTES, type);
}
