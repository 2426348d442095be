/** Data directories that each etcd release line left after kill -9. */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { latin1 } from '../../../../src/base/bytes.ts';
import { Bucket } from '../../../../src/base/ports/backend.ts';
import { runSteps } from '../../../../src/base/steps.ts';
import { allRows } from '../../../../src/member/cluster/stored-membership.ts';
import { takenOver } from '../../../support/server/etcd-left.ts';
import { diskOf, goldenDisks, LEFT_BY_ETCD } from '../../../support/server/left-by-etcd.ts';

const MEMBER = 0x212f24a5e8e3415en;
const LEASES = [0x415ea1fa0c62c015n, 0x415ea1fa0c62c017n];

test('STORAGE-I11: a single member of 3.4 -> keeps all its data, and is upgraded to 3.7', async () => {
  const left = { disks: goldenDisks('etcd-3.4.23'), hash: 3_799_952_904, revision: 27, index: 33 };
  const sim = await takenOver(left);
  const { cluster, store, lessor } = sim.member;
  assert.deepEqual([cluster.id, cluster.localId], [0x546e2fc93c0b7f7fn, MEMBER]);
  const { clientURLs, ...member } = cluster.members[0] ?? assert.fail('it is a member');
  const peerURLs = ['http://127.0.0.1:33501'];
  assert.deepEqual(member, { id: MEMBER, peerURLs, isLearner: false, name: 'default' });
  assert.equal(clientURLs.length, 1);
  assert.deepEqual([cluster.version, cluster.storageVersion], ['3.7.0', '3.7.0']);
  assert.equal(store.compactRevision, 9);
  assert.deepEqual(new Set(runSteps(lessor.list())), new Set(LEASES));
  assert.deepEqual(
    LEASES.map((lease) => Array.from(lessor.keys(lease), latin1)),
    [[], ['leased']],
  );
  const users = await allRows(sim.backend, Bucket.authUsers);
  assert.deepEqual(
    users.map(({ key }) => latin1(key)),
    ['alice'],
  );
  const roles = await allRows(sim.backend, Bucket.authRoles);
  assert.deepEqual(
    roles.map(({ key }) => latin1(key)),
    ['reader'],
  );
  await sim.stop();
});

for (const left of LEFT_BY_ETCD) {
  test(`STORAGE-I10: a single member of ${left.version} -> keeps all its data, and is upgraded to 3.7`, async () => {
    const sim = await takenOver(diskOf(left));
    const { cluster, store, lessor } = sim.member;
    assert.deepEqual([cluster.id, cluster.localId], [left.cluster, left.member]);
    assert.deepEqual(
      cluster.members.map(({ id, name }) => [id, name]),
      [[left.member, 'default']],
    );
    await sim.until(() => cluster.version === '3.7.0');
    assert.equal(cluster.storageVersion, '3.7.0');
    assert.equal(store.compactRevision, 9);
    assert.deepEqual(
      left.leases.map((lease) => Array.from(lessor.keys(lease), latin1)),
      [[], ['leased']],
    );
    await sim.stop();
  });
}
