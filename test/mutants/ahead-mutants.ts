/** The guards of a member that applies and receives entries ahead of its WAL. */
import type { Mutant, MutantTest } from './mutant.ts';

const NODE_WAL = 'src/member/runtime/node/node-wal.ts';
const RAFT_LOG = 'src/raft/raft-log.ts';
const FOLLOWER = 'src/raft/follower.ts';

const RAFT: MutantTest = { file: 'unit/raft/ahead-of-wal' };
const inCluster = (pattern: string): MutantTest => ({
  file: 'unit/member/runtime/node/ahead-of-wal',
  pattern,
});
const inCrash = (pattern: string): MutantTest => ({ file: 'crash/ahead-of-wal', pattern });

export const AHEAD_MUTANTS: readonly Mutant[] = [
  {
    name: 'backend-ahead-of-wal',
    file: 'src/mvcc/write-buffer.ts',
    text: 'if (synced !== undefined) await synced;',
    replacement: 'synced?.catch(() => undefined);',
    breaks: 'commits entries to the backend that its WAL may lose',
  },
  {
    name: 'any-sync-opens-gate',
    file: NODE_WAL,
    text: 'if (waiter.index <= this.#syncedIndex) waiter.resolve();',
    replacement: 'if (true) waiter.resolve();',
    breaks: 'commits to the backend after the sync of an earlier entry',
  },
  {
    name: 'overwritten-entries-count',
    file: NODE_WAL,
    text: 'if (this.#waiters.length === 0) return;',
    replacement: 'this.#drainedIndex = this.#syncedIndex;',
    breaks: 'takes an overwritten entry in the WAL for the one that it has applied',
    test: inCluster('overwrites'),
  },
  {
    name: 'response-before-commit-sync',
    file: 'src/member/runtime/node/commit-saver.ts',
    text: 'this.#waiters.push({ index, done });',
    replacement: 'done();',
    breaks: 'a forced cluster undoes an acknowledged `auth enable`',
    test: { file: 'unit/member/runtime/node/commit-saver', pattern: 'auth enable' },
  },
  {
    name: 'resync-ahead-of-wal',
    file: 'src/member/runtime/node/state-resync.ts',
    text: 'if (raft.persistedIndex < index) return;',
    replacement: '',
    breaks: 'swaps in a backend whose index the WAL has not synced',
    test: inCrash('a resync'),
  },
  {
    name: 'stop-leaves-entries-unwritten',
    file: NODE_WAL,
    text: 'this.write(raft.ready(), true, ',
    replacement: 'this.write({ ...raft.ready(), entries: [], hardState: undefined }, true, ',
    breaks: 'a stop flushes entries that a full queue kept from the WAL',
    test: inCluster('a stop'),
  },
  {
    name: 'failed-drain-opens-gate',
    file: NODE_WAL,
    text: 'if (error !== undefined) return this.abort(error);',
    replacement: '',
    breaks: 'a stop flushes the backend although the last WAL write has failed',
    test: inCrash('a stop'),
  },
  {
    name: 'failure-leaves-gate-waiting',
    file: 'src/member/runtime/member.ts',
    text: 'this.raft.wal.abort(serverStopped());',
    replacement: ';',
    breaks: 'a stop after a failed WAL write waits for that write for ever',
    test: inCrash('a compaction'),
  },
  {
    name: 'compacts-unpersisted',
    file: RAFT_LOG,
    text: 'compactTo(Math.min(index, this.#persisted))',
    replacement: 'compactTo(index)',
    breaks: 'discards applied entries that the WAL has yet to get',
    test: RAFT,
  },
  {
    name: 'lead-unbounded',
    file: RAFT_LOG,
    text: 'return this.#unpersistedBytes < this.#aheadBytesMax;',
    replacement: 'return this.#aheadBytesMax > 0;',
    breaks: 'keeps any amount of unsynced entries in memory',
    test: RAFT,
  },
  {
    name: 'receipt-acknowledges-unsynced',
    file: FOLLOWER,
    text: 'index: Math.min(persisted, commit)',
    replacement: 'index: commit',
    breaks: 'acknowledges entries that a power loss takes back',
  },
  {
    name: 'receipt-acknowledges-uncommitted',
    file: FOLLOWER,
    text: 'index: Math.min(persisted, commit)',
    replacement: 'index: Math.min(persisted, received)',
    breaks: 'acknowledges, in an unsynced term, entries that an earlier leader can overwrite',
    test: RAFT,
  },
  {
    name: 'receipt-counts-as-match',
    file: 'src/raft/replication.ts',
    text: 'progress.maybeUpdate(response.index);',
    replacement: 'progress.maybeUpdate(isReceipt ? response.rejectHint : response.index);',
    breaks: 'commits entries that a follower has only received',
    test: RAFT,
  },
  {
    name: 'receipt-ignored',
    file: 'src/raft/replication.ts',
    text: 'if (isReceipt) progress.received(response.rejectHint);',
    replacement: '',
    breaks: 'a follower whose WAL hangs gets no more than 512 appends',
    test: inCluster('a follower serves'),
  },
];
