import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, it } from 'node:test';
import { ETCD_VERSION, PRODUCT_VERSION } from '../../../../src/member/cluster/release.ts';
import { buildText } from '../../../../src/server/platform/build-facts.ts';
import { ROOT } from '../../../support/project.ts';

describe('version', () => {
  it('PRODUCT_VERSION matches package.json', () => {
    const path = join(ROOT, 'package.json');
    const { version } = JSON.parse(readFileSync(path, 'utf8')) as { version: string };
    assert.equal(PRODUCT_VERSION, version);
  });

  it('ETCD_VERSION is three plain numbers, because clients parse it', () => {
    assert.match(ETCD_VERSION, /^3\.7\.\d+$/);
  });

  it("the --version text has etcd's four lines", () => {
    const lines =
      /^etcd Version: 3\.7\.5\nGit SHA: etcd-ts-[\d.]+\nGo Version: node-v\d+\.\d+\.\d+\nGo OS\/Arch: \w+\/\w+\n$/;
    assert.match(buildText(), lines);
  });
});
