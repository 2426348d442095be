import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { describe, it } from 'node:test';
import { run } from '../support/processes.ts';
import { ROOT } from '../support/project.ts';

describe('node-version', () => {
  for (const file of [
    'dist/bin/etcd-ts.js',
    'dist/bin/etcdutl-ts.js',
    'dist/program/library.js',
    'tools/commands/etcd-ts.js',
    'tools/commands/etcdutl-ts.js',
  ]) {
    for (const version of ['25.20.0', '26.9.0', '26.13.0'])
      it(`${file} on Node.js ${version} -> exit code 1, and the version that it needs`, async () => {
        const script = `
        Object.defineProperty(process.versions, 'node', { value: '${version}' });
        require(${JSON.stringify(`${ROOT}/${file}`)});`;
        const { code, stderr } = await run(process.execPath, ['-e', script]);
        assert.equal(code, 1);
        assert.match(stderr, /\betcd(utl)?-ts needs Node\.js 26\.14 or later, but .*\.$/m);
      });
  }

  it('the files loaded before the version check use only syntax that old Node can parse', () => {
    const files = ['bin/etcd-ts', 'bin/etcdutl-ts'].concat(
      ['node-version', 'signals'].map((name) => `src/server/platform/${name}`),
    );
    for (const file of files) {
      const url = `${ROOT}/dist/${file}.js`;
      const code = readFileSync(url, 'utf8').replace(/\/\*[\s\S]*?\*\/|\/\/.*/g, '');
      assert.doesNotMatch(code, /\?\?|\?\.[a-z([]|^await|#[a-z]/m, file);
    }
  });
});
