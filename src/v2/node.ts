/** v2 nodes, as stored and as they appear in events and responses. */

/** Nanoseconds since the Unix epoch; 0 for a node that never expires. */
export type ExpiryNs = bigint;

export const NO_EXPIRY: ExpiryNs = 0n;

/** A file or a directory. Immutable: a write replaces the node. */
export interface V2Node {
  readonly isDirectory: boolean;
  /** Bytes as a latin1 string; empty for a directory. */
  readonly value: string;
  readonly createdIndex: number;
  readonly modifiedIndex: number;
  readonly expiresNs: ExpiryNs;
}

/** The node of a built-in directory, such as the root. */
export const EMPTY_DIRECTORY: V2Node = {
  isDirectory: true,
  value: '',
  createdIndex: 0,
  modifiedIndex: 0,
  expiresNs: NO_EXPIRY,
};

/** A node in an event or a response, like etcd's `NodeExtern`. */
export interface NodeView {
  readonly path: string;
  /** Undefined for a directory or a deleted node. */
  readonly value?: string | undefined;
  readonly isDirectory: boolean;
  readonly createdIndex: number;
  readonly modifiedIndex: number;
  readonly expiresNs: ExpiryNs;
  /** Remaining TTL at the time of the read or event; 0 if the node never expires. */
  readonly ttlS: number;
}

const NS_PER_S = 1_000_000_000n;

/** The seconds until `expiresNs`, rounded up; 0 for a node that never expires. */
export function secondsLeft(expiresNs: ExpiryNs, nowNs: bigint): number {
  if (expiresNs === NO_EXPIRY) return 0;
  const left = expiresNs - nowNs;
  const whole = left / NS_PER_S;
  return Number(left > 0n && left % NS_PER_S !== 0n ? whole + 1n : whole);
}

export function shown(path: string, node: V2Node, nowNs: bigint): NodeView {
  const { isDirectory, value, createdIndex, modifiedIndex, expiresNs } = node;
  return {
    path,
    value: isDirectory ? undefined : value,
    isDirectory,
    createdIndex,
    modifiedIndex,
    expiresNs,
    ttlS: secondsLeft(expiresNs, nowNs),
  };
}
