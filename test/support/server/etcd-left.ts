/**
 * Simulates a data directory left by etcd: the WAL and .snap files, whose formats etcd-ts shares,
 * and a bbolt database that lags behind the WAL.
 */
import assert from 'node:assert/strict';
import { concatBytes } from '../../../src/base/bytes.ts';
import type { MemberOptions } from '../../../src/member/runtime/member-options.ts';
import { HashKVRequest, HashKVResponse } from '../../../src/pb/index.ts';
import { SimDisks } from '../../sim/sim-disks.ts';
import { SimMember } from '../../sim/sim-member.ts';
import { type Content, contentOf, open, streamed } from '../core/bbolt/bbolt-files.ts';
import { answered, written } from './requests.ts';

export const KV = '/data/member/kv';
export const SNAP = '/data/member/snap';
export const WAL = '/data/member/wal';
export const DATABASE = `${SNAP}/db`;

export interface EtcdLeft {
  readonly disks: SimDisks;
  /** The KV hash and revision that a member must have after it starts from these disks. */
  readonly hash: number;
  readonly revision: number;
  /** The consistent index of the database. */
  readonly index: number;
}

export interface LeftOptions {
  readonly writes?: number;
  /** The number of writes that are in the WAL, but not in the database. */
  readonly unflushed?: number;
  /** Transforms the database content, for example to imitate an older etcd version. */
  readonly database?: (content: Content) => Content;
  readonly member?: Partial<MemberOptions>;
}

/** Runs a member, kills it, and converts its data directory to etcd's layout. */
export async function etcdLeft(options: LeftOptions = {}): Promise<EtcdLeft> {
  const { writes = 50, unflushed = 7, database = (content) => content } = options;
  const sim = new SimMember(1, options.member);
  await sim.start();
  await writeSome(sim, writes - unflushed);
  const { bytes, index } = await snapshotOf(sim);
  await writeSome(sim, unflushed);
  const hash = await hashKv(sim);
  const revision = sim.member.store.currentRevision;
  sim.crash('kill');
  const { files } = sim.disks;
  files.removeTree(KV);
  files.syncDirectory('/data/member');
  writeFile(sim.disks, DATABASE, streamed(database(contentOf(open(bytes)))));
  return { disks: new SimDisks(files), hash, revision, index };
}

export async function writeSome(sim: SimMember, count: number): Promise<void> {
  for (let n = 0; n < count; n++) await written(sim, `key${n % 9}`, 'v'.repeat(n));
}

export async function hashKv(sim: SimMember): Promise<number> {
  const call = sim.unary('/etcdserverpb.Maintenance/HashKV', HashKVRequest, { revision: 0 });
  return (await answered(sim, call, HashKVResponse)).hash;
}

/** The member's current backend as a bbolt file, with its consistent index. */
export async function snapshotOf(sim: SimMember): Promise<{ bytes: Uint8Array; index: number }> {
  const snapshot = await sim.settled(sim.member.stateSnapshot());
  const chunks: Uint8Array[] = [];
  const read = async (): Promise<void> => {
    for await (const chunk of snapshot.chunks()) chunks.push(chunk);
    await snapshot.close();
  };
  await sim.settled(read());
  return { bytes: concatBytes(chunks), index: snapshot.facts.index };
}

/** Creates or replaces a file, and syncs it and its directory. */
export function writeFile({ files }: SimDisks, path: string, bytes: Uint8Array): void {
  if (files.stat(path) !== undefined) files.remove(path);
  const file = files.open(path, 'create');
  file.write(bytes, 0);
  file.dataSync();
  files.syncDirectory(path.slice(0, path.lastIndexOf('/')));
}

/**
 * Starts a member on etcd's disks, waits until the migration has removed etcd's database, and
 * checks the revision and KV hash.
 */
export async function takenOver({ disks, hash, revision }: EtcdLeft, seed = 2): Promise<SimMember> {
  const sim = new SimMember(seed, {}, disks);
  // Request IDs derive from the clock, and must differ from those of the previous process.
  sim.scheduler.skip(3_600_000);
  await sim.start();
  await sim.until(() => disks.files.stat(DATABASE) === undefined);
  assert.equal(sim.member.store.currentRevision, revision);
  assert.equal(await hashKv(sim), hash);
  return sim;
}

/** Converts database content to that of etcd 3.4, without the meta rows that later versions add. */
export function asOf34({ meta = {}, cluster = {}, ...content }: Content): Content {
  const { confState: _, term: __, storageVersion: ___, ...rows } = meta;
  return { ...content, meta: rows, cluster: { ...cluster, clusterVersion: '3.4.0' } };
}
