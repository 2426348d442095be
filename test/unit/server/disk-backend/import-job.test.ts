import assert from 'node:assert/strict';
import { createHash } from 'node:crypto';
import { rmSync, truncateSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { after, before, describe, it } from 'node:test';
import { Worker } from 'node:worker_threads';
import { FileError } from '../../../../src/base/ports/file-system.ts';
import {
  type OpenSnapshotReader,
  openBlockingReader,
} from '../../../../src/member/state-transfer/snapshot-reader.ts';
import { importInThread, importJobs } from '../../../../src/server/disk-backend/jobs/import-job.ts';
import { SMALL_JOB_BYTES } from '../../../../src/server/disk-backend/jobs/job-thread.ts';
import { NodeFileSystem } from '../../../../src/server/platform/files/node-file-system.ts';
import { THREAD_LOADED } from '../../../../src/server/platform/workers/thread-port.ts';
import { streamed } from '../../../support/core/bbolt/bbolt-files.ts';
import { RecordingLogger } from '../../../support/fakes/recording-logger.ts';
import { temporaryFolder } from '../../../support/processes.ts';
import { filledState, noPause, snapshotBytes } from '../../../support/server/snapshots.ts';

const files = new NodeFileSystem();
const folder = temporaryFolder();
const path = join(folder, 'db');
const inThread: OpenSnapshotReader = () => importInThread(path);
/** Long enough that the buffers of the parts are reused. */
let bytes: Uint8Array;

before(async () => {
  bytes = await snapshotBytes(await filledState(100, 100_000));
});
after(() => rmSync(folder, { recursive: true }));

async function readAll(open: OpenSnapshotReader, afterSlice = noPause) {
  const reader = await open(files, path);
  try {
    let rowBytes: number | undefined;
    while (rowBytes === undefined) rowBytes = await reader.checkStep();
    const membership = await reader.membership();
    const hash = createHash('sha256');
    await reader.rows((bucket, key, value) => {
      hash.update(`${bucket} ${key.length}`).update(key).update(value);
    }, afterSlice);
    return { facts: reader.facts, rowBytes, membership, rows: hash.digest('hex') };
  } finally {
    await reader.close();
  }
}

describe('import job', () => {
  it('IMAGE-I14: returns what the blocking reader returns', async () => {
    writeFileSync(path, bytes);
    assert.deepEqual(await readAll(inThread), await readAll(openBlockingReader));
  });

  for (const [name, prepare] of Object.entries({
    FileError: () => rmSync(path, { force: true }),
    BboltError: () => writeFileSync(path, bytes.slice().fill(1, 5e6, 6e6)),
    SnapshotError: () => writeFileSync(path, streamed({ meta: { term: 'short' } })),
    MembershipError: () => writeFileSync(path, streamed({ members: { a: '{' } })),
  })) {
    it(`IMAGE-I14: a ${name} keeps its class, code and message`, async () => {
      prepare();
      const describeError = (error: Error & { code: string }) => [
        error.constructor.name,
        error.code,
        error.message,
      ];
      const failureOf = (open: OpenSnapshotReader) => readAll(open).then(() => [], describeError);
      const failure = await failureOf(inThread);
      assert.equal(failure[0], name);
      assert.deepEqual(failure, await failureOf(openBlockingReader));
    });
  }

  it('a read fails, or the caller aborts, between two parts -> rejects', async () => {
    writeFileSync(path, bytes);
    await assert.rejects(
      readAll(inThread, () => Promise.reject(new Error('stopped'))),
      /stopped/,
    );
    await assert.rejects(
      readAll(inThread, async () => truncateSync(path)),
      { code: 'BBOLT_TRUNCATED' },
    );
  });

  it('IMAGE-I14: a small file needs neither a thread nor a blocking read', async () => {
    writeFileSync(path, await snapshotBytes(await filledState(100, 1000)));
    const logger = new RecordingLogger();
    const script = { newWorker: () => assert.fail('no thread'), findChange: async () => undefined };
    const backgroundOnly = { background: files.background } as NodeFileSystem;
    assert.deepEqual(
      await readAll(() => importJobs(logger, script)(backgroundOnly, path)),
      await readAll(openBlockingReader),
    );
  });

  const scriptOf = (source: string) => ({
    newWorker: () => new Worker(source, { eval: true }),
    findChange: async () => undefined,
  });

  it('the thread exits at its start -> the calling thread reads', async () => {
    assert.ok(bytes.length > SMALL_JOB_BYTES);
    writeFileSync(path, bytes);
    const logger = new RecordingLogger();
    assert.deepEqual(
      await readAll(importJobs(logger, scriptOf(''))),
      await readAll(openBlockingReader),
    );
    assert.match(JSON.stringify(logger.lines), /failed to start a thread/);
  });

  it('the thread exits with a request in flight -> FileError', async () => {
    const source = `require('node:worker_threads').parentPort
      .on('message', () => process.exit(3)).postMessage(${JSON.stringify(THREAD_LOADED)});`;
    await assert.rejects(importInThread(path, scriptOf(source)), FileError);
  });
});
