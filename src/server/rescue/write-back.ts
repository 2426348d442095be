/** Brings keys back into a running cluster, by transactions that hold only if nobody has changed them since they were read. */
import type { LeaseId } from '../../base/ids.ts';
import { RpcError } from '../../grpc/index.ts';
import {
  Compare,
  CompareTarget,
  DeleteRangeRequest,
  KVService,
  LeaseService,
  PutRequest,
  RequestOp,
} from '../../pb/index.ts';
import type { Session } from '../client/session.ts';
import type { Difference } from './differences.ts';

/** Below etcd's default limits; a batch that a cluster with lower ones refuses is halved. */
const BATCH_KEYS = 100;
const BATCH_BYTES = 512 * 1024;
const TOO_LARGE = /too many operations|too large|larger than max/;

export type Fate = 'recreate' | 'revert' | 'delete' | 'new' | 'expired' | 'conflict';

export interface WriteBackOptions {
  /** Without it nothing is written, and fates are what would happen. */
  readonly applies: boolean;
  readonly deletesNew: boolean;
  /** Whether a key whose lease has ended comes back, without one. */
  readonly outlivesLeases: boolean;
  readonly report: (key: Uint8Array, fate: Fate) => void;
}

export class WriteBack {
  readonly #session: Pick<Session, 'call'>;
  readonly #options: WriteBackOptions;
  readonly #isAlive = new Map<LeaseId, boolean>([[0n, true]]);

  constructor(session: Pick<Session, 'call'>, options: WriteBackOptions) {
    this.#session = session;
    this.#options = options;
  }

  /** Rejects with RpcError. What was written by then stays, and a second run does the rest. */
  async run(differences: AsyncIterable<Difference>): Promise<void> {
    let batch: Difference[] = [];
    let bytes = 0;
    for await (const difference of differences) {
      const { key, past } = difference;
      const reason = await this.#reasonAgainst(difference);
      if (reason !== undefined || !this.#options.applies) {
        this.#options.report(key, reason ?? fateOf(difference));
        continue;
      }
      bytes += 2 * key.length + (past?.value.length ?? 0);
      if (batch.push(difference) < BATCH_KEYS && bytes < BATCH_BYTES) continue;
      await this.#write(batch);
      [batch, bytes] = [[], 0];
    }
    if (batch.length > 0) await this.#write(batch);
  }

  async #reasonAgainst({ past }: Difference): Promise<Fate | undefined> {
    if (past === undefined) return this.#options.deletesNew ? undefined : 'new';
    const { lease: ID } = past;
    if (!this.#isAlive.has(ID)) {
      this.#isAlive.set(
        ID,
        (await this.#session.call(LeaseService.methods.LeaseTimeToLive, { ID })).TTL >= 0,
      );
    }
    return this.#isAlive.get(ID) === true || this.#options.outlivesLeases ? undefined : 'expired';
  }

  async #write(batch: readonly Difference[]): Promise<void> {
    const isWritten = await this.#attempt(batch);
    if (isWritten || batch.length === 1) {
      for (const one of batch) this.#options.report(one.key, isWritten ? fateOf(one) : 'conflict');
      return;
    }
    await this.#write(batch.slice(0, batch.length >> 1));
    await this.#write(batch.slice(batch.length >> 1));
  }

  async #attempt(batch: readonly Difference[]): Promise<boolean> {
    const compare = batch.map(({ key, present }) =>
      Compare.create({ key, target: CompareTarget.MOD, modRevision: present?.modRevision ?? 0 }),
    );
    const success = batch.map(({ key, past }) => {
      if (past === undefined)
        return RequestOp.create({ requestDeleteRange: DeleteRangeRequest.create({ key }) });
      const lease = this.#isAlive.get(past.lease) === true ? past.lease : 0n;
      return RequestOp.create({ requestPut: PutRequest.create({ key, value: past.value, lease }) });
    });
    try {
      return (await this.#session.call(KVService.methods.Txn, { compare, success })).succeeded;
    } catch (error) {
      const text = error instanceof RpcError ? error.message : '';
      if (text.includes('lease not found') || (batch.length > 1 && TOO_LARGE.test(text)))
        return false;
      throw error;
    }
  }
}

function fateOf({ past, present }: Difference): Fate {
  if (past === undefined) return 'delete';
  return present === undefined ? 'recreate' : 'revert';
}
