/** Locates the value in an encoded KeyValue, whose fields ascend and have tags of one byte. */
import type { OwnedBytes } from '../../base/owned-bytes.ts';

/** Tag of field 5, which is length-delimited. Only `lease` comes after it. */
const VALUE_TAG = 0x2a;
/** Mask for the wire type in a tag. */
const WIRE_TYPE = 0x07;
const DELIMITED = 2;

/** Where the value's field begins, or would begin if there was one. */
export function valueStart(row: Uint8Array): number {
  let at = 0;
  while (at < row.length && (row[at] as number) < VALUE_TAG) at = fieldEnd(row, at);
  return at;
}

/** Where the value's field ends, if it begins at `start`; `start` if there is none. */
export function valueEnd(row: Uint8Array, start: number): number {
  return row[start] === VALUE_TAG ? fieldEnd(row, start) : start;
}

/** A copy of the row with all fields but the value. */
export function withoutValue(row: Uint8Array): OwnedBytes {
  const start = valueStart(row);
  const end = valueEnd(row, start);
  const copy = new Uint8Array(row.length - (end - start));
  copy.set(row.subarray(0, start));
  if (end < row.length) copy.set(row.subarray(end), start);
  return copy as OwnedBytes;
}

function fieldEnd(row: Uint8Array, start: number): number {
  let at = start + 1;
  let length = 0;
  // For a varint field, this loop only skips the value, and `length` is unused.
  for (let shift = 0; ; shift += 7) {
    const byte = row[at++] as number;
    length |= (byte & 0x7f) << shift;
    if (byte < 0x80) break;
  }
  return ((row[start] as number) & WIRE_TYPE) === DELIMITED ? at + length : at;
}
