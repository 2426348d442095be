import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import type { FileSystem } from '../../../../src/base/ports/file-system.ts';
import { advise } from '../../../../src/member/data-dir/start-advice.ts';
import { WalMismatchError } from '../../../../src/member/data-dir/wal-checks.ts';
import {
  BACKUP_PLACEHOLDER,
  checkWalOwner,
  type DatabaseFacts,
} from '../../../../src/member/data-dir/wal-owner.ts';
import { LogFiles, memberOf } from '../../../support/server/log-files.ts';

const INNER = '/data/member/wal';
const PREDATES = { message: /^the WAL in \/wal does not belong .* from before the restore/ };
const DIFFERS = { message: /differs from the WAL that fits/ };

/** Checks the WAL in `/wal` against a database of member 1 that ends with entry `index`. */
function check(
  disk: LogFiles,
  index: number,
  facts: Partial<DatabaseFacts> = {},
  files?: FileSystem,
) {
  const membership = {
    members: [memberOf(1n)],
    removed: [],
    version: undefined,
    downgradeTarget: undefined,
  };
  const database = { memberDirectory: '/data/member', index, membership, isUntouched: false };
  checkWalOwner(disk.read('/wal'), { ...database, ...facts }, files ?? disk.files);
}

function only(id: bigint, name = 'm'): Partial<DatabaseFacts> {
  const members = [{ ...memberOf(id), name }];
  return { membership: { members, removed: [], version: undefined, downgradeTarget: undefined } };
}

describe('STORAGE-I20: whether a WAL belongs to the database', () => {
  it('the WAL of a bootstrap, with the same IDs as the restore -> rejected, also after the restored member has run', () => {
    const disk = new LogFiles()
      .write('/wal', { writes: 'abc' })
      .write('/new', { isRestored: true });
    for (const index of [1, 3]) assert.throws(() => check(disk, index), PREDATES);
  });

  it('the WAL of an earlier restore -> rejected on any sign that no server has run on the database', () => {
    const disk = new LogFiles().write('/wal', { isRestored: true, writes: 'abc' });
    const snapAt = (snapMs: number): FileSystem =>
      Object.assign(Object.create(null) as FileSystem, {
        list: (path: string) => disk.files.list(path),
        stat: (path: string) => {
          const found = disk.files.stat(path);
          return found && { ...found, modifiedMs: path.endsWith('.snap') ? snapMs : 2 };
        },
      });
    check(disk, 1, {}, snapAt(1));
    assert.throws(() => check(disk, 1, {}, snapAt(3)), PREDATES);
    assert.throws(() => check(disk, 1, { isUntouched: true }), PREDATES);
    assert.throws(() => check(disk.write(INNER, { isRestored: true }), 1), PREDATES);
  });

  it('two WALs fit -> the given one must continue the one in the data directory', () => {
    const withInner = (writes: string, member = 1n) =>
      new LogFiles().write('/wal', { writes: 'abc' }).write(INNER, { writes, member });
    check(withInner('ab'), 2);
    check(withInner('abc'), 4);
    for (const disk of [withInner('ax'), withInner('abcd'), withInner('', 2n)])
      assert.throws(() => check(disk, 1), DIFFERS);
  });

  it('the database has outgrown the WAL in the data directory -> that is a leftover', () => {
    check(new LogFiles().write('/wal', { writes: 'abc' }).write(INNER, { isRestored: true }), 3);
  });

  it('the database has only other members -> rejected, unless the WAL has one of them, or a tool left it so', () => {
    const disk = new LogFiles().write('/wal', { writes: 'a' });
    assert.throws(() => check(disk, 2, only(7n)), { message: /member 1 .* only other members/ });
    check(disk, 2, only(7n, BACKUP_PLACEHOLDER));
    check(new LogFiles().write('/wal', { member: 9n, added: [7n] }), 1, only(7n));
    const restoredBy34 = new LogFiles().write('/wal', { isRestored: true, writes: 'a' });
    check(restoredBy34, 1, only(7n));
    assert.throws(() => check(restoredBy34, 2, only(7n)), WalMismatchError);
  });

  it('the error names the other WAL and how to use it, but not a mere copy', () => {
    const hintWith = (writes: string): string => {
      const { files } = new LogFiles().write('/wal', { writes: 'a' }).write(INNER, { writes });
      const error = new WalMismatchError('SERVER_START_REFUSED', 'mismatch');
      advise(error, { dataDir: '/data', walDir: '/wal' }, files);
      return String(Reflect.get(error, 'hint'));
    };
    assert.match(hintWith(''), /run mv \/wal \/wal\.old && mv \/data\/member\/wal \/wal\./);
    assert.match(
      hintWith('a'),
      /^If this database was restored or last run with another --wal-dir/,
    );
  });
});
