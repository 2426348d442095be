import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { StateSize } from '../../../../../src/server/member/state/state-size.ts';

/** A fake of a member's state, with its size on disk and in the buffer. */
function state() {
  const found = {
    diskBytes: 0,
    measured: 0,
    buffer: { bytes: 0, bytesWritten: 0, bytesFlushed: 0 },
    backend: {
      garbageBytes: 0,
      sizeBytes: async (): Promise<number> => {
        found.measured++;
        return found.diskBytes;
      },
    },
    /** Writes rows of so many bytes, and flushes them. */
    write: (bytes: number) => {
      found.buffer.bytesWritten += bytes;
      found.buffer.bytesFlushed += bytes;
      found.diskBytes += bytes;
    },
  };
  const size = new StateSize(found);
  const shown = (): number[] => {
    size.checkInvariants();
    return [size.totalBytes, size.inUseBytes];
  };
  return { found, size, shown };
}

describe('state size', () => {
  it('NODE-I9: what is measured, and what was written since', async () => {
    const { found, size, shown } = state();
    found.diskBytes = 10_000;
    await size.measure();
    assert.deepEqual(shown(), [10_000, 10_000]);
    found.buffer.bytesWritten += 500;
    assert.deepEqual(shown(), [10_500, 10_500]);
    found.buffer.bytesFlushed += 500;
    found.diskBytes += 300;
    assert.deepEqual(shown(), [10_500, 10_500]);
    await size.measure();
    assert.deepEqual(shown(), [10_300, 10_300]);
  });

  it('a batch that is committed during a measurement counts once', async () => {
    const { found, size, shown } = state();
    found.backend.sizeBytes = async () => {
      found.write(1000);
      return found.diskBytes;
    };
    await size.measure();
    assert.deepEqual(shown(), [1000, 1000]);
  });

  it('a batch that is in the files before its commit ends counts once, as does the next', async () => {
    const { found, size, shown } = state();
    Object.assign(found.buffer, { bytesWritten: 1030, bytes: 30 });
    found.diskBytes = 1000;
    await size.measure();
    assert.deepEqual(shown(), [1030, 1030]);
  });

  it('a batch that a measurement missed is found by the next refresh', async () => {
    const { found, size, shown } = state();
    const measuring = size.measure();
    found.write(1000);
    await measuring;
    await size.refresh();
    assert.deepEqual(shown(), [1000, 1000]);
  });

  it('refresh: measures while something is written or still moves, then rests', async () => {
    const { found, size } = state();
    found.write(1000);
    await size.refresh();
    assert.equal(found.measured, 1);
    // It measures once more, as old files may still be going. The size is the same: then it rests.
    await size.refresh();
    await size.refresh();
    await size.refresh();
    assert.equal(found.measured, 2);
    found.write(1);
    await size.refresh();
    assert.equal(found.measured, 3);
  });

  it('rows removed -> in use falls at once; dbSize when the disk has the space back', async () => {
    const { found, size, shown } = state();
    found.write(1_000_000);
    await size.measure();
    found.backend.garbageBytes = 900_000;
    assert.deepEqual(shown(), [1_000_000, 100_000]);
    // The disk has the space back, so it must not be subtracted a second time.
    found.diskBytes = 100_000;
    found.backend.garbageBytes = 0;
    await size.measure();
    assert.deepEqual(shown(), [100_000, 100_000]);
  });

  it('more garbage than was measured -> nothing in use, not less', async () => {
    const { found, size, shown } = state();
    await size.measure();
    found.backend.garbageBytes = 10;
    assert.deepEqual(shown(), [0, 0]);
  });
});
