import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { BackendError } from '../../../../src/base/ports/backend.ts';
import { adviseOnMixedFiles } from '../../../../src/member/data-dir/start-advice.ts';
import { StateAheadError } from '../../../../src/member/data-dir/wal-checks.ts';
import { WalError } from '../../../../src/wal/index.ts';

function adviceOn(error: Error, walDir?: string): string {
  adviseOnMixedFiles(error, { dataDir: '/data', walDir });
  return error.message;
}

const gap = () => new WalError('WAL_SEQUENCE', 'gap');
const MOVES_MEMBER_ONLY = /run mv \/data\/member \/data\/member\.mixed, and put/;

describe('advice when an earlier copy was restored over the data directory', () => {
  it('segments between the copy and the leftovers were purged -> advises moving the member directory', () => {
    assert.match(adviceOn(gap()), MOVES_MEMBER_ONLY);
    assert.match(adviceOn(gap(), '/data/member/wal'), MOVES_MEMBER_ONLY);
  });

  it('a separate WAL directory is moved if its segments are mixed, and only then', () => {
    assert.match(adviceOn(gap(), '/wal'), /member\.mixed && mv \/wal \/wal\.mixed, and put/);
    assert.match(adviceOn(new BackendError('BACKEND_CORRUPT', 'rows'), '/wal'), MOVES_MEMBER_ONLY);
  });

  it('the suggested snapshot save command includes a separate WAL directory', () => {
    const advice = adviceOn(new StateAheadError('SERVER_START_REFUSED', 'ahead'), '/wal');
    assert.match(advice, /snapshot save --data-dir \/data --wal-dir \/wal state\.db/);
  });
});
