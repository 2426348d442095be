/** Bugs that only one shape of request reveals, often only while a write or a compaction overtakes it. */
import type { Mutant } from './mutant.ts';

export const READ_TXN_MOVES_ON: Mutant = {
  name: 'read-txn-moves-on',
  file: 'src/mvcc/txn/txn-scan.ts',
  text: 'new GetScan(sources, current,',
  replacement: 'new GetScan(sources, sources.revisions.current,',
  breaks: 'the gets of a read-only txn see writes that came after its compares',
  preset: 'reads',
};

export const REQUEST_MUTANTS: readonly Mutant[] = [
  READ_TXN_MOVES_ON,
  {
    name: 'compaction-ignores-read',
    file: 'src/mvcc/range/range-reader.ts',
    text: 'if (revision < compactRev) return true;',
    replacement: 'if (revision < 0) return true;',
    breaks: 'a compaction removes revisions that a read in progress still needs',
    preset: 'reads',
  },
  {
    name: 'range-stream-moves-on',
    file: 'src/member/api/range-stream.ts',
    text: 'revision: revision > 0 ? revision : this.#startRevision',
    replacement: 'revision',
    breaks: 'each chunk of a RangeStream is read at the newest revision',
    preset: 'reads',
  },
  {
    name: 'previous-lost-at-compaction',
    file: 'src/mvcc/history-reader.ts',
    text: 'revision < this.#revisions.compact ?',
    replacement: 'revision <= this.#revisions.compact ?',
    breaks: 'an event just after the compact revision lacks its prev_kv',
    preset: 'reads',
  },
  {
    name: 'lock-waits-once',
    file: 'src/member/api/lock-queue.ts',
    text: 'await this.#waitForDeletion(',
    replacement: 'return this.#waitForDeletion(',
    breaks: 'a waiter gets the lock when the waiter before it gives up',
  },
  {
    name: 'lease-lists-no-keys',
    file: 'src/member/api/lease.ts',
    text: '        visit(key);\n',
    replacement: '        if (member.raft.isLeader) visit(key);\n',
    breaks: "a follower omits a lease's keys from LeaseTimeToLive",
  },
];
