/** Bugs that the history of real clients and processes must reveal. They need root and `bindfs`. */
import type { Mutant, MutantTest } from './mutant.ts';
import { READ_TXN_MOVES_ON } from './request-mutants.ts';

const test: MutantTest = { file: 'live/all-faults/all-faults.live', pattern: '^three members' };

export const LIVE_MUTANTS: readonly Mutant[] = [
  {
    name: 'reader-wrong-byte',
    file: 'src/server/disk-backend/rows/row-files.ts',
    text: 'if (!isVerified) this.#verifyChunk(address, bytes);',
    replacement: `if (!isVerified) this.#verifyChunk(address, bytes);
      if (bytes.length > 6000 && this.#meters.fetchedChunks % 20 === 0) bytes[bytes.length - 1] ^= 1;`,
    breaks: 'some chunks from the disk have a wrong last byte, which no checksum finds',
    test,
  },
  {
    name: 'reader-buffer-reused',
    file: 'src/base/byte-arena.ts',
    text: 'if (view.length >= LASTING_BYTES_MIN) return owned(view);',
    replacement: 'if (view.length > 0) return view as OwnedBytes;',
    breaks: 'the next row from the disk overwrites a value whose checksum was already verified',
    test,
  },
  {
    name: 'shared-row-outgrown',
    file: 'src/mvcc/shared-rows.ts',
    text: 'this.buckets[cell + 1] = fits ? this.#append(key, row) : 0;',
    replacement: 'if (fits) this.buckets[cell + 1] = this.#append(key, row);',
    breaks: 'connection threads serve the previous value of a key whose row is too long to share',
    test,
  },
  {
    name: 'follower-ignores-read-index',
    file: 'src/raft/reads.ts',
    text: '{ index: response.index, context }',
    replacement: '{ index: 0, context }',
    breaks: "a follower serves a linearizable read before it has applied the leader's commit index",
    test,
  },
  { ...READ_TXN_MOVES_ON, name: 'live-read-txn-moves-on', test },
];
