import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { Entry } from '../../../../src/pb/index.ts';
import { Backups } from '../../../../src/server/care/backup/backups.ts';
import { catalogOf, outdated } from '../../../../src/server/care/backup/catalog.ts';
import {
  RECENT_BYTES_MAX,
  RecentEntries,
} from '../../../../src/server/care/backup/recent-entries.ts';
import { writeVerified } from '../../../../src/server/care/backup/store.ts';
import { timeOf } from '../../../../src/server/cli/etcdutl/restore-target.ts';
import { NO_PEERS } from '../../../../src/server/cluster/peer-activity.ts';
import { backupPlace } from '../../../../src/server/config/backup-url.ts';
import { memoryStore } from '../../../sim/memory-store.ts';
import { SimMember } from '../../../sim/sim-member.ts';
import { RecordingLogger } from '../../../support/recording-logger.ts';
import { restored } from '../../../support/restored.ts';
import { written } from '../../../support/server/requests.ts';

type Files = Map<string, Uint8Array>;

/** Starts a member; resolves to a step that puts `k`, and lets a second pass and the backup run. */
async function backedUp(sim: SimMember, files: Files) {
  const opened = await sim.open();
  const member = await sim.run(opened);
  const backups = new Backups(
    { place: { folder: '' }, logMs: 100, snapshotMs: 2900, retentionMs: 0 },
    {
      member,
      peers: NO_PEERS,
      ask: () => assert.fail(),
      scheduler: sim.scheduler,
      logger: new RecordingLogger(),
      openStore: () => memoryStore(files),
    },
  );
  backups.log.remember(opened.entries);
  await sim.settled(member.published);
  return async (value: string) => {
    await written(sim, 'k', value);
    await sim.pass(1000);
    for (const chore of backups.chores) await sim.settled(Promise.resolve(chore.look()));
  };
}

/** Revisions 2 to 9, each with its number as value and in a piece of its own; snapshots at 2, 5 and 8. */
async function backup(): Promise<Files> {
  const files: Files = new Map();
  const step = await backedUp(new SimMember(1), files);
  for (let revision = 2; revision <= 9; revision++) await step(String(revision));
  return files;
}

const named = (files: Files, pattern: RegExp) =>
  [...files.keys()].find((name) => pattern.test(name)) ?? assert.fail(String(pattern));
const valueAt = async (files: Files, revision = Infinity) =>
  (await restored(files, { revision })).keys.get('k');
const seriesOf = (files: Files) => catalogOf([...files.keys()]);

describe('backups', () => {
  it('a crash before a write is archived -> the same series gets it after the start', async () => {
    const [sim, files] = [new SimMember(1), new Map() as Files];
    await (await backedUp(sim, files))('archived');
    await written(sim, 'k', 'not yet');
    await sim.pass(500);
    sim.crash('power');
    await (await backedUp(sim, files))('later');
    assert.deepEqual(
      [seriesOf(files).length, await valueAt(files, 3), await valueAt(files)],
      [1, 'not yet', 'later'],
    );
  });

  it('CARE-I3: another history of the same cluster id and length -> a series of its own', async () => {
    const files: Files = new Map();
    await (await backedUp(new SimMember(1), files))('first');
    await (await backedUp(new SimMember(1), files))('other');
    assert.deepEqual(
      [seriesOf(files).map(({ number }) => number), await valueAt(files)],
      [[1, 2], 'other'],
    );
    const name = named(files, /db$/);
    await assert.rejects(valueAt(files.set(`a${name}`, new Uint8Array())), /several clusters/);
  });

  it('CARE-I4: a damaged snapshot -> the one before; a damaged or missing piece -> refused, with what is whole', async () => {
    const files = await backup();
    files.get(named(files, /r8-.*db/))?.fill(1, 5000, 5004);
    assert.equal(await valueAt(files), '9');
    const piece = named(files, /r7-.*log/);
    files.get(piece)?.fill(1, 20, 24);
    await assert.rejects(
      valueAt(files),
      /does not match its SHA-256; the backup is whole up to revision 6/,
    );
    files.delete(piece);
    await assert.rejects(valueAt(files), /is missing; the backup is whole up to revision 6/);
    assert.equal(await valueAt(files, 6), '6');
    for (const revision of [1, 10])
      await assert.rejects(valueAt(files, revision), /does not have that moment/);
  });

  it('retention -> every moment within it stays, as does the newest, however old', async () => {
    const files = await backup();
    const prune = (sinceMs: number) =>
      outdated(seriesOf(files), sinceMs).map(({ name }) => files.delete(name)).length;
    assert.equal(prune(0), 0);
    assert.equal(
      prune(seriesOf(files)[0]?.logs.find(({ revision }) => revision === 7)?.atMs ?? 0),
      5,
    );
    for (const revision of [5, 6, 7, 8, 9])
      assert.equal(await valueAt(files, revision), String(revision));
    prune(Infinity);
    assert.deepEqual([files.size, await valueAt(files)], [2, '9']);
  });

  it('a store that changes what it gets -> the file is removed', async () => {
    const files: Files = new Map();
    const store = memoryStore(files, async () => void files.get('a')?.fill(9, 0, 1));
    await assert.rejects(writeVerified(store, 'a', [new Uint8Array(100)]), {
      code: 'BACKUP_DAMAGED',
    });
    assert.equal(files.size, 0);
  });

  it('entries that wait are bounded', () => {
    const [recent, data] = [new RecentEntries(), new Uint8Array(1 << 20)];
    for (let index = 1; index < 1000; index++)
      recent.add({ index, revision: 1, atMs: 0, entry: Entry.create({ index, data }) });
    assert.ok(
      recent.bytes <= RECENT_BYTES_MAX &&
        recent.at(999)?.index === 999 &&
        recent.at(1) === undefined,
    );
  });

  it('places and times as people write them', () => {
    for (const text of ['/var/my backups', ' file:///var/my%20backups\r'])
      assert.deepEqual(backupPlace(text), { folder: '/var/my backups' });
    assert.deepEqual(backupPlace('S3://b//a/c?region=r'), {
      bucket: 'b',
      prefix: 'a/c/',
      region: 'r',
      endpoint: undefined,
    });
    for (const text of [
      '',
      'gs://b',
      's3:/b',
      's3://k:secret@b',
      's3://b?key=secret',
      's3://b?endpoint=host:9000',
      's3://host:9000/b',
    ]) {
      assert.throws(() => backupPlace(text), { message: /^--backup-url: (?!.*secret)/ });
    }
    const ms = Date.UTC(2026, 2, 1, 9, 30);
    for (const text of [
      '2026-03-01T09:30:00Z',
      '2026-03-01 09:30 utc',
      '2026-03-01T10:30:00.000000+0100',
      '2026-03-01T04:30:00,0-05:00',
      '1m',
      '-60s',
    ]) {
      assert.equal(timeOf(text, ms + 60_000), ms, text);
    }
    for (const text of ['2026-02-30T00:00Z', '1/3/2026', '2026-03-01', ''])
      assert.throws(() => timeOf(text, 0), /neither a time/);
  });
});
