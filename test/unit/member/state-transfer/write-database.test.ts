import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { setImmediate } from 'node:timers/promises';
import { fromLatin1 } from '../../../../src/base/bytes.ts';
import { Bucket, NAMED_BUCKETS } from '../../../../src/base/ports/backend.ts';
import { BboltFile } from '../../../../src/bbolt/index.ts';
import { fileSource } from '../../../../src/etcdutl/offline/database-source.ts';
import type { OfflineError } from '../../../../src/etcdutl/offline/errors.ts';
import { backendSource } from '../../../../src/member/state-transfer/backend-source.ts';
import {
  type BucketEdit,
  type DatabaseEdits,
  writeDatabase,
} from '../../../../src/member/state-transfer/write-database.ts';
import { MemoryBackend, MemoryBackendDisk } from '../../../sim/memory-backend.ts';
import { MemoryFileSystem } from '../../../sim/memory-file-system.ts';
import {
  type Content,
  contentOf,
  open,
  writtenInPlace,
} from '../../../support/core/bbolt/bbolt-files.ts';
import { golden } from '../../../support/core/bbolt/golden.ts';

const rows = (content: Readonly<Record<string, string>>) =>
  Object.entries(content).map(([key, value]) => ({
    key: fromLatin1(key),
    value: fromLatin1(value),
  }));

/** Writes `content` with `edits`, simulates a power loss, and reads the file back. */
async function written(content: Content, edits: Record<string, BucketEdit> = {}): Promise<Content> {
  const source = fileSource(open(writtenInPlace(content)));
  return writtenFrom(source, new Map(Object.entries(edits)));
}

async function writtenFrom(
  source: ReturnType<typeof fileSource>,
  edits: DatabaseEdits,
): Promise<Content> {
  const files = new MemoryFileSystem();
  const file = files.open('/db', 'create');
  files.syncDirectory('/');
  await writeDatabase(source, edits, file);
  file.close();
  const recovered = files.afterPowerLoss({ below: () => 0 });
  return contentOf(BboltFile.open(recovered.open('/db', 'read')));
}

const many = (count: number, value: (at: number) => string): Record<string, string> =>
  Object.fromEntries(
    Array.from({ length: count }, (_, at) => [`k${String(at).padStart(6, '0')}`, value(at)]),
  );

describe('write database', () => {
  it('OFFLINE-I1: without edits, copies every row, also of non-etcd buckets', async () => {
    const content = { empty: {}, key: many(3000, (at) => 'v'.repeat(at)), other: { '\xff': '' } };
    assert.deepEqual(await written(content), content);
  });

  it('OFFLINE-I1: copies all rows of a database written by etcd', async () => {
    const file = open(golden('etcd-3.6.14.db'));
    assert.deepEqual(await writtenFrom(fileSource(file), new Map()), contentOf(file));
  });

  it("OFFLINE-I1: copies etcd's buckets from a backend, but not the bucket `own`", async () => {
    const backend = await MemoryBackend.open(new MemoryBackendDisk());
    const batch = backend.batch();
    batch.put(Bucket.own, fromLatin1('seal'), fromLatin1('x'));
    batch.put(Bucket.key, fromLatin1('a'), fromLatin1('1'));
    batch.put(Bucket.meta, fromLatin1('b'), fromLatin1('2'));
    await batch.commit();
    const found = await writtenFrom(backendSource(backend), new Map());
    const empty = Object.fromEntries(NAMED_BUCKETS.map(([name]) => [name, {}]));
    assert.deepEqual(found, { ...empty, key: { a: '1' }, meta: { b: '2' } });
  });

  it('put replaces a row, or inserts before, between or after existing rows', async () => {
    const put = rows({ z: '9', c: 'new', a: '0', d: '4' });
    const found = await written({ meta: { b: '1', c: '2', e: '3' } }, { meta: { put } });
    assert.deepEqual(found, { meta: { a: '0', b: '1', c: 'new', d: '4', e: '3', z: '9' } });
  });

  it('put merges rows in key order into a bucket of several slices', async () => {
    const key = many(2000, () => 'old');
    const put = rows({ k: 'first', k000511: 'new', k0005115: 'between', k9: 'last' });
    const found = await written({ key }, { key: { put } });
    const expected = { ...key, k: 'first', k000511: 'new', k0005115: 'between', k9: 'last' };
    assert.deepEqual(found, { key: expected });
  });

  it('`without` drops the listed rows or all rows, but not those in `put`', async () => {
    const meta = { a: '1', b: '2', c: '3' };
    const without = [fromLatin1('b'), fromLatin1('missing')];
    assert.deepEqual(await written({ meta }, { meta: { without } }), { meta: { a: '1', c: '3' } });
    const all = { without: 'all', put: rows({ b: 'new' }) } as const;
    assert.deepEqual(await written({ meta }, { meta: all }), { meta: { b: 'new' } });
    assert.deepEqual(await written({ meta }, { meta: { without: 'all' } }), { meta: {} });
  });

  it('an edit of a missing bucket creates the bucket', async () => {
    const put = rows({ a: '1' });
    const found = await written({ key: {}, meta: {} }, { lease: { put }, alarm: {} });
    assert.deepEqual(found, { alarm: {}, key: {}, lease: { a: '1' }, meta: {} });
  });

  it('a failed background sync rejects the write, with no sync left running', async () => {
    const value = new Uint8Array(1 << 20);
    const put = Array.from({ length: 40 }, (_, at) => ({ key: Uint8Array.of(at), value }));
    const failure = new Error('EIO');
    const seen = { syncs: 0, running: 0, writesDuringSync: 0 };
    const file = {
      write: () => {
        seen.writesDuringSync += seen.running;
      },
      dataSyncAsync: async () => {
        const isFirst = ++seen.syncs === 1;
        seen.running++;
        await setImmediate();
        seen.running--;
        if (isFirst) throw failure;
      },
    };
    const source = fileSource(open(writtenInPlace({})));
    await assert.rejects(writeDatabase(source, new Map([['key', { put }]]), file), failure);
    assert.ok(seen.writesDuringSync > 0);
    assert.equal(seen.running, 0);
  });

  it('a nested bucket -> OFFLINE_NESTED_BUCKET', async () => {
    const file = open(golden('bbolt-1.5.0-page-1024.db'));
    await assert.rejects(
      writtenFrom(fileSource(file), new Map()),
      ({ code }: OfflineError) => code === 'OFFLINE_NESTED_BUCKET',
    );
  });
});
