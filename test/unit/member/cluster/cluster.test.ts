import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { latin1 } from '../../../../src/base/bytes.ts';
import { Bucket } from '../../../../src/base/ports/backend.ts';
import type { BucketWriter } from '../../../../src/base/ports/bucket-writer.ts';
import { Alarms } from '../../../../src/member/cluster/alarms.ts';
import { Cluster } from '../../../../src/member/cluster/cluster.ts';
import type { ClusterMember } from '../../../../src/member/cluster/member.ts';
import { AlarmType } from '../../../../src/pb/index.ts';
import { MemoryBackend, MemoryBackendDisk } from '../../../sim/memory-backend.ts';

const IDS = { cluster: 1n, local: 10n };

function member(id: bigint, fields: Partial<ClusterMember> = {}): ClusterMember {
  return { id, peerURLs: [`http://${id}`], isLearner: false, name: '', clientURLs: [], ...fields };
}

const NO_WRITER: BucketWriter = { put: () => undefined, remove: () => undefined };

describe('cluster', () => {
  it("MEMBERSHIP-I4: changes are stored in etcd's format, and survive a restart", async () => {
    const disk = new MemoryBackendDisk();
    const backend = await MemoryBackend.open(disk);
    const batch = backend.batch();
    const cluster = new Cluster(IDS, batch);
    cluster.add(member(0x1fn, { name: 'a' }));
    cluster.add(member(0x20n, { isLearner: true }));
    cluster.add(member(0x21n));
    cluster.promote(0x20n);
    cluster.updatePeerURLs(0x20n, ['http://new']);
    cluster.publish(0x1fn, { name: 'b', clientURLs: ['http://c'] });
    cluster.remove(0x21n);
    cluster.setVersion('3.6.0');
    cluster.setDowngrade('3.5.0');
    await batch.commit();

    assert.equal(
      text(backend.getSync(Bucket.members, Buffer.from('1f'))),
      '{"id":31,"peerURLs":["http://31"],"name":"b","clientURLs":["http://c"]}',
    );
    assert.equal(text(backend.getSync(Bucket.membersRemoved, Buffer.from('21'))), 'removed');
    assert.equal(backend.getSync(Bucket.members, Buffer.from('21')), undefined);
    assert.equal(text(backend.getSync(Bucket.cluster, Buffer.from('clusterVersion'))), '3.6.0');
    assert.equal(text(backend.getSync(Bucket.meta, Buffer.from('storageVersion'))), '3.6.0');

    const restored = new Cluster(IDS, NO_WRITER);
    await restored.restore(backend);
    assert.deepEqual(restored.members, cluster.members);
    assert.deepEqual(restored.removed, [0x21n]);
    assert.deepEqual([restored.version, restored.storageVersion], ['3.6.0', '3.6.0']);
    assert.equal(restored.downgradeTarget, '3.5.0');
  });

  it('MEMBERSHIP-I8: storage version follows cluster version, and is stored from 3.6', async () => {
    const steps: [version: string, storage: string | undefined, isStored: boolean][] = [
      ['3.0.0', undefined, false],
      ['3.5.0', '3.5.0', false],
      ['3.6.0', '3.6.0', true],
      ['3.5.0', '3.5.0', false],
    ];
    const backend = await MemoryBackend.open();
    for (const [version, storage, isStored] of steps) {
      const batch = backend.batch();
      const cluster = new Cluster(IDS, batch);
      cluster.setVersion(version);
      await batch.commit();
      const restored = new Cluster(IDS, NO_WRITER);
      await restored.restore(backend);
      for (const each of [cluster, restored]) assert.equal(each.storageVersion, storage, version);
      const row = backend.getSync(Bucket.meta, Buffer.from('storageVersion'));
      assert.equal(row !== undefined, isStored, version);
    }
  });

  it('MEMBERSHIP-I8: migrateStorage updates an outdated storage version', async () => {
    const cases: [cluster: string, stored: string | undefined, row: string | undefined][] = [
      ['3.6.0', undefined, '3.6.0'],
      ['3.5.0', '3.6.0', undefined],
      ['3.6.0', '3.6.0', '3.6.0'],
    ];
    for (const [version, stored, row] of cases) {
      const backend = await MemoryBackend.open();
      const batch = backend.batch();
      batch.put(Bucket.cluster, Buffer.from('clusterVersion'), Buffer.from(version));
      if (stored !== undefined) {
        batch.put(Bucket.meta, Buffer.from('storageVersion'), Buffer.from(stored));
      }
      await batch.commit();
      const migration = backend.batch();
      const cluster = new Cluster(IDS, migration);
      await cluster.restore(backend);
      assert.equal(cluster.storageVersion, stored ?? '3.5.0');
      cluster.migrateStorage();
      await migration.commit();
      assert.equal(cluster.storageVersion, version);
      const found = backend.getSync(Bucket.meta, Buffer.from('storageVersion'));
      assert.equal(found === undefined ? undefined : text(found), row);
    }
  });

  const BAD_ROWS: readonly (readonly [name: string, Bucket, key: string, value: string])[] = [
    ['a member row with an invalid key', Bucket.members, 'x', '{"id":1}'],
    ["a member under another one's id", Bucket.members, '2', '{"id":1}'],
    ['invalid member JSON', Bucket.members, '1', '{"id":"one"}'],
    ['a removed member with an invalid ID', Bucket.membersRemoved, '0x', 'removed'],
  ];
  for (const [name, bucket, key, value] of BAD_ROWS) {
    it(`MEMBERSHIP-I4: ${name} -> MEMBERSHIP_BAD_JSON`, async () => {
      const backend = await MemoryBackend.open();
      const batch = backend.batch();
      batch.put(bucket, Buffer.from(key), Buffer.from(value));
      await batch.commit();
      await assert.rejects(new Cluster(IDS, NO_WRITER).restore(backend), {
        code: 'MEMBERSHIP_BAD_JSON',
      });
    });
  }

  it('MEMBERSHIP-I5: a learner beyond maxLearners is rejected', () => {
    const cluster = new Cluster({ ...IDS, maxLearners: 2 }, NO_WRITER);
    cluster.add(member(1n, { isLearner: true }));
    cluster.add(member(2n, { isLearner: true }));
    cluster.checkLearners();
    const third = member(3n, { isLearner: true });
    assert.throws(() => cluster.checkAdd(third), { code: 'MEMBERSHIP_TOO_MANY_LEARNERS' });
    cluster.add(member(4n));
    cluster.promote(1n);
    cluster.add(third);
  });

  it('MEMBERSHIP-I5: changes that conflict with the membership are rejected', () => {
    const cluster = new Cluster(IDS, NO_WRITER);
    cluster.add(member(1n));
    cluster.add(member(2n));
    cluster.remove(2n);
    const cases: [string, () => void][] = [
      ['MEMBERSHIP_ID_EXISTS', () => cluster.checkAdd(member(1n))],
      ['MEMBERSHIP_ID_REMOVED', () => cluster.checkAdd(member(2n))],
      [
        'MEMBERSHIP_PEER_URL_EXISTS',
        () => cluster.checkAdd(member(3n, { peerURLs: ['http://1'] })),
      ],
      ['MEMBERSHIP_NOT_LEARNER', () => cluster.checkPromote(1n)],
      ['MEMBERSHIP_ID_NOT_FOUND', () => cluster.checkPromote(3n)],
      ['MEMBERSHIP_ID_NOT_FOUND', () => cluster.checkExists(3n)],
      ['MEMBERSHIP_ID_REMOVED', () => cluster.checkUpdate(2n, [])],
    ];
    for (const [code, change] of cases) assert.throws(change, { code });
    cluster.checkUpdate(1n, ['http://1']);
    cluster.publish(2n, { name: 'late', clientURLs: [] });
    assert.equal(cluster.members.length, 1, 'a publish by a removed member is ignored');
  });
});

describe('alarms', () => {
  it('MEMBERSHIP-I6: alarms can be raised, listed and cleared, and survive a restart', async () => {
    const backend = await MemoryBackend.open();
    const batch = backend.batch();
    const alarms = new Alarms(batch);
    alarms.activate(2n, AlarmType.CORRUPT);
    alarms.activate(2n, AlarmType.NOSPACE);
    alarms.activate(1n, AlarmType.NOSPACE);
    alarms.activate(1n, AlarmType.NOSPACE);
    assert.equal(batch.operations, 3, 'an active alarm is not written again');
    assert.equal(alarms.deactivate(3n, AlarmType.NOSPACE), undefined);
    assert.deepEqual(alarms.deactivate(2n, AlarmType.NOSPACE), { memberID: 2n, alarm: 1 });
    await batch.commit();
    const restored = new Alarms(NO_WRITER);
    await restored.restore(backend);
    for (const each of [alarms, restored]) {
      assert.deepEqual(each.list(AlarmType.NONE), [
        { memberID: 1n, alarm: AlarmType.NOSPACE },
        { memberID: 2n, alarm: AlarmType.CORRUPT },
      ]);
      assert.equal(each.list(AlarmType.CORRUPT).length, 1);
      assert.equal(each.isActive(AlarmType.NOSPACE), true);
    }
  });
});

function text(bytes: Uint8Array | undefined): string | undefined {
  return bytes === undefined ? undefined : latin1(bytes);
}
