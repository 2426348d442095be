/** The `files` of `package.json`. `test/live/install/npm-package.live.test.ts` packs and installs them. */

import assert from 'node:assert/strict';
import { existsSync, readFileSync } from 'node:fs';
import { join, posix } from 'node:path';
import { describe, it } from 'node:test';
import { ROOT } from '../support/project.ts';

const read = (path: string): string => readFileSync(join(ROOT, path), 'utf8');
const { files, scripts } = JSON.parse(read('package.json')) as {
  files: string[];
  scripts: { demo: string };
};

function isPacked(path: string): boolean {
  return files.some((glob) => {
    const parts = glob.replaceAll('.', '\\.').split('**/');
    const pattern = parts.map((part) => part.replaceAll('*', '[^/]*')).join('(.*/)?');
    return new RegExp(`^${pattern}(/|$)`).test(path);
  });
}

/** A compiled module and all that it imports by relative paths. */
function withImports(path: string): string[] {
  const imports = [...read(path).matchAll(/ from ['"](\..*?)['"]/g)];
  const paths = imports.map(([, target = '']) => posix.join(posix.dirname(path), target));
  return [path, ...paths.flatMap(withImports)];
}

describe('the files of the npm package', () => {
  it('include every file that the README links to', () => {
    const links = [...read('README.md').matchAll(/\]\((?!\w+:)([^)#]+)/g)].map(([, to = '']) => to);
    assert.ok(links.length > 0);
    assert.deepEqual(
      links.filter((path) => !existsSync(join(ROOT, path)) || !isPacked(path)),
      [],
    );
  });

  it('include the demo and all that it imports', () => {
    const modules = withImports(scripts.demo.split(' ').at(-1) ?? '');
    assert.ok(modules.length > 1);
    assert.deepEqual(
      modules.filter((path) => !isPacked(path)),
      [],
    );
  });
});
