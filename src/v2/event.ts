/** The event that a write produces. It is both the response and the watch notification. */
import type { NodeView } from './node.ts';

export const WRITE_ACTIONS = [
  'set',
  'create',
  'update',
  'compareAndSwap',
  'delete',
  'compareAndDelete',
  'expire',
] as const;

export type WriteAction = (typeof WRITE_ACTIONS)[number];

export interface TreeEvent {
  readonly action: WriteAction;
  readonly node: NodeView;
  /** The node before the write. */
  readonly prevNode: NodeView | undefined;
  /** Only the TTL was refreshed, so watchers are not notified. */
  readonly isRefresh: boolean;
}

/** The store index after the event. */
export function indexOf(event: TreeEvent): number {
  return event.node.modifiedIndex;
}

/** Whether the event deleted its node, including a directory's contents. */
export function isRemoval({ action }: TreeEvent): boolean {
  return action === 'delete' || action === 'compareAndDelete' || action === 'expire';
}
