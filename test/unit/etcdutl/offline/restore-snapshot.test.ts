import assert from 'node:assert/strict';
import { createHash } from 'node:crypto';
import { describe, it } from 'node:test';
import { concatBytes, latin1 } from '../../../../src/base/bytes.ts';
import { BboltFile } from '../../../../src/bbolt/index.ts';
import { OfflineError } from '../../../../src/etcdutl/offline/errors.ts';
import {
  type RestoreOptions,
  restoreSnapshot,
} from '../../../../src/etcdutl/offline/restore-snapshot.ts';
import { INLINE_BYTES_MAX } from '../../../../src/etcdutl/offline/snapshot-digest.ts';
import { parseMemberUrl } from '../../../../src/member/config/member-url.ts';
import { revisionKey } from '../../../../src/mvcc/index.ts';
import { MemoryFileSystem } from '../../../sim/memory-file-system.ts';
import { type Content, contentOf, open } from '../../../support/core/bbolt/bbolt-files.ts';
import { golden } from '../../../support/core/bbolt/golden.ts';
import { RecordingLogger } from '../../../support/fakes/recording-logger.ts';

const DB = golden('etcd-3.6.14.db');
const DIGEST = new Uint8Array(createHash('sha256').update(DB).digest());
/** Ids that etcdutl gives to these members: `8e9e05c52164694d` and `93b71e4d2422e3f2`. */
const [A, B] = ['http://localhost:2380', 'http://localhost:3380'].map(parseMemberUrl);

function options(overrides: Partial<RestoreOptions> = {}): RestoreOptions {
  assert.ok(A && B);
  const own = { name: 'a', peerUrls: [A] };
  return {
    path: '/snapshot.db',
    dataDir: '/data',
    walDir: undefined,
    cluster: { own, members: [{ name: 'b', peerUrls: [B] }, own] },
    token: 'etcd-cluster',
    skipsDigest: false,
    bumpsRevision: 0,
    segmentBytes: 4096,
    logFields: { path: '/snapshot.db' },
    ...overrides,
  };
}

function disk(snapshot: Uint8Array): MemoryFileSystem {
  const files = new MemoryFileSystem();
  const file = files.open('/snapshot.db', 'create');
  file.write(snapshot, 0);
  file.close();
  return files;
}

interface Restored {
  readonly content: Content;
  readonly logger: RecordingLogger;
}

async function restore(
  snapshot: Uint8Array,
  overrides?: Partial<RestoreOptions>,
): Promise<Restored> {
  const files = disk(snapshot);
  const logger = new RecordingLogger();
  await restoreSnapshot(options(overrides), { files, logger });
  const db = files.open('/data/member/snap/db', 'read');
  return { content: contentOf(BboltFile.open(db)), logger };
}

const original = contentOf(open(DB));
const u64 = (value: number): string => `\0\0\0\0\0\0\0${String.fromCharCode(value)}`;
const META = {
  ...original['meta'],
  consistent_index: u64(2),
  term: u64(1),
  confState: '{"voters":[10276657743932975437,10644009560981038066],"auto_leave":false}',
};
const MEMBERS = {
  '8e9e05c52164694d': '{"id":10276657743932975437,"peerURLs":["http://localhost:2380"],"name":"a"}',
  '93b71e4d2422e3f2': '{"id":10644009560981038066,"peerURLs":["http://localhost:3380"],"name":"b"}',
};

describe('restore snapshot', () => {
  it('keeps all rows except the membership, consistent index, term and ConfState', async () => {
    const { content, logger } = await restore(concatBytes([DB, DIGEST]));
    assert.deepEqual(content, { ...original, members: MEMBERS, members_removed: {}, meta: META });
    assert.deepEqual(
      logger.lines.map(({ message }) => message),
      [
        'restoring snapshot',
        'Trimming membership information from the backend...',
        'added member',
        'added member',
        'restored snapshot',
      ],
    );
    assert.deepEqual(logger.lines[2]?.fields, {
      'cluster-id': '48fb28b28d40c36',
      'local-member-id': '0',
      'added-peer-id': '8e9e05c52164694d',
      'added-peer-peer-urls': ['http://localhost:2380'],
      'added-peer-is-learner': false,
    });
  });

  it('--bump-revision adds a row at the new revision and schedules a compaction', async () => {
    const { content, logger } = await restore(concatBytes([DB, DIGEST]), { bumpsRevision: 1000 });
    const row = latin1(revisionKey(1758, 0));
    assert.deepEqual(content['key'], { ...original['key'], [row]: '' });
    assert.deepEqual(content['meta'], { ...META, scheduledCompactRev: row });
    assert.deepEqual(
      logger.lines.slice(2, 4).map(({ fields }) => fields),
      [
        { 'latest-revision': 758, 'bump-amount': 1000, 'new-latest-revision': 1758 },
        { revision: 1758 },
      ],
    );
  });

  it('--skip-hash-check accepts a file without a digest', async () => {
    const { content } = await restore(DB, { skipsDigest: true });
    assert.deepEqual(content['key'], original['key']);
  });

  it('--skip-hash-check accepts a wrong digest', async () => {
    const { content } = await restore(concatBytes([DB, new Uint8Array(32)]), {
      skipsDigest: true,
    });
    assert.deepEqual(content['key'], original['key']);
  });

  const assertRejected = async (
    snapshot: Uint8Array,
    text: string | RegExp,
    overrides?: Partial<RestoreOptions>,
  ): Promise<void> => {
    const files = disk(snapshot);
    await assert.rejects(
      restoreSnapshot(options(overrides), { files, logger: new RecordingLogger() }),
      (error: unknown) => {
        assert.ok(error instanceof OfflineError && error.code === 'OFFLINE_REFUSED');
        assert.match(error.message, typeof text === 'string' ? new RegExp(`^${text}$`) : text);
        return true;
      },
    );
    assert.deepEqual(files.list('/'), ['snapshot.db']);
  };

  it('rejects a file without a digest, and creates nothing', async () => {
    await assertRejected(DB, 'snapshot missing hash but --skip-hash-check=false');
  });

  it('rejects a digest mismatch, and reports both digests', async () => {
    const wrong = `expected sha256 \\[${'0 '.repeat(31)}0\\], got \\[${DIGEST.join(' ')}\\]`;
    await assertRejected(concatBytes([DB, new Uint8Array(32)]), wrong);
    const changed = concatBytes([DB, DIGEST]);
    changed[100_000] = (changed[100_000] ?? 0) ^ 1;
    await assertRejected(changed, /^expected sha256 /);
  });

  it('rejects a bump above 2^52', async () => {
    const text =
      /^--bump-revision is too large: revision 758 may be raised by at most 4503599627370496,/;
    for (const bumpsRevision of [2 ** 52 + 1, 2 ** 53 - 800, Number.MAX_SAFE_INTEGER])
      await assertRejected(concatBytes([DB, DIGEST]), text, { bumpsRevision });
  });

  it('rejects a file shorter than a digest, even with --skip-hash-check', async () => {
    const text = 'seek /snapshot.db: invalid argument';
    await assertRejected(DB.subarray(0, 31), text);
    await assertRejected(DB.subarray(0, 31), text, { skipsDigest: true });
  });

  it('rejects a directory as the snapshot path', async () => {
    const files = disk(DB);
    files.makeDirectory('/folder');
    const ports = { files, logger: new RecordingLogger() };
    await assert.rejects(restoreSnapshot(options({ path: '/folder' }), ports), {
      message: 'read /folder: is a directory',
    });
  });

  it('rejects a truncated file even with --skip-hash-check, and creates nothing', async () => {
    const files = disk(DB.subarray(0, 100_000));
    const ports = { files, logger: new RecordingLogger() };
    await assert.rejects(restoreSnapshot(options({ skipsDigest: true }), ports), {
      code: 'BBOLT_TRUNCATED',
    });
    assert.deepEqual(files.list('/'), ['snapshot.db']);
  });
});

describe('restore a snapshot that another thread hashes', () => {
  // bbolt ignores what follows its last page.
  const padded = concatBytes([DB, new Uint8Array(INLINE_BYTES_MAX)]);
  const digest = new Uint8Array(createHash('sha256').update(padded).digest());

  /** The thread reports `found` only after the database has been written, or has failed. */
  function start(content: Uint8Array, found: Uint8Array | undefined) {
    const files = disk(concatBytes([content, digest]));
    const sha256InThread = async (path: string, bytes: number) => {
      assert.deepEqual([path, bytes], ['/snapshot.db', padded.length]);
      for (let turn = 0; turn < 20; turn++) await new Promise(setImmediate);
      return found;
    };
    const done = restoreSnapshot(options(), {
      files,
      logger: new RecordingLogger(),
      sha256InThread,
    });
    return { files, done };
  }

  for (const [name, found] of [
    ['the right digest', digest],
    ['the thread fails', undefined],
  ] as const) {
    it(`${name} -> the directory appears once the digest is verified`, async () => {
      const { files, done } = start(padded, found);
      await new Promise(setImmediate);
      assert.deepEqual(files.list('/data'), ['member.unfinished']);
      await done;
      const restored = contentOf(BboltFile.open(files.open('/data/member/snap/db', 'read')));
      assert.deepEqual(restored['key'], original['key']);
    });
  }

  for (const [name, content, found] of [
    ['a wrong digest', padded, new Uint8Array(32)],
    ['the thread fails on a changed file', padded.slice().fill(1, -1), undefined],
    ['a file that is no database', padded.slice().fill(0, 0, 8192), new Uint8Array(32)],
  ] as const) {
    it(`${name} -> reports the digests, and leaves nothing`, async () => {
      const { files, done } = start(content, found);
      await assert.rejects(done, { code: 'OFFLINE_REFUSED', message: /^expected sha256 / });
      assert.deepEqual(files.list('/'), ['snapshot.db']);
    });
  }
});
