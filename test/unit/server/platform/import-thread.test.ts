import assert from 'node:assert/strict';
import { createHash } from 'node:crypto';
import { rmSync, truncateSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { after, before, describe, it } from 'node:test';
import { Worker } from 'node:worker_threads';
import { FileError } from '../../../../src/base/ports/file-system.ts';
import { readSnapshotsInThread } from '../../../../src/server/platform/import-thread/import-thread.ts';
import { NodeFileSystem } from '../../../../src/server/platform/node-file-system.ts';
import {
  type OpenSnapshotReader,
  openBlockingReader,
} from '../../../../src/server/snapshot/snapshot-reader.ts';
import { MemoryFileSystem } from '../../../sim/memory-file-system.ts';
import { streamed } from '../../../support/bbolt/bbolt-files.ts';
import { temporaryFolder } from '../../../support/processes.ts';
import { RecordingLogger } from '../../../support/recording-logger.ts';
import { filledState, noPause, snapshotBytes } from '../../../support/server/snapshots.ts';

const files = new NodeFileSystem();
const logger = new RecordingLogger();
const folder = temporaryFolder();
const path = join(folder, 'db');
/** The calling thread is given no access to the file. */
const inThread: OpenSnapshotReader = () =>
  readSnapshotsInThread(logger)(new MemoryFileSystem(), path);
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

describe('readSnapshotsInThread', () => {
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

  for (const [name, source, change] of [
    ['exits at its start', '', undefined],
    [
      'has loaded another version',
      "require('node:worker_threads').parentPort.postMessage(0)",
      new FileError('FILE_NOT_FOUND', { path, message: 'changed' }),
    ],
  ] as const) {
    it(`the thread ${name} -> the calling thread reads`, async () => {
      writeFileSync(path, bytes);
      const script = {
        start: async () => new Worker(source, { eval: true }),
        findChange: async () => change,
      };
      assert.deepEqual(
        await readAll(readSnapshotsInThread(logger, script)),
        await readAll(openBlockingReader),
      );
    });
  }
});
