import assert from 'node:assert/strict';
import { createHash, randomBytes } from 'node:crypto';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { describe, it } from 'node:test';
import { sha256InThread } from '../../../../../src/server/platform/workers/digest-thread.ts';

describe('the digest thread', () => {
  it('hashes the first bytes of a file; a short or missing file -> undefined', async (t) => {
    const folder = mkdtempSync(join(tmpdir(), 'digest-'));
    t.after(() => rmSync(folder, { recursive: true }));
    const path = join(folder, 'file');
    const content = randomBytes(3_000_000);
    writeFileSync(path, content);
    const expected = createHash('sha256').update(content.subarray(0, -32)).digest();
    assert.deepEqual(await sha256InThread(path, content.length - 32), new Uint8Array(expected));
    assert.equal(await sha256InThread(path, content.length + 1), undefined);
    assert.equal(await sha256InThread(join(folder, 'missing'), 1), undefined);
  });
});
