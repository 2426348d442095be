/** The loads on existing values, one after the other on one cluster of three members. */
import { setTimeout as pause } from 'node:timers/promises';
import {
  Compare,
  CompareResult,
  CompareTarget,
  KVService,
  LeaseService,
  PutRequest,
  RequestOp,
} from '../../src/pb/index.ts';
import { ConnectionGroup } from '../load/connection-group.ts';
import { LONG_STALL_MS } from '../load/control-client.ts';
import type { MeasuredCluster } from '../run/measured-cluster.ts';
import { leaderFirst } from '../run/members.ts';
import { peakResidentBytes } from '../run/process-metrics.ts';
import { type Call, createCaller, repeat, type Tally } from './client.ts';
import { DataSet } from './data-set.ts';

export const SCENARIOS = ['updates', 'reads', 'txns', 'lists', 'deletes'] as const;

export interface LoadOptions {
  readonly scenarios: readonly (typeof SCENARIOS)[number][];
  readonly keys: number;
  readonly valueBytes: number;
  readonly warmUpMs: number;
  readonly windowMs: number;
}

/** By row title. `failed` counts failed calls, or missing events. */
export type Results = Map<string, { readonly value: number | undefined; readonly failed: number }>;

type Action = (call: Call) => Promise<unknown>;

const { DeleteRange, Put, Txn } = KVService.methods;
const { LeaseGrant, LeaseRevoke } = LeaseService.methods;
const MEMBERS = 3;
/** Connection `n` goes to member `n % MEMBERS`, and member 0 is the leader. */
const FOLLOWER = 2;
/** Lists have their own connection, so that short responses do not queue after them. */
const LISTER = FOLLOWER + MEMBERS;
/** The first warm-up is this much longer, for JIT compilation. */
const FIRST_WARM_UP_FACTOR = 10;
const EVENTS_TIMEOUT_MS = 60_000;
const POLL_MS = 2;
const MARK = PutRequest.create({ key: Buffer.from('mark') });
const putMark: Action = (call) => call(Put, MARK);

export async function measureLoads(
  cluster: MeasuredCluster,
  options: LoadOptions,
): Promise<Results> {
  const endpoints = leaderFirst(cluster.endpoints, cluster.members.indexOf(await cluster.leader()));
  const stallMs = LONG_STALL_MS + (FIRST_WARM_UP_FACTOR + 1) * options.warmUpMs + options.windowMs;
  const group = new ConnectionGroup(endpoints, Number.POSITIVE_INFINITY, stallMs);
  const loads = new Loads(group, options);
  try {
    const running = loads.run();
    // The group rejects if a connection fails or stalls, which leaves `running` pending.
    await group.run(
      (done) => void running.then(done, done),
      () => loads.results.size,
    );
    await running;
  } finally {
    group.close();
  }
  const value = Math.max(...cluster.pids.map(peakResidentBytes)) / 2 ** 20;
  return loads.results.set('peak RSS of a member, MiB', { value, failed: 0 });
}

class Loads {
  readonly results: Results = new Map();
  readonly #group: ConnectionGroup;
  readonly #options: LoadOptions;
  readonly #data: DataSet;
  readonly #call: Call;
  readonly #lister: Call[];
  #filledRevision = 0;
  #nextConnection = LISTER + 1;

  constructor(group: ConnectionGroup, options: LoadOptions) {
    this.#group = group;
    this.#options = options;
    this.#data = new DataSet('a', options.keys, options.valueBytes);
    this.#call = createCaller(group.connection(FOLLOWER));
    this.#lister = this.#callers(1, LISTER);
  }

  async run(): Promise<void> {
    const { scenarios, warmUpMs } = this.#options;
    const data = this.#data;
    this.#filledRevision = await data.fill(this.#call);
    const unwatch = await this.#watch(data);
    await repeat(
      this.#spreadCallers(16),
      (call) => data.update(call),
      pause(FIRST_WARM_UP_FACTOR * warmUpMs),
    );
    unwatch();
    for (const name of scenarios) await this[name]();
  }

  async updates(): Promise<void> {
    const data = this.#data;
    for (const count of [64, 1]) {
      const title = `watched updates x${count}, 1/s`;
      const unwatch = await this.#watch(data);
      const tally = await this.#measure(this.#spreadCallers(count), (call) => data.update(call));
      const missing = await awaitEvents(data, data.updates);
      this.results.set(title, { value: rateOf(tally), failed: tally.failed + missing });
      unwatch();
    }
  }

  async reads(): Promise<void> {
    const data = this.#data;
    await this.#rate('gets', this.#callers(64), (call) => data.get(call));
    await this.#rate('pages of 500', this.#callers(16, LISTER), (call) => data.readPage(call, 500));
  }

  async txns(): Promise<void> {
    const data = this.#data;
    const txn = async (
      call: Call,
      success: RequestOp[],
      compare: Compare[] = [],
    ): Promise<void> => {
      const { responses } = await call(Txn, { compare, success });
      for (const [at, { requestRange }] of success.entries())
        if (requestRange !== undefined) data.check(responses[at]?.responseRange?.kvs ?? [], 1);
    };
    for (const count of [16, 200])
      await this.#rate('txns of 128 gets', this.#callers(count), (call) =>
        txn(call, data.randomGets(128)),
      );
    const differs = (): Compare =>
      Compare.create({
        key: data.randomKey(),
        target: CompareTarget.VALUE,
        result: CompareResult.NOT_EQUAL,
        value: MARK.key,
      });
    await this.#rate('100 value compares', this.#callers(64), (call) =>
      txn(call, data.randomGets(1), Array.from({ length: 100 }, differs)),
    );
    const put = RequestOp.create({ requestPut: MARK });
    await this.#rate('put with past get', this.#callers(64), (call) =>
      txn(call, [...data.randomGets(1, this.#filledRevision), put]),
    );
  }

  async lists(): Promise<void> {
    const list: Action = (call) => this.#data.list(call);
    const get: Action = (call) => this.#data.get(call);
    const { warmUpMs, windowMs } = this.#options;
    this.#recordMean('list alone', await this.#measure(this.#lister, list));
    for (const [name, action] of Object.entries({ puts: putMark, gets: get })) {
      await this.#rate(`${name} alone`, [this.#call], action);
      // The short calls continue until the last list completes, so that no list runs alone.
      await repeat([this.#call], action, repeat(this.#lister, list, pause(warmUpMs)));
      const listing = repeat(this.#lister, list, pause(windowMs));
      const tally = await repeat([this.#call], action, listing);
      this.results.set(`${name} beside a list x1, 1/s`, {
        value: rateOf(tally),
        failed: tally.failed,
      });
      this.#recordMean(`list beside ${name}`, await listing);
    }
  }

  async deletes(): Promise<void> {
    const { keys, valueBytes, warmUpMs } = this.#options;
    const call = this.#call;
    const data = new DataSet('b', Math.ceil(keys / 4), valueBytes);
    const { ID } = await call(LeaseGrant, { TTL: 86_400 });
    const removals = {
      delete: () => call(DeleteRange, data.range),
      revoke: () => call(LeaseRevoke, { ID }),
    };
    for (const [name, remove] of Object.entries(removals)) {
      await data.fill(call, ID);
      await pause(warmUpMs);
      const unwatch = await this.#watch(data);
      const timeRemoval = async (): Promise<void> => {
        const startMs = performance.now();
        await remove();
        const failed = await awaitEvents(data, data.size);
        this.results.set(`${name}: all events, ms`, { value: performance.now() - startMs, failed });
      };
      const { slowestMs, failed } = await repeat(this.#callers(1), putMark, timeRemoval());
      this.results.set(`${name}: slowest put, ms`, { value: slowestMs, failed });
      unwatch();
    }
  }

  #callers(count: number, connection = FOLLOWER): Call[] {
    return Array.from({ length: count }, () => createCaller(this.#group.connection(connection)));
  }

  #spreadCallers(count: number): Call[] {
    return Array.from({ length: count }, (_, at) =>
      createCaller(this.#group.connection((FOLLOWER + at) % MEMBERS)),
    );
  }

  /** Resets the counters of `data`, and watches it on each member until the result is called. */
  async #watch(data: DataSet): Promise<() => void> {
    const connections = Array.from({ length: MEMBERS }, () =>
      this.#group.connection(this.#nextConnection++),
    );
    // After a linearizable read, a member has applied all earlier writes and sends no event for them.
    await Promise.all(connections.map((connection) => data.get(createCaller(connection))));
    await Promise.all(connections.map((connection) => data.watch(connection)));
    data.events = 0;
    data.updates = 0;
    return () => {
      for (const connection of connections) connection.close();
    };
  }

  async #measure(callers: readonly Call[], action: Action): Promise<Tally> {
    await repeat(callers, action, pause(this.#options.warmUpMs));
    return repeat(callers, action, pause(this.#options.windowMs));
  }

  async #rate(name: string, callers: readonly Call[], action: Action): Promise<void> {
    const tally = await this.#measure(callers, action);
    this.results.set(`${name} x${callers.length}, 1/s`, {
      value: rateOf(tally),
      failed: tally.failed,
    });
  }

  #recordMean(name: string, { elapsedMs, succeeded, failed }: Tally): void {
    this.results.set(`${name}, ms`, {
      value: succeeded === 0 ? undefined : elapsedMs / succeeded,
      failed,
    });
  }
}

function rateOf({ succeeded, elapsedMs }: Tally): number {
  return (1000 * succeeded) / elapsedMs;
}

/** Waits for `count` events from each member. Returns how many are missing at the timeout. */
async function awaitEvents(data: DataSet, count: number): Promise<number> {
  const deadlineMs = performance.now() + EVENTS_TIMEOUT_MS;
  while (data.events < MEMBERS * count && performance.now() < deadlineMs) await pause(POLL_MS);
  return Math.max(0, MEMBERS * count - data.events);
}
