/**
 * Kills an etcd-ts member under writes, migrates its data directory in place to etcd, and back. The
 * KV hash and all IDs stay the same. `SEED=` and `ROUNDS=` vary the round trips.
 */
import assert from 'node:assert/strict';
import { cpSync, existsSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { describe, it } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { fileURLToPath } from 'node:url';
import { SeededRandom } from '../../sim/seeded-random.ts';
import { call, type GrpcClient, grpcClient } from '../../support/clients/grpc-client.ts';
import {
  etcdLine,
  freePort,
  liveSkipReason,
  type MemberOptions,
  MemberProcess,
  type RunResult,
  realTool,
  run,
} from '../../support/processes.ts';
import { until } from '../../support/until.ts';

const SEED = Number(process.env['SEED'] ?? 7);
const ROUNDS = Number(process.env['ROUNDS'] ?? 2);
const HERE = dirname(fileURLToPath(import.meta.url));
const ETCDUTL_TS = join(HERE, '..', '..', '..', 'bin', 'etcdutl-ts.js');

type Fields = Record<string, unknown>;

function etcdutl(...args: string[]): Promise<RunResult> {
  return run(process.execPath, [ETCDUTL_TS, ...args]);
}

async function succeeds(...args: string[]): Promise<string> {
  const { code, stdout, stderr } = await etcdutl(...args);
  assert.equal(code, 0, `${args.join(' ')}: ${stdout}${stderr}`);
  return stdout;
}

/** The etcdutl of real etcd. */
async function real(...args: string[]): Promise<void> {
  const { code, stderr } = await run(realTool('etcdutl') ?? 'etcdutl', args);
  assert.equal(code, 0, stderr);
}

const path = (method: string): string => `/etcdserverpb.${method}`;

/** Binary keys, empty and large values, deletes, txns; one request of them. */
function write(client: GrpcClient, random: SeededRandom, leases: readonly string[]) {
  const bytes = (length: number): Uint8Array =>
    Uint8Array.from({ length }, () => random.below(256));
  const key = Uint8Array.of(random.below(40), 0xff, random.below(2));
  const value = bytes(random.below(20) === 0 ? 20_000 : random.below(60));
  const put = { key, value, lease: random.below(6) === 0 ? leases[random.below(2)] : '0' };
  const draw = random.below(10);
  if (draw < 7) return call(client, path('KV/Put'), put);
  if (draw < 9) return call(client, path('KV/DeleteRange'), { key });
  const second = { ...put, key: Uint8Array.of(200, random.below(9)) };
  const success = [{ requestPut: put }, { requestPut: second }];
  return call(client, path('KV/Txn'), { success });
}

/** Writes until the member is gone; keys that nobody else writes. */
async function writeUntilDead(client: GrpcClient): Promise<void> {
  try {
    for (let n = 0; ; n++) {
      await call(client, path('KV/Put'), { key: Uint8Array.of(255, n % 50), value: 'late' });
    }
  } catch {
    client.close();
  }
}

/** The state that must be identical whether etcd or etcd-ts serves the data directory. */
interface Facts {
  readonly members: unknown;
  readonly leases: unknown;
  readonly alarms: unknown;
  /** HashKV by revision. */
  readonly hashes: ReadonlyMap<number, string>;
}

async function revisionOf(client: GrpcClient): Promise<number> {
  const { header } = await call(client, path('KV/Range'), { key: Uint8Array.of(1) });
  return Number((header as Fields)['revision']);
}

async function factsOf(
  member: MemberProcess,
  revisions: readonly number[] | 'all',
): Promise<Facts> {
  const client = grpcClient(member.endpoint);
  try {
    const { header, members } = await call(client, path('Cluster/MemberList'), {});
    const { memberId, clusterId } = header as Fields;
    const { leases: ids } = await call(client, path('Lease/LeaseLeases'), {});
    const leases = await Promise.all(
      // etcd gives leases and their keys in any order.
      (ids as Fields[])
        .map(({ ID }) => String(ID))
        .sort()
        .map(async (ID) => {
          const lease = await call(client, path('Lease/LeaseTimeToLive'), { ID, keys: true });
          const keys = (lease['keys'] as Uint8Array[]).map((key) =>
            Buffer.from(key).toString('hex'),
          );
          return { ID, grantedTTL: lease['grantedTTL'], keys: keys.sort() };
        }),
    );
    const alarms = (await call(client, path('Maintenance/Alarm'), {}))['alarms'];
    const current = await revisionOf(client);
    const asked = revisions === 'all' ? [current, current - 7, current - 30] : revisions;
    const hashes = new Map<number, string>();
    for (const at of asked) {
      const answer = await call(client, path('Maintenance/HashKV'), { revision: String(at) });
      hashes.set(at, `${String(answer['hash'])} ${String(answer['compactRevision'])}`);
    }
    return { members: { memberId, clusterId, members }, leases, alarms, hashes };
  } finally {
    client.close();
  }
}

/** Fills a member with a bit of everything; ends with a quiet moment. */
async function fill(member: MemberProcess, random: SeededRandom): Promise<void> {
  const client = grpcClient(member.endpoint);
  const leases: string[] = [];
  for (const ID of ['1111', '2222']) {
    await call(client, path('Lease/LeaseGrant'), { ID, TTL: '90000' }).catch(() => undefined);
    leases.push(ID);
  }
  for (let n = 0; n < 300; n++) await write(client, random, leases);
  const revision = String((await revisionOf(client)) - 60);
  await call(client, path('KV/Compact'), { revision, physical: true });
  for (let n = 0; n < 20; n++) await write(client, random, leases);
  client.close();
}

/** Starts a member and waits until it answers: while an alarm is raised it does not count as healthy. */
async function startedAlarmed(options: MemberOptions): Promise<MemberProcess> {
  const member = await MemberProcess.launch(options);
  const client = grpcClient(member.endpoint);
  try {
    await until(
      () => `the member responds:\n${member.log}`,
      () => revisionOf(client).catch(() => 0),
    );
  } finally {
    client.close();
  }
  return member;
}

async function raiseAlarm(member: MemberProcess): Promise<void> {
  const client = grpcClient(member.endpoint);
  const { header } = await call(client, path('Cluster/MemberList'), {});
  const memberID = (header as Fields)['memberId'];
  const request = { action: 'ACTIVATE', alarm: 'NOSPACE', memberID };
  await call(client, path('Maintenance/Alarm'), request);
  client.close();
}

describe('etcdutl-ts migrate, backup, check and snapshot save', {
  skip: liveSkipReason('etcd', 'etcdutl'),
}, () => {
  it(`${ROUNDS} migrations to etcd and back, after kill -9 -> same IDs and data`, async (t) => {
    const random = new SeededRandom(SEED);
    const ports = { clientPort: await freePort(), peerPort: await freePort() };
    let member = await MemberProcess.start({ kind: 'etcd-ts', ...ports });
    const { folder, dataDir } = member;
    try {
      for (let round = 0; round < ROUNDS; round++) {
        await fill(member, random);
        const before = await factsOf(member, 'all');
        void writeUntilDead(grpcClient(member.endpoint));
        await sleep(50 + random.below(200));
        await member.kill();
        await succeeds('check', '--data-dir', dataDir);

        await succeeds('migrate', '--data-dir', dataDir, '--target-version', '3.5');
        assert.ok(!existsSync(join(dataDir, 'member', 'kv')));
        await succeeds('check', '--data-dir', dataDir);
        member = await MemberProcess.start({ kind: 'etcd', ...ports, folder });
        assert.deepEqual(await factsOf(member, [...before.hashes.keys()]), before);

        await fill(member, random);
        const between = await factsOf(member, 'all');
        await member.kill();
        await succeeds('check', '--data-dir', dataDir);
        member = await MemberProcess.start({ kind: 'etcd-ts', ...ports, folder });
        assert.deepEqual(await factsOf(member, [...between.hashes.keys()]), between);
        t.diagnostic(`round ${round}: revisions ${[...between.hashes.keys()].join(', ')}`);
      }
      // With an alarm raised, once more.
      await raiseAlarm(member);
      const last = await factsOf(member, 'all');
      assert.equal((last.alarms as Fields[]).length, 1);
      await member.kill();
      await succeeds('migrate', '--data-dir', dataDir, '--target-version', '3.5');
      member = await startedAlarmed({ kind: 'etcd', ...ports, folder });
      assert.deepEqual(await factsOf(member, [...last.hashes.keys()]), last);
    } finally {
      await member.dispose();
    }
  });

  it('etcd starts from the output of snapshot save and of backup', async () => {
    const random = new SeededRandom(SEED + 1);
    const member = await MemberProcess.start({ kind: 'etcd-ts' });
    const started: MemberProcess[] = [member];
    const { folder, dataDir } = member;
    try {
      await fill(member, random);
      const before = await factsOf(member, 'all');
      const revisions = [...before.hashes.keys()];
      const busy = await etcdutl('check', '--data-dir', dataDir, '--timeout=1s');
      assert.match(busy.stderr, /in use by another process/);
      await member.kill();

      const file = join(folder, 'saved.db');
      await succeeds('snapshot', 'save', file, '--data-dir', dataDir);
      const restored = join(folder, 'restored');
      await real('snapshot', 'restore', file, '--data-dir', join(restored, 'data'));
      // etcd 3.6 rejects the storage version 3.7; etcd 3.5 does not check it.
      if (etcdLine() === '3.6')
        await succeeds('migrate', '--data-dir', join(restored, 'data'), '--target-version', '3.6');
      const first = await MemberProcess.start({ kind: 'etcd', folder: restored });
      started.push(first);
      assert.deepEqual((await factsOf(first, revisions)).hashes, before.hashes);

      // `backup` is a command of 3.5, so a copy is migrated to that version first.
      const copied = join(folder, 'copied', 'data');
      cpSync(dataDir, copied, { recursive: true });
      await succeeds('migrate', '--data-dir', copied, '--target-version', '3.5');
      const backup = join(folder, 'backup');
      const backupDir = join(backup, 'data');
      await succeeds('backup', '--data-dir', copied, '--backup-dir', backupDir);
      const flags = ['--force-new-cluster'];
      const second = await MemberProcess.start({ kind: 'etcd', folder: backup, flags });
      started.push(second);
      const after = await factsOf(second, revisions);
      assert.deepEqual(after.hashes, before.hashes);
      assert.deepEqual(after.leases, before.leases);
      await second.kill();

      // etcdutl 3.6 removed `backup`; etcd-ts then starts on a backup of its own.
      const theirs = join(folder, 'theirs');
      const backUp = etcdLine() === '3.5' ? real : succeeds;
      await backUp('backup', '--data-dir', copied, '--backup-dir', join(theirs, 'data'));
      const third = await MemberProcess.start({ kind: 'etcd-ts', folder: theirs, flags });
      started.push(third);
      assert.deepEqual((await factsOf(third, revisions)).hashes, before.hashes);
    } finally {
      for (const one of started) await one.dispose();
    }
  });
});
