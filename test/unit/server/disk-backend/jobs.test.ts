import assert from 'node:assert/strict';
import { createHash } from 'node:crypto';
import { mkdtemp, readFile, rm, symlink, truncate } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { describe, it, type TestContext } from 'node:test';
import { BackendError, isCorruption } from '../../../../src/base/ports/backend.ts';
import { BackendMeters } from '../../../../src/member/meters/disk-meters.ts';
import { BackendSnapshot } from '../../../../src/member/state-transfer/backend-snapshot.ts';
import { SnapshotError } from '../../../../src/member/state-transfer/snapshot-error.ts';
import {
  SNAPSHOT_CHUNK_BYTES,
  SNAPSHOT_CHUNKS_KEPT,
  type StateSnapshot,
} from '../../../../src/member/state-transfer/state-snapshot.ts';
import { WriteBuffer } from '../../../../src/mvcc/index.ts';
import { exportInThread, exportJobs } from '../../../../src/server/disk-backend/jobs/export-job.ts';
import { PART_BYTES } from '../../../../src/server/disk-backend/jobs/job-messages.ts';
import {
  JobThread,
  PARTS_AHEAD_MAX,
  SMALL_JOB_BYTES,
} from '../../../../src/server/disk-backend/jobs/job-thread.ts';
import {
  snapshotInThread,
  snapshotJobs,
} from '../../../../src/server/disk-backend/jobs/snapshot-job.ts';
import { PackedBackend } from '../../../../src/server/disk-backend/rows/packed-backend.ts';
import { RecordingLogger } from '../../../support/fakes/recording-logger.ts';
import { fillState, MEMBER, noPause, PLACE } from '../../../support/server/snapshots.ts';

const ROWS = 2000;
const VALUE_BYTES = 3000;

interface Fixture {
  readonly directory: string;
  readonly backend: PackedBackend;
  readonly buffer: WriteBuffer;
  readonly meters: BackendMeters;
}

/** Creates an on-disk backend. By default, its snapshot has more than PARTS_AHEAD_MAX parts. */
async function createFixture(t: TestContext, rows = ROWS): Promise<Fixture> {
  const directory = await mkdtemp(join(tmpdir(), 'etcd-ts-image-'));
  const meters = new BackendMeters();
  const backend = await PackedBackend.open(directory, 'create', { meters });
  t.after(async () => {
    await backend.close();
    await rm(directory, { recursive: true, force: true });
  });
  const start = { consistentIndex: 0, term: 0, currentRevision: 1, batch: 0 };
  const buffer = new WriteBuffer(start, backend);
  if (rows > 0) {
    fillState(buffer, rows, VALUE_BYTES);
    await buffer.flush();
  }
  return { directory, backend, buffer, meters };
}

async function digestOf(snapshot: StateSnapshot): Promise<string> {
  const digest = createHash('sha256');
  let bytes = 0;
  for await (const chunk of snapshot.chunks()) {
    digest.update(chunk);
    bytes += chunk.length;
    assert.ok(chunk.length === SNAPSHOT_CHUNK_BYTES || bytes === snapshot.sizeBytes);
  }
  assert.equal(bytes, snapshot.sizeBytes);
  return digest.digest('hex');
}

const isClosed = (error: unknown): boolean =>
  error instanceof BackendError && error.code === 'BACKEND_CLOSED';

describe('snapshot thread', () => {
  it('IMAGE-I10: produces the same snapshot and digest as the main thread', async (t) => {
    const { backend, meters } = await createFixture(t);
    const local = await BackendSnapshot.open({ backend, yieldTurn: noPause });
    const expected = await digestOf(local);
    await local.close();
    const snapshot = await snapshotInThread(backend);
    assert.deepEqual(snapshot.facts, { ...PLACE, storageVersion: '3.6.0' });
    assert.deepEqual(snapshot.membership.members, [MEMBER]);
    assert.equal(snapshot.sizeBytes, local.sizeBytes);
    assert.equal(meters.openViews, 1);
    assert.equal(await digestOf(snapshot), expected);
    assert.equal(Buffer.from(snapshot.digest()).toString('hex'), expected);
    await snapshot.close();
    assert.equal(meters.openViews, 0);
  });

  it('IMAGE-I11: a chunk stays valid until SNAPSHOT_CHUNKS_KEPT more have been requested', async (t) => {
    const { backend } = await createFixture(t);
    const snapshot = await snapshotInThread(backend);
    const digest = createHash('sha256');
    const kept: Uint8Array[] = [];
    for await (const chunk of snapshot.chunks()) {
      kept.push(chunk);
      if (kept.length > SNAPSHOT_CHUNKS_KEPT) digest.update(kept.shift() as Uint8Array);
    }
    for (const chunk of kept) digest.update(chunk);
    assert.deepEqual(new Uint8Array(digest.digest()), snapshot.digest());
    await snapshot.close();
  });

  it('IMAGE-I3: writes during a snapshot succeed, and are not included in it', async (t) => {
    const { backend, buffer } = await createFixture(t);
    const local = await BackendSnapshot.open({ backend, yieldTurn: noPause });
    const snapshot = await snapshotInThread(backend);
    for (let n = 0; n < ROWS; n++) {
      const kv = new Uint8Array(VALUE_BYTES);
      buffer.putRevision({ main: ROWS + 2 + n, sub: 0, tombstone: false, kv });
    }
    buffer.setApplied(PLACE.index + 1, PLACE.term);
    await buffer.flush();
    assert.equal(await digestOf(snapshot), await digestOf(local));
    await snapshot.close();
    await local.close();
  });

  it('the backend is closed during a snapshot -> BACKEND_CLOSED, and the lock is released', async (t) => {
    const { directory, backend } = await createFixture(t);
    const snapshot = await snapshotInThread(backend);
    const chunks = snapshot.chunks()[Symbol.asyncIterator]();
    await chunks.next();
    await backend.close();
    await assert.rejects(async () => {
      while ((await chunks.next()).done !== true);
    }, isClosed);
    await snapshot.close();
    await (await PackedBackend.open(directory, 'existing')).close();
  });

  it('the backend is closed while the snapshot is opening -> BACKEND_CLOSED', async (t) => {
    const { backend } = await createFixture(t);
    const opening = snapshotInThread(backend);
    await Promise.all([assert.rejects(opening, isClosed), backend.close()]);
  });

  it('closing a partly read snapshot releases its view of the backend', async (t) => {
    const { backend, meters } = await createFixture(t);
    const snapshot = await snapshotInThread(backend);
    for await (const chunk of snapshot.chunks()) {
      assert.equal(chunk.length, SNAPSHOT_CHUNK_BYTES);
      break;
    }
    await snapshot.close();
    await snapshot.close();
    assert.equal(meters.openViews, 0);
  });

  it('a backend with no applied entry -> SNAPSHOT_NO_INDEX', async (t) => {
    const { backend, meters } = await createFixture(t, 0);
    await assert.rejects(
      snapshotInThread(backend),
      (error) => error instanceof SnapshotError && error.code === 'SNAPSHOT_NO_INDEX',
    );
    assert.equal(meters.openViews, 0);
  });

  it('backpressure: a consumer that stops leaves PARTS_AHEAD_MAX parts requested', async (t) => {
    const { backend } = await createFixture(t);
    assert.ok(ROWS * VALUE_BYTES > (PARTS_AHEAD_MAX + 2) * PART_BYTES);
    const thread = new JobThread(backend);
    await thread.call('openSnapshot', thread.directory, 'bbolt');
    const { mock } = t.mock.method(thread, 'call');
    await thread.parts().next();
    await Promise.all(mock.calls.map(async ({ result }) => result));
    assert.equal(mock.callCount(), PARTS_AHEAD_MAX);
    await thread.release();
  });
});

describe('where a job runs', () => {
  const logger = new RecordingLogger();
  const stop = new AbortController().signal;
  const LARGE_ROWS = Math.ceil(SMALL_JOB_BYTES / VALUE_BYTES);

  for (const [size, rows, threads] of [
    ['small', 60, 0],
    ['large', LARGE_ROWS, 1],
  ] as const) {
    it(`a ${size} backend -> ${threads} threads for a snapshot or an export, and none at a stop`, async (t) => {
      const { backend, directory } = await createFixture(t, rows);
      const { mock } = t.mock.method(backend, 'addReader');
      const snapshot = await snapshotJobs(logger)(backend, 'bbolt');
      await digestOf(snapshot);
      await snapshot.close();
      assert.equal(mock.callCount(), threads);
      const [periodic, last] = [join(directory, 'periodic'), join(directory, 'last')];
      await exportJobs(logger)(backend, { path: periodic, isAtStop: false, stop });
      await exportJobs(logger)(backend, { path: last, isAtStop: true, stop });
      assert.equal(mock.callCount(), 2 * threads);
      assert.ok((await readFile(periodic)).equals(await readFile(last)));
    });
  }

  it('an export in a thread is aborted -> rejects, and releases the backend', async (t) => {
    const { backend, directory, meters } = await createFixture(t);
    const aborted = new AbortController();
    const target = { path: join(directory, 'db'), unsafeNoFsync: true };
    const exported = exportInThread(backend, target, aborted.signal);
    aborted.abort();
    await assert.rejects(exported, isClosed);
    assert.equal(meters.openViews, 0);
  });
});

describe('errors of a thread that reads the backend', () => {
  const readers: Record<string, (fixture: Fixture) => Promise<unknown>> = {
    snapshot: ({ backend }) => snapshotInThread(backend),
    database: ({ backend, directory }) =>
      exportInThread(
        backend,
        { path: join(directory, 'db'), unsafeNoFsync: true },
        new AbortController().signal,
      ),
  };
  for (const [name, read] of Object.entries(readers)) {
    for (const [fault, cause] of [
      ['truncated', (path: string) => truncate(path, 1000)],
      ['removed', (path: string) => rm(path)],
    ] as const) {
      it(`MEMBER-I7: ${name} thread, a row file is ${fault} -> reported as corruption`, async (t) => {
        const fixture = await createFixture(t, 10);
        await cause(join(fixture.directory, '1.rows'));
        await assert.rejects(read(fixture), isCorruption);
      });
    }

    it(`MEMBER-I7: ${name} thread, a row file cannot be opened -> fails, but is not reported as corruption`, async (t) => {
      const fixture = await createFixture(t, 10);
      const path = join(fixture.directory, '1.rows');
      await rm(path);
      await symlink(path, path);
      await assert.rejects(
        read(fixture),
        (error) => !isCorruption(error) && /ELOOP/.test(String(error)),
      );
    });
  }
});
