/** The calls of the large database's loads on one cluster. A call that fails ends the run. */
import { setTimeout as pause } from 'node:timers/promises';
import {
  Compare,
  CompareResult,
  CompareTarget,
  KVService,
  LeaseService,
  MaintenanceService,
  type TxnRequest,
} from '../../src/pb/index.ts';
import { BenchError } from '../bench-error.ts';
import { ConnectionGroup } from '../load/connection-group.ts';
import type { ClusterOptions, SmallCluster } from '../small-cluster/cluster.ts';
import { type Call, createCaller } from './client.ts';
import { DataSet } from './data-set.ts';
import type { OtherRead } from './other-reads.ts';

const { Compact, Put, Txn } = KVService.methods;
const MEMBERS = 3;
/** Connection `n` goes to member `n % MEMBERS`. */
const [LEADER, FOLLOWER] = [0, 2];
/** Long responses have their own connection, so that short ones do not queue after them. */
const LISTER = FOLLOWER + MEMBERS;
const MARK = { key: Buffer.from('mark') };
const MARK_PAUSE_MS = 10;
const EVENTS_POLL_MS = 1;
const EVENTS_TIMEOUT_MS = 120_000;

export type Repeated = 'update' | 'get' | 'page' | 'gets' | 'compares' | OtherRead;

export class Loads {
  readonly cluster: SmallCluster;
  readonly data: DataSet;
  /** A quarter as many keys, all with one lease. */
  readonly leased: DataSet;
  readonly #group: ConnectionGroup;
  #nextConnection = LISTER + 1;
  #unwatch = (): void => undefined;
  #lease = 0n;
  #filledRevision = 0;

  private constructor(cluster: SmallCluster, group: ConnectionGroup, options: ClusterOptions) {
    this.cluster = cluster;
    this.#group = group;
    this.data = new DataSet('a', options.keys, options.valueBytes);
    this.leased = new DataSet('b', Math.ceil(options.keys / 4), options.valueBytes);
  }

  static async connect(cluster: SmallCluster, options: ClusterOptions): Promise<Loads> {
    const group = new ConnectionGroup(await cluster.leaderFirst(), Number.POSITIVE_INFINITY);
    return new Loads(cluster, group, options);
  }

  /** Rejects as soon as a connection fails. Closes all connections at the end. */
  async guard(work: Promise<unknown>): Promise<void> {
    try {
      await this.#group.run(
        (done) => void work.then(done, done),
        () => performance.now(),
      );
    } finally {
      this.#group.close();
    }
  }

  async fill(): Promise<void> {
    this.#filledRevision = await this.data.fill(this.#caller(LEADER));
  }

  async repeat(load: Repeated, calls: number, callers: number): Promise<void> {
    const connection = load === 'update' ? LEADER : load === 'page' ? LISTER : FOLLOWER;
    let left = calls;
    const loop = async (call: Call): Promise<void> => {
      while (left-- > 0) await this.#callOnce(load, call);
    };
    await Promise.all(Array.from({ length: callers }, () => loop(this.#caller(connection))));
  }

  /** Watches `data` with `prev_kv` at `members` of them, the last being a follower, until {@link unwatch}. */
  async watch(data: DataSet, members = MEMBERS, startRevision = 0): Promise<void> {
    const all = Array.from({ length: MEMBERS }, () => this.#nextConnection++);
    const connections = all.slice(-members).map((number) => this.#group.connection(number));
    // After a linearizable read, a member has applied all earlier writes and sends no event for them.
    await Promise.all(connections.map((connection) => data.get(createCaller(connection))));
    data.events = 0;
    this.#unwatch = () => connections.forEach((connection) => connection.close());
    await Promise.all(connections.map((connection) => data.watch(connection, startRevision)));
  }

  unwatch(): void {
    this.#unwatch();
  }

  /** The last `count` revisions must be updates. */
  async watchHistory(count: number): Promise<void> {
    await this.watch(this.data, 1, (await this.#revision()) - count + 1);
    await this.#awaitEvents(this.data, count);
  }

  list(): Promise<void> {
    return this.data.list(this.#caller(LISTER));
  }

  async fillLease(): Promise<void> {
    const call = this.#caller(LEADER);
    this.#lease = (await call(LeaseService.methods.LeaseGrant, { TTL: 86_400 })).ID;
    await this.leased.fill(call, this.#lease);
    await this.watch(this.leased);
  }

  /** Resolves when every member's watcher has all events. */
  async revoke(): Promise<void> {
    await this.#caller(FOLLOWER)(LeaseService.methods.LeaseRevoke, { ID: this.#lease });
    await this.#awaitEvents(this.leased, MEMBERS * this.leased.size);
  }

  async compact(): Promise<unknown> {
    return this.#caller(FOLLOWER)(Compact, { revision: await this.#revision(), physical: true });
  }

  hash(): Promise<unknown> {
    return this.#caller(FOLLOWER)(MaintenanceService.methods.HashKV, {});
  }

  snapshot(): Promise<unknown> {
    return this.#caller(LISTER)(MaintenanceService.methods.Snapshot, {});
  }

  /** Makes small puts until `work` is done, and resolves to the milliseconds of the slowest. */
  async slowestPut(work: Promise<unknown>): Promise<number> {
    const call = this.#caller(FOLLOWER);
    const isDone = work.then(() => true);
    let slowestMs = 0;
    do {
      const startMs = performance.now();
      await call(Put, MARK);
      slowestMs = Math.max(slowestMs, performance.now() - startMs);
    } while (!(await Promise.race([isDone, pause(MARK_PAUSE_MS, false)])));
    return slowestMs;
  }

  #caller(connection: number): Call {
    return createCaller(this.#group.connection(connection));
  }

  #callOnce(load: Repeated, call: Call): Promise<void> {
    const { data } = this;
    if (typeof load !== 'string')
      return this.#txn(call, load.txn(data, this.#filledRevision), load.values);
    if (load === 'update' || load === 'get') return data[load](call);
    if (load === 'page') return data.readPage(call, 500);
    if (load === 'gets') return this.#txn(call, { success: data.randomGets(128) }, 128);
    const differs = {
      target: CompareTarget.VALUE,
      result: CompareResult.NOT_EQUAL,
      value: MARK.key,
    };
    const compare = Array.from({ length: 100 }, () =>
      Compare.create({ ...differs, key: data.randomKey() }),
    );
    return this.#txn(call, { compare, success: data.randomGets(1) }, 1);
  }

  async #txn(call: Call, request: Partial<TxnRequest>, values: number): Promise<void> {
    const { responses } = await call(Txn, request);
    this.data.check(
      responses.flatMap(({ responseRange }) => responseRange?.kvs ?? []),
      values,
    );
  }

  async #revision(): Promise<number> {
    return (await this.#caller(LEADER)(KVService.methods.Range, MARK)).header?.revision ?? 0;
  }

  async #awaitEvents(data: DataSet, count: number): Promise<void> {
    const deadlineMs = performance.now() + EVENTS_TIMEOUT_MS;
    while (data.events < count) {
      if (performance.now() > deadlineMs)
        throw new BenchError('BENCH_ANSWER', `${data.events} of ${count} events arrived`);
      await pause(EVENTS_POLL_MS);
    }
    this.unwatch();
  }
}
