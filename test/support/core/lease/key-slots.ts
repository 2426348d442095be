/** Stands in for the key index, whose slots a lessor knows keys by. */
import { fromLatin1 } from '../../../../src/base/bytes.ts';
import type { LeaseAttacher } from '../../../../src/mvcc/ports.ts';

/** Slots are this far apart, so that a few keys span several pages. */
const STRIDE = 700;
const keys: string[] = [];

export function slotOf(key: string): number {
  if (!keys.includes(key)) keys.push(key);
  return keys.indexOf(key) * STRIDE;
}

export function keyOfSlot(slot: number): Uint8Array {
  return fromLatin1(keys[slot / STRIDE] as string);
}

/** Keys are Latin-1. */
export function attach(lessor: LeaseAttacher, id: bigint, ...attached: string[]): void {
  for (const key of attached) lessor.attach(id, slotOf(key), fromLatin1(key));
}
