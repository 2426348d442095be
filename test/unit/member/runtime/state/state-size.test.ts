import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { StateSize } from '../../../../../src/member/runtime/state/state-size.ts';

/** A fake of a member's state, with its size on disk and in the buffer. */
function state() {
  const fake = {
    diskBytes: 0,
    measured: 0,
    buffer: { bytes: 0, bytesWritten: 0, bytesFlushed: 0 },
    backend: {
      garbageBytes: 0,
      reclaimedBytes: 0,
      sizeBytes: async (): Promise<number> => {
        fake.measured++;
        return fake.diskBytes;
      },
    },
    /** Writes and flushes `bytes` of rows. */
    write: (bytes: number) => {
      fake.buffer.bytesWritten += bytes;
      fake.buffer.bytesFlushed += bytes;
      fake.diskBytes += bytes;
    },
  };
  const size = new StateSize(fake);
  const sizes = (): number[] => {
    size.checkInvariants();
    return [size.totalBytes, size.inUseBytes];
  };
  return { fake, size, sizes };
}

describe('state size', () => {
  it('NODE-I9: the size is the last measurement plus the bytes written since', async () => {
    const { fake, size, sizes } = state();
    fake.diskBytes = 10_000;
    await size.measure();
    assert.deepEqual(sizes(), [10_000, 10_000]);
    fake.buffer.bytesWritten += 500;
    assert.deepEqual(sizes(), [10_500, 10_500]);
    fake.buffer.bytesFlushed += 500;
    fake.diskBytes += 300;
    assert.deepEqual(sizes(), [10_500, 10_500]);
    await size.measure();
    assert.deepEqual(sizes(), [10_300, 10_300]);
  });

  it('the backend copies rows and frees garbage between measurements -> the size in use stays', async () => {
    const { fake, size, sizes } = state();
    fake.diskBytes = 10_000;
    Object.assign(fake.backend, { garbageBytes: 4000, reclaimedBytes: 77 });
    await size.measure();
    Object.assign(fake.backend, { garbageBytes: 4500, reclaimedBytes: 77 - 500 });
    assert.deepEqual(sizes(), [10_500, 6000]);
    Object.assign(fake.backend, { garbageBytes: 0, reclaimedBytes: 77 + 4000 });
    assert.deepEqual(sizes(), [6000, 6000]);
  });

  it('a batch that is committed during a measurement counts once', async () => {
    const { fake, size, sizes } = state();
    fake.backend.sizeBytes = async () => {
      fake.write(1000);
      return fake.diskBytes;
    };
    await size.measure();
    assert.deepEqual(sizes(), [1000, 1000]);
  });

  it('a batch is on disk before its commit completes -> no bytes are counted twice', async () => {
    const { fake, size, sizes } = state();
    Object.assign(fake.buffer, { bytesWritten: 1030, bytes: 30 });
    fake.diskBytes = 1000;
    await size.measure();
    assert.deepEqual(sizes(), [1030, 1030]);
  });

  it('a batch that a measurement missed is found by the next refresh', async () => {
    const { fake, size, sizes } = state();
    const measuring = size.measure();
    fake.write(1000);
    await measuring;
    await size.refresh();
    assert.deepEqual(sizes(), [1000, 1000]);
  });

  it('refresh measures only after a write, or while the size is still changing', async () => {
    const { fake, size } = state();
    fake.write(1000);
    await size.refresh();
    assert.equal(fake.measured, 1);
    // One more measurement, since old files may still be deleted. It finds no change, so is last.
    await size.refresh();
    await size.refresh();
    await size.refresh();
    assert.equal(fake.measured, 2);
    fake.write(1);
    await size.refresh();
    assert.equal(fake.measured, 3);
  });

  it('rows are removed -> inUseBytes drops at once, totalBytes when the space is reclaimed', async () => {
    const { fake, size, sizes } = state();
    fake.write(1_000_000);
    await size.measure();
    fake.backend.garbageBytes = 900_000;
    assert.deepEqual(sizes(), [1_000_000, 100_000]);
    // The space is reclaimed, so it must not be subtracted a second time.
    fake.diskBytes = 100_000;
    fake.backend.garbageBytes = 0;
    await size.measure();
    assert.deepEqual(sizes(), [100_000, 100_000]);
  });

  it('garbage exceeds the measured size -> inUseBytes is 0, not negative', async () => {
    const { fake, size, sizes } = state();
    await size.measure();
    fake.backend.garbageBytes = 10;
    assert.deepEqual(sizes(), [0, 0]);
  });
});
