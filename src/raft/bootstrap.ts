/** The log with which every member of a new cluster starts. */

import type { MemberId } from '../base/ids.ts';
import { ConfChange, ConfChangeType, type Entry, EntryType, HardState } from '../pb/index.ts';

/**
 * An initial member, like etcd's `raft.Peer`. `context` is passed to the state machine in its
 * ConfChange.
 */
export interface BootstrapPeer {
  readonly id: MemberId;
  readonly context: Uint8Array;
}

/**
 * Returns one AddNode entry per initial member, in ascending ID order, at indexes 1..n of term 1,
 * all committed. Every initial member writes the same log, then starts from it as after a restart,
 * with an empty ConfState and nothing applied. Applying these entries builds the configuration.
 */
export function bootstrapLog(peers: readonly BootstrapPeer[]): {
  entries: Entry[];
  hardState: HardState;
} {
  const ordered = [...peers].sort((a, b) => (a.id < b.id ? -1 : 1));
  const entries = ordered.map(({ id, context }, at): Entry => {
    const type = ConfChangeType.ConfChangeAddNode;
    const data = ConfChange.encode(ConfChange.create({ type, nodeId: id, context }));
    return { type: EntryType.EntryConfChange, term: 1, index: at + 1, data };
  });
  const hardState = HardState.create({ term: 1, vote: 0n, commit: entries.length });
  return { entries, hardState };
}
