import assert from 'node:assert/strict';
import { it } from 'node:test';
import { freeBuffer } from '../../../../../src/server/platform/workers/transfer-list.ts';

it('freeBuffer: the memory is released without a garbage collection', () => {
  const bytes = new Uint8Array(64 << 20);
  const before = process.memoryUsage().arrayBuffers;
  freeBuffer(bytes);
  assert.equal(bytes.length, 0);
  assert.ok(process.memoryUsage().arrayBuffers < before - (60 << 20));
});
