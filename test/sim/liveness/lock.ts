/** A lock is one key, attached to the lease of its holder. */
export interface Lock {
  readonly key: string;
  readonly lease: bigint;
  /** Of the put that acquired it. */
  readonly revision: number;
}

/** The keys of all locks. */
export const LOCK_SPAN = { from: 'Lock/', end: 'Lock0' } as const;

/** How a client can learn that a lease was revoked. */
export const OBSERVERS = ['response', 'watch', 'txn', 'read', 'serializable read'] as const;
export type Observer = (typeof OBSERVERS)[number];
