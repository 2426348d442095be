// run: long, with threads

import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import {
  chmodSync,
  chownSync,
  existsSync,
  readdirSync,
  readFileSync,
  rmSync,
  writeFileSync,
} from 'node:fs';
import { join } from 'node:path';
import { describe, it, type TestContext } from 'node:test';
import { WebSocket } from 'ws';
import { SMALL_JOB_BYTES } from '../../../src/server/disk-backend/jobs/job-thread.ts';
import { SPACE_MARGIN_BYTES } from '../../../src/server/platform/files/disk-space.ts';
import { call, type GrpcClient, grpcClient, KV } from '../../support/clients/grpc-client.ts';
import { SmallDisk, smallDiskSkipReason } from '../../support/faults/small-disk.ts';
import { LiveCluster } from '../../support/live-cluster.ts';
import {
  freePort,
  liveSkipReason,
  MemberProcess,
  type Place,
  temporaryFolder,
} from '../../support/processes.ts';
/**
 * Optional work, such as a snapshot or backup, never crashes a member. Each member is unprivileged
 * and niced, on a read-only root file system, and faces a nearly full disk, a value of the maximum
 * size, or an upgrade of its installed files.
 */
import { ROOT } from '../../support/project.ts';
import { comes, ctl, utl } from '../../support/self-healing.ts';
import { until } from '../../support/until.ts';

const MIB = 2 ** 20;
const NOBODY = 65_534;
/** Above what background threads add, yet low enough not to starve beside other tests. */
const NICENESS = 6;
const LARGEST_BYTES = 20 * MIB;
/** A member that was away for ten entries needs a snapshot. */
const SHORT_LOG = ['--snapshot-count=5', '--snapshot-catchup-entries=1'];
const NO_SPACE = /no space left on device/;

/** In a mount namespace of its own. The one capability lets it read a checkout below /root. */
const CONFINED: Place = {
  address: '127.0.0.1',
  command: [
    'unshare',
    '--mount',
    'sh',
    '-c',
    `mount -o remount,bind,ro / && exec nice -n ${NICENESS} setpriv --reuid=${NOBODY} --regid=${NOBODY} \
      --clear-groups --inh-caps=+dac_read_search --ambient-caps=+dac_read_search "$@"`,
    'sh',
  ],
};

function newDisk(t: TestContext): SmallDisk {
  const disk = new SmallDisk(400);
  chownSync(disk.folder, NOBODY, NOBODY);
  t.after(() => disk.dispose());
  return disk;
}

/** Starts a member on each disk. */
async function start(t: TestContext, disks: SmallDisk[], flags: string[]): Promise<LiveCluster> {
  const cluster = await LiveCluster.start(disks.length, {
    flags,
    places: disks.map(() => CONFINED),
    folders: disks.map(({ folder }) => folder),
  });
  t.after(async () => {
    for (const member of cluster.members) cluster.client(member).close();
    await Promise.all(cluster.members.map((member) => member.kill()));
  });
  return cluster;
}

async function startOne(t: TestContext, flags: (disk: SmallDisk) => string[] = () => []) {
  const disk = newDisk(t);
  const cluster = await start(t, [disk], flags(disk));
  const member = cluster.members[0] ?? assert.fail();
  return { disk, member, client: cluster.client(member), hash: () => cluster.equalHash() };
}

function scratchFolder(t: TestContext): string {
  const folder = temporaryFolder();
  t.after(() => rmSync(folder, { recursive: true }));
  return folder;
}

/** Puts values of 2000 bytes under every `step`-th of 8000 keys; returns the revision. */
async function putKeys(client: GrpcClient, step = 1): Promise<number> {
  const value = randomBytes(2000);
  for (let from = 0; from < 8000; from += 100 * step) {
    const keys = Array.from({ length: 100 }, (_, at) => Buffer.from(`k${from + at * step}`));
    await KV.txn(
      client,
      keys.map((key) => ({ key, value })),
    );
  }
  return KV.revision(client);
}

/** Resolves when all that is applied is in the backend, which a hash waits for. */
async function flush(client: GrpcClient): Promise<void> {
  await call(client, '/etcdserverpb.Maintenance/Hash', {});
}

/** Waits until the next WAL segment is preallocated, after which the free space stays as it is. */
async function settle(member: MemberProcess, client: GrpcClient): Promise<void> {
  // Small appends: after large ones the WAL does not preallocate.
  for (let puts = 0; puts < 200; puts++) await KV.put(client, Buffer.from('a'), Buffer.from('x'));
  await flush(client);
  const wal = join(member.dataDir, 'member/wal');
  await comes(/^64000000$/m, () =>
    execFileSync('find', [wal, '-name', '*.tmp', '-printf', '%s\n']).toString(),
  );
}

async function saveSnapshot(t: TestContext, member: MemberProcess): Promise<string> {
  const path = join(scratchFolder(t), 'saved.db');
  assert.match(await ctl(member, 'snapshot', 'save', path), /Snapshot saved/);
  return path;
}

function leftovers({ folder }: SmallDisk): string[] {
  const names = readdirSync(folder, { recursive: true, encoding: 'utf8' });
  return names.filter((name) => /tmp-image|unfinished-|reserve/.test(name));
}

/** Mounts something in the namespace of the member alone. */
function mountFor({ pid }: MemberProcess, ...args: string[]): void {
  execFileSync('nsenter', [`--target=${pid}`, '--mount', 'mount', '--no-mtab', ...args]);
}

const skip = liveSkipReason('etcdctl');

describe('a confined member', { skip: skip === false ? smallDiskSkipReason() : skip }, () => {
  it('with the largest value -> snapshot, restore, backup, defrag, stop and restart work', async (t) => {
    const { disk, member, client, hash } = await startOne(t, ({ folder }) => [
      `--max-request-bytes=${LARGEST_BYTES + 1024}`,
      `--backup-url=${folder}/backup`,
      '--backup-interval=1s',
      '--backup-log-interval=200ms',
    ]);
    // The backup grows by the value every second, and must leave space for the database at the stop.
    disk.resize(2000);
    const value = randomBytes(LARGEST_BYTES);
    await KV.put(client, Buffer.from('k'), Buffer.from('old'));
    await KV.put(client, randomBytes(100_000), Buffer.from('of a long key'));
    const revision = await KV.put(client, Buffer.from('k'), value);
    await comes(/verified a snapshot.*"size":"2\d MB"/, () => member.log);
    assert.match(await ctl(member, 'compact', String(revision), '--physical'), /^compacted/);
    assert.match(await ctl(member, 'defrag'), /^Finished/);
    const saved = await saveSnapshot(t, member);
    const before = await hash();
    await member.stop();
    assert.match(member.log, /wrote the database/);
    assert.match(await utl('check', `--data-dir=${member.dataDir}`), /^0 /);
    for (const source of [
      ['snapshot', 'restore', saved],
      ['restore', `--backup-url=${disk.folder}/backup`],
    ]) {
      const folder = scratchFolder(t);
      assert.match(await utl(...source, `--data-dir=${folder}/data`), /^0 /);
      const restored = await MemberProcess.start({ kind: 'etcd-ts', folder });
      const reader = grpcClient(restored.endpoint);
      t.after(() => restored.kill().then(() => reader.close()));
      const found = await call(reader, '/etcdserverpb.KV/Range', { key: Buffer.from('k') });
      await restored.kill();
      assert.ok(value.equals((found['kvs'] as { value: Uint8Array }[])[0]?.value ?? assert.fail()));
    }
    await member.restart();
    assert.equal(await hash(), before);
  });

  it('full disk -> snapshot, compact, defrag and restart work; backup and stop leave no files', async (t) => {
    const { disk, member, client, hash } = await startOne(t, ({ folder }) => [
      `--backup-url=${folder}/backup`,
      '--backup-log-interval=200ms',
    ]);
    await putKeys(client);
    const revision = await putKeys(client, 4);
    await settle(member, client);
    disk.leaveFree(0);
    await saveSnapshot(t, member);
    assert.match(await ctl(member, 'compact', String(revision), '--physical'), /^compacted/);
    const freeBefore = disk.freeBytes;
    assert.match(await ctl(member, 'defrag'), /^Finished/);
    assert.ok(disk.freeBytes > freeBefore + 3 * MIB, 'the 4 MB of old values are freed');
    disk.leaveFree(SPACE_MARGIN_BYTES / 2);
    await KV.put(client, Buffer.from('after'), Buffer.from('x'));
    await comes(/backup.*no space left on device/, () => member.log);
    const before = await hash();
    await member.stop();
    assert.deepEqual(leftovers(disk), []);
    // From here on only the test may change the free space. Each failed upload of a snapshot would
    // take megabytes and free them again.
    chmodSync(`${disk.folder}/backup`, 0o500);
    disk.leaveFree(2 * MIB);
    await member.restart();
    await comes(/failed to preallocate the next WAL segment/, () => member.log);
    await until('member/snap/db is removed', () => !existsSync(`${member.dataDir}/member/snap/db`));
    assert.equal(await hash(), before);

    // This process has no reserve.
    const newest = await KV.put(client, Buffer.from('k1'), Buffer.from('x'));
    await flush(client);
    disk.leaveFree(100_000);
    assert.match(await ctl(member, 'compact', String(newest), '--physical'), NO_SPACE);
    assert.match(await ctl(member, 'defrag'), NO_SPACE);
    await comes(/paused compaction[^]*failed to defragment/, () => member.log);
    await KV.put(client, Buffer.from('after'), Buffer.from('y'));
    disk.leaveFree(2 * MIB);
    await comes(/resumed compaction[^]*finished scheduled compaction/, () => member.log);
    assert.equal((await KV.keys(client, Buffer.from('k'))).length, 8000);
    disk.leaveFree(SPACE_MARGIN_BYTES + 2 * MIB);
    await member.stop();
    assert.match(member.log, /could not write member\/snap\/db.*no space left on device/);
    assert.deepEqual(leftovers(disk), []);
  });

  it('as a follower -> rejects a snapshot that it cannot store, and catches up with space for one copy', async (t) => {
    const disks = [newDisk(t), newDisk(t), newDisk(t)];
    const cluster = await start(t, disks, [
      ...SHORT_LOG,
      // Heartbeats queue behind the largest value, which must not cause an election.
      '--election-timeout=5000',
      `--max-request-bytes=${LARGEST_BYTES + 1024}`,
    ]);
    const leader = await cluster.leader();
    const at = cluster.members.findIndex((member) => member !== leader);
    const [follower = assert.fail(), disk = assert.fail()] = [cluster.members[at], disks[at]];
    const client = cluster.client(leader);
    await follower.stop();
    for (let puts = 0; puts < 20; puts++) await KV.put(client, Buffer.from('a'), Buffer.from('x'));
    await KV.put(client, Buffer.from('k'), randomBytes(LARGEST_BYTES));
    disk.leaveFree(LARGEST_BYTES / 2);
    follower.spawn();
    await comes(
      /failed to save incoming database snapshot.*no space left on device/,
      () => follower.log,
    );
    disk.leaveFree(LARGEST_BYTES * 1.75);
    await comes(/applied snapshot/, () => follower.log);
    await cluster.equalHash();
  });

  for (const upgrade of ['removed', 'replaced'] as const) {
    it(`with its install directory ${upgrade} -> snapshot, logins, WebSockets, console and stop work`, async (t) => {
      const consoleUrl = `http://127.0.0.1:${await freePort()}`;
      const { disk, member, client } = await startOne(t, () => [
        `--listen-console-urls=${consoleUrl}`,
        '--bcrypt-cost=4',
      ]);
      await KV.put(client, Buffer.from('k'), Buffer.from('x'));
      // A smaller snapshot needs no thread.
      for (let bytes = 0; bytes <= SMALL_JOB_BYTES; bytes += 1e6)
        await KV.put(client, Buffer.from('large'), randomBytes(1e6));
      const marker = join(disk.folder, 'other-version-ran');
      if (upgrade === 'removed') {
        for (const name of ['dist', 'node_modules'])
          mountFor(member, '-t', 'tmpfs', 'none', join(ROOT, name));
      } else {
        const other = join(disk.folder, 'other-version.js');
        writeFileSync(other, `require('node:fs').writeFileSync(${JSON.stringify(marker)}, '');`);
        for (const name of ['job', 'password']) {
          mountFor(member, '--bind', other, join(ROOT, `dist/program/${name}-worker.js`));
        }
      }
      assert.match(await utl('snapshot', 'status', await saveSnapshot(t, member)), /^0 /);
      const page = await fetch(consoleUrl).then((response) => response.text());
      assert.equal(page, readFileSync(join(ROOT, 'dist/console/index.html'), 'utf8'));
      const socket = new WebSocket(`ws://${member.endpoint}/v3/watch`);
      await new Promise((resolve, reject) => socket.once('open', resolve).once('error', reject));
      socket.terminate();
      await ctl(member, 'user', 'add', 'root:secret');
      await ctl(member, 'user', 'grant-role', 'root', 'root');
      assert.match(await ctl(member, 'auth', 'enable'), /Authentication Enabled/);
      assert.match(await ctl(member, '--user=root:secret', 'get', 'k'), /^k\nx\n/);
      assert.match(await ctl(member, '--user=root:wrong', 'get', 'k'), /authentication failed/);
      await member.stop();
      assert.match(
        member.log,
        /thread for the snapshot; using the main thread[^]*password hashing thread failed[^]*wrote the database/,
      );
      assert.equal(existsSync(marker), false);
    });
  }
});
