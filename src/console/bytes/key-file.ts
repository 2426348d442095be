/** Files of keys, in the form of `etcdctl get --write-out=json`: base64 keeps every byte. */
import type { Bytes } from './text.ts';

export interface KeyAndValue {
  readonly key: Bytes;
  readonly value: Bytes;
}

export function keyFileOf(rows: readonly KeyAndValue[]): string {
  const kvs = rows.map(({ key, value }) => ({ key: btoa(key), value: btoa(value) }));
  return `${JSON.stringify({ kvs }, undefined, 1)}\n`;
}

/** Takes UTF-8, and UTF-16 as PowerShell writes it. Undefined for any other file. */
export function readKeyFile(file: Uint8Array): KeyAndValue[] | undefined {
  const encoding = { 255: 'utf-16le', 254: 'utf-16be' }[file[0] ?? 0] ?? 'utf-8';
  try {
    const { kvs } = JSON.parse(new TextDecoder(encoding).decode(file)) as {
      kvs: { key: string; value?: string }[];
    };
    const rows = new Map(kvs.map(({ key, value = '' }) => [atob(key.trim()), atob(value.trim())]));
    return rows.has('') ? undefined : Array.from(rows, ([key, value]) => ({ key, value }));
  } catch {
    return undefined;
  }
}
