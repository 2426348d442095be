/**
 * Reverts what a range of revisions changed under a prefix, and keeps all later writes. It reads
 * the MVCC history of a running cluster through etcd's API, and needs no backup. See docs/undo.md.
 */
import { compareBytes, equalBytes, latin1 } from '../../base/bytes.ts';
import { RpcError } from '../../grpc/index.ts';
import { KVService } from '../../pb/index.ts';
import type { Session } from '../../server/client/session.ts';
import { type Difference, differences, keysUnder, rangeOf } from './differences.ts';
import type { ReadHistory } from './key-history.ts';
import type { Change } from './last-changes.ts';
import { type LaterWrites, WriteBack, type WriteBackOptions } from './write-back.ts';

/** The changes after `lower`, up to and including `upper`. */
export interface RevisionRange {
  readonly lower: number;
  readonly upper: number;
}

/**
 * Undo for one prefix. All methods reject with RpcError, with code OutOfRange if a revision that
 * they need is compacted.
 */
export class Undo {
  readonly #session: Pick<Session, 'call'>;
  readonly #readHistory: ReadHistory;
  readonly #prefix: Uint8Array;

  constructor(session: Pick<Session, 'call'>, readHistory: ReadHistory, prefix: Uint8Array) {
    this.#session = session;
    this.#readHistory = readHistory;
    this.#prefix = prefix;
  }

  async currentRevision(): Promise<number> {
    const { key } = rangeOf(this.#prefix);
    const { header } = await this.#session.call(KVService.methods.Range, { key, countOnly: true });
    return header?.revision ?? 0;
  }

  /**
   * Returns each key that changed in `range` to its value and lease at `range.lower`. A key that
   * changed again after `range.upper` is reported as a conflict and left alone (UNDO-I1). Keys that
   * already have the old value are skipped, so a second run finishes an interrupted one (UNDO-I2).
   */
  run(range: RevisionRange, options: WriteBackOptions): Promise<void> {
    return new WriteBack(this.#session, options, this.#laterWrites(range.upper)).run(
      this.#toRevert(range),
    );
  }

  /**
   * If the last of `changes` looks like an undo, complete or partial, the range that it reverted.
   * This keeps a repeated `undo` without revisions from reverting the first one (UNDO-I2).
   *
   * An undo leaves no marker, so a client's write with the same effect is taken for one too.
   * Reverting an undo repeats the mistake, so in a chain of reverts only every other one is an
   * undo.
   */
  async rangeUndoneBy(
    changes: readonly Change[],
    deletesNew: boolean,
  ): Promise<RevisionRange | undefined> {
    const last = changes.at(-1);
    const undone = last && (await this.#rangeRevertedBy(last, deletesNew));
    let isUndo = true;
    for (let range = undone; range !== undefined; isUndo = !isUndo) {
      const { upper } = range;
      const earlier = changes.find(({ revision }) => revision === upper);
      // The chain runs out of known history, so nothing shows which state was the mistake. Assume
      // an undo, which makes the caller write nothing.
      if (earlier === undefined || earlier.previous.has(0)) return undone;
      try {
        range = await this.#rangeRevertedBy(earlier, false);
      } catch (error) {
        if (error instanceof RpcError && error.code === 'OutOfRange') return undone;
        throw error;
      }
      if (range === undefined) break;
    }
    return isUndo ? undone : undefined;
  }

  /**
   * The range from the earliest to the latest previous change of the keys in `change`, if `change`
   * returned each of them to its state before that range. Otherwise undefined.
   */
  async #rangeRevertedBy(change: Change, deletesNew: boolean): Promise<RevisionRange | undefined> {
    const { revision, puts, previous } = change;
    // Without `deletesNew` an undo deletes nothing, so a change that only deletes is a mistake.
    if (previous.has(0) || (puts === 0 && !deletesNew)) return undefined;
    const sorted = [...previous].sort((a, b) => a - b);
    const range = { lower: (sorted[0] ?? 0) - 1, upper: sorted.at(-1) ?? 0 };
    const changed = new Map<string, Difference>();
    for await (const one of differences(this.#at(revision - 1), this.#at(revision)))
      changed.set(latin1(one.key), one);
    for await (const one of differences(this.#at(range.lower), this.#at(revision))) {
      const last = changed.get(latin1(one.key));
      // With --outlive-leases an undo restores the value but not the lease.
      if (last !== undefined && (!onlyLostLease(one) || onlyLostLease(last))) return undefined;
    }
    return changed.size > 0 ? range : undefined;
  }

  /**
   * The keys that differ between `lower` and `upper`, each with its current state as `present`. A
   * key is a conflict if its mod_revision is no longer what it was at `upper`.
   */
  async *#toRevert({ lower, upper }: RevisionRange): AsyncIterable<Difference> {
    const current = this.#at(0);
    let next = (await current.next()).value;
    for await (const { key, past, present: atUpper } of differences(
      this.#at(lower),
      this.#at(upper),
    )) {
      while (next !== undefined && compareBytes(next.key, key) < 0)
        next = (await current.next()).value;
      const present = next !== undefined && equalBytes(next.key, key) ? next : undefined;
      yield { key, past, present, isConflict: present?.modRevision !== atUpper?.modRevision };
    }
  }

  /** Collects the keys deleted after `upper`, reading the history incrementally. */
  #laterWrites(upper: number): LaterWrites {
    const deleted = new Set<string>();
    let readThrough = upper;
    return {
      wasDeleted: (key) => deleted.has(latin1(key)),
      skipOwn: (revision) => {
        // Only if no other client's revision came in between: that one still has to be read.
        if (revision === readThrough + 1) readThrough = revision;
      },
      refresh: async () => {
        const end = await this.currentRevision();
        if (end <= readThrough) return;
        const compactRevision = await this.#readHistory(
          readThrough + 1,
          end,
          ({ key, isDelete }) => {
            if (isDelete) deleted.add(latin1(key));
          },
        );
        if (compactRevision !== undefined)
          throw new RpcError('OutOfRange', 'the required revision has been compacted');
        readThrough = end;
      },
    };
  }

  /** The keys under the prefix at `revision`; 0 means the current one. */
  #at(revision: number) {
    return keysUnder(this.#prefix, revision, (request) =>
      this.#session.call(KVService.methods.Range, request),
    );
  }
}

/** For a key that differs: whether the only difference is that it no longer has a lease. */
function onlyLostLease({ past, present }: Difference): boolean {
  return past !== undefined && present?.lease === 0n && equalBytes(past.value, present.value);
}
