import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { fromLatin1 } from '../../../src/base/bytes.ts';
import { checkAuthNode } from '../../../src/features/v2/auth-records.ts';
import { StoredEvent, StoredNode } from '../../../src/pb/index.ts';
import { Replica, ROW_PREFIX } from '../../../src/v2/index.ts';
import { nodeValue } from '../../support/v2/member-rows.ts';
import { StoredTree } from '../../support/v2/replicas.ts';
import { setting } from '../../support/v2/requests.ts';

function eventValue(action: string, modifiedIndex: number): Uint8Array {
  const node = StoredNode.create({ modifiedIndex });
  return StoredEvent.encode(StoredEvent.create({ action, path: fromLatin1('/1/a'), node }));
}

const LISTING = { isRecursive: true, isSorted: true, nowNs: 0n };

describe('TREE-I4 rows that a v3 client has written', () => {
  const cases: [name: string, what: string, value: Uint8Array][] = [
    ...['hello', 'hi', '', '{"a":1}'].flatMap((text) =>
      ['node/1/a', 'event/004', 'index', 'node/2/enabled'].map(
        (name): [string, string, Uint8Array] => [name, `"${text}"`, fromLatin1(text)],
      ),
    ),
    ['index', 'a negative number', fromLatin1('-1')],
    ['index', '2^53', fromLatin1(String(2 ** 53))],
    ['node/1/a', 'a saturated index', nodeValue('', { modifiedIndex: Number.MAX_SAFE_INTEGER })],
    ['node/', 'a node', nodeValue('', { expiresNs: 1n })],
    ['node/1', 'a node', nodeValue('')],
    ['node/1/a/', 'a node', nodeValue('')],
    ['node//a', 'a node', nodeValue('')],
    ['event/004', 'an unknown action', eventValue('"', 4)],
    ['event/005', 'the event of another key', eventValue('set', 4)],
    ['node/2/enabled', 'yes', nodeValue('yes')],
    ['node/2/users/u', 'null', nodeValue('null')],
    ['node/2/users/u', 'no password', nodeValue('{"user":"u"}')],
    ['node/2/users/u', 'a text as roles', nodeValue('{"password":"x","roles":"rooted"}')],
    ['node/2/roles/r', 'no permissions', nodeValue('{"role":"r"}')],
    ['node/2/roles/r', 'a number as pattern', nodeValue('{"permissions":{"kv":{"read":[1]}}}')],
  ];
  for (const [name, what, value] of cases) {
    it(`${what} in ${name} is invalid, and closes watches, until it is deleted`, () => {
      const replica = new Replica(['/1'], checkAuthNode);
      const key = ROW_PREFIX + name;
      let ends = 0;
      const end = (): number => ends++;
      replica.watch({ path: '/', isRecursive: true, since: 1, tell: () => assert.fail(), end });
      replica.apply([{ key, value, revision: 7 }]);
      assert.deepEqual([replica.invalidRows.get(key)?.revision, ends], [7, 1]);
      replica.apply([{ key, value: undefined }]);
      assert.equal(replica.invalidRows.size, 0);
      assert.equal([...replica.list('/', LISTING).nodes()].length, 2);
    });
  }

  it('the index does not go back if its row is lowered or deleted', () => {
    const tree = new StoredTree();
    for (const path of ['/a', '/b']) tree.write(setting(path));
    const key = `${ROW_PREFIX}index`;
    tree.replica.apply([{ key, value: fromLatin1('1') }]);
    const reloaded = new Replica();
    reloaded.load(tree.store.rows.filter((row) => row.key !== key));
    assert.deepEqual([tree.replica.index, reloaded.index], [5, 5]);
  });

  it('a node without a directory is named, and is listed once that exists', () => {
    const tree = new StoredTree();
    tree.replica.apply([{ key: `${ROW_PREFIX}node/d/a`, value: nodeValue('1') }]);
    assert.deepEqual(tree.replica.missingDirectoryKeys(), [`${ROW_PREFIX}node/d`]);
    tree.write(setting('/d', { isDirectory: true }));
    const paths = [...tree.replica.list('/', LISTING).nodes()].map((one) => one?.node.path);
    assert.deepEqual([paths, tree.replica.missingDirectoryKeys()], [['/', '/d', '/d/a'], []]);
  });

  it('a node 500,000 directories deep expires, and its ancestors see that', () => {
    const tree = new StoredTree();
    const key = `${ROW_PREFIX}node${'/a'.repeat(500_000)}`;
    tree.replica.apply([{ key, value: nodeValue('', { expiresNs: 1n }) }]);
    let events = 0;
    tree.replica.watch({ path: '/a', isRecursive: true, since: 1, tell: () => events++ });
    tree.nowNs = 1n;
    tree.expire();
    assert.equal(events, 1);
  });
});
