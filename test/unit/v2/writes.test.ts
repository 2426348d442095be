/** Write cases that the responses recorded from etcd miss (`features/v2/http/requests.test.ts`). */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { TreeError, type WriteRequest } from '../../../src/v2/index.ts';
import { StoredTree } from '../../support/v2/replicas.ts';
import { adding, deletion, setting } from '../../support/v2/requests.ts';

function treeWith(...paths: string[]): StoredTree {
  const tree = new StoredTree(['/1']);
  for (const path of paths) tree.write(setting(path, { value: 'x' }));
  return tree;
}

describe('writes', () => {
  const REJECTED: [string, WriteRequest, number, string][] = [
    ['a built-in directory is set', setting('/1'), 107, '/'],
    ['a built-in directory is deleted', deletion('/1', { isRecursive: true }), 107, '/'],
    ['the root is deleted', deletion('/', { isRecursive: true }), 107, '/'],
    ['a key is set below a file', setting('/1/file/a'), 104, '/1/file'],
    ['an in-order key is added to a file', adding('/1/file'), 104, '/1/file'],
    ['a directory is set again', setting('/1/dir', { isDirectory: true }), 102, '/1/dir'],
    ['a missing key is refreshed', setting('/1/none', { isRefresh: true }), 100, '/1/none'],
    ['prevIndex does not match', deletion('/1/file', { prevIndex: 1 }), 101, '[1 != 4]'],
  ];
  for (const [name, request, number, reason] of REJECTED) {
    it(`${name} -> error ${number}, and the index is unchanged`, () => {
      const tree = treeWith('/1/file', '/1/dir/a');
      const isExpected = (error: unknown): boolean => {
        assert.ok(error instanceof TreeError);
        assert.deepEqual([error.number, error.reason], [number, reason]);
        return true;
      };
      assert.throws(() => tree.write(request), isExpected);
      assert.equal(tree.replica.index, 5);
    });
  }

  it('an in-order key is named after its index, padded to 20 digits', () => {
    const { node } = treeWith().write(adding('/1/queue', { value: 'job' }));
    assert.equal(node.path, '/1/queue/00000000000000000004');
  });

  it('in-order keys in one batch get distinct names', () => {
    const { replica } = treeWith();
    const { outcomes } = replica.try([adding('/1/q'), adding('/1/q')], 0n);
    const paths = outcomes.map((outcome) =>
      outcome instanceof TreeError ? '' : outcome.node.path,
    );
    assert.deepEqual(paths, ['/1/q/00000000000000000004', '/1/q/00000000000000000005']);
  });

  it('a recursive delete removes all descendants', () => {
    const tree = treeWith('/1/dir/a', '/1/dir/sub/b', '/1/dirt');
    tree.write(deletion('/1/dir', { isRecursive: true }));
    const found = ['/1/dir', '/1/dir/a', '/1/dir/sub/b', '/1/dirt'].map(
      (path) => tree.replica.find(path) !== undefined,
    );
    assert.deepEqual(found, [false, false, false, true]);
  });

  it('TREE-I3: nodes expire in order of expiration, a directory with its contents', () => {
    const tree = treeWith();
    tree.write(setting('/1/late', { expiresNs: 30n }));
    tree.write(setting('/1/dir', { isDirectory: true, expiresNs: 20n }));
    tree.write(setting('/1/dir/a', { expiresNs: 25n }));
    tree.write(setting('/1/early', { expiresNs: 10n }));
    tree.write(setting('/1/stays'));
    const expired: string[] = [];
    const tell = ({ node }: { node: { path: string } }): number => expired.push(node.path);
    tree.replica.watch({ path: '/', isRecursive: true, since: 0, tell });
    tree.nowNs = 30n;
    tree.expire();
    assert.deepEqual(expired, ['/1/early', '/1/dir', '/1/late']);
    assert.equal(tree.replica.find('/1/dir/a'), undefined);
    assert.equal(tree.replica.hasEnded(1_000n), false);
  });
});
