import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { utf8Text } from '../../../../src/base/utf8.ts';
import { decodeSnapshotFile } from '../../../../src/wal/snapshot-files.ts';
import { SimMember } from '../../../sim/sim-member.ts';
import { put, written } from '../../../support/server/requests.ts';

const SNAPSHOTS = {
  snapshotCount: 10,
  snapshotCatchupEntries: 3,
  logBytesMax: 1 << 20,
  maxWals: 2,
  maxSnapshots: 2,
};
const SNAP_DIR = '/data/member/snap';

async function startMember() {
  const sim = new SimMember(1, { snapshots: SNAPSHOTS });
  await sim.start();
  return sim;
}

const snapshotsOf = (sim: SimMember) =>
  sim.files
    .list(SNAP_DIR)
    .filter((name) => name.endsWith('.snap'))
    .map((name) => decodeSnapshotFile(sim.files.readFile(`${SNAP_DIR}/${name}`)));

describe('member: raft snapshots', () => {
  it('after snapshotCount entries -> a .snap file with the membership and the ConfState', async () => {
    const sim = await startMember();
    for (let i = 0; i < 12; i++) await written(sim, 'a', String(i));
    await sim.until(() => snapshotsOf(sim).length === 1);
    const [snapshot] = snapshotsOf(sim);
    assert.equal(snapshot?.metadata.index, 11);
    assert.equal(snapshot.metadata.term, sim.member.raft.term);
    assert.deepEqual(snapshot.metadata.confState?.voters, [sim.member.cluster.localId]);
    const document = utf8Text(snapshot.data ?? new Uint8Array(0)) ?? '';
    assert.match(document, /"\/0\/members\/8e9e05c52164694d\/attributes"/);
    assert.match(document, /"Value":"3\.7\.0"/);
  });

  it('NODE-I4: no .snap file is written until the backend has synced up to its index', async () => {
    const sim = await startMember();
    await sim.pass(500);
    sim.holdsCommits = true;
    for (let i = 0; i < 12; i++) await written(sim, 'a', String(i));
    await sim.pass(2000);
    assert.deepEqual(snapshotsOf(sim), []);
    sim.holdsCommits = false;
    await sim.until(() => snapshotsOf(sim).length === 1);
  });

  it('a snapshot is in progress -> the next one does not start until it has finished', async () => {
    const sim = await startMember();
    await sim.pass(500);
    sim.holdsCommits = true;
    for (let i = 0; i < 40; i++) put(sim, 'a', String(i));
    await sim.pass(2000);
    sim.holdsCommits = false;
    await sim.pass(2000);
    assert.equal(snapshotsOf(sim).length, 1);
    for (let i = 0; i < 11; i++) await written(sim, 'a', String(i));
    await sim.pass(2000);
    assert.equal(snapshotsOf(sim).length, 2);
  });

  it('the log reaches logBytesMax before snapshotCount -> a snapshot, and the log is compacted', async () => {
    const logBytesMax = 100_000;
    const options = { ...SNAPSHOTS, snapshotCount: 1000, snapshotCatchupEntries: 500, logBytesMax };
    const sim = new SimMember(1, { snapshots: options });
    await sim.start();
    const value = 'x'.repeat(3000);
    for (let bytes = 0; bytes <= logBytesMax; bytes += value.length) await written(sim, 'a', value);
    await sim.until(() => snapshotsOf(sim).length === 1);
    await sim.pass(1000);
    assert.ok(sim.member.raft.logBytes <= logBytesMax / 2);
    await written(sim, 'a', 'z');
    await sim.pass(1000);
    assert.equal(snapshotsOf(sim).length, 1, 'the next one is due after as many bytes again');
    sim.crash('kill');
    await sim.start();
    await sim.stop();
  });

  it('files beyond maxSnapshots and maxWals -> are purged, and the member can still restart', async () => {
    const sim = await startMember();
    for (let i = 0; i < 400; i++) {
      await written(sim, `a${i % 7}`, 'x'.repeat(100));
      if (i % 40 === 0) await sim.pass(31_000);
    }
    await sim.pass(31_000);
    assert.ok(snapshotsOf(sim).length <= SNAPSHOTS.maxSnapshots);
    const segments = sim.files.list('/data/member/wal').filter((name) => name.endsWith('.wal'));
    assert.ok(segments.length <= SNAPSHOTS.maxWals);
    sim.crash('power');
    await sim.start();
    assert.equal(sim.member.store.currentRevision, 401);
    await sim.stop();
  });

  it('NODE-I4: a corrupt .snap file -> is renamed to .broken, and the previous one is used', async () => {
    const sim = await startMember();
    for (let i = 0; i < 60; i++) await written(sim, 'a', String(i));
    await sim.pass(2000);
    await sim.stop();
    const newest =
      sim.files
        .list(SNAP_DIR)
        .filter((name) => name.endsWith('.snap'))
        .at(-1) ?? '';
    const file = sim.files.open(`${SNAP_DIR}/${newest}`, 'write');
    file.write(Uint8Array.of(0xff), file.sizeBytes() - 1);
    file.dataSync();
    await sim.start();
    assert.equal(sim.member.store.currentRevision, 61);
    assert.ok(sim.files.list(SNAP_DIR).includes(`${newest}.broken`));
  });
});
