/** Nodes of the tree, and what events and answers show of them. */

/** Nanoseconds since the Unix epoch; 0 for a node that stays. */
export type ExpiryNs = bigint;

export const STAYS: ExpiryNs = 0n;

/** A file or a directory. Never changed: a write puts another one in its place. */
export interface V2Node {
  readonly isDirectory: boolean;
  /** One character a byte; empty for a directory. */
  readonly value: string;
  readonly createdIndex: number;
  readonly modifiedIndex: number;
  readonly expiresNs: ExpiryNs;
}

/** A directory that nobody has made. */
export const EMPTY_DIRECTORY: V2Node = {
  isDirectory: true,
  value: '',
  createdIndex: 0,
  modifiedIndex: 0,
  expiresNs: STAYS,
};

/** A node in an event or an answer. */
export interface ShownNode {
  readonly path: string;
  /** Undefined for a directory, and for what was deleted. */
  readonly value?: string | undefined;
  readonly isDirectory: boolean;
  readonly createdIndex: number;
  readonly modifiedIndex: number;
  readonly expiresNs: ExpiryNs;
  /** Seconds that were left when it was looked at; 0 when it stays. */
  readonly ttlS: number;
  /** The nodes in a directory; only in answers to reads. */
  readonly nodes?: readonly ShownNode[] | undefined;
}

const NS_PER_S = 1_000_000_000n;

/** The seconds until `expiresNs`, rounded up; 0 for a node that stays. */
export function secondsLeft(expiresNs: ExpiryNs, nowNs: bigint): number {
  if (expiresNs === STAYS) return 0;
  const left = expiresNs - nowNs;
  const whole = left / NS_PER_S;
  return Number(left > 0n && left % NS_PER_S !== 0n ? whole + 1n : whole);
}

export function shown(path: string, node: V2Node, nowNs: bigint): ShownNode {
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
