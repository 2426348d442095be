/** Reads keys, and writes them only if they are unchanged since they were read. */
import type { KeyValue } from '../../../../pb/index.ts';
import { holds, partsOf } from '../bytes/ranges.ts';
import type { Bytes } from '../bytes/text.ts';
import { t } from '../texts/texts.ts';
import { call, type Job, UserError } from './calls.ts';
import { mayWrite, session } from './session.ts';
import { CallError, isDenial } from './transport.ts';
import type { Plain } from './wire.ts';

export type StoredKey = Plain<KeyValue>;

/** Size limits for one export, import or restore, which the page holds in memory. */
export const BULK = { keys: 100_000, bytes: 128_000_000 };
export const BY_MOD_REVISION = 2;
/** Browsers open six connections to a host, and the page's polls need some. */
const PARALLEL_CALLS = 4;

export interface KeyChange {
  readonly key: Bytes;
  /** The key as it was read; undefined if it did not exist. */
  readonly was: Pick<StoredKey, 'value' | 'lease' | 'modRevision'> | undefined;
  /** Undefined deletes the key. */
  readonly value: Bytes | undefined;
  readonly lease: bigint;
}

export async function readKey(key: Bytes): Promise<StoredKey | undefined> {
  const serializable = !session().hasLeader || session().isLearner;
  return (await call('Range', { key, serializable })).kvs[0];
}

async function forEachInParallel<T>(
  items: readonly T[],
  run: (item: T) => Promise<void>,
): Promise<void> {
  for (let at = 0; at < items.length; at += PARALLEL_CALLS)
    await Promise.all(items.slice(at, at + PARALLEL_CALLS).map(run));
}

/** Those of `keys` that exist and are readable. It uses transactions, which a read-only console rejects. */
export async function readKeys(
  keys: readonly { key: Bytes }[],
  { stop, onProgress }: Job = {},
  revision = 0,
): Promise<StoredKey[]> {
  const readable = partsOf('', session().readable);
  const ranges = keys
    .map(({ key }) => ({ key, revision }))
    .filter(({ key }) => readable.some((range) => holds(range, key)));
  const held = new Held();
  let done = 0;
  await forEachInParallel([...inTransactions(ranges)], async (group) => {
    const success = group.map((requestRange) => ({ requestRange }));
    const { responses } = await call('Txn', { success }, stop).catch((error: unknown) => {
      throw error instanceof CallError
        ? new CallError(error.message, { isWrite: false, isUnreachable: error.isUnreachable })
        : error;
    });
    held.add(responses.flatMap(({ responseRange }) => responseRange?.kvs ?? []));
    done += group.length;
    onProgress?.(done, ranges.length);
  });
  return held.rows;
}

/** All keys below a prefix that the user may read, as of one revision. */
export async function readBelow(prefix: Bytes, asOf = 0, stop?: AbortSignal): Promise<StoredKey[]> {
  const held = new Held();
  let revision = asOf;
  for (const range of partsOf(prefix, session().readable)) {
    for (let [key, more, limit] = [range.key, true, 32]; more;) {
      const page = await call(
        'Range',
        { ...range, key, revision, limit, serializable: true },
        stop,
      );
      const isSmall = held.add(page.kvs, page.count) < 1_000_000;
      revision ||= page.header?.revision ?? 0;
      [key, more, limit] = [`${page.kvs.at(-1)?.key}\0`, page.more, isSmall ? 2 * limit : limit];
    }
  }
  return held.rows;
}

class Held {
  readonly rows: StoredKey[] = [];
  #bytes = 0;

  /** Adds `rows` and returns their size in bytes. `coming` counts these and all remaining rows. */
  add(rows: readonly StoredKey[], coming = rows.length): number {
    const bytes = rows.reduce((sum, { key, value }) => sum + key.length + value.length, 0);
    this.#bytes += bytes;
    if (this.rows.length + coming > BULK.keys || this.#bytes > BULK.bytes)
      throw new UserError(t.tooMuch(BULK.keys, BULK.bytes));
    for (const row of rows) this.rows.push(row);
    return bytes;
  }
}

/** Applies the changes atomically. Returns their undo, or undefined if a key changed meanwhile. */
export async function change(changes: readonly KeyChange[]): Promise<KeyChange[] | undefined> {
  const { succeeded, header } = await call('Txn', {
    compare: changes.map(({ key, was }) => ({
      key,
      target: BY_MOD_REVISION,
      modRevision: was?.modRevision ?? 0,
    })),
    success: changes.map(({ key, was, value, lease }) => {
      if (value === undefined) return { requestDeleteRange: { key } };
      // Naming a lease requires permission to write all of its keys; keeping it does not.
      const leasing = lease !== 0n && lease === was?.lease ? { ignoreLease: true } : { lease };
      return { requestPut: { key, value, ...leasing } };
    }),
  });
  if (!succeeded) return undefined;
  return changes.map(({ key, was, value, lease }) => ({
    key,
    was: value === undefined ? undefined : { value, lease, modRevision: header?.revision ?? 0 },
    value: was?.value,
    lease: was?.lease ?? 0n,
  }));
}

/** A put may name a lease only if its user may write all keys of that lease. */
type LeaseObstacle = 'ended' | 'forbidden';

async function obstacleOfLease(ID: bigint, stop?: AbortSignal): Promise<LeaseObstacle | undefined> {
  try {
    const { TTL, keys } = await call('LeaseTimeToLive', { ID, keys: !session().isRoot }, stop);
    if (TTL < 0) return 'ended';
    return keys.every(mayWrite) ? undefined : 'forbidden';
  } catch (error) {
    if (isDenial(error)) return 'forbidden';
    throw error;
  }
}

/** Those of the `leases` to which the user cannot attach a key. */
export async function unusableLeases(
  leases: readonly bigint[],
  stop?: AbortSignal,
): Promise<Map<bigint, LeaseObstacle>> {
  const ids = [...new Set(leases)].filter((ID) => ID !== 0n);
  if (session().isRoot && ids.length > 100) {
    const live = new Set((await call('LeaseLeases', {}, stop)).leases.map(({ ID }) => ID));
    return new Map(ids.filter((ID) => !live.has(ID)).map((ID) => [ID, 'ended']));
  }
  const unusable = new Map<bigint, LeaseObstacle>();
  await forEachInParallel(ids, async (ID) => {
    const obstacle = await obstacleOfLease(ID, stop);
    if (obstacle !== undefined) unusable.set(ID, obstacle);
  });
  return unusable;
}

/** The operations in groups that each fit one transaction. */
export function* inTransactions<Op extends { key: Bytes; value?: Bytes | undefined }>(
  changes: readonly Op[],
): Generator<Op[]> {
  const { txnOpsMax, requestBytesMax } = session();
  let [group, bytes] = [[] as Op[], 0];
  for (const one of changes) {
    const size = 2 * one.key.length + (one.value?.length ?? 0) + 64;
    if (group.length > 0 && (group.length >= txnOpsMax || bytes + size > requestBytesMax / 2)) {
      yield group;
      [group, bytes] = [[], 0];
    }
    group.push(one);
    bytes += size;
  }
  if (group.length > 0) yield group;
}
