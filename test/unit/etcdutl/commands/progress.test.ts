import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { ProgressLine } from '../../../../src/etcdutl/commands/progress.ts';
import { MemoryFileSystem } from '../../../sim/memory-file-system.ts';
import { writtenInPlace } from '../../../support/core/bbolt/bbolt-files.ts';
import { run } from '../../../support/server/etcdutl.ts';

describe('progress', () => {
  it('redraws the line twice a second, and erases it before other output', () => {
    let nowMs = 0;
    let shown = '';
    const progress = new ProgressLine((text) => void (shown += text), {
      monotonicMs: () => nowMs,
      pausedMsSince: () => 0,
      wallMs: () => 0,
    });
    const file = progress.counting(new MemoryFileSystem()).open('/f', 'create');
    file.write(new Uint8Array(1500), 0);
    assert.equal(shown, '');
    nowMs = 500;
    file.write(new Uint8Array(500), 1500);
    assert.equal(shown, '\r\x1b[K0 B read, 2.0 kB written');
    file.read(new Uint8Array(100), 0);
    shown = '';
    progress.print('a line\n');
    progress.end();
    assert.equal(shown, '\r\x1b[Ka line\n');
  });

  it('progress is shown only on a terminal, and is erased at the end', async () => {
    for (const hasTerminal of [true, false]) {
      let nowMs = 0;
      const clock = { monotonicMs: () => (nowMs += 1000), pausedMsSince: () => 0, wallMs: () => 0 };
      const files = new MemoryFileSystem();
      files.open('/db', 'create').write(writtenInPlace({ key: {}, meta: {} }), 0);
      const { code, err } = await run('snapshot status /db', { files, clock }, hasTerminal);
      assert.equal(code, 0);
      assert.equal(err.includes(' read, '), hasTerminal);
      if (hasTerminal) assert.ok(err.endsWith('\r\x1b[K'));
    }
  });
});
