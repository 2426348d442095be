import assert from 'node:assert/strict';
import fs from 'node:fs';
import nodeModule from 'node:module';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, describe, it, mock } from 'node:test';
import { withCompileCache } from '../../../../src/server/platform/compile-cache.ts';

function callsWith(directory: string): string[] {
  const calls: string[] = [];
  const enable = mock.method(nodeModule, 'enableCompileCache', (given: string) =>
    calls.push(given),
  );
  withCompileCache(directory, () => calls.push('load'));
  enable.mock.restore();
  return calls;
}

describe('compile cache', () => {
  const scratch = fs.mkdtempSync(join(tmpdir(), 'etcd-ts-cache-'));
  after(() => fs.rmSync(scratch, { recursive: true }));

  it('creates a private directory, and uses it again', () => {
    const directory = join(scratch, 'new');
    assert.deepEqual(callsWith(directory), [directory, 'load']);
    assert.equal(fs.statSync(directory).mode & 0o777, 0o700);
    assert.deepEqual(callsWith(directory), [directory, 'load']);
  });

  it('creates nothing in an installation that another user owns', (t) => {
    t.mock.method(
      process as { geteuid: () => number },
      'geteuid',
      () => fs.statSync(scratch).uid + 1,
    );
    assert.deepEqual(callsWith(join(scratch, 'foreign')), ['load']);
    assert.equal(fs.existsSync(join(scratch, 'foreign')), false);
  });

  it('loads without a cache if the path is group-writable, a symlink, a file or invalid', () => {
    fs.mkdirSync(join(scratch, 'shared'));
    fs.chmodSync(join(scratch, 'shared'), 0o770);
    fs.symlinkSync(scratch, join(scratch, 'link'));
    fs.writeFileSync(join(scratch, 'file'), '', { mode: 0o600 });
    for (const name of ['shared', 'link', 'file', 'file/below'])
      assert.deepEqual(callsWith(join(scratch, name)), ['load'], name);
  });
});
