/**
 * Writes earlier values of keys back into a running cluster, for `undo` and `restore --prefix`.
 * Each transaction compares the mod_revision of its keys with the one that was read, so a
 * concurrent write is never overwritten (RESCUE-I1).
 */
import { equalBytes } from '../../base/bytes.ts';
import type { LeaseId } from '../../base/ids.ts';
import { RpcError } from '../../grpc/index.ts';
import {
  Compare,
  CompareTarget,
  DeleteRangeRequest,
  type KeyValue,
  KVService,
  LeaseService,
  PutRequest,
  RequestOp,
} from '../../pb/index.ts';
import type { Session } from '../../server/client/session.ts';
import type { Difference } from './differences.ts';

/**
 * A batch is sent when it reaches this many keys or `BATCH_BYTES`. Both are below etcd's defaults
 * (128 operations, 1.5 MiB); if a cluster rejects a batch, it is halved.
 */
const BATCH_KEYS = 100;
const BATCH_BYTES = 512 * 1024;
/** Errors that a smaller batch, or one without the offending key, may avoid. */
const KEY_REJECTED =
  /too many operations|too many requests|too large|larger than max|permission denied/;
const LEASE_GONE = 'lease not found';

/**
 * What happened to a key, or would happen in a dry run. The values are printed.
 *
 * - `recreate`, `revert`, `delete`: the key was written.
 * - `new`: it did not exist in the past, and is kept because `deletesNew` is off.
 * - `expired`: its past lease is gone, and it is skipped because `outlivesLeases` is off.
 * - `conflict`: it has a later change, and is left alone.
 * - `failed`: the cluster rejected the write.
 */
export type KeyOutcome =
  'recreate' | 'revert' | 'delete' | 'new' | 'expired' | 'conflict' | 'failed';

/**
 * Detects later deletions. A Compare on mod_revision 0 cannot tell a key that stayed absent from
 * one that was created and deleted again, but the history can. A key that is both created and
 * deleted between `refresh` and the transaction is still missed.
 */
export interface LaterWrites {
  /** Reads the history up to the current revision. */
  refresh(): Promise<void>;
  wasDeleted(key: Uint8Array): boolean;
  /** Notes a revision that the write-back created itself, so that `refresh` need not read it. */
  skipOwn(revision: number): void;
}

export interface WriteBackOptions {
  /** `--apply`. If false, this is a dry run that only reports. */
  readonly applies: boolean;
  /** `--delete-new`: delete the keys that did not exist in the past. */
  readonly deletesNew: boolean;
  /** `--outlive-leases`: write a key whose lease has expired, without a lease. */
  readonly outlivesLeases: boolean;
  /** Called once for each key that is not already restored. `reason` is the error for `failed`. */
  readonly report: (key: Uint8Array, outcome: KeyOutcome, reason?: string) => void;
}

/**
 * Writes differences back in batches. Not atomic: readers may see some keys restored and others not
 * yet. A key that conflicts or is rejected does not stop the others (UNDO-I3).
 */
export class WriteBack {
  readonly #session: Pick<Session, 'call'>;
  readonly #options: WriteBackOptions;
  /** Caches whether each lease still exists. 0, which means no lease, always does. */
  readonly #isAlive = new Map<LeaseId, boolean>([[0n, true]]);
  readonly #later: LaterWrites | undefined;

  constructor(session: Pick<Session, 'call'>, options: WriteBackOptions, later?: LaterWrites) {
    this.#session = session;
    this.#options = options;
    this.#later = later;
  }

  /** Rejects with RpcError. Completed writes stay, and a second run does the rest. */
  async run(differences: AsyncIterable<Difference>): Promise<void> {
    let batch: Difference[] = [];
    let bytes = 0;
    for await (const difference of differences) {
      const { key, past } = difference;
      await this.#checkLease(past?.lease ?? 0n);
      // The key is sent twice: in the compare and in the operation.
      bytes += 2 * key.length + (past?.value.length ?? 0);
      if (batch.push(difference) < BATCH_KEYS && bytes < BATCH_BYTES) continue;
      await this.#write(batch);
      [batch, bytes] = [[], 0];
    }
    await this.#write(batch);
  }

  async #checkLease(ID: LeaseId): Promise<void> {
    if (this.#isAlive.has(ID)) return;
    const { TTL } = await this.#session.call(LeaseService.methods.LeaseTimeToLive, { ID });
    this.#isAlive.set(ID, TTL >= 0);
  }

  /** The lease to write a key with: its past lease if that still exists, else none. */
  #leaseFor({ lease }: KeyValue): LeaseId {
    return this.#isAlive.get(lease) === true ? lease : 0n;
  }

  #isRestored({ past, present }: Difference): boolean {
    if (past === undefined || present === undefined) return past === present;
    return equalBytes(past.value, present.value) && present.lease === this.#leaseFor(past);
  }

  /** Why the key must not be written; undefined if it may be. */
  #reasonAgainst({ key, past, present, isConflict }: Difference): KeyOutcome | undefined {
    const { deletesNew, outlivesLeases } = this.#options;
    if (past === undefined && !deletesNew) return 'new';
    if (past !== undefined && this.#leaseFor(past) !== past.lease && !outlivesLeases)
      return 'expired';
    if (isConflict === true) return 'conflict';
    return present === undefined && this.#later?.wasDeleted(key) === true ? 'conflict' : undefined;
  }

  /**
   * Drops the keys that are already restored, reports those that are skipped (in a dry run, all
   * others), and returns those to write.
   */
  async #select(candidates: readonly Difference[]): Promise<Difference[]> {
    const pending = candidates.filter((one) => !this.#isRestored(one));
    if (pending.some(({ present }) => present === undefined)) await this.#later?.refresh();
    const batch: Difference[] = [];
    for (const one of pending) {
      const reason = this.#reasonAgainst(one);
      if (reason === undefined && this.#options.applies) batch.push(one);
      else this.#options.report(one.key, reason ?? plannedOutcome(one));
    }
    return batch;
  }

  /**
   * Writes a batch in one transaction. A failure does not say which key caused it, so the batch is
   * bisected until that key is alone.
   */
  async #write(candidates: readonly Difference[]): Promise<void> {
    const batch = await this.#select(candidates);
    const [first] = batch;
    if (first === undefined) return;
    const result = await this.#attempt(batch);
    if (result === true) {
      for (const one of batch) this.#options.report(one.key, plannedOutcome(one));
    } else if (batch.length > 1) {
      await this.#write(batch.slice(0, batch.length >> 1));
      await this.#write(batch.slice(batch.length >> 1));
    } else if (result === false) {
      this.#options.report(first.key, 'conflict');
    } else if (result.includes(LEASE_GONE) && first.past && this.#leaseFor(first.past) !== 0n) {
      // The lease expired after it was checked. Retry, now as a key whose lease is gone.
      this.#isAlive.set(first.past.lease, false);
      await this.#write(batch);
    } else {
      this.#options.report(first.key, 'failed', result);
    }
  }

  /**
   * Resolves to whether the compares succeeded, or to the server's error text if a key of the batch
   * may have caused it. Any other error rejects.
   */
  async #attempt(batch: readonly Difference[]): Promise<boolean | string> {
    const compare = batch.map(({ key, present }) =>
      Compare.create({ key, target: CompareTarget.MOD, modRevision: present?.modRevision ?? 0 }),
    );
    const success = batch.map(({ key, past }) => {
      if (past === undefined)
        return RequestOp.create({ requestDeleteRange: DeleteRangeRequest.create({ key }) });
      const lease = this.#leaseFor(past);
      return RequestOp.create({ requestPut: PutRequest.create({ key, value: past.value, lease }) });
    });
    try {
      const { succeeded, header } = await this.#session.call(KVService.methods.Txn, {
        compare,
        success,
      });
      if (succeeded) this.#later?.skipOwn(header?.revision ?? 0);
      return succeeded;
    } catch (error) {
      const text = error instanceof RpcError ? error.message : '';
      if (text.includes(LEASE_GONE) || KEY_REJECTED.test(text)) return text;
      throw error;
    }
  }
}

function plannedOutcome({ past, present }: Difference): KeyOutcome {
  if (past === undefined) return 'delete';
  return present === undefined ? 'recreate' : 'revert';
}
