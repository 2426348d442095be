/**
 * What the clients do. A few hot keys are contended, and the data keys exceed the value cache. The
 * size of the live data stays constant, while leases, locks and connections churn.
 */
import type { Compare, KeyRequest, RangeRequest, Request, Span } from '../../sim/check/history.ts';
import { oneKey } from '../../sim/check/span.ts';
import type { SeededRandom } from '../../sim/seeded-random.ts';
import type { Recording } from './recording.ts';
import { SLOW_CALL_MS_MAX } from './session.ts';
import { type Testbed, untilCalled } from './testbed.ts';
import { emptyValueName, VALUE_BYTES_MAX, VALUE_BYTES_MIN, valueName } from './values.ts';

/** A request that touches a hot key touches no other kind, and uses no lease. */
export const HOT: Span = { from: '/hot/', end: '/hot0' };
export const DATA: Span = { from: '/data/', end: '/data0' };
const HOT_KEYS = 5;
const LARGE_KEYS = 4;
const FILL_KEYS_PER_TXN = 50;
const COMPARED_KEYS = 1000;
const TTL_SECONDS = 3;

const dataKey = (number: number): string => `${DATA.from}${String(number).padStart(5, '0')}`;

export function rangeOf(span: Span, revision = 0, isSerializable = false): RangeRequest {
  return { kind: 'range', span, revision, isSerializable };
}

/** Each method acts once, at one member, and rejects if a call fails. */
export class Load {
  readonly #testbed: Testbed;
  readonly #recording: Recording;
  readonly #random: SeededRandom;
  readonly #dataKeys: number;
  /** Of values and leases. */
  #lastId = 0;

  constructor(testbed: Testbed, recording: Recording, random: SeededRandom, dataKeys: number) {
    this.#testbed = testbed;
    this.#recording = recording;
    this.#random = random;
    this.#dataKeys = dataKeys;
  }

  async fill(): Promise<void> {
    for (let first = 0; first < this.#dataKeys; first += FILL_KEYS_PER_TXN) {
      await untilCalled('the data is written', () => {
        const success = Array.from({ length: FILL_KEYS_PER_TXN }, (_, at) =>
          this.#dataPut(first + at),
        );
        return this.#recording.perform(
          1,
          { kind: 'txn', compares: [], success, failure: [] },
          SLOW_CALL_MS_MAX,
        );
      });
    }
  }

  async readHot(member: number): Promise<void> {
    const span = this.#random.chance(100) ? HOT : oneKey(this.#hotKey());
    await this.#recording.perform(member, rangeOf(span, 0, this.#random.chance(150)));
  }

  async readHotInTxn(member: number): Promise<void> {
    const isSerializable = this.#random.chance(150);
    const get = (): KeyRequest => rangeOf(oneKey(this.#hotKey()), 0, isSerializable);
    const sort = { target: 'modRevision', isDescending: this.#random.chance(500) } as const;
    await this.#recording.perform(member, {
      kind: 'txn',
      compares: [{ key: this.#hotKey(), target: 'version', relation: '>', operand: 4 }],
      success: [get(), get(), get()],
      failure: [get(), { ...rangeOf(HOT, 0, isSerializable), options: { sort, limit: 2 } }],
    });
  }

  /** Its compare waits for values from the disk, while another request writes a key that it reads. */
  async readDataInTxn(member: number): Promise<void> {
    const first = this.#random.below(this.#dataKeys);
    const span = { from: dataKey(first), end: dataKey(first + COMPARED_KEYS) };
    const operand = valueName(0, VALUE_BYTES_MIN);
    const compares: Compare[] = [
      { key: span.from, end: span.end, target: 'value', relation: '!=', operand },
    ];
    const success = [rangeOf(oneKey(span.from)), { ...rangeOf(span), options: { limit: 3 } }];
    // Both calls must be in the history before a failure of either ends the activity.
    const calls = [
      this.#dataPut(first),
      { kind: 'txn', compares, success, failure: [] } as const,
    ].map((request) => this.#recording.perform(member, request, SLOW_CALL_MS_MAX));
    await Promise.allSettled(calls);
    await Promise.all(calls);
  }

  /** Reads the key at `reader` as soon as the write is acknowledged, when a stale read is likeliest. */
  async writeHot(member: number, reader: number): Promise<void> {
    const key = this.#hotKey();
    const request = this.#random.chance(300)
      ? await this.#prepareSwap(member, key)
      : this.#hotWrite(key);
    await this.#recording.perform(member, request);
    await this.#recording.perform(reader, rangeOf(oneKey(key)));
  }

  async writeData(member: number): Promise<void> {
    await this.#recording.perform(member, this.#dataPut(this.#random.below(this.#dataKeys)));
  }

  /** Some reads are at an old revision, which may be compacted. */
  async readData(member: number, keys: number): Promise<void> {
    const first = this.#random.below(this.#dataKeys);
    const span =
      keys === 1 ? oneKey(dataKey(first)) : { from: dataKey(first), end: dataKey(first + keys) };
    const old = Math.max(1, this.#recording.revision - this.#random.below(300));
    const request = rangeOf(span, this.#random.chance(250) ? old : 0);
    await this.#recording.perform(member, request, SLOW_CALL_MS_MAX);
  }

  async writeAndReadLarge(member: number): Promise<void> {
    const key = (): string => `/large/${this.#random.below(LARGE_KEYS)}`;
    const put = this.#put(key(), VALUE_BYTES_MAX >> this.#random.below(4));
    await this.#recording.perform(member, put, SLOW_CALL_MS_MAX);
    await this.#recording.perform(member, rangeOf(oneKey(key())), SLOW_CALL_MS_MAX);
  }

  /** Every other lease is left to expire. The others are revoked, and then renewed at `other`. */
  async useLease(member: number, other: number): Promise<void> {
    const recording = this.#recording;
    const lease = BigInt(++this.#lastId);
    const sentMs = performance.now();
    await recording.perform(member, { kind: 'grant', lease, ttlSeconds: TTL_SECONDS });
    this.#noteRenewal(lease, sentMs, TTL_SECONDS);
    await recording.perform(member, this.#put(`/leased/${lease}`, VALUE_BYTES_MIN, lease));
    await this.#lockAndUnlock(member, lease);
    await this.#renew(other, lease);
    if (this.#random.chance(500)) return;
    recording.leaseFacts.push({ lease, kind: 'revoking', sentMs: performance.now() });
    await recording.perform(member, { kind: 'revoke', lease });
    recording.leaseFacts.push({ lease, kind: 'revoked', atMs: performance.now() });
    await this.#renew(other, lease);
  }

  /** The Lock service does not return the revisions of its writes, so their outcomes stay unknown. */
  async #lockAndUnlock(member: number, lease: bigint): Promise<void> {
    const { recorder } = this.#recording;
    const name = `/lock/${lease % 16n}`;
    const key = `${name}/${lease.toString(16)}`;
    recorder.call(member, { kind: 'put', key, value: emptyValueName(key), lease });
    recorder.call(member, { kind: 'delete', span: oneKey(key) });
    const session = this.#testbed.session(member);
    await session.call('v3lockpb.Lock/Lock', { name, lease: String(lease) });
    await session.call('v3lockpb.Lock/Unlock', { key });
  }

  async #renew(member: number, lease: bigint): Promise<void> {
    const sentMs = performance.now();
    const session = this.#testbed.session(member);
    const { TTL } = await session.call('etcdserverpb.Lease/LeaseKeepAlive', { ID: String(lease) });
    this.#noteRenewal(lease, sentMs, Number(TTL));
  }

  #noteRenewal(lease: bigint, sentMs: number, ttlSeconds: number): void {
    const atMs = performance.now();
    this.#recording.leaseFacts.push(
      ttlSeconds > 0
        ? { lease, kind: 'renewed', sentMs, answeredMs: atMs, ttlMs: 1000 * ttlSeconds }
        : { lease, kind: 'missing', atMs },
    );
  }

  /** Reads `key`, and returns a txn that writes it and another key unless it has changed since. */
  async #prepareSwap(member: number, key: string): Promise<Request> {
    const result = await this.#recording.perform(member, rangeOf(oneKey(key)));
    const [row] = result.kind === 'range' ? result.rows : [];
    const target = this.#random.pick(['version', 'modRevision'] as const);
    return {
      kind: 'txn',
      compares: [
        {
          key,
          target,
          relation: this.#random.chance(800) ? '=' : '!=',
          operand: row?.[target] ?? 0,
        },
      ],
      success: [...new Set([key, this.#hotKey()])].map((one) => this.#hotWrite(one)),
      failure: [rangeOf(oneKey(key))],
    };
  }

  #hotKey(): string {
    return `${HOT.from}${this.#random.below(HOT_KEYS)}`;
  }

  /** Up to 20 kB, which is too long for the shared rows. */
  #hotWrite(key: string): KeyRequest {
    if (this.#random.chance(100)) return { kind: 'delete', span: oneKey(key) };
    return this.#put(key, VALUE_BYTES_MIN << this.#random.below(12));
  }

  #dataPut(number: number): KeyRequest {
    return this.#put(dataKey(number), 1000 + this.#random.below(5000));
  }

  #put(key: string, length: number, lease = 0n): KeyRequest {
    return { kind: 'put', key, value: valueName(++this.#lastId, length), lease };
  }
}
