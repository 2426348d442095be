import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { HISTORY_EVENTS } from '../../../src/v2/history.ts';
import { TreeError } from '../../../src/v2/index.ts';
import { StoredTree } from '../../support/v2/replicas.ts';
import { deletion, setting } from '../../support/v2/requests.ts';

const FIRST = 4;

describe('history', () => {
  it('TREE-I2: keeps the last 1000 events, and rejects an older index with error 401', () => {
    const tree = new StoredTree();
    for (let at = 0; at < HISTORY_EVENTS + 1; at++) tree.write(setting('/a', { value: `${at}` }));
    const scope = { path: '/a', isRecursive: false };
    assert.equal(tree.replica.eventSince(scope, FIRST + 1)?.node.value, '1');
    assert.throws(
      () => tree.replica.eventSince(scope, FIRST),
      new TreeError(401, `the requested history has been cleared [${FIRST + 1}/${FIRST}]`),
    );
  });

  it('a TTL refresh is not returned as an event', () => {
    const tree = new StoredTree();
    tree.write(setting('/a', { expiresNs: 1n }));
    tree.write(setting('/a', { expiresNs: 2n, isRefresh: true }));
    assert.equal(tree.replica.eventSince({ path: '/a', isRecursive: false }, FIRST + 1), undefined);
  });

  it('a directory deletion matches its descendants, not a sibling with the same prefix', () => {
    const tree = new StoredTree();
    tree.write(setting('/a/b'));
    tree.write(deletion('/a', { isRecursive: true }));
    const actionFor = (path: string): string | undefined =>
      tree.replica.eventSince({ path, isRecursive: false }, FIRST + 1)?.action;
    assert.deepEqual(['/a/b', '/a/c', '/ab'].map(actionFor), ['delete', 'delete', undefined]);
  });
});
