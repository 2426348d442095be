import assert from 'node:assert/strict';
import { createHash } from 'node:crypto';
import { once } from 'node:events';
import { mkdtemp, rm, symlink, truncate } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { describe, it, type TestContext } from 'node:test';
import { Worker } from 'node:worker_threads';
import { BackendError, isCorruption } from '../../../../src/base/ports/backend.ts';
import { WriteBuffer } from '../../../../src/mvcc/index.ts';
import { writeStateInThread } from '../../../../src/server/backend/database-thread.ts';
import { PackedBackend } from '../../../../src/server/backend/rows/packed-backend.ts';
import { ThreadSnapshot } from '../../../../src/server/backend/snapshot-thread.ts';
import {
  PART_BYTES,
  PARTS_AHEAD_MAX,
  type SnapshotThreadMessage,
} from '../../../../src/server/backend/snapshot-thread-messages.ts';
import { BackendMeters } from '../../../../src/server/meters/disk-meters.ts';
import { BackendSnapshot } from '../../../../src/server/snapshot/backend-snapshot.ts';
import { SnapshotError } from '../../../../src/server/snapshot/snapshot-error.ts';
import {
  SNAPSHOT_CHUNK_BYTES,
  SNAPSHOT_CHUNKS_KEPT,
  type StateSnapshot,
} from '../../../../src/server/snapshot/state-snapshot.ts';
import { RecordingLogger } from '../../../support/recording-logger.ts';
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
    const snapshot = await ThreadSnapshot.open(backend);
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
    const snapshot = await ThreadSnapshot.open(backend);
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
    const snapshot = await ThreadSnapshot.open(backend);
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
    const snapshot = await ThreadSnapshot.open(backend);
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
    const opening = ThreadSnapshot.open(backend);
    await Promise.all([assert.rejects(opening, isClosed), backend.close()]);
  });

  it('closing a partly read snapshot releases its view of the backend', async (t) => {
    const { backend, meters } = await createFixture(t);
    const snapshot = await ThreadSnapshot.open(backend);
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
      ThreadSnapshot.open(backend),
      (error) => error instanceof SnapshotError && error.code === 'SNAPSHOT_NO_INDEX',
    );
    assert.equal(meters.openViews, 0);
  });

  it('backpressure: without acknowledgements, at most PARTS_AHEAD_MAX parts are sent', async (t) => {
    const { directory } = await createFixture(t);
    assert.ok(ROWS * VALUE_BYTES > (PARTS_AHEAD_MAX + 2) * PART_BYTES);
    const script = '../../../../src/server/backend/snapshot-thread-worker.js';
    const worker = new Worker(new URL(script, import.meta.url), { workerData: { directory } });
    let parts = 0;
    const sent = new Promise<void>((resolve) => {
      worker.on('message', ({ kind }: SnapshotThreadMessage) => {
        if (kind === 'part') parts++;
        if (parts === PARTS_AHEAD_MAX) resolve();
      });
    });
    await sent;
    worker.postMessage({ kind: 'close' });
    await once(worker, 'exit');
    assert.equal(parts, PARTS_AHEAD_MAX);
  });
});

describe('errors of a thread that reads the backend', () => {
  const readers: Record<string, (fixture: Fixture) => Promise<unknown>> = {
    snapshot: ({ backend }) => ThreadSnapshot.open(backend),
    database: ({ backend, directory }) =>
      writeStateInThread(new RecordingLogger())(backend, {
        path: join(directory, 'db'),
        isUrgent: true,
        stop: new AbortController().signal,
      }),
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

    it(`MEMBER-I7: ${name} thread, a row file cannot be opened -> fails, but not with a BackendError`, async (t) => {
      const fixture = await createFixture(t, 10);
      const path = join(fixture.directory, '1.rows');
      await rm(path);
      await symlink(path, path);
      await assert.rejects(
        read(fixture),
        (error) => !(error instanceof BackendError) && /ELOOP/.test(String(error)),
      );
    });
  }
});
