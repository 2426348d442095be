import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { describe, it } from 'node:test';
import { tooOldText } from '../../../../src/server/platform/node-version.ts';

describe('node-version', () => {
  for (const [major, hasCrc32, isSupported] of [
    [18, false, false],
    [18, true, false],
    [20, false, false],
    [20, true, true],
    [21, false, false],
    [24, true, true],
  ] as const) {
    it(`Node ${major} ${hasCrc32 ? 'with' : 'without'} crc32 -> ${isSupported}`, () => {
      const text = tooOldText('etcd-ts', { major, hasCrc32 });
      assert.equal(text === undefined, isSupported);
      if (text !== undefined)
        assert.match(text, /^etcd-ts needs Node\.js 20\.19, or 22\.12 and later, but .*\n$/);
    });
  }

  it('the files loaded before the version check use only syntax that old Node can parse', () => {
    const files = ['bin/etcd-ts', 'bin/etcdutl-ts'].concat(
      ['node-version', 'signals'].map((name) => `src/server/platform/${name}`),
    );
    for (const file of files) {
      const url = new URL(`../../../../${file}.js`, import.meta.url);
      const code = readFileSync(url, 'utf8').replace(/\/\*[\s\S]*?\*\/|\/\/.*/g, '');
      assert.doesNotMatch(code, /\?\?|\?\.[a-z([]|^await|#[a-z]/m, file);
    }
  });
});
