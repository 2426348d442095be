import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { InvariantError } from '../../../src/base/assert.ts';
import { DRY_RUN_WRITES_MAX, FIRST_INDEX, INDEX_KEY } from '../../../src/v2/index.ts';
import { StoredTree } from '../../support/v2/replicas.ts';
import { deletion, setting } from '../../support/v2/requests.ts';

describe('replica', () => {
  it('TREE-I1: a dry run leaves the replica unchanged', () => {
    const { replica } = new StoredTree();
    replica.try([setting('/a/b', { expiresNs: 5n })], 0n);
    assert.deepEqual(
      [replica.find('/a'), replica.index, replica.hasEnded(9n), replica.namesIn('/').length],
      [undefined, FIRST_INDEX, false, 0],
    );
  });

  it('a write sees earlier writes of the same dry run', () => {
    const { replica } = new StoredTree();
    const { outcomes } = replica.try([setting('/a'), setting('/a', { prevExist: false })], 0n);
    assert.deepEqual(
      outcomes.map((outcome) => ('number' in outcome ? outcome.number : outcome.action)),
      ['set', 105],
    );
  });

  it('a rejected write changes no rows', () => {
    const { replica } = new StoredTree();
    assert.equal(replica.try([deletion('/a')], 0n).changes, undefined);
  });

  it("a directory's contents are deleted with one range delete", () => {
    const tree = new StoredTree();
    for (const path of ['/d/a', '/d/b/c', '/e']) tree.write(setting(path));
    const { changes } = tree.replica.try([deletion('/d', { isRecursive: true })], 0n);
    assert.deepEqual(changes?.removed, ['_etcd-ts/v2/node/d']);
    assert.deepEqual(changes.removedBelow, ['_etcd-ts/v2/node/d/']);
  });

  it('a dry run accepts at most DRY_RUN_WRITES_MAX writes', () => {
    const { replica } = new StoredTree();
    const writes = Array.from({ length: DRY_RUN_WRITES_MAX }, (_, at) => setting(`/${at}`));
    assert.equal(replica.try(writes, 0n).outcomes.length, DRY_RUN_WRITES_MAX);
    assert.throws(() => replica.try([...writes, setting('/more')], 0n), InvariantError);
  });

  it('expires at most DRY_RUN_WRITES_MAX nodes per batch', () => {
    const tree = new StoredTree();
    for (let at = 0; at <= DRY_RUN_WRITES_MAX; at++)
      tree.write(setting(`/${at}`, { expiresNs: 1n }));
    tree.nowNs = 1n;
    tree.expire();
    assert.equal(tree.replica.namesIn('/').length, 1);
    tree.expire();
    assert.equal(tree.replica.namesIn('/').length, 0);
  });

  it('counts successful and failed reads separately', () => {
    const { replica } = new StoredTree();
    const listing = { isRecursive: false, isSorted: false, nowNs: 0n };
    assert.throws(() => replica.list('/none', listing));
    replica.list('/', listing);
    assert.deepEqual(replica.counters.gets, { good: 1, failed: 1 });
  });

  it('a write updates the index row', () => {
    const tree = new StoredTree();
    tree.write(setting('/a'));
    const row = tree.store.rows.find(({ key }) => key === INDEX_KEY);
    assert.equal(Buffer.from(row?.value ?? []).toString(), '4');
  });
});
