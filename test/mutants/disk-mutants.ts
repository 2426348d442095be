/** Safety lines of what is on disk: log, batches of state, snapshots. */
import type { Mutant } from './mutant.ts';

export const DISK_MUTANTS: readonly Mutant[] = [
  {
    name: 'no-fsync',
    file: 'src/wal/appender.ts',
    text: '    file.dataSync();\n',
    replacement: '',
    breaks: 'says of the log that it is synced, and has not synced it',
  },
  {
    name: 'hard-state-unsynced',
    file: 'src/wal/appender.ts',
    text: 'if (state.term !== before.term || state.vote !== before.vote || reachesSnapshot) {',
    replacement: 'if (reachesSnapshot) {',
    breaks: 'says of a term and a vote that they are synced, and has not synced them',
  },
  {
    name: 'repair-cuts-good-record',
    file: 'src/wal/open-wal.ts',
    text: '  truncateTornTail(files, path, offset);',
    replacement: '  truncateTornTail(files, path, Math.max(0, offset - 512));',
    breaks: 'the repair of an interrupted write takes records before it, too',
  },
  {
    name: 'snapshot-record-ignored',
    file: 'src/wal/valid-snapshots.ts',
    text: '    found.push(decodeRecord(WalSnapshot, record));\n',
    replacement: '    if (found.length === 0) found.push(decodeRecord(WalSnapshot, record));\n',
    breaks: 'a start does not see where the log says that a snapshot is',
  },
  {
    name: 'snapshot-before-state',
    file: 'src/member/runtime/state/log-snapshots.ts',
    text: '    await buffer.flush();\n',
    replacement: '',
    breaks: 'a snapshot gives up log whose state is not on disk',
  },
  {
    name: 'snapshot-unsynced',
    file: 'src/member/state-transfer/receive-snapshot.ts',
    text: '    await file.sync();\n',
    replacement: '',
    breaks: 'raft hears of a snapshot whose snapshot a power loss takes',
  },
  {
    name: 'rows-removed-at-start',
    file: 'src/server/disk-backend/state-dir.ts',
    text: 'if ((await markedIndex(files, folder)) === undefined) await',
    replacement: 'await',
    breaks: 'removes a received row stream at startup, although the WAL already depends on it',
  },
  {
    name: 'install-halfway',
    file: 'src/member/state-transfer/import-snapshot.ts',
    text: '    this.buffer.put(bucket, key, value);\n',
    replacement: '    if (bucket !== Bucket.lease) this.buffer.put(bucket, key, value);\n',
    breaks: 'a state is put in place before all of its rows are there',
  },
  {
    name: 'install-not-logged',
    file: 'src/member/runtime/node/node-wal.ts',
    text: 'log.saveSnapshot(ready.snapshot, ',
    replacement: 'log.append(encodeBatch([], undefined), ',
    breaks: 'the WAL does not restart at the index of an installed snapshot',
  },
  {
    name: 'batch-without-index',
    file: 'src/mvcc/write-buffer.ts',
    text: 'this.put(Bucket.meta, MetaKey.consistentIndex, u64BeBytes(BigInt(this.#appliedIndex)));',
    replacement: '',
    breaks: 'state on disk does not say up to where the log is in it, so entries apply twice',
  },
  {
    name: 'conf-state-not-kept',
    file: 'src/member/apply/applier.ts',
    text: '    buffer.setConfState(confStateJson(applied.confState));\n',
    replacement: '',
    breaks: 'a restart forgets who votes',
  },
  {
    name: 'compaction-not-kept',
    file: 'src/mvcc/store.ts',
    text: '    this.#ports.buffer.put(Bucket.meta, MetaKey.scheduledCompactRev, revisionKey(revision, 0));\n',
    replacement: '',
    breaks: 'a restart in the middle of a compaction forgets it',
  },
];
