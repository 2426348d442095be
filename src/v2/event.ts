/** The event of a write, which its answer and all watchers get. */
import type { ShownNode } from './node.ts';

export type WriteAction =
  | 'set'
  | 'create'
  | 'update'
  | 'compareAndSwap'
  | 'delete'
  | 'compareAndDelete'
  | 'expire';

export interface TreeEvent {
  readonly action: WriteAction;
  readonly node: ShownNode;
  /** The node before the write. */
  readonly prevNode: ShownNode | undefined;
  /** A new time to live, and nothing else: no watcher is told. */
  readonly isRefresh: boolean;
}

/** The index of an event: that of the tree after it. */
export function indexOf(event: TreeEvent): number {
  return event.node.modifiedIndex;
}

/** Whether the event took something away, and with a directory all that was in it. */
export function isRemoval({ action }: TreeEvent): boolean {
  return action === 'delete' || action === 'compareAndDelete' || action === 'expire';
}
