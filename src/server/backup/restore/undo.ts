/** Reverts the changes that a range of revisions made under a prefix, and no later change. */
import { compareBytes, equalBytes, latin1 } from '../../../base/bytes.ts';
import { RpcError } from '../../../grpc/index.ts';
import { KVService } from '../../../pb/index.ts';
import type { Session } from '../../client/session.ts';
import { type Difference, differences, keysUnder, rangeOf } from './differences.ts';
import type { ReadHistory } from './key-history.ts';
import type { Change } from './last-changes.ts';
import { type LaterWrites, WriteBack, type WriteBackOptions } from './write-back.ts';

/** The changes after `lower`, up to and including `upper`. */
export interface RevisionRange {
  readonly lower: number;
  readonly upper: number;
}

/** All methods reject with RpcError. */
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

  run(range: RevisionRange, options: WriteBackOptions): Promise<void> {
    return new WriteBack(this.#session, options, this.#laterWrites(range.upper)).run(
      this.#toRevert(range),
    );
  }

  /**
   * The range that the last of `changes` undid, in whole or in part. An undo leaves no marker, so a client's write with the
   * same effect gives the same result. A change that reverts an undo is the mistake again, and no undo.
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
      // Where the history ends, nothing shows which of the two states was the mistake.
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

  /** Undefined unless `change` only returned keys to their previous state. */
  async #rangeRevertedBy(change: Change, deletesNew: boolean): Promise<RevisionRange | undefined> {
    const { revision, puts, previous } = change;
    // Without `deletesNew` an undo deletes nothing, and deleting a key just created is a common mistake.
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

  #laterWrites(upper: number): LaterWrites {
    const deleted = new Set<string>();
    let readThrough = upper;
    return {
      wasDeleted: (key) => deleted.has(latin1(key)),
      skipOwn: (revision) => {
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

  #at(revision: number) {
    return keysUnder(this.#prefix, revision, (request) =>
      this.#session.call(KVService.methods.Range, request),
    );
  }
}

function onlyLostLease({ past, present }: Difference): boolean {
  return past !== undefined && present?.lease === 0n && equalBytes(past.value, present.value);
}
