import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { latin1 } from '../../../../src/base/bytes.ts';
import { Bucket } from '../../../../src/base/ports/backend.ts';
import { utf8Bytes } from '../../../../src/base/utf8.ts';
import { type OpenedStorage, openStorage } from '../../../../src/member/data-dir/open-storage.ts';
import { EntryType, Snapshot } from '../../../../src/pb/index.ts';
import { createWal, encodeBatch, openWal, SnapshotFiles } from '../../../../src/wal/index.ts';
import { WalWriter } from '../../../../src/wal/wal-writer.ts';
import { SimDisks } from '../../../sim/sim-disks.ts';
import { FOUNDER, SimMember } from '../../../sim/sim-member.ts';
import type { Content } from '../../../support/core/bbolt/bbolt-files.ts';
import { streamed } from '../../../support/core/bbolt/bbolt-files.ts';
import { RecordingLogger } from '../../../support/fakes/recording-logger.ts';
import {
  asOf34,
  DATABASE,
  type EtcdLeft,
  etcdLeft,
  hashKv,
  KV,
  SNAP,
  snapshotOf,
  takenOver,
  WAL,
  writeFile,
  writeSome,
} from '../../../support/server/etcd-left.ts';
import { written } from '../../../support/server/requests.ts';

/** Options with which a member writes no .snap file, so that the WAL has the whole history. */
const NO_SNAPSHOTS = {
  snapshots: {
    snapshotCount: 10_000,
    snapshotCatchupEntries: 10,
    logBytesMax: 1 << 30,
    maxWals: 9,
    maxSnapshots: 9,
  },
};

const SEGMENT_BYTES = 8192;
const logger = new RecordingLogger();

const refusal = (message: RegExp) => ({ code: 'SERVER_START_REFUSED', message });

async function assertRefused({ disks }: EtcdLeft, message: RegExp): Promise<void> {
  const before = foreignFiles(disks);
  await assert.rejects(new SimMember(2, {}, disks).start(), refusal(message));
  assert.deepEqual(foreignFiles(disks), before, 'nothing of it has changed');
}

/** etcd's files, in all directories except `member/kv`. */
function foreignFiles({ files }: EtcdLeft['disks']): readonly (readonly [string, Uint8Array])[] {
  return [SNAP, WAL].flatMap((folder) =>
    files.list(folder).map((name) => [name, files.readFile(`${folder}/${name}`)] as const),
  );
}

const withMember =
  (rows: Readonly<Record<string, string>>) =>
  (content: Content): Content => ({ ...asOf34(content), members: rows });

describe('in-place migration of an etcd data directory', () => {
  it('STORAGE-I10: the database lags the WAL -> it is imported, the WAL is replayed, then the database is removed', async () => {
    const left = await etcdLeft();
    const sim = await takenOver(left);
    assert.deepEqual(sim.disks.files.list(KV), ['2', 'current']);
    assert.deepEqual(
      sim.disks.files.list(SNAP).filter((name) => name.endsWith('db')),
      [],
    );
    await sim.stop();
    const again = new SimMember(3, {}, sim.disks);
    await again.start();
    assert.equal(await hashKv(again), left.hash);
    await again.stop();
  });

  for (const [what, member] of [
    ['a .snap', {}],
    ['only a WAL', NO_SNAPSHOTS],
  ] as const) {
    it(`STORAGE-I11: no voters in the database, as in 3.4; ${what} -> the voters come from the WAL`, async () => {
      const sim = await takenOver(await etcdLeft({ member, database: asOf34 }));
      assert.deepEqual(
        sim.member.cluster.members.map(({ id }) => id),
        [FOUNDER.id],
      );
      assert.equal(sim.member.cluster.version, '3.7.0');
      await sim.stop();
    });
  }

  it('STORAGE-I11: member rows are missing, or newer than the keys as in 3.4 -> the members come from the WAL', async () => {
    for (const rows of [{}, { '5': '{"id":5,"peerURLs":["http://other:1"]}' }]) {
      const sim = await takenOver(await etcdLeft({ database: withMember(rows) }));
      assert.deepEqual(
        sim.member.cluster.members.map(({ id, name }) => [id, name]),
        [[FOUNDER.id, 'default']],
      );
      await sim.stop();
    }
  });

  it("STORAGE-I20: the database has another cluster's members, or another term at its last entry -> rejected", async () => {
    const other = withMember({ '5': '{"id":5,"peerURLs":["http://other:1"],"name":"other"}' });
    await assertRefused(await etcdLeft({ database: other }), /has only other members/);
    const later = (content: Content): Content => ({
      ...content,
      meta: { ...content['meta'], term: '\0\0\0\0\0\0\0\x09' },
    });
    await assertRefused(await etcdLeft({ database: later }), /of term 9, but that entry has term/);
  });

  it('STORAGE-I12: member/kv has all data of the database -> it is used, and the database is removed', async () => {
    const left = await etcdLeft();
    const database = left.disks.files.readFile(DATABASE);
    const sim = await takenOver(left);
    await written(sim, 'later', 'v');
    const hash = await hashKv(sim);
    await sim.stop();
    writeFile(sim.disks, DATABASE, database);
    const again = await takenOver({ ...left, disks: sim.disks, hash, revision: left.revision + 1 });
    assert.deepEqual(again.disks.files.list(KV), ['2', 'current']);
    await again.stop();
  });

  it('STORAGE-I12: the database is newer than member/kv -> it is imported', async () => {
    const sim = new SimMember(1, NO_SNAPSHOTS);
    await sim.start();
    await writeSome(sim, 10);
    await sim.stop();
    const behind = sim.disks.afterProcessDeath();
    const ahead = new SimMember(2, NO_SNAPSHOTS, sim.disks);
    await ahead.start();
    await writeSome(ahead, 10);
    const { bytes, index } = await snapshotOf(ahead);
    const [hash, revision] = [await hashKv(ahead), ahead.member.store.currentRevision];
    ahead.crash('kill');
    // Combines the WAL and the database of the later run with `member/kv` of the first run.
    for (const name of ahead.disks.files.list(WAL)) {
      writeFile(behind, `${WAL}/${name}`, ahead.disks.files.readFile(`${WAL}/${name}`));
    }
    writeFile(behind, DATABASE, bytes);
    await (await takenOver({ disks: behind, hash, revision, index })).stop();
  });

  it('STORAGE-I12: an empty database, and member/kv has data -> member/kv is used', async () => {
    const left = await etcdLeft();
    const sim = await takenOver(left);
    await sim.stop();
    for (const bytes of [new Uint8Array(0), streamed({ meta: {} })]) {
      writeFile(sim.disks, DATABASE, bytes);
      await (await takenOver({ ...left, disks: sim.disks })).stop();
    }
  });

  it('an empty database and a WAL -> the WAL is replayed', async () => {
    for (const bytes of [new Uint8Array(0), streamed({}), streamed({ meta: {}, members: {} })]) {
      const left = await etcdLeft({ member: NO_SNAPSHOTS });
      writeFile(left.disks, DATABASE, bytes);
      await (await takenOver(left)).stop();
    }
  });

  it('an empty database and no WAL -> a new member', async () => {
    const sim = new SimMember(1);
    sim.files.makeDirectory(SNAP);
    writeFile(sim.disks, DATABASE, streamed({ meta: {} }));
    await sim.start();
    assert.equal(await written(sim, 'a', 'v'), 2);
    await sim.until(() => sim.files.stat(DATABASE) === undefined);
    await sim.stop();
  });

  it('STORAGE-I3: a database with data, but no WAL -> rejected', async () => {
    const left = await etcdLeft();
    left.disks.files.removeTree(WAL);
    await assert.rejects(
      new SimMember(2, {}, left.disks).start(),
      refusal(/snap\/db has data, but there is no WAL in/),
    );
  });

  it('STORAGE-I3: the database is ahead of the WAL -> rejected', async () => {
    const left = await etcdLeft({
      database: (content) => ({
        ...content,
        meta: { ...content['meta'], consistent_index: '\0\0\0\0\0\0\xff\xff' },
      }),
    });
    await assertRefused(left, /has applied entry 65535, but the WAL ends at entry \d+/);
  });

  it('STORAGE-I3: member/kv is left over from before a restore -> rejected with the remedy', async () => {
    const restored = await etcdLeft();
    const sim = new SimMember(1, NO_SNAPSHOTS);
    await sim.start();
    await writeSome(sim, 400);
    await sim.stop();
    const { files } = sim.disks;
    for (const folder of [SNAP, WAL]) {
      for (const name of files.list(folder)) files.remove(`${folder}/${name}`);
      for (const name of restored.disks.files.list(folder)) {
        const path = `${folder}/${name}`;
        writeFile(sim.disks, path, restored.disks.files.readFile(path));
      }
    }
    await assertRefused({ ...restored, disks: sim.disks }, /: mv (\S+\/kv) \1\.before$/);
  });

  it('the .snap file is newer than the database -> its .snap.db is imported, as in etcd', async () => {
    const { left, state } = await behindSnapshot();
    writeFile(left.disks, state.path, state.bytes);
    const sim = await takenOver(left);
    assert.deepEqual(
      sim.disks.files.list(SNAP).filter((name) => name.endsWith('db')),
      [],
    );
    await sim.stop();
  });

  it('the .snap file is newer than the database, and has no .snap.db -> rejected', async () => {
    const { left } = await behindSnapshot();
    await assertRefused(left, /failed to find database snapshot file/);
  });

  it("an old database is copied over a member's own -> rejected with etcd's text and the remedy", async () => {
    const sim = new SimMember(1);
    await sim.start();
    const old = await snapshotOf(sim);
    await sim.stop();
    const left = await etcdLeft();
    const later = await takenOver(left);
    await later.stop();
    writeFile(later.disks, DATABASE, old.bytes);
    await assertRefused(
      { ...left, disks: later.disks },
      /^failed to find database snapshot file \(snap: snapshot file doesn't exist\): .* mv \S+ \S+\.unfit/,
    );
  });

  it('the .snap file is newer than both the database and its .snap.db -> rejected', async () => {
    const { left, state } = await behindSnapshot();
    writeFile(left.disks, state.path, left.disks.files.readFile(DATABASE));
    await assertRefused(left, /does not match with snapshot \(index \d+\)/);
  });

  it('STORAGE-I13: client data in the v2 store -> rejected with the error text of 3.6', async () => {
    const left = await etcdLeft();
    withV2Store(left, (children) => {
      const foo = { Path: '/1/foo', Value: 'bar', Children: {} };
      Object.assign(children, { 1: { Value: '', Children: { foo } } });
    });
    await assertRefused(
      left,
      /^detected disallowed custom content in v2store for stage --v2-deprecation=write-only$/,
    );
  });

  it('the WAL has no cluster version, as after a snapshot restore -> uses the stored one, unless it is too old', async () => {
    for (const [version, kept] of [
      ['3.5.0', '3.5.0'],
      ['3.4.0', undefined],
    ] as const) {
      const left = await etcdLeft({
        database: (content) => ({ ...content, cluster: { clusterVersion: version } }),
      });
      withV2Store(left, (children) => {
        delete children['0']?.Children['version'];
      });
      const { backend } = await new SimMember(2, {}, left.disks).open();
      const row = backend.getSync(Bucket.cluster, utf8Bytes('clusterVersion'));
      assert.equal(row === undefined ? undefined : latin1(row), kept);
      await backend.close();
    }
  });

  it('several members at a cluster version below 3.5 -> rejected; undecided or 3.5 -> accepted', async () => {
    for (const version of ['3.4.0', '3.0.0', '3.5.0']) {
      const left = await etcdLeft({ writes: 32, unflushed: 0, database: asOf34 });
      withV2Store(left, (children) => {
        const { members, ...rest } = children['0']?.Children ?? assert.fail('it has members');
        const own = members?.Children[FOUNDER.id.toString(16)] ?? assert.fail('it is one');
        const raft = { Value: '{"peerURLs":["http://b:2380"]}', Children: {} };
        const other = { Value: '', Children: { raftAttributes: raft } };
        const both = { Value: '', Children: { [FOUNDER.id.toString(16)]: own, b: other } };
        const said = { Value: version, Children: {} };
        Object.assign(children, {
          0: { Value: '', Children: { ...rest, members: both, version: said } },
        });
      });
      if (version === '3.4.0') {
        const text =
          /^the cluster has 2 members and is at version 3\.4\.0: upgrade all of them to etcd 3\.5 first$/;
        await assertRefused(left, text);
      } else await (await new SimMember(2, {}, left.disks).open()).backend.close();
    }
  });

  it('an unsupported newer schema -> rejected, as in 3.7', async () => {
    const left = await etcdLeft({
      database: (content) => ({
        ...content,
        meta: { ...content['meta'], storageVersion: '3.8.0' },
      }),
    });
    await assertRefused(left, /version "3\.8\.0" is not supported/);
  });

  it("etcd's files are locked -> rejected before anything is created", async () => {
    const { disks } = await etcdLeft();
    const before = disks.files.list('/data/member');
    const { files } = disks;
    const asked: string[] = [];
    await assert.rejects(
      openStorage(
        { dataDir: '/data', walDir: undefined, identity: () => assert.fail('it has a log') },
        {
          files,
          logger,
          openBackend: () => assert.fail('not opened'),
          stageBackend: () => assert.fail('not staged'),
          keptStates: () => assert.fail('not opened'),
          yieldTurn: () => Promise.resolve(),
          locks: {
            lockedByOthers: (paths) => {
              asked.push(...paths);
              return paths.slice(-1);
            },
          },
        },
      ),
      refusal(/\/db is in use by another process: is etcd running on this directory\?$/),
    );
    assert.equal(asked[0], DATABASE);
    assert.deepEqual(files.list('/data/member'), before);
  });

  it('a torn last write -> truncated, and the earlier entries are kept', async () => {
    const left = await etcdLeft();
    const { files } = left.disks;
    const { position } = await opened(left);
    const writer = new WalWriter({ files, logger, segmentBytes: SEGMENT_BYTES }, position);
    const index = position.lastIndex + 1;
    const { term } = position.hardState;
    const data = new Uint8Array(2000).fill(1);
    writer.append([encodeBatch([{ type: EntryType.EntryNormal, term, index, data }])]);
    writer.close();
    const name = files.list(WAL).findLast((each) => each.endsWith('.wal')) ?? '';
    const file = files.open(`${WAL}/${name}`, 'write');
    file.write(new Uint8Array(512), position.offset + 1024 - (position.offset % 512));
    await (await takenOver(left)).stop();
    assert.ok(files.list(WAL).includes(`${name}.broken`));
  });

  it("the hard state's commit index lags the database -> nothing is lost", async () => {
    const left = await etcdLeft({ unflushed: 0, member: NO_SNAPSHOTS });
    const { files } = left.disks;
    const { hardState, entries, position } = await opened(left);
    // Rewrites the WAL with the same entries, but without its last commit index.
    files.removeTree(WAL);
    const where = { files, logger, directory: WAL, segmentBytes: SEGMENT_BYTES };
    createWal({ ...where, metadata: position.metadata });
    const recreated = openWal({ ...where, start: { index: 0, term: 0 } });
    const writer = new WalWriter(where, recreated.position);
    writer.append([encodeBatch(entries, { ...hardState, commit: 3 })]);
    writer.close();
    assert.ok(left.index > 3);
    await (await takenOver(left)).stop();
  });
});

/** Opens a copy of the disks, as a start does. */
async function opened({ disks }: EtcdLeft): Promise<OpenedStorage> {
  const found = await new SimMember(7, {}, disks.afterProcessDeath()).open();
  await found.backend.close();
  return found;
}

/** A database older than the newest .snap file, and the .snap.db received with that file. */
async function behindSnapshot(): Promise<{
  left: EtcdLeft;
  state: { path: string; bytes: Uint8Array };
}> {
  const sim = new SimMember(1);
  await sim.start();
  const states = new Map<number, Uint8Array>();
  const first = await snapshotOf(sim);
  for (let n = 0; n < 50; n++) {
    await writeSome(sim, 1);
    const { bytes, index } = await snapshotOf(sim);
    states.set(index, bytes);
  }
  const [hash, revision] = [await hashKv(sim), sim.member.store.currentRevision];
  sim.crash('kill');
  const { files } = sim.disks;
  files.removeTree(KV);
  writeFile(sim.disks, DATABASE, first.bytes);
  const left = { disks: new SimDisks(files), hash, revision, index: 0 };
  const { start } = newestStart(left.disks);
  const bytes = states.get(start.index);
  assert.ok(bytes !== undefined, `a state of entry ${start.index}`);
  const path = `${SNAP}/${start.index.toString(16).padStart(16, '0')}.snap.db`;
  return { left, state: { path, bytes } };
}

/** The newest .snap file, and the WAL position from which startup reads. */
function newestStart({ files }: SimDisks): {
  start: { index: number; term: number };
  path: string;
} {
  const name =
    files
      .list(SNAP)
      .filter((each) => each.endsWith('.snap'))
      .at(-1) ?? '';
  const [term, index] = name.split(/[-.]/).map((part) => Number.parseInt(part, 16));
  assert.ok(term !== undefined && index !== undefined, 'there is a snapshot');
  return { start: { index, term }, path: `${SNAP}/${name}` };
}

interface V2Node {
  Children: Record<string, V2Node>;
}

/** Changes the v2 store in the newest .snap file. */
function withV2Store(
  { disks }: EtcdLeft,
  change: (children: Record<string, V2Node>) => void,
): void {
  const { files } = disks;
  const { path, start } = newestStart(disks);
  const snapshots = new SnapshotFiles({ files, logger, directory: SNAP });
  const snapshot = snapshots.loadNewest([start]);
  assert.ok(snapshot?.data !== undefined, path);
  const store = JSON.parse(new TextDecoder().decode(snapshot.data)) as { Root: V2Node };
  change(store.Root.Children);
  const data = new TextEncoder().encode(JSON.stringify(store));
  snapshots.save(Snapshot.create({ ...snapshot, data }));
}
