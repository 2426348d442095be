/** The clients of the soak: the live data stays constant, while everything else churns. */
import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import type { Random } from '../../src/base/ports/random.ts';
import { prefix } from '../support/flow-client.ts';
import type { Fields } from '../support/grpc-client.ts';
import { Session } from './session.ts';

/** With values of 1 to 6 kB, these are 35 MB. */
const KEYS = 10_000;
const PAYLOAD = randomBytes(6000);
const DATA = prefix('/data/');

/** Something that a client does again and again, `pauseMs` after it has completed. */
export interface Activity {
  readonly name: string;
  readonly pauseMs: number;
  readonly run: () => Promise<unknown>;
}

const keyOf = (number: number): string => `/data/${String(number).padStart(5, '0')}`;
const revisionOf = ({ header }: Fields): number => Number((header as Fields)['revision']);

export class SoakLoad {
  readonly #endpoints: readonly string[];
  readonly #sessions: readonly Session[];
  readonly #random: Random;
  /** The revision of the last acknowledged put of each key. */
  readonly #acknowledged = new Map<string, number>();
  #revision = 0;
  #compactNext = 0;

  constructor(endpoints: readonly string[], sessions: readonly Session[], random: Random) {
    this.#endpoints = endpoints;
    this.#sessions = sessions;
    this.#random = random;
  }

  async fill(): Promise<void> {
    for (let first = 0; first < KEYS; first += 50)
      await this.#put(Array.from({ length: 50 }, (_, at) => first + at));
  }

  get activities(): Activity[] {
    const put = (): Promise<void> => this.#put([this.#random.below(KEYS)]);
    const page = (): Fields => ({ ...DATA, key: keyOf(this.#random.below(KEYS)), limit: 500 });
    const maintain = (method: string) => () =>
      this.#session.call(`etcdserverpb.Maintenance/${method}`, {});
    const snapshot = () => this.#session.read('etcdserverpb.Maintenance/Snapshot', {});
    return [
      ...[1, 2, 3, 4].map(() => ({ name: 'put', pauseMs: 30, run: put })),
      { name: 'page', pauseMs: 1000, run: () => this.#kv('Range', page()) },
      { name: 'list', pauseMs: 30_000, run: () => this.#kv('Range', DATA) },
      { name: 'lease and lock', pauseMs: 200, run: () => this.#lock() },
      ...[1, 2, 3].map(() => ({ name: 'login and watch', pauseMs: 0, run: () => this.#watch() })),
      { name: 'compaction', pauseMs: 30_000, run: () => this.#compact() },
      { name: 'snapshot', pauseMs: 60_000, run: snapshot },
      { name: 'hash', pauseMs: 60_000, run: maintain('HashKV') },
      { name: 'defragmentation', pauseMs: 180_000, run: maintain('Defragment') },
    ];
  }

  /** Fails unless each member has every acknowledged put, and the same hash. */
  async verify(sessions: readonly Session[]): Promise<void> {
    const hashes = new Set<unknown>();
    for (const session of sessions) {
      const { kvs } = await session.call('etcdserverpb.KV/Range', { ...DATA, keysOnly: true });
      assert.equal((kvs as Fields[]).length, KEYS);
      for (const { key, modRevision } of kvs as Fields[]) {
        const acknowledged = this.#acknowledged.get(String(key)) ?? 0;
        assert.ok(Number(modRevision) >= acknowledged, `lost the put at ${acknowledged}`);
      }
      const request = { revision: this.#revision };
      hashes.add((await session.call('etcdserverpb.Maintenance/HashKV', request))['hash']);
    }
    assert.equal(hashes.size, 1, 'the members have different hashes');
  }

  get #session(): Session {
    return this.#sessions[this.#random.below(this.#sessions.length)] as Session;
  }

  #kv(method: string, request: Fields): Promise<Fields> {
    return this.#session.call(`etcdserverpb.KV/${method}`, request);
  }

  async #put(numbers: readonly number[]): Promise<void> {
    const keys = numbers.map(keyOf);
    const success = keys.map((key) => ({
      requestPut: { key, value: PAYLOAD.subarray(this.#random.below(5000)) },
    }));
    const revision = revisionOf(await this.#kv('Txn', { success }));
    this.#revision = Math.max(this.#revision, revision);
    for (const key of keys)
      this.#acknowledged.set(key, Math.max(this.#acknowledged.get(key) ?? 0, revision));
  }

  /** The keys of a lease have new names each time. Every other lease is left to expire. */
  async #lock(): Promise<void> {
    const session = this.#session;
    const { ID } = await session.call('etcdserverpb.Lease/LeaseGrant', { TTL: 10 });
    await session.call('etcdserverpb.KV/Put', { key: `/leased/${String(ID)}`, lease: ID });
    const { key } = await session.call('v3lockpb.Lock/Lock', { name: '/lock', lease: ID });
    await session.read('etcdserverpb.Lease/LeaseKeepAlive', { ID });
    await session.call('v3lockpb.Lock/Unlock', { key });
    if (this.#random.below(2) === 0) await session.call('etcdserverpb.Lease/LeaseRevoke', { ID });
  }

  /** A client that connects, catches up, watches for some seconds, and leaves. */
  async #watch(): Promise<void> {
    const endpoint = this.#endpoints[this.#random.below(this.#endpoints.length)] as string;
    const session = await Session.login(endpoint);
    const startRevision = Math.max(1, this.#revision - this.#random.below(500));
    const createRequest = { ...DATA, startRevision, prevKv: this.#random.below(2) === 0 };
    await session
      .read('etcdserverpb.Watch/Watch', { createRequest }, 1000 + this.#random.below(8000))
      .finally(() => session.close());
  }

  async #compact(): Promise<void> {
    const revision = this.#compactNext;
    this.#compactNext = this.#revision;
    if (revision > 0) await this.#kv('Compact', { revision });
  }
}
