/** Writes export files, in the format of `etcdctl get --write-out=json`: keys and values are base64. */
import type { Bytes } from './text.ts';

export interface KeyRecord {
  readonly key: Bytes;
  readonly value: Bytes;
  readonly lease: bigint;
}

export function keyFileOf(rows: readonly KeyRecord[], revision: number): string {
  const kvs = rows.map(({ key, value, lease }) => ({
    key: btoa(key),
    value: btoa(value),
    ...(lease !== 0n && { lease: String(lease) }),
  }));
  return `${JSON.stringify({ header: { revision }, kvs, count: kvs.length }, undefined, 1)}\n`;
}
