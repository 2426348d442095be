/**
 * Key ranges as in etcd's requests: an empty `rangeEnd` is one key, and `\0` means no upper bound.
 */
import type { Bytes } from './text.ts';

export interface ByteRange {
  readonly key: Bytes;
  readonly rangeEnd: Bytes;
}

export function below(prefix: Bytes): ByteRange {
  let last = prefix.length - 1;
  while (prefix[last] === '\xff') last--;
  const rangeEnd =
    last < 0 ? '\0' : prefix.slice(0, last) + String.fromCharCode(prefix.charCodeAt(last) + 1);
  return { key: prefix || '\0', rangeEnd };
}

export function holds({ key, rangeEnd }: ByteRange, one: Bytes): boolean {
  return rangeEnd === '' ? one === key : one >= key && (rangeEnd === '\0' || one < rangeEnd);
}

/** Intersects a prefix with the key ranges that a session may read or write. */
export function partsOf(
  prefix: Bytes,
  stretches: readonly { start: Bytes; end: Bytes }[],
): ByteRange[] {
  const whole = below(prefix);
  return stretches.flatMap(({ start, end }) => {
    const key = start > whole.key ? start : whole.key;
    const [rangeEnd = '\0'] = [end, whole.rangeEnd].filter((one) => one > '\0').sort();
    return holds({ key, rangeEnd }, key) ? [{ key, rangeEnd }] : [];
  });
}

/** The folders that contain a key, the outermost first. */
export function foldersOf(key: Bytes, separator: Bytes): Bytes[] {
  const folders: Bytes[] = [];
  if (separator === '') return folders;
  for (
    let at = key.indexOf(separator, 1);
    at >= 0 && folders.length < 32;
    at = key.indexOf(separator, at)
  ) {
    at += separator.length;
    folders.push(key.slice(0, at));
  }
  return folders;
}
