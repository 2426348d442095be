/**
 * The back reference stored with each `ByteSlabs` entry of the index: the slot for a key, or the
 * inner tree node for a separator. The lowest bit says which.
 */
import type { Slot } from './slot.ts';
import type { NodeId } from './sorted-nodes.ts';

export type SlabOwner = number;

export function keyOwner(slot: Slot): SlabOwner {
  return (slot << 1) >>> 0;
}

export function separatorOwner(node: NodeId): SlabOwner {
  return ((node << 1) | 1) >>> 0;
}

export function isKeyOwner(owner: SlabOwner): boolean {
  return (owner & 1) === 0;
}

/** Extracts the slot number or the inner node's ID from `owner`. */
export function ownerNumber(owner: SlabOwner): number {
  return owner >>> 1;
}
