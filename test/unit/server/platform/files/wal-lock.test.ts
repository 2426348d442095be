import assert from 'node:assert/strict';
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { describe, it, type TestContext } from 'node:test';
import { WalLock } from '../../../../../src/server/platform/files/wal-lock.ts';
import { RecordingLogger } from '../../../../support/fakes/recording-logger.ts';

function walDirectory(t: TestContext, ...segments: string[]) {
  const directory = mkdtempSync(join(tmpdir(), 'etcd-ts-wal-lock-'));
  t.after(() => rmSync(directory, { recursive: true }));
  const add = (name: string): void => writeFileSync(join(directory, name), '');
  for (const name of segments) add(name);
  const logger = new RecordingLogger();
  const lock = (): WalLock => {
    const made = new WalLock(directory, logger);
    t.after(() => made.release());
    return made;
  };
  return { directory, add, lock, logger };
}

describe('WAL lock', () => {
  it('STORAGE-I15: the lock moves to new segments, and is free after release', async (t) => {
    const { add, lock } = walDirectory(t, '0.wal');
    const first = lock();
    first.acquire();
    assert.throws(() => lock().acquire(), /0\.wal is in use by another process/);
    for (const name of ['1.wal', '2.wal', '3.wal']) add(name);
    await first.follow();
    assert.throws(() => lock().acquire(), /2\.wal is in use by another process/);
    first.release();
    await first.follow();
    lock().acquire();
  });

  it('a locking failure other than a conflict logs one warning and does not throw', async (t) => {
    const { directory, lock, logger } = walDirectory(t);
    mkdirSync(join(directory, '0.wal'));
    const failing = lock();
    failing.acquire();
    await failing.follow();
    assert.equal(logger.lines.length, 1);
  });
});
