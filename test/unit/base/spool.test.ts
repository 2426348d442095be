import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { describe, it } from 'node:test';
import { concatBytes } from '../../../src/base/bytes.ts';
import { ChunkCutter } from '../../../src/base/chunks.ts';
import { BLOCK_BYTES, isInMemory, settleParts } from '../../../src/base/spool.ts';
import { fakeSpools, readMessage } from '../../support/fakes/fake-spool.ts';

const CHUNKS = [3, BLOCK_BYTES, 0, 70_000, 2 * BLOCK_BYTES + 1].map(
  (length) => new Uint8Array(randomBytes(length)),
);
const WHOLE = concatBytes(CHUNKS);

async function fillSpool(limits: Parameters<typeof fakeSpools>[0]) {
  const { files, spool: newSpool } = fakeSpools(limits);
  const spool = newSpool();
  const added = [];
  for (const chunk of CHUNKS) {
    added.push(...spool.add([chunk]));
    await spool.written;
  }
  return { files, spool, parts: settleParts(added) };
}

describe('spool', () => {
  it('a response that fits into memory -> no file, and no copy', async () => {
    const { files, parts } = await fillSpool({ memoryBytesMax: WHOLE.length });
    assert.equal(files.length, 0);
    assert.ok(isInMemory(parts));
    assert.equal(parts[0], CHUNKS[0]);
    assert.deepEqual(await readMessage(parts), WHOLE);
  });

  it('a response one byte over the memory limit goes entirely to the file', async () => {
    const { files, spool, parts } = await fillSpool({ memoryBytesMax: WHOLE.length - 1 });
    assert.ok(spool.freesMemory);
    assert.deepEqual(await readMessage(parts), WHOLE);
    assert.equal(files[0]?.bytesRead, WHOLE.length);
  });

  it('parts are readable before they reach the file, and after being split', async () => {
    const parts = fakeSpools().spool().add(CHUNKS);
    assert.deepEqual(await readMessage(parts), WHOLE);
    const cutter = new ChunkCutter(parts);
    for (let at = 0; !cutter.isDone; at += 50_001)
      assert.deepEqual(await readMessage(cutter.take(50_001)), WHOLE.subarray(at, at + 50_001));
  });

  it('the disk fills up -> the rest stays in memory, and nothing is lost', async () => {
    const { files, spool, parts } = await fillSpool({ diskBytesMax: BLOCK_BYTES + 3 });
    assert.ok(!spool.freesMemory);
    assert.deepEqual(await readMessage(parts), WHOLE);
    assert.equal(files[0]?.bytesRead, BLOCK_BYTES + 3);
  });

  it('FLOW-I2: nothing can be written -> an ordinary response in memory', async () => {
    const { files, parts } = await fillSpool({ diskBytesMax: 0 });
    assert.ok(isInMemory(parts));
    assert.deepEqual(await readMessage(parts), WHOLE);
    assert.deepEqual([files.length, files[0]?.isClosed], [1, true]);
  });

  it('a flipped bit or a short file -> SPOOL_CORRUPT', async () => {
    const corruptions = [
      (bytes: Uint8Array) => bytes.with(9, ~(bytes[9] ?? 0)),
      (bytes: Uint8Array) => bytes.slice(0, -1),
    ];
    for (const corrupt of corruptions) {
      const { files, parts } = await fillSpool({});
      for (const file of files) file.bytes = corrupt(file.bytes);
      await assert.rejects(readMessage(parts), { code: 'SPOOL_CORRUPT' });
    }
  });

  it('the file is closed when its last sender releases it', async () => {
    const { files, spool } = await fillSpool({});
    const closed = [spool.retain(), spool.retain()].map((release) => {
      release();
      return files[0]?.isClosed;
    });
    assert.deepEqual(closed, [false, true]);
  });
});
