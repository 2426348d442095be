import assert from 'node:assert/strict';
import fs from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { tryFallocate } from '../../../../../src/server/platform/files/fallocate.ts';

test('tryFallocate: reports whether the blocks were allocated, and keeps the content', (t) => {
  const directory = fs.mkdtempSync(join(tmpdir(), 'etcd-ts-fallocate-'));
  t.after(() => fs.rmSync(directory, { recursive: true }));
  const path = join(directory, 'file');
  fs.writeFileSync(path, 'abc');
  for (const flags of ['r', 'r+']) {
    const descriptor = fs.openSync(path, flags);
    const isAllocated = tryFallocate(descriptor, 3, 1_000_000);
    fs.closeSync(descriptor);
    assert.equal(isAllocated, fs.statSync(path).blocks * 512 >= 1_000_000, flags);
    assert.equal(fs.readFileSync(path, 'latin1').replaceAll('\0', ''), 'abc');
  }
});
