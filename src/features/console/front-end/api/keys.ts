/** Reads keys, and writes them only if they are unchanged since they were read. */
import type { KeyValue } from '../../../../pb/index.ts';
import { partsOf } from '../bytes/ranges.ts';
import type { Bytes } from '../bytes/text.ts';
import { t } from '../texts/texts.ts';
import { call, UserError } from './calls.ts';
import { session } from './session.ts';
import type { Plain } from './wire.ts';

export type StoredKey = Plain<KeyValue>;

/** Size limits for one export, import or restore, which the page holds in memory. */
export const BULK = { keys: 100_000, bytes: 128_000_000 };
export const BY_MOD_REVISION = 2;

export interface KeyChange {
  readonly key: Bytes;
  /** The key as it was read; undefined if it did not exist. */
  readonly was: Pick<StoredKey, 'value' | 'lease' | 'modRevision'> | undefined;
  /** Undefined deletes the key. */
  readonly value: Bytes | undefined;
  readonly lease: bigint;
}

export async function readKey(
  key: Bytes,
  revision = 0,
  stop?: AbortSignal,
): Promise<StoredKey | undefined> {
  return (
    await call(
      'Range',
      { key, revision, serializable: !session().hasLeader || session().isLearner },
      stop,
    )
  ).kvs[0];
}

export async function readKeys(keys: readonly Bytes[], stop?: AbortSignal): Promise<StoredKey[]> {
  const held = new Held();
  for (let at = 0; at < keys.length; at += 16) {
    const found = await Promise.all(keys.slice(at, at + 16).map((key) => readKey(key, 0, stop)));
    held.add(found.filter((one) => one !== undefined));
  }
  return held.rows;
}

/** All keys below a prefix that the user may read, as of one revision. */
export async function readBelow(prefix: Bytes, asOf = 0, stop?: AbortSignal): Promise<StoredKey[]> {
  const held = new Held();
  let revision = asOf;
  for (const range of partsOf(prefix, session().readable)) {
    for (let [key, more, limit] = [range.key, true, 32]; more; ) {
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

/** Those of the `leases` that have expired or were revoked. */
export async function endedLeases(leases: readonly bigint[]): Promise<Set<bigint>> {
  const ids = [...new Set(leases)].filter((ID) => ID !== 0n);
  const ended = new Set<bigint>();
  for (let at = 0; at < ids.length; at += 16) {
    const found = await Promise.all(
      ids.slice(at, at + 16).map((ID) => call('LeaseTimeToLive', { ID })),
    );
    for (const { ID, TTL } of found) if (TTL < 0) ended.add(ID);
  }
  return ended;
}

/** The changes in groups that each fit one transaction. */
export function* inTransactions(changes: readonly KeyChange[]): Generator<KeyChange[]> {
  const { txnOpsMax, requestBytesMax } = session();
  let [group, bytes] = [[] as KeyChange[], 0];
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
