/** Data directories on the real disk, with LevelDB and row files, and what a member serves from them. */
import assert from 'node:assert/strict';
import { createHash } from 'node:crypto';
import { cpSync, mkdirSync, rmSync, writeFileSync } from 'node:fs';
import { fromLatin1 } from '../../src/base/bytes.ts';
import { CodedError } from '../../src/base/coded-error.ts';
import type { Bucket } from '../../src/base/ports/backend.ts';
import { utf8Bytes } from '../../src/base/utf8.ts';
import { processPorts } from '../../src/etcdutl/commands/process-ports.ts';
import { checkDataDir } from '../../src/etcdutl/offline/check/check-data-dir.ts';
import { OfflineError } from '../../src/etcdutl/offline/errors.ts';
import { dataDirPaths } from '../../src/etcdutl/offline/open-data-dir.ts';
import { bootstrap } from '../../src/member/data-dir/bootstrap.ts';
import { DatabaseFile } from '../../src/member/data-dir/database-file.ts';
import { type OpenedStorage, openStorage } from '../../src/member/data-dir/open-storage.ts';
import { Member } from '../../src/member/runtime/member.ts';
import { loadMeta, WriteBuffer } from '../../src/mvcc/index.ts';
import {
  CompactionRequest,
  DeleteRangeRequest,
  LeaseGrantRequest,
  LeaseRevokeRequest,
  RangeRequest,
} from '../../src/pb/index.ts';
import { writeBackend } from '../../src/server/disk-backend/database-writer.ts';
import { leftoverLogs } from '../../src/server/disk-backend/leftover-logs.ts';
import { PackedBackend } from '../../src/server/disk-backend/rows/packed-backend.ts';
import {
  keptStates,
  type OpenBackend,
  openStateDir,
  stageState,
} from '../../src/server/disk-backend/state-dir.ts';
import { NodeFileSystem } from '../../src/server/platform/files/node-file-system.ts';
import { realClock, realScheduler } from '../../src/server/platform/real-ports.ts';
import { LogSession } from '../../src/wal/index.ts';
import { SEGMENT_BYTES } from '../sim/member-process.ts';
import { SeededRandom } from '../sim/seeded-random.ts';
import { SimLogWriter } from '../sim/sim-log-writer.ts';
import { FOUNDER, OPTIONS_DEFAULT, type SimMember } from '../sim/sim-member.ts';
import { authTextOf } from '../support/core/auth/auth-text.ts';
import { type SimUsers, usersMember } from '../support/core/auth/sim-users.ts';
import { RecordingLogger } from '../support/fakes/recording-logger.ts';
import { written } from '../support/server/requests.ts';
import { START_PORTS } from '../support/server/start-ports.ts';
import { PATHS } from '../support/server/stopped-members.ts';
import { stubMemberPorts } from '../support/server/stub-member-ports.ts';

const files = new NodeFileSystem({ unsafeNoFsync: true });
const ROUNDS = 3;
const PLAN = { member: FOUNDER.id, cluster: 1n, initialMembers: [FOUNDER] };

const openPacked: OpenBackend<PackedBackend> = (folder, mode) =>
  PackedBackend.open(folder, mode, {
    unsafeNoFsync: true,
    rowFileBytes: 12_000,
    onKeyFileError: assert.ifError,
  });

/** Copies of one data directory, oldest first. Those that were stopped have `member/snap/db`. */
export type Copies = Readonly<Record<'killed' | 'stopped', string[]>>;

/**
 * Runs a simulated member with auth, leases, deletions and compactions, and writes its files and
 * batches to directories under `root`. Their bytes are the same in every run.
 */
export async function writeCopies(root: string): Promise<Copies> {
  const users = (await usersMember()).as('root');
  const copies: Copies = { killed: [], stopped: [] };
  const live = `${root}/live`;
  for (let round = 0, done = 0; round < ROUNDS; round++) {
    await work(users, round);
    done = await transfer(users.sim, live, done);
    for (const [how, list] of Object.entries(copies)) {
      const copy = `${root}/${how}-${round}`;
      cpSync(live, copy, { recursive: true });
      if (how === 'stopped') await writeDatabaseFile(copy);
      list.push(copy);
    }
  }
  return copies;
}

async function work(users: SimUsers, round: number): Promise<void> {
  const { sim } = users;
  const must = async (told: Promise<string>): Promise<void> => assert.equal(await told, 'OK');
  let revision = 0;
  for (let n = 0; n < 40; n++) {
    revision = await written(sim, `${n % 4}/${round}/${n % 30}`, `${n} `.repeat(250));
    const ID = BigInt(100 * round + n + 1);
    if (n % 4 === 0)
      await must(users.send('Lease/LeaseGrant', LeaseGrantRequest, { ID, TTL: 900 }));
    if (n % 2 === 0) await sim.pass(110);
  }
  // Removes rows that are in an older table.
  const range = { key: utf8Bytes(`${round}/`), rangeEnd: utf8Bytes(`${round}0`) };
  await must(users.send('KV/DeleteRange', DeleteRangeRequest, range));
  const ID = BigInt(4 * round + 1);
  await must(users.send('Lease/LeaseRevoke', LeaseRevokeRequest, { ID }));
  const compaction = { revision: revision - 5, physical: true };
  await must(users.send('KV/Compact', CompactionRequest, compaction));
  await sim.pass(500);
}

/** Copies the WAL and the .snap files, and commits the batches after the first `done`. */
async function transfer(sim: SimMember, directory: string, done: number): Promise<number> {
  const paths = dataDirPaths(directory);
  for (const part of ['wal', 'snapshots'] as const) {
    rmSync(paths[part], { recursive: true, force: true });
    mkdirSync(paths[part], { recursive: true });
    for (const name of sim.files.list(PATHS[part])) {
      writeFileSync(`${paths[part]}/${name}`, sim.files.readFile(`${PATHS[part]}/${name}`));
    }
  }
  const backend = await openStateDir(paths.kv, files, openPacked);
  const { batches } = sim.disks.backend;
  for (const operations of batches.slice(done)) {
    const batch = backend.batch();
    for (const { rowKey, value } of operations) {
      const [bucket, key] = [rowKey.charCodeAt(0) as Bucket, fromLatin1(rowKey.slice(1))];
      if (value === undefined) batch.remove(bucket, key);
      else batch.put(bucket, key, value);
    }
    await batch.commit();
    await backend.writeKeyFiles();
  }
  await backend.close();
  return batches.length;
}

async function writeDatabaseFile(directory: string): Promise<void> {
  const paths = dataDirPaths(directory);
  const backend = await openStateDir(paths.kv, files, openPacked);
  const buffer = new WriteBuffer(await loadMeta(backend), backend);
  await new DatabaseFile(paths.snapshots, {
    files,
    logger: new RecordingLogger(),
    writeState: (state, { path }) => writeBackend(state, { path, unsafeNoFsync: true }),
  }).write({ backend, buffer }, { stop: new AbortController().signal, isAtStop: true });
  await backend.close();
}

/** Starts a member, reads all that it has, and stops it. Rejects with what the member reports. */
export async function served(dataDir: string): Promise<string> {
  const { promise: failed, reject: fatal } = rejection();
  const common = { logger: new RecordingLogger(), random: new SeededRandom(1) };
  const opened = await open(dataDir);
  const session = new LogSession({ ...opened, ...common, files, segmentBytes: SEGMENT_BYTES });
  const time = { scheduler: realScheduler, clock: realClock };
  const log = new SimLogWriter({ ...common, ...time, session, onPowerLoss: assert.fail });
  const storage = opened.isNew ? await bootstrap(opened, PLAN, log) : opened;
  const ports = { ...common, ...time, etcdDbFiles: opened.etcdDbFiles, log, fatal };
  const member = await Member.start(OPTIONS_DEFAULT, storage, {
    ...stubMemberPorts(opened, realScheduler),
    walFiles: files.background,
    ...ports,
  });
  try {
    return await Promise.race([stateOf(member), failed]);
  } finally {
    await member.stop();
  }
}

function rejection(): { promise: Promise<never>; reject: (error: unknown) => void } {
  let reject: (error: unknown) => void = () => undefined;
  const promise = new Promise<never>((_resolve, fail) => {
    reject = fail;
  });
  promise.catch(() => undefined);
  return { promise, reject };
}

function open(dataDir: string): Promise<OpenedStorage> {
  return openStorage(
    { dataDir, walDir: undefined, segmentBytes: SEGMENT_BYTES, identity: async () => PLAN },
    {
      ...START_PORTS,
      files,
      logger: new RecordingLogger(),
      openBackend: (path) => openStateDir(path, files, openPacked),
      stageBackend: (path) => stageState(path, files, openPacked),
      keptStates: (path) => keptStates(path, files, openPacked),
      leftovers: (path) => leftoverLogs(path, files),
    },
  );
}

/** What is served from memory, and a hash of all rows. */
async function stateOf(member: Member): Promise<string> {
  await member.published;
  const { store } = member;
  await store.compactionsSettled();
  const all = Uint8Array.of(0);
  const answer = await store.range(RangeRequest.create({ key: all, rangeEnd: all }));
  if (answer instanceof CodedError) throw answer;
  const keys = createHash('sha1').update(Buffer.concat(answer.kvs)).digest('hex');
  const revisions = `revisions ${store.compactRevision} to ${store.currentRevision}`;
  const rows = `rows ${String(await store.hashState())}`;
  return [revisions, `${answer.count} keys ${keys}`, rows, authTextOf(member.auth)].join('\n');
}

/** Whether `etcdutl-ts check` finds no fault. */
export async function passesCheck(dataDir: string): Promise<boolean> {
  const ports = {
    ...START_PORTS,
    files,
    logger: new RecordingLogger(),
    openBackend: processPorts().openBackend,
    onProgress: () => undefined,
  };
  try {
    return (await checkDataDir(dataDirPaths(dataDir), ports)).findings.count === 0;
  } catch (error) {
    if (error instanceof OfflineError) return false;
    throw error;
  }
}
