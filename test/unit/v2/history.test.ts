import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { HISTORY_EVENTS } from '../../../src/v2/history.ts';
import { TreeError } from '../../../src/v2/index.ts';
import { StoredTree } from '../../support/v2/replicas.ts';
import { deletion, setting } from '../../support/v2/requests.ts';

const FIRST = 4;

describe('history', () => {
  it('TREE-I2: the last thousand events are kept, and older ones are refused', () => {
    const tree = new StoredTree();
    for (let at = 0; at < HISTORY_EVENTS + 1; at++) tree.write(setting('/a', { value: `${at}` }));
    const scope = { path: '/a', isRecursive: false };
    assert.equal(tree.replica.eventSince(scope, FIRST + 1)?.node.value, '1');
    assert.throws(
      () => tree.replica.eventSince(scope, FIRST),
      new TreeError(401, `the requested history has been cleared [${FIRST + 1}/${FIRST}]`),
    );
  });

  it('a refresh is no event', () => {
    const tree = new StoredTree();
    tree.write(setting('/a', { expiresNs: 1n }));
    tree.write(setting('/a', { expiresNs: 2n, isRefresh: true }));
    assert.equal(tree.replica.eventSince({ path: '/a', isRecursive: false }, FIRST + 1), undefined);
  });

  it('a directory that went concerns what was in it, and no neighbour of like name', () => {
    const tree = new StoredTree();
    tree.write(setting('/a/b'));
    tree.write(deletion('/a', { isRecursive: true }));
    const actionFor = (path: string): string | undefined =>
      tree.replica.eventSince({ path, isRecursive: false }, FIRST + 1)?.action;
    assert.deepEqual(['/a/b', '/a/c', '/ab'].map(actionFor), ['delete', 'delete', undefined]);
  });
});
