/** The calls that can move a whole database, on one member. */
import { randomBytes } from 'node:crypto';
import { utf8Bytes } from '../../src/base/utf8.ts';
import {
  KVService,
  LeaseService,
  MaintenanceService,
  PutRequest,
  RangeRequest,
  RequestOp,
  SortOrder,
  SortTarget,
  WatchCreateRequest,
  WatchService,
} from '../../src/pb/index.ts';
import type { Session } from '../../src/server/client/session.ts';
import { shuffled } from '../small-cluster/scenarios.ts';
import type { Transport } from './transports.ts';

const { Compact, DeleteRange, Range, RangeStream, Txn } = KVService.methods;
const { LeaseGrant, LeaseLeases, LeaseTimeToLive } = LeaseService.methods;
const { Defragment, HashKV, Snapshot } = MaintenanceService.methods;
const VALUE_BYTES = 1000;
const TXN_PUTS = 100;
const GRANTS_IN_FLIGHT = 500;
const ALL = { key: utf8Bytes('a/'), rangeEnd: utf8Bytes('a0') };
const LEASE = { ID: 1n, TTL: 86_400 };

export class Database {
  readonly keys: number;
  readonly #client: Session;
  #leases = 0;

  constructor(client: Session, keys: number) {
    this.#client = client;
    this.keys = keys;
  }

  /** Writes all keys in random order, with one lease. */
  async fill(): Promise<void> {
    if (this.#leases === 0) await this.#client.call(LeaseGrant, { ...LEASE, ID: this.#nextLease });
    const order = shuffled(Array.from({ length: this.keys }, (_, at) => at));
    while (order.length > 0) {
      const success = order.splice(-TXN_PUTS).map((at) => {
        const key = utf8Bytes(`a/${String(at).padStart(8, '0')}`);
        const put = PutRequest.create({ key, value: randomBytes(VALUE_BYTES), lease: LEASE.ID });
        return RequestOp.create({ requestPut: put });
      });
      await this.#client.call(Txn, { success });
    }
  }

  /** Leaves the keys as they were, and as many bytes of garbage. */
  async rewrite(): Promise<void> {
    await this.fill();
    const { header } = await this.#client.call(Range, { key: ALL.key });
    await this.#client.call(Compact, { revision: header?.revision ?? 0, physical: true });
  }

  /** Grants leases until there are as many as keys. */
  async grantLeases(): Promise<void> {
    const grant = async (): Promise<void> => {
      while (this.#leases < this.keys)
        await this.#client.call(LeaseGrant, { ...LEASE, ID: this.#nextLease });
    };
    await Promise.all(Array.from({ length: GRANTS_IN_FLIGHT }, grant));
  }

  get #nextLease(): bigint {
    return BigInt(++this.#leases);
  }
}

export interface BulkCall {
  readonly run: (call: Transport, database: Database) => Promise<number>;
  /** Runs before each turn, and is not measured. */
  readonly prepare?: (database: Database) => Promise<void>;
  readonly isGrpcOnly?: true;
}

/** In this order, each call finds the state that it needs. */
export const BULK_CALLS = {
  range: { run: (call) => call(Range, ALL) },
  'range-stream': { run: (call) => call(RangeStream, ALL), isGrpcOnly: true },
  'keys-only': { run: (call) => call(Range, { ...ALL, keysOnly: true }) },
  sorted: {
    run: (call) => call(Range, { ...ALL, sortTarget: SortTarget.MOD, sortOrder: SortOrder.ASCEND }),
  },
  txn: {
    run: (call) =>
      call(Txn, { success: [RequestOp.create({ requestRange: RangeRequest.create(ALL) })] }),
  },
  history: {
    run: (call, { keys }) =>
      call(
        WatchService.methods.Watch,
        { createRequest: WatchCreateRequest.create({ ...ALL, startRevision: 1 }) },
        keys * VALUE_BYTES,
      ),
  },
  'lease-keys': { run: (call) => call(LeaseTimeToLive, { ID: LEASE.ID, keys: true }) },
  hash: { run: (call) => call(HashKV, {}) },
  snapshot: { run: (call) => call(Snapshot, {}) },
  defragment: {
    prepare: (database) => database.rewrite(),
    run: (call) => call(Defragment, {}),
    isGrpcOnly: true,
  },
  delete: {
    prepare: (database) => database.fill(),
    run: (call) => call(DeleteRange, { ...ALL, prevKv: true }),
  },
  leases: { prepare: (database) => database.grantLeases(), run: (call) => call(LeaseLeases, {}) },
} satisfies Record<string, BulkCall>;
