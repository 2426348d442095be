import { assert } from '../../base/assert.ts';
import type { Revision } from '../../base/ids.ts';

/** A sub-revision and whether the change was a delete, in one 32-bit word. */
export type RevisionTag = number;

/** Exclusive upper bound of a sub-revision. Reaching it takes 2^31 changes in one transaction. */
export const SUBS_MAX: number = 2 ** 31;

export function tagOf(sub: number, tombstone: boolean): RevisionTag {
  assert(sub < SUBS_MAX, 'index: the sub-revision must be below SUBS_MAX');
  return ((sub << 1) | (tombstone ? 1 : 0)) >>> 0;
}

export function subOf(tag: RevisionTag): number {
  return tag >>> 1;
}

export function isTombstone(tag: RevisionTag): boolean {
  return (tag & 1) === 1;
}

/** A key's share of `KeyIndex.liveDigest`, given its newest revision. */
export function digestOf(keyHash: number, main: Revision, tag: RevisionTag): number {
  if (isTombstone(tag)) return 0;
  const mixed = Math.imul(keyHash ^ Math.imul(main, 0x9e3779b1), 0x85ebca6b);
  return mixed ^ (mixed >>> 15);
}
