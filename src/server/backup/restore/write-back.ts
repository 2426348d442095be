/** Brings keys back into a running cluster, by transactions that hold only if nobody has changed them since they were read. */
import { equalBytes } from '../../../base/bytes.ts';
import type { LeaseId } from '../../../base/ids.ts';
import { RpcError } from '../../../grpc/index.ts';
import {
  Compare,
  CompareTarget,
  DeleteRangeRequest,
  type KeyValue,
  KVService,
  LeaseService,
  PutRequest,
  RequestOp,
} from '../../../pb/index.ts';
import type { Session } from '../../client/session.ts';
import type { Difference } from './differences.ts';

/** Below etcd's default limits; a batch that a cluster with lower ones refuses is halved. */
const BATCH_KEYS = 100;
const BATCH_BYTES = 512 * 1024;
/** Errors that may be due to one key of a batch. */
const KEY_REJECTED =
  /too many operations|too many requests|too large|larger than max|permission denied/;
const LEASE_GONE = 'lease not found';

export type KeyOutcome = 'recreate' | 'revert' | 'delete' | 'new' | 'expired' | 'conflict' | 'failed';

/** A compare cannot tell a key that stayed absent from one that was created and deleted again; the history can. */
export interface LaterWrites {
  /** Reads the history up to the current revision. */
  refresh(): Promise<void>;
  wasDeleted(key: Uint8Array): boolean;
  /** Notes a revision that the write-back made itself, and that need not be read. */
  skipOwn(revision: number): void;
}

export interface WriteBackOptions {
  /** Without it nothing is written, and fates are what would happen. */
  readonly applies: boolean;
  readonly deletesNew: boolean;
  /** Whether a key whose lease has ended comes back, without one. */
  readonly outlivesLeases: boolean;
  /** `reason` is the server's error for a key that failed. */
  readonly report: (key: Uint8Array, outcome: KeyOutcome, reason?: string) => void;
}

export class WriteBack {
  readonly #session: Pick<Session, 'call'>;
  readonly #options: WriteBackOptions;
  readonly #isAlive = new Map<LeaseId, boolean>([[0n, true]]);
  readonly #later: LaterWrites | undefined;

  constructor(session: Pick<Session, 'call'>, options: WriteBackOptions, later?: LaterWrites) {
    this.#session = session;
    this.#options = options;
    this.#later = later;
  }

  /** Rejects with RpcError. What was written by then stays, and a second run does the rest. */
  async run(differences: AsyncIterable<Difference>): Promise<void> {
    let batch: Difference[] = [];
    let bytes = 0;
    for await (const difference of differences) {
      const { key, past } = difference;
      await this.#checkLease(past?.lease ?? 0n);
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

  /** The lease that a key is written with. */
  #leaseFor({ lease }: KeyValue): LeaseId {
    return this.#isAlive.get(lease) === true ? lease : 0n;
  }

  #isRestored({ past, present }: Difference): boolean {
    if (past === undefined || present === undefined) return past === present;
    return equalBytes(past.value, present.value) && present.lease === this.#leaseFor(past);
  }

  #reasonAgainst({ key, past, present, isConflict }: Difference): KeyOutcome | undefined {
    const { deletesNew, outlivesLeases } = this.#options;
    if (past === undefined && !deletesNew) return 'new';
    if (past !== undefined && this.#leaseFor(past) !== past.lease && !outlivesLeases)
      return 'expired';
    if (isConflict === true) return 'conflict';
    return present === undefined && this.#later?.wasDeleted(key) === true ? 'conflict' : undefined;
  }

  /** Reports the keys that need a write but must not get one, and returns those to write. */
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
      this.#isAlive.set(first.past.lease, false);
      await this.#write(batch);
    } else {
      this.#options.report(first.key, 'failed', result);
    }
  }

  /** Resolves to whether the compares held, or to the error with which the server rejected the batch. */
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
