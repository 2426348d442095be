/** Restores and migrates data written by each etcd minor version, to each minor version. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { BboltFile } from '../../../../src/bbolt/index.ts';
import { migrateEtcd } from '../../../../src/etcdutl/offline/export/migrate-etcd.ts';
import { layoutOf } from '../../../../src/etcdutl/offline/open-data-dir.ts';
import { restoreSnapshot } from '../../../../src/etcdutl/offline/restore-snapshot.ts';
import { readStoppedLog } from '../../../../src/etcdutl/offline/stopped-log.ts';
import { parseVersion, type Version } from '../../../../src/member/cluster/versions.ts';
import { parseMemberUrl } from '../../../../src/member/config/member-url.ts';
import { SEGMENT_BYTES } from '../../../sim/member-process.ts';
import { SimDisks } from '../../../sim/sim-disks.ts';
import { contentOf, streamed } from '../../../support/core/bbolt/bbolt-files.ts';
import { RecordingLogger } from '../../../support/fakes/recording-logger.ts';
import { takenOver, writeFile } from '../../../support/server/etcd-left.ts';
import {
  diskOf,
  LEFT_BY_ETCD,
  type LeftByEtcd,
  snapshotOfVersion,
} from '../../../support/server/left-by-etcd.ts';
import { rowsOf } from '../../../support/server/state-rows.ts';
import { PATHS, stoppedPorts } from '../../../support/server/stopped-members.ts';

const TARGETS = ['3.5.0', '3.6.0', '3.7.0'];

async function migrate(disks: SimDisks, target: string, force = false): Promise<RecordingLogger> {
  const logger = new RecordingLogger();
  const yieldTurn = (): Promise<void> => Promise.resolve();
  await migrateEtcd(
    {
      paths: PATHS,
      target: parseVersion(target) as Version,
      force,
      segmentBytes: SEGMENT_BYTES,
    },
    { ...stoppedPorts(disks), logger, yieldTurn },
  );
  return logger;
}

/** The cluster version and the storage version in the database. */
async function versionsIn(disks: SimDisks): Promise<(string | undefined)[]> {
  assert.equal(await layoutOf(PATHS, stoppedPorts(disks)), 'etcd');
  const rows = await rowsOf(disks);
  return [
    ['cluster', 'clusterVersion'],
    ['meta', 'storageVersion'],
  ].map(([bucket = '', key]) => rows[bucket]?.find(([found]) => found === key)?.[1]);
}

/** Restores the snapshot as the member of a cluster of `count`. */
async function restore(left: LeftByEtcd, count = 1): Promise<SimDisks> {
  const disks = new SimDisks();
  writeFile(disks, '/snapshot.db', snapshotOfVersion(left));
  const members = ['a', 'b', 'c'].slice(0, count).map((name, at) => ({
    name,
    peerUrls: [parseMemberUrl(`http://localhost:${2380 + at}`)],
  }));
  const [own = assert.fail()] = members;
  const options = {
    path: '/snapshot.db',
    dataDir: PATHS.dataDir,
    walDir: undefined,
    cluster: { own, members },
    token: 'etcd-cluster',
    skipsDigest: false,
    bumpsRevision: 0,
    segmentBytes: SEGMENT_BYTES,
    logFields: {},
  };
  await restoreSnapshot(options, { files: disks.files, logger: new RecordingLogger() });
  return disks;
}

const storageVersionOf = (version: string): string | undefined =>
  version === '3.5.0' ? undefined : version;

for (const left of LEFT_BY_ETCD) {
  const own = `${left.version.slice(0, 4)}0`;

  describe(`data written by etcd ${left.version}`, () => {
    it('etcd-ts starts on the restored snapshot with all keys', async () => {
      const disks = await restore(left);
      assert.deepEqual(await versionsIn(disks), [own, storageVersionOf(own)]);
      const sim = await takenOver({ disks, hash: left.snapshotHash, revision: 26, index: 1 });
      assert.equal(sim.member.cluster.version, '3.7.0');
      await sim.stop();
    });

    for (const target of TARGETS) {
      it(`migration to ${target} caps the versions, keeps all keys, is idempotent`, async () => {
        const { disks, ...facts } = diskOf(left);
        await migrate(disks, target);
        const isDown = target < own;
        assert.deepEqual(await versionsIn(disks), [
          isDown ? target : own,
          storageVersionOf(target),
        ]);
        const { lines } = await migrate(disks, target);
        assert.equal(lines.at(-1)?.message, 'storage version up-to-date');
        await (await takenOver({ disks, ...facts })).stop();
      });

      it(`migration to ${target} caps the versions after a three-member restore`, async () => {
        const disks = await restore(left, 3);
        await migrate(disks, target);
        assert.deepEqual(await versionsIn(disks), [
          target < own ? target : own,
          storageVersionOf(target),
        ]);
      });
    }
  });
}

describe('migrate an etcd directory', () => {
  const [of35 = assert.fail(), , of37 = assert.fail()] = LEFT_BY_ETCD;

  it('migration to 3.7 adds a snapshot after the v2 requests that 3.7 cannot replay', async () => {
    const { disks, ...facts } = diskOf(of35);
    // Without the snapshot, replay includes the v2 request by which 3.5 published its URLs.
    const [snapshot = assert.fail()] = disks.files.list(PATHS.snapshots).filter(isSnapshot);
    disks.files.remove(`${PATHS.snapshots}/${snapshot}`);
    await migrate(disks, '3.6.0');
    assert.equal(readStoppedLog(PATHS, disks.files).entries.length, 38);
    await migrate(disks, '3.7.0');
    assert.deepEqual(readStoppedLog(PATHS, disks.files).entries, []);
    assert.deepEqual(await versionsIn(disks), ['3.5.0', '3.7.0']);
    await (await takenOver({ disks, ...facts })).stop();
  });

  it('rejects a downgrade of one of several members; --force changes only the schema', async () => {
    const { disks } = diskOf(of37);
    const database = disks.files.open(PATHS.database, 'read');
    const content = contentOf(BboltFile.open(database));
    database.close();
    const other = { '7': '{"id":7,"peerURLs":["http://b:1"],"name":"b"}' };
    const members = { ...content['members'], ...other };
    writeFile(disks, PATHS.database, streamed({ ...content, members }));
    await assert.rejects(migrate(disks, '3.6.0'), {
      code: 'OFFLINE_REFUSED',
      message:
        'the cluster is at version 3.7.0, at which etcd 3.6.0 cannot start: downgrade the cluster first (etcdctl downgrade enable 3.6)',
    });
    assert.deepEqual(await versionsIn(disks), ['3.7.0', '3.7.0']);
    await migrate(disks, '3.6.0', true);
    assert.deepEqual(await versionsIn(disks), ['3.7.0', '3.6.0']);
  });
});

const isSnapshot = (name: string): boolean => name.endsWith('.snap');
