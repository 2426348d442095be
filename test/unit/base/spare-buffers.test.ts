import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { setImmediate as nextTurn } from 'node:timers/promises';
import { setFlagsFromString } from 'node:v8';
import { runInNewContext } from 'node:vm';
import {
  BufferPool,
  REUSED_BYTES_MAX,
  ScratchBuffer,
  SHORT_BYTES_MAX,
} from '../../../src/base/spare-buffers.ts';
import { Writer } from '../../../src/pb/index.ts';
import { PagePool } from '../../../src/server/disk-backend/rows/chunk-builder.ts';
import { FrameBuffer } from '../../../src/server/peer/wire/frame-buffer.ts';

const LONG = 1_000_000;

async function collectGarbage(...options: { type: 'minor' }[]) {
  // A WeakRef keeps its target until the end of the turn in which it was used.
  await nextTurn();
  setFlagsFromString('--expose-gc');
  runInNewContext('gc')(...options);
}

describe('spare buffers', () => {
  it('a released buffer -> is taken once, and only if it is long enough', () => {
    const pool = new BufferPool();
    const first = pool.take(100);
    pool.release(first.subarray(50));
    const again = pool.take(80);
    assert.equal(again.buffer, first.buffer);
    assert.equal(again.length, 100);
    assert.notEqual(pool.take(80).buffer, first.buffer);
    pool.release(again);
    assert.equal(pool.take(101).length, 101);
  });

  it('a new buffer in a pool that has been in use -> outlasts a minor collection', async () => {
    const pool = new BufferPool();
    pool.release(pool.take(100));
    pool.take(100);
    await collectGarbage();
    await collectGarbage();
    pool.release(new Uint8Array(101));
    await collectGarbage({ type: 'minor' });
    assert.equal(pool.take(100).length, 101);
  });

  it('a long scratch buffer -> is reused only after its release', () => {
    const scratch = new ScratchBuffer();
    const short = scratch.grow(SHORT_BYTES_MAX);
    const long = scratch.grow(LONG);
    assert.equal(scratch.release(long), short);
    assert.equal(scratch.grow(SHORT_BYTES_MAX + 1).buffer, long.buffer);
    assert.notEqual(scratch.grow(LONG).buffer, long.buffer);
  });

  it('a buffer above REUSED_BYTES_MAX -> is not reused', () => {
    const [pool, scratch] = [new BufferPool(), new ScratchBuffer()];
    pool.release(pool.take(REUSED_BYTES_MAX + 1));
    scratch.release(scratch.grow(REUSED_BYTES_MAX + 1));
    assert.deepEqual([pool.take(LONG).length, scratch.grow(LONG).length], [LONG, LONG]);
  });

  it('a large value -> its buffers serve the next one, but do not outlast a collection', async () => {
    const [writer, frames, pages] = [new Writer(), new FrameBuffer(), new PagePool()];
    const passValue = () => {
      writer.bytes(new Uint8Array(LONG));
      const message = writer.view();
      writer.reset();
      frames.raw(new Uint8Array(LONG));
      const page = pages.take(LONG);
      pages.release(page);
      return [message, frames.take(), page.bytes].map(({ buffer }) => new WeakRef(buffer));
    };
    const first = passValue();
    const areReused = () => passValue().map((buffer, at) => buffer.deref() === first[at]?.deref());
    assert.deepEqual(areReused(), [true, true, true]);
    await collectGarbage();
    assert.deepEqual(areReused(), [false, false, false]);
  });
});
