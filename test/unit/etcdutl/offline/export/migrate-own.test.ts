import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { Bucket } from '../../../../../src/base/ports/backend.ts';
import { utf8Text } from '../../../../../src/base/utf8.ts';
import {
  type CheckReport,
  checkDataDir,
} from '../../../../../src/etcdutl/offline/check/check-data-dir.ts';
import { migrateEtcd } from '../../../../../src/etcdutl/offline/export/migrate-etcd.ts';
import { migrateOwn } from '../../../../../src/etcdutl/offline/export/migrate-own.ts';
import { saveSnapshot } from '../../../../../src/etcdutl/offline/export/save-snapshot.ts';
import { layoutOf } from '../../../../../src/etcdutl/offline/open-data-dir.ts';
import { confStateJson } from '../../../../../src/member/apply/conf-state-json.ts';
import type { Version } from '../../../../../src/member/cluster/versions.ts';
import { MetaKey } from '../../../../../src/mvcc/index.ts';
import { ConfState, WalMetadata } from '../../../../../src/pb/index.ts';
import { decodeSnapshotFile, readWal, validSnapshots } from '../../../../../src/wal/index.ts';
import { SEGMENT_BYTES } from '../../../../sim/member-process.ts';
import { PowerLossError } from '../../../../sim/memory-file-system.ts';
import { SeededRandom } from '../../../../sim/seeded-random.ts';
import type { SimDisks } from '../../../../sim/sim-disks.ts';
import { FOUNDER, SimMember } from '../../../../sim/sim-member.ts';
import { RecordingLogger } from '../../../../support/fakes/recording-logger.ts';
import { written } from '../../../../support/server/requests.ts';
import { type Rows, rowsOf, startedKeys } from '../../../../support/server/state-rows.ts';
import { busyMember, PATHS, stoppedPorts } from '../../../../support/server/stopped-members.ts';

const V35 = { major: 3, minor: 5 };
const V36 = { major: 3, minor: 6 };
const V37 = { major: 3, minor: 7 };
const noWait = (): Promise<void> => Promise.resolve();

function migrate(disks: SimDisks, target: Version, force = false): Promise<void> {
  const ports = { ...stoppedPorts(disks), logger: new RecordingLogger(), yieldTurn: noWait };
  return migrateOwn({ paths: PATHS, target, force, segmentBytes: SEGMENT_BYTES }, ports);
}

/** Reads the WAL and the newest .snap file, as etcd would at startup. */
function logOf({ files }: SimDisks) {
  const newest = validSnapshots(files, PATHS.wal).at(-1);
  assert.ok(newest !== undefined);
  const log = readWal({ files, directory: PATHS.wal, start: newest });
  const name = files
    .list(PATHS.snapshots)
    .filter((file) => file.endsWith('.snap'))
    .at(-1);
  const snapshot = decodeSnapshotFile(files.readFile(`${PATHS.snapshots}/${name}`));
  return { newest, log, snapshot };
}

function textOf(rows: Rows, bucket: string, key: string): string | undefined {
  return rows[bucket]?.find(([found]) => found === key)?.[1];
}

/** Adds a second voter to the backend's ConfState, as if the cluster had another member. */
async function addVoter(disks: SimDisks): Promise<void> {
  const backend = await disks.openFolder(`${PATHS.kv}/1`, 'existing');
  const batch = backend.batch();
  const voters = ConfState.create({ voters: [FOUNDER.id, 7n] });
  batch.put(Bucket.meta, MetaKey.confState, confStateJson(voters));
  await batch.commit();
  await backend.close();
}

describe('migrate an etcd-ts directory', () => {
  it('MIGRATE-I1: yields an etcd directory with the same rows and nothing to replay', async () => {
    const sim = await busyMember();
    await sim.stop();
    const before = await rowsOf(sim.disks);
    await migrate(sim.disks, V37);
    assert.equal(await layoutOf(PATHS, stoppedPorts(sim.disks)), 'etcd');
    assert.deepEqual(sim.files.list(PATHS.member), ['snap', 'wal']);
    assert.deepEqual(await rowsOf(sim.disks), before);
    const { newest, log, snapshot } = logOf(sim.disks);
    assert.equal(log.entries.length, 0);
    assert.equal(snapshot.metadata.index, newest.index);
    assert.deepEqual(snapshot.metadata.confState.voters, [FOUNDER.id]);
    assert.equal(WalMetadata.decode(log.metadata).nodeID, FOUNDER.id);
    assert.match(utf8Text(snapshot.data ?? new Uint8Array(0)) ?? '', /"Value":"3.7.0"/);
  });

  it('MIGRATE-I2: the database includes writes that were only in the WAL at a crash', async () => {
    for (const how of ['kill', 'power'] as const) {
      const sim = await busyMember(3);
      sim.holdsCommits = true;
      for (let n = 0; n < 5; n++) await written(sim, 'in the log', `value ${n}`);
      sim.crash(how);
      const keys = await startedKeys(sim.disks);
      assert.notDeepEqual((await rowsOf(sim.disks))['key'], keys);
      await migrate(sim.disks, V36);
      assert.deepEqual((await rowsOf(sim.disks))['key'], keys);
      const report = await check(sim.disks);
      assert.deepEqual(report.findings.wrong, []);
      assert.equal(report.log?.lastIndex, report.state?.rows.consistentIndex);
    }
  });

  for (const [target, version, storageVersion] of [
    [V35, '3.5.0', undefined],
    [V36, '3.6.0', '3.6.0'],
  ] as const) {
    it(`MIGRATE-I3: lowers all stored versions of a single member to ${version}`, async () => {
      const sim = await busyMember();
      await sim.stop();
      const before = await rowsOf(sim.disks);
      assert.equal(textOf(before, 'meta', 'storageVersion'), '3.7.0');
      await migrate(sim.disks, target);
      const after = await rowsOf(sim.disks);
      assert.equal(textOf(after, 'meta', 'storageVersion'), storageVersion);
      assert.equal(textOf(after, 'cluster', 'clusterVersion'), version);
      for (const bucket of ['key', 'lease', 'members', 'auth', 'alarm'])
        assert.deepEqual(after[bucket], before[bucket]);
      const { snapshot } = logOf(sim.disks);
      const document = utf8Text(snapshot.data ?? new Uint8Array(0)) ?? '';
      const versions = [...document.matchAll(/"Value":"(3\.\d\.0)"/g)].map(([, found]) => found);
      assert.deepEqual(versions, [version]);
    });
  }

  it('MIGRATE-I3: rejects a downgrade of one of several members, and says what to do', async () => {
    const sim = await busyMember();
    await sim.stop();
    await addVoter(sim.disks);
    for (const [target, version, advice] of [
      [V36, '3.6.0', 'etcdctl downgrade enable 3.6'],
      [V35, '3.5.0', 'etcdctl downgrade enable 3.6, then etcdctl downgrade enable 3.5'],
    ] as const) {
      await assert.rejects(migrate(sim.disks, target, true), {
        code: 'OFFLINE_REFUSED',
        message: `the cluster is at version 3.7.0, at which etcd ${version} cannot start: downgrade the cluster first (${advice})`,
      });
    }
    assert.equal(await layoutOf(PATHS, stoppedPorts(sim.disks)), 'etcd-ts');
    await migrate(sim.disks, V37);
    assert.equal(await layoutOf(PATHS, stoppedPorts(sim.disks)), 'etcd');
  });

  it('MIGRATE-I4: a power loss at any call loses no data, and a second run completes', async () => {
    const sim = await busyMember(5);
    sim.holdsCommits = true;
    await written(sim, 'in the log', 'x');
    sim.crash('kill');
    const keys = await startedKeys(sim.disks);
    const layouts = new Set<string>();
    const random = new SeededRandom(1);
    for (let calls = 0; ; calls++) {
      const disks = sim.disks.afterProcessDeath();
      disks.files.losePowerAfter(calls);
      const isOver = await migrate(disks, V35).then(
        () => true,
        (error: unknown) => {
          assert.ok(error instanceof PowerLossError, String(error));
          return false;
        },
      );
      if (isOver) break;
      const left = disks.afterPowerLoss(random);
      const layout = await layoutOf(PATHS, stoppedPorts(left));
      layouts.add(layout);
      const report = await check(left);
      assert.deepEqual(report.findings.wrong, [], `after ${calls} calls`);
      if (layout === 'etcd-ts') await migrate(left, V35);
      assert.deepEqual((await rowsOf(left))['key'], keys, `after ${calls} calls`);
    }
    assert.deepEqual([...layouts], ['etcd-ts', 'etcd']);
  });

  it('MIGRATE-I2: with several members, uncommitted entries stay in the WAL only', async () => {
    const sim = await busyMember(3);
    sim.holdsCommits = true;
    for (let n = 0; n < 5; n++) await written(sim, 'in the log', `value ${n}`);
    sim.crash('kill');
    await addVoter(sim.disks);
    const { log: before } = logOf(sim.disks);
    const last = before.entries.at(-1);
    const { commit } = before.hardState;
    assert.ok(last !== undefined && last.index > commit);
    const copy = sim.disks.afterProcessDeath();
    const saved = await saveSnapshot(
      { paths: PATHS, file: '/data/saved.db', segmentBytes: SEGMENT_BYTES },
      { ...stoppedPorts(copy), logger: new RecordingLogger(), yieldTurn: noWait },
    );
    assert.deepEqual(saved.index, commit);
    assert.equal(saved.unsure, last.index - commit);
    await migrate(sim.disks, V37);
    const { newest, log } = logOf(sim.disks);
    assert.equal(newest.index, commit);
    assert.deepEqual(log.entries.at(-1), last);
    assert.deepEqual(log.hardState, before.hardState);
  });

  it('removes the old backend that an interrupted run left', async () => {
    const sim = await busyMember();
    await sim.stop();
    await migrate(sim.disks, V37);
    sim.files.makeDirectory(`${PATHS.member}/kv.migrated/1`);
    const ports = { ...stoppedPorts(sim.disks), logger: new RecordingLogger(), yieldTurn: noWait };
    await migrateEtcd({ paths: PATHS, target: V37, force: false }, ports);
    assert.deepEqual(sim.files.list(PATHS.member), ['snap', 'wal']);
  });

  it('rejects a member that has no data yet', async () => {
    const sim = new SimMember(1);
    const opened = await sim.open();
    await opened.backend.close();
    await assert.rejects(migrate(sim.disks, V37), {
      code: 'OFFLINE_REFUSED',
      message: 'the member has no data yet',
    });
  });
});

function check(disks: SimDisks): Promise<CheckReport> {
  return checkDataDir(PATHS, {
    ...stoppedPorts(disks),
    yieldTurn: noWait,
    logger: new RecordingLogger(),
    onProgress: () => undefined,
  });
}
