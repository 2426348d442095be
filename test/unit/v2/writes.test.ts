/** What the corpus of real answers does not show of writes (`server/http/v2/requests.test.ts`). */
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
  const REFUSED: [string, WriteRequest, number, string][] = [
    ['a fixed directory is set', setting('/1'), 107, '/'],
    ['a fixed directory is deleted', deletion('/1', { isRecursive: true }), 107, '/'],
    ['the root is deleted', deletion('/', { isRecursive: true }), 107, '/'],
    ['something is set below a file', setting('/1/file/a'), 104, '/1/file'],
    ['something is added to a file', adding('/1/file'), 104, '/1/file'],
    ['a directory is set again', setting('/1/dir', { isDirectory: true }), 102, '/1/dir'],
    ['a refresh finds nothing', setting('/1/none', { isRefresh: true }), 100, '/1/none'],
    ['a value has another index', deletion('/1/file', { prevIndex: 1 }), 101, '[1 != 4]'],
  ];
  for (const [name, request, number, reason] of REFUSED) {
    it(`${name}: error ${number}, and the index stays`, () => {
      const tree = treeWith('/1/file', '/1/dir/a');
      const isWanted = (error: unknown): boolean => {
        assert.ok(error instanceof TreeError);
        assert.deepEqual([error.number, error.reason], [number, reason]);
        return true;
      };
      assert.throws(() => tree.write(request), isWanted);
      assert.equal(tree.replica.index, 5);
    });
  }

  it('an added node has its index for a name, in twenty digits', () => {
    const { node } = treeWith().write(adding('/1/queue', { value: 'job' }));
    assert.equal(node.path, '/1/queue/00000000000000000004');
  });

  it('nodes that are added at once get names of their own', () => {
    const { replica } = treeWith();
    const { outcomes } = replica.try([adding('/1/q'), adding('/1/q')], 0n);
    const paths = outcomes.map((outcome) =>
      outcome instanceof TreeError ? '' : outcome.node.path,
    );
    assert.deepEqual(paths, ['/1/q/00000000000000000004', '/1/q/00000000000000000005']);
  });

  it('a directory that is deleted takes all below it along', () => {
    const tree = treeWith('/1/dir/a', '/1/dir/sub/b', '/1/dirt');
    tree.write(deletion('/1/dir', { isRecursive: true }));
    const found = ['/1/dir', '/1/dir/a', '/1/dir/sub/b', '/1/dirt'].map(
      (path) => tree.replica.find(path) !== undefined,
    );
    assert.deepEqual(found, [false, false, false, true]);
  });

  it('TREE-I3: nodes end in the order of their times, a directory with all that it holds', () => {
    const tree = treeWith();
    tree.write(setting('/1/late', { expiresNs: 30n }));
    tree.write(setting('/1/dir', { isDirectory: true, expiresNs: 20n }));
    tree.write(setting('/1/dir/a', { expiresNs: 25n }));
    tree.write(setting('/1/early', { expiresNs: 10n }));
    tree.write(setting('/1/stays'));
    const told: string[] = [];
    const tell = ({ node }: { node: { path: string } }): number => told.push(node.path);
    tree.replica.watch({ path: '/', isRecursive: true, since: 0, tell });
    tree.nowNs = 30n;
    tree.expire();
    assert.deepEqual(told, ['/1/early', '/1/dir', '/1/late']);
    assert.equal(tree.replica.find('/1/dir/a'), undefined);
    assert.equal(tree.replica.hasEnded(1_000n), false);
  });
});
