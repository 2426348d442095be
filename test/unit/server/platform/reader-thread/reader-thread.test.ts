import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { rmSync } from 'node:fs';
import { open } from 'node:fs/promises';
import { join } from 'node:path';
import { describe, it, type TestContext } from 'node:test';
import { Worker } from 'node:worker_threads';
import { crc32 } from 'node:zlib';
import { BATCH_BYTES_MAX } from '../../../../../src/server/platform/reader-thread/read-queue.ts';
import { ReaderThread } from '../../../../../src/server/platform/reader-thread/reader-thread.ts';
import { THREAD_LOADED } from '../../../../../src/server/platform/workers/thread-port.ts';
import { temporaryFolder } from '../../../../support/processes.ts';
import { until } from '../../../../support/until.ts';

const CONTENT = randomBytes(2 * BATCH_BYTES_MAX);
type Extent = readonly [position: number, length: number];
const MANY = Array.from({ length: 1000 }, (_, at): Extent => [at * 997, 1 + at * 31]);

async function start(t: TestContext, reader = new ReaderThread()) {
  const folder = temporaryFolder();
  const handle = await open(join(folder, 'file'), 'w+');
  t.after(() => handle.close().then(() => rmSync(folder, { recursive: true })));
  await handle.writeFile(CONTENT);
  const pool = { reads: 0, busy: 0, busyMax: 0 };
  const read = async (target: Uint8Array, position: number): Promise<number> => {
    pool.reads++;
    pool.busyMax = Math.max(pool.busyMax, ++pool.busy);
    const reading = handle.read(target, 0, target.length, position);
    return (await reading.finally(() => pool.busy--)).bytesRead;
  };
  const readOne = ([position, length]: Extent, isUrgent = false) =>
    new Promise<boolean>((resolve, fail) => {
      const expected = CONTENT.subarray(position, position + length);
      const crc = crc32(expected);
      const done = (bytes: Uint8Array, isVerified: boolean) => {
        if (isVerified) assert.deepEqual(Buffer.from(bytes), expected);
        resolve(expected.equals(bytes));
      };
      reader.add({
        file: { read },
        descriptor: handle.fd,
        read: { extent: { offset: position, length, crc }, isUrgent, done, fail },
        onEnd: () => undefined,
      });
    });
  /** Checks the bytes, and returns how many of the reads went to the pool. */
  const check = async (extents: readonly Extent[]): Promise<number> => {
    pool.reads = 0;
    assert.ok((await Promise.all(extents.map((extent) => readOne(extent)))).every(Boolean));
    return pool.reads;
  };
  return { handle, pool, check, readOne };
}

describe('ReaderThread', () => {
  it('batches go to the thread; single, long, short and failed reads to the pool', async (t) => {
    const { handle, pool, check } = await start(t);
    await until('the thread runs', async () => (await check(MANY)) === 0);
    assert.equal(await check([[5, 100]]), 1);
    assert.equal(await check([...MANY, [3, BATCH_BYTES_MAX + 1], [CONTENT.length - 10, 100]]), 2);
    assert.equal(pool.busyMax, 2);
    await handle.close();
    await assert.rejects(check(MANY), { code: 'EBADF' });
  });

  it('bytes with another checksum -> read again by the pool, and not called verified', async (t) => {
    const { handle, pool, check, readOne } = await start(t);
    await until('the thread runs', async () => (await check(MANY)) === 0);
    await handle.write(Uint8Array.of(~(CONTENT[0] as number)), 0, 1, 0);
    const areEqual = await Promise.all(MANY.map((extent) => readOne(extent)));
    assert.deepEqual([areEqual.lastIndexOf(false), pool.reads], [0, 1]);
  });

  it('urgent reads pass those that wait', async (t) => {
    const { check, readOne } = await start(t);
    await until('the thread runs', async () => (await check(MANY)) === 0);
    let completed = 0;
    const others = MANY.map((extent) => readOne(extent).then(() => completed++));
    await Promise.all(MANY.slice(0, 50).map((extent) => readOne(extent, true)));
    const before = completed;
    await Promise.all(others);
    assert.ok(before < MANY.length / 2, `${before} reads came first`);
  });

  it('the thread exits with reads in flight -> the pool takes over', async (t) => {
    const source = `const { parentPort } = require('node:worker_threads');
      parentPort.on('message', () => process.exit(1)).postMessage(${JSON.stringify(THREAD_LOADED)});`;
    let hasExited = false;
    const script = {
      newWorker: () => new Worker(source, { eval: true }).on('exit', () => (hasExited = true)),
      findChange: async () => undefined,
    };
    const { check } = await start(t, new ReaderThread(script));
    await until('the thread has exited', async () => (await check(MANY)) > 0 && hasExited);
    assert.equal(await check(MANY), MANY.length);
  });
});
