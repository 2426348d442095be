import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import type { ByteSink, Written } from '../../../src/http2/index.ts';
import { OutputSlab, SLAB_BYTES } from '../../../src/http2/output-slab.ts';
import { SeededRandom } from '../../sim/seeded-random.ts';

describe('output slab', () => {
  it('H2-I14: writes that complete in any order, or never -> retained bytes stay intact, and slabs are reused', () => {
    const random = new SeededRandom(1);
    const slab = new OutputSlab();
    const buffers = new Set<ArrayBufferLike>();
    const retained: { bytes: Uint8Array; copy: Uint8Array; onWritten: () => void }[] = [];
    const write = (bytes: Uint8Array, onWritten: () => void): Written => {
      buffers.add(bytes.buffer);
      if (random.below(4) === 0) return 'sent';
      retained.push({ bytes, copy: bytes.slice(), onWritten });
      return 'kept';
    };
    const abandoned: typeof retained = [];
    for (let flush = 0; flush < 1000; flush++) {
      slab.begin({ write } as ByteSink);
      for (let frames = 1 + random.below(12); frames > 0; frames--) {
        const count = 1 + random.below(SLAB_BYTES / 7);
        const at = slab.take(count);
        slab.bytes.fill(flush, at, at + count);
      }
      slab.finish();
      if (flush % 100 === 0) abandoned.push(...retained.splice(0, 1));
      while (retained.length > 8)
        for (const { bytes, copy, onWritten } of retained.splice(
          random.below(retained.length),
          1,
        )) {
          assert.equal(Buffer.compare(bytes, copy), 0);
          onWritten();
        }
    }
    for (const { bytes, copy } of abandoned) assert.equal(Buffer.compare(bytes, copy), 0);
    assert.ok(buffers.size <= abandoned.length + 12, `${buffers.size} slabs`);
  });
});
