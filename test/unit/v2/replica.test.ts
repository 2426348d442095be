import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { InvariantError } from '../../../src/base/assert.ts';
import { FIRST_INDEX, INDEX_KEY, TRIED_MAX } from '../../../src/v2/index.ts';
import { StoredTree } from '../../support/v2/replicas.ts';
import { deletion, setting } from '../../support/v2/requests.ts';

describe('replica', () => {
  it('TREE-I1: a tried write leaves no trace', () => {
    const { replica } = new StoredTree();
    replica.try([setting('/a/b', { expiresNs: 5n })], 0n);
    assert.deepEqual(
      [replica.find('/a'), replica.index, replica.hasEnded(9n), replica.namesIn('/').size],
      [undefined, FIRST_INDEX, false, 0],
    );
  });

  it('writes that are tried together see one another', () => {
    const { replica } = new StoredTree();
    const { outcomes } = replica.try([setting('/a'), setting('/a', { prevExist: false })], 0n);
    assert.deepEqual(
      outcomes.map((outcome) => ('number' in outcome ? outcome.number : outcome.action)),
      ['set', 105],
    );
  });

  it('refusals change no row', () => {
    const { replica } = new StoredTree();
    assert.equal(replica.try([deletion('/a')], 0n).changes, undefined);
  });

  it('a directory goes as one range of rows', () => {
    const tree = new StoredTree();
    for (const path of ['/d/a', '/d/b/c', '/e']) tree.write(setting(path));
    const { changes } = tree.replica.try([deletion('/d', { isRecursive: true })], 0n);
    assert.deepEqual(changes?.removed, ['_etcd-ts/v2/node/d']);
    assert.deepEqual(changes.removedBelow, ['_etcd-ts/v2/node/d/']);
  });

  it('as many writes as the history has room for are tried at once, and no more', () => {
    const { replica } = new StoredTree();
    const writes = Array.from({ length: TRIED_MAX }, (_, at) => setting(`/${at}`));
    assert.equal(replica.try(writes, 0n).outcomes.length, TRIED_MAX);
    assert.throws(() => replica.try([...writes, setting('/more')], 0n), InvariantError);
  });

  it('nodes that end together go in parts that the history has room for', () => {
    const tree = new StoredTree();
    for (let at = 0; at <= TRIED_MAX; at++) tree.write(setting(`/${at}`, { expiresNs: 1n }));
    tree.nowNs = 1n;
    tree.expire();
    assert.equal(tree.replica.namesIn('/').size, 1);
    tree.expire();
    assert.equal(tree.replica.namesIn('/').size, 0);
  });

  it('a read that fails is counted as such', () => {
    const { replica } = new StoredTree();
    const listing = { isRecursive: false, isSorted: false, nowNs: 0n };
    assert.throws(() => replica.list('/none', listing));
    replica.list('/', listing);
    assert.deepEqual(replica.counters.gets, { good: 1, failed: 1 });
  });

  it('the row of the index changes with every write', () => {
    const tree = new StoredTree();
    tree.write(setting('/a'));
    const row = tree.store.rows.find(({ key }) => key === INDEX_KEY);
    assert.equal(Buffer.from(row?.value ?? []).toString(), '4');
  });
});
