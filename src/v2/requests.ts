/** Requests that write to the tree. */
import type { ExpiryNs } from './node.ts';

/** Conditions for compare-and-swap and compare-and-delete. `''` and 0 mean no condition. */
export interface Conditions {
  readonly prevValue: string;
  readonly prevIndex: number;
}

export interface SetRequest extends Conditions {
  readonly kind: 'set';
  readonly path: string;
  readonly value: string;
  readonly isDirectory: boolean;
  readonly expiresNs: ExpiryNs;
  /** Whether the node must exist, or must not; undefined for no condition. */
  readonly prevExist: boolean | undefined;
  /** Updates only the TTL, and does not notify watchers. */
  readonly isRefresh: boolean;
}

/** Creates an in-order key (POST): a node in the directory `path`, named after its index. */
export interface AddRequest {
  readonly kind: 'add';
  readonly path: string;
  readonly value: string;
  readonly isDirectory: boolean;
  readonly expiresNs: ExpiryNs;
}

export interface DeleteRequest extends Conditions {
  readonly kind: 'delete';
  readonly path: string;
  /** Allows deleting an empty directory. */
  readonly isDirectory: boolean;
  /** Allows deleting a directory with its contents. */
  readonly isRecursive: boolean;
}

export type WriteRequest = SetRequest | AddRequest | DeleteRequest;
