import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { utf8Bytes } from '../../../../src/base/utf8.ts';
import { BboltError } from '../../../../src/bbolt/index.ts';
import { SnapshotError } from '../../../../src/member/state-transfer/snapshot-error.ts';
import { openSnapshot, withFilePath } from '../../../../src/member/state-transfer/snapshot-file.ts';
import { MemoryFileSystem } from '../../../sim/memory-file-system.ts';

describe('openSnapshot errors', () => {
  it('a file that is not a database -> BBOLT_NO_META, with the path in the message', () => {
    const files = new MemoryFileSystem();
    const file = files.open('/db', 'create');
    file.write(utf8Bytes('real'), 0);
    file.close();
    const expected = { code: 'BBOLT_NO_META', message: '/db: no valid meta page' };
    assert.throws(() => openSnapshot(files, '/db'), expected);
  });

  it('BboltError and SnapshotError get the path as a prefix; other errors do not', () => {
    const bbolt = withFilePath(new BboltError('BBOLT_DEPTH', 'a cycle'), '/db');
    assert.ok(bbolt instanceof BboltError);
    assert.equal(bbolt.message, '/db: a cycle');
    const snapshot = withFilePath(new SnapshotError('SNAPSHOT_BAD_ROW', 'a row'), '/db');
    assert.ok(snapshot instanceof SnapshotError);
    assert.equal(snapshot.message, '/db: a row');
    const other = new RangeError('a bug');
    assert.equal(withFilePath(other, '/db'), other);
  });
});
