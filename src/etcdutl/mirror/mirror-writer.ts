/**
 * Writes changes to the destination, and never over another client's key. Each txn requires that its
 * keys are no newer than the previous txn, and a watch shows that nobody else wrote up to that one.
 */
import { equalBytes, latin1 } from '../../base/bytes.ts';
import type { Revision } from '../../base/ids.ts';
import { printableBytes } from '../../base/printable-bytes.ts';
import {
  Compare,
  CompareResult,
  CompareTarget,
  DeleteRangeRequest,
  KVService,
  PutRequest,
  RequestOp,
} from '../../pb/index.ts';
import { type Change, ChangeFeed, type RevisionChanges } from './change-feed.ts';
import { isRpcError, LostTrack, MirrorError } from './errors.ts';
import { encodeState, type MirrorState } from './mirror-state.ts';
import type { MirroredLeases } from './mirrored-leases.ts';
import type { Remote } from './remote.ts';

/** Source txns are joined up to this size, which is below etcd's default limit of 1.5 MiB. */
const BATCH_BYTES = 1024 * 1024;
const TOO_LARGE = /too many operations|too large|larger than max/;

export interface WriterOptions {
  readonly stateKey: Uint8Array;
  readonly maxTxnOps: number;
  readonly overwrites: boolean;
}

export function foreignKeyError(key: Uint8Array, why = ''): MirrorError {
  return new MirrorError(
    `the destination has the key ${printableBytes(key)}, which this mirror has not written${why}`,
    "if clients use the destination, do not mirror to it. --overwrite makes its prefix equal to the source's, and deletes all other keys under it",
  );
}

export class MirrorWriter {
  /** The keys that were put or deleted. */
  written = 0;
  readonly #destination: Remote;
  readonly #leases: MirroredLeases;
  readonly #options: WriterOptions;
  /** The destination's puts; undefined with `overwrites`. */
  readonly #puts: ChangeFeed | undefined;
  #state: MirrorState;
  #stateRevision: Revision;
  /** Falls if the destination has a lower limit. One operation is left for the state key. */
  #keysMax: number;

  /** `stateRevision` is the mod_revision of the state key, or 0. */
  constructor(
    { destination, leases }: { destination: Remote; leases: MirroredLeases },
    options: WriterOptions,
    state: MirrorState,
    stateRevision: Revision,
  ) {
    this.#destination = destination;
    this.#leases = leases;
    this.#options = options;
    this.#state = state;
    this.#stateRevision = stateRevision;
    this.#keysMax = options.maxTxnOps - 1;
    if (!options.overwrites)
      this.#puts = new ChangeFeed(destination, state.checked, { onlyPuts: true });
  }

  [Symbol.dispose](): void {
    this.#puts?.[Symbol.dispose]();
  }

  /** Stores the revision from which to resume. This also stops an earlier process. */
  checkpoint(revision: Revision): Promise<void> {
    return this.#commit([], revision);
  }

  /** Writes the txns in order. Several may become one; one is split only if it does not fit (MIRROR-I2). */
  async write(txns: readonly RevisionChanges[]): Promise<void> {
    let [start, keys, bytes] = [0, 0, 0];
    for (const [at, { changes }] of txns.entries()) {
      const size = changes.reduce((sum, one) => sum + this.#bytesOf(one), 0);
      if (at > start && (keys + changes.length > this.#keysMax || bytes + size > BATCH_BYTES)) {
        await this.#writeBatch(txns.slice(start, at));
        [start, keys, bytes] = [at, 0, 0];
      }
      keys += changes.length;
      bytes += size;
    }
    if (start < txns.length) await this.#writeBatch(txns.slice(start));
  }

  /** Throws if another client has put a key, other than in the txn of the revision `own`. */
  checkPuts(own: Revision = 0): void {
    for (const { revision, changes } of this.#puts?.take() ?? []) {
      const keys = changes.map(({ key }) => this.#destination.keyOf(key));
      const foreign = keys.find((key) => !equalBytes(key, this.#options.stateKey));
      if (revision !== own && foreign !== undefined) throw foreignKeyError(foreign);
    }
  }

  #bytesOf({ key, row }: Change): number {
    return 2 * (this.#destination.prefix.length + key.length) + (row?.value.length ?? 0);
  }

  async #writeBatch(txns: readonly RevisionChanges[]): Promise<void> {
    // A txn may write a key only once, so the last change counts.
    const byKey = new Map(txns.flatMap((txn) => txn.changes).map((one) => [latin1(one.key), one]));
    const changes = [...byKey.values()];
    const revision = txns.at(-1)?.revision ?? 0;
    if (changes.length <= this.#keysMax && (await this.#fits(changes, revision))) return;
    if (txns.length > 1) {
      await this.#writeBatch(txns.slice(0, txns.length >> 1));
      return this.#writeBatch(txns.slice(txns.length >> 1));
    }
    // Until the last part is written, a restart has to resume before this txn.
    const size = Math.min(this.#keysMax, Math.ceil(changes.length / 2));
    const before = this.#state.revision;
    for (let at = 0; at < changes.length; at += size) {
      const part = changes.slice(at, at + size);
      const isLast = at + size >= changes.length;
      await this.#writeBatch([{ revision: isLast ? revision : before, changes: part }]);
    }
  }

  /** Resolves to false if the destination rejects a txn of this size. */
  async #fits(changes: readonly Change[], revision: Revision): Promise<boolean> {
    const leases = changes.map(({ row }) => row?.lease ?? 0n);
    await this.#leases.grant(leases);
    try {
      await this.#commit(changes, revision);
      this.written += changes.length;
      return true;
    } catch (error) {
      if (isRpcError(error, /lease not found/)) {
        await this.#leases.renew(new Set(leases));
        return this.#fits(changes, revision);
      }
      if (!isRpcError(error, TOO_LARGE)) throw error;
      if (/operations/.test(error.message)) this.#keysMax = Math.max(1, changes.length - 1);
      const [first, second] = changes.map(({ key }) => this.#destination.keyOf(key));
      if (second !== undefined || first === undefined) return false;
      throw new MirrorError(
        `failed to write ${printableBytes(first)}: ${error.message}`,
        "raise the destination's --max-request-bytes",
      );
    }
  }

  async #commit(changes: readonly Change[], revision: Revision): Promise<void> {
    this.checkPuts();
    const { stateKey, overwrites } = this.#options;
    const state = { ...this.#state, revision };
    const value = encodeState(state);
    const keyed = changes.map(({ key, row }) => ({ key: this.#destination.keyOf(key), row }));
    const target = CompareTarget.MOD;
    const isOwn = { target, result: CompareResult.LESS, modRevision: state.checked + 1 };
    const { succeeded, header } = await this.#destination.call(KVService.methods.Txn, {
      compare: [
        Compare.create({ key: stateKey, target, modRevision: this.#stateRevision }),
        ...(overwrites ? [] : keyed.map(({ key }) => Compare.create({ key, ...isOwn }))),
      ],
      success: [
        RequestOp.create({ requestPut: PutRequest.create({ key: stateKey, value }) }),
        ...keyed.map(operationOf),
      ],
    });
    this.#stateRevision = succeeded ? (header?.revision ?? 0) : await this.#earlierAttempt(value);
    const hasPuts = changes.some(({ row }) => row !== undefined);
    if (hasPuts) await this.#checkPutsThrough(this.#stateRevision);
    this.#state = hasPuts ? { ...state, checked: this.#stateRevision } : state;
  }

  /** After a failed compare: the revision of this txn, if an attempt without a response has applied it. */
  async #earlierAttempt(value: Uint8Array): Promise<Revision> {
    const { stateKey } = this.#options;
    const { row } = await this.#destination.get(stateKey);
    if ((row?.modRevision ?? 0) === this.#stateRevision)
      throw new LostTrack('a key has changed at the destination');
    if (row !== undefined && equalBytes(row.value, value)) return row.modRevision;
    throw new MirrorError(
      `another mirror has taken over, or ${printableBytes(stateKey)} was changed at the destination`,
    );
  }

  async #checkPutsThrough(revision: Revision): Promise<void> {
    while (this.#puts !== undefined) {
      this.checkPuts(revision);
      if (this.#puts.received >= revision) return;
      await this.#puts.wait();
    }
  }
}

function operationOf({ key, row }: Change): RequestOp {
  if (row === undefined)
    return RequestOp.create({ requestDeleteRange: DeleteRangeRequest.create({ key }) });
  const { value, lease } = row;
  return RequestOp.create({ requestPut: PutRequest.create({ key, value, lease }) });
}
