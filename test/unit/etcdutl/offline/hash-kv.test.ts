import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { fromLatin1 } from '../../../../src/base/bytes.ts';
import { Bucket, NAMED_BUCKETS } from '../../../../src/base/ports/backend.ts';
import { hashKv } from '../../../../src/etcdutl/offline/hash-kv.ts';
import { MvccError, WriteBuffer } from '../../../../src/mvcc/index.ts';
import { writePointer } from '../../../../src/server/disk-backend/state-dir-pointer.ts';
import { MemoryBackend, MemoryBackendDisk } from '../../../sim/memory-backend.ts';
import { MemoryFileSystem } from '../../../sim/memory-file-system.ts';
import { contentOf, open, writtenInPlace } from '../../../support/core/bbolt/bbolt-files.ts';
import { golden } from '../../../support/core/bbolt/golden.ts';
import { RecordingLogger } from '../../../support/fakes/recording-logger.ts';

const CONTENT = contentOf(open(golden('etcd-3.5.30.db')));

function withFile(path: string, bytes: Uint8Array): MemoryFileSystem {
  const files = new MemoryFileSystem();
  files.makeDirectory('/data/member/snap');
  const file = files.open(path, 'create');
  file.write(bytes, 0);
  file.close();
  return files;
}

const locks = { lockedByOthers: () => [] };
const noState = () => assert.fail('no etcd-ts backend should be opened');

/** An etcd-ts backend with the rows of CONTENT and valid batch markers. */
async function inBackend(): Promise<MemoryBackendDisk> {
  const disk = new MemoryBackendDisk();
  const backend = await MemoryBackend.open(disk);
  const start = { consistentIndex: 0, term: 0, currentRevision: 1, batch: 0 };
  const buffer = new WriteBuffer(start, backend);
  for (const [name, bucket] of NAMED_BUCKETS) {
    for (const [key, value] of Object.entries(CONTENT[name] ?? {})) {
      buffer.put(bucket, fromLatin1(key), fromLatin1(value));
    }
  }
  buffer.setApplied(5, 1);
  await buffer.flush();
  await backend.close();
  return disk;
}

describe('offline hashKv', () => {
  it('a database file, an etcd directory and an etcd-ts directory hash the same', async () => {
    const files = withFile('/data/member/snap/db', writtenInPlace(CONTENT));
    const etcdTsFiles = new MemoryFileSystem();
    etcdTsFiles.makeDirectory('/data/member/kv/1');
    await writePointer(etcdTsFiles, '/data/member/kv', 1);
    const state = await inBackend();
    for (const revision of [0, 758, 700, 600]) {
      const ofFile = await hashKv(
        '/data/member/snap/db',
        revision,
        {
          files,
          locks,
          openBackend: noState,
        },
        new RecordingLogger(),
      );
      const ofDir = await hashKv(
        '/data',
        revision,
        { files, locks, openBackend: noState },
        new RecordingLogger(),
      );
      const opened: string[] = [];
      const openBackend = (path: string) => {
        opened.push(path);
        return MemoryBackend.open(state);
      };
      assert.deepEqual(ofDir, ofFile);
      assert.deepEqual(
        await hashKv(
          '/data',
          revision,
          { files: etcdTsFiles, locks, openBackend },
          new RecordingLogger(),
        ),
        ofFile,
      );
      assert.deepEqual(opened, ['/data/member/kv/1']);
      assert.ok(!(ofFile instanceof MvccError));
    }
  });

  it('rejects a backend with a missing batch, and releases its lock', async () => {
    const files = new MemoryFileSystem();
    files.makeDirectory('/data/member/kv/1');
    await writePointer(files, '/data/member/kv', 1);
    const whole = new MemoryBackendDisk();
    const backend = await MemoryBackend.open(whole);
    const start = { consistentIndex: 0, term: 0, currentRevision: 1, batch: 0 };
    const buffer = new WriteBuffer(start, backend);
    for (let index = 1; index <= 3; index++) {
      buffer.put(Bucket.lease, fromLatin1(`${index}`), fromLatin1('x'));
      buffer.setApplied(index, 1);
      await buffer.flush();
    }
    await backend.close();
    whole.dropBatch(1);
    const openBackend = () => MemoryBackend.open(whole);
    await assert.rejects(hashKv('/data', 0, { files, locks, openBackend }, new RecordingLogger()), {
      code: 'BACKEND_CORRUPT',
    });
    assert.equal(whole.lockedBy, undefined);
  });

  it('rejects a file that another process has locked', async () => {
    const path = '/data/member/snap/db';
    const files = withFile(path, golden('etcd-3.5.30.db'));
    const busy = { lockedByOthers: (paths: readonly string[]) => [...paths] };
    await assert.rejects(
      hashKv('/data', 0, { files, locks: busy, openBackend: noState }, new RecordingLogger()),
      {
        code: 'OFFLINE_REFUSED',
        message: `${path} is in use by another process`,
      },
    );
  });

  it('returns an error for a compacted or future revision', async () => {
    const files = withFile('/data/member/snap/db', golden('etcd-3.5.30.db'));
    const ports = { files, locks, openBackend: noState };
    const codes = [];
    for (const revision of [2, 10_000]) {
      const found = await hashKv('/data', revision, ports, new RecordingLogger());
      codes.push(found instanceof MvccError ? found.code : found);
    }
    assert.deepEqual(codes, ['MVCC_COMPACTED', 'MVCC_FUTURE_REVISION']);
  });
});
