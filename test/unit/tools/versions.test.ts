import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, it } from 'node:test';
import { PRODUCT_VERSION } from '../../../src/member/cluster/release.ts';
import { VERSIONED_FILES, withRelease, withVersion } from '../../../tools/release/versions.ts';
import { ROOT } from '../../support/project.ts';

describe('setting the version', () => {
  for (const path of Object.keys(VERSIONED_FILES)) {
    it(`${path} names this release, and changes with it`, () => {
      const text = readFileSync(join(ROOT, path), 'utf8');
      const next = withVersion(path, text, '99.98.97');
      assert.notEqual(next, text);
      assert.equal(next.replaceAll('99.98.97', PRODUCT_VERSION), text);
    });
  }

  it('keeps the versions of dependencies, and of earlier releases', () => {
    const lock = '"name": "etcd-ts",\n"version": "0.1.0", "a": { "version": "0.1.0" }';
    assert.equal(withVersion('package-lock.json', lock, '0.2.0'), lock.replace('0.1.0', '0.2.0'));
    const page = 'tar -xzf etcd-ts-0.3.0-linux. Old ones print `etcd-ts-0.1.0`.';
    assert.equal(withVersion('docs/upgrading.md', page, '0.4.0'), page.replace('0.3.0', '0.4.0'));
  });

  it('rejects an invalid version, and a file without one', () => {
    assert.throws(() => withVersion('package.json', '', 'v1.2.3'), /is not a version/);
    assert.throws(() => withVersion('package.json', '{}', '1.2.3'), /no version in package.json/);
  });

  it("dates the changelog's open section", () => {
    const dated = withRelease('# Changelog\n\n## Unreleased\n', '1.2.3', '2030-01-02', '3.7');
    assert.equal(dated, '# Changelog\n\n## 1.2.3, 2030-01-02 (etcd 3.7)\n');
  });
});
