import assert from 'node:assert/strict';
import { mkdirSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { it } from 'node:test';
import { dataBeside, mayBeOwn } from '../../../../src/member/first-start/location.ts';
import { NodeFileSystem } from '../../../../src/server/platform/files/node-file-system.ts';
import { temporaryFolder } from '../../../support/processes.ts';

it('data beside a new member -> suggested, unless it is named after another member', () => {
  const config = { name: 'b', initialCluster: 'a=http://h:1,b=http://h:2' };
  assert.deepEqual(
    ['/d/a.etcd', '/d/b.etcd', '/d/default.etcd'].map((path) => mayBeOwn(path, config)),
    [false, true, true],
  );
});

it('the data of etcd-ts beside a new member counts as that of etcd does', (t) => {
  const root = temporaryFolder();
  t.after(() => rmSync(root, { recursive: true }));
  for (const path of ['ours.etcd/member/kv', 'theirs.etcd/member/snap/db', 'empty.etcd/member'])
    mkdirSync(join(root, path), { recursive: true });
  assert.deepEqual(dataBeside(join(root, 'new'), new NodeFileSystem()).sort(), [
    join(root, 'ours.etcd'),
    join(root, 'theirs.etcd'),
  ]);
});
