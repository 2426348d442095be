/** What operators and other programs do to a data directory, with real processes and files. */
import assert from 'node:assert/strict';
import {
  cpSync,
  existsSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  rmSync,
  statSync,
  truncateSync,
  writeFileSync,
} from 'node:fs';
import { join } from 'node:path';
import { describe, it, type TestContext } from 'node:test';
import { call, type Fields, grpcClient, KV } from '../../support/clients/grpc-client.ts';
import { LiveCluster } from '../../support/live-cluster.ts';
import {
  ETCD_TS,
  etcdctls,
  etcdLine,
  freePort,
  liveSkipReason,
  type MemberOptions,
  MemberProcess,
  realTool,
  run,
  temporaryFolder,
} from '../../support/processes.ts';
import { ctl, utl } from '../../support/self-healing.ts';
import { until } from '../../support/until.ts';

const ETCDUTL_TS = join(ETCD_TS, '..', 'etcdutl-ts.js');
const skip = liveSkipReason('etcd', 'etcdctl');

async function started(t: TestContext, options: Partial<MemberOptions> = {}) {
  const member = await MemberProcess.start({ kind: 'etcd-ts', ...options });
  t.after(() => member.dispose());
  return member;
}

async function put({ endpoint }: MemberProcess, prefix: string, count: number, bytes = 1) {
  const client = grpcClient(endpoint);
  for (let n = 0; n < count; n++) {
    await KV.put(client, Buffer.from(`${prefix}/${n}`), Buffer.alloc(bytes));
  }
  client.close();
}

async function keyCount({ endpoint }: MemberProcess): Promise<number> {
  const client = grpcClient(endpoint);
  const all = { key: Buffer.of(0), rangeEnd: Buffer.of(0), countOnly: true };
  const { count } = await call(client, '/etcdserverpb.KV/Range', all);
  client.close();
  return Number(count ?? 0);
}

/** Starts another server on the directory of `first`, and returns its log once it has exited. */
async function rejected(t: TestContext, first: MemberProcess, kind: MemberOptions['kind']) {
  const second = await MemberProcess.launch({ kind, folder: first.folder });
  t.after(() => second.kill());
  await assert.rejects(second.untilServing(), /the member ended/);
  return second.log;
}

async function failedStart(member: MemberProcess): Promise<string> {
  await assert.rejects(member.restart(), /the member ended \(1\)/);
  return member.log;
}

/** Runs the `mv` command that an error message gives. */
async function followAdvice(log: string): Promise<void> {
  const [, from = '', to = ''] = /mv (\S+) (\S+?)[.,]? /.exec(log) ?? [];
  assert.equal((await run('mv', [from, to])).code, 0, log);
}

const copy = (from: string, to: string): void => cpSync(from, to, { recursive: true });
const inMember = ({ dataDir }: MemberProcess, path: string) => join(dataDir, 'member', path);

describe('the lock on the data directory', { skip }, () => {
  it('STORAGE-I15: etcd-ts runs -> etcd finds the WAL locked, in later segments too', async (t) => {
    const member = await started(t, { flags: ['--snapshot-count=20'] });
    await put(member, 'small', 5);
    assert.match(await rejected(t, member, 'etcd'), /file already locked/);
    await put(member, 'large', 140, 1_000_000);
    await put(member, 'small', 50);
    assert.match(await rejected(t, member, 'etcd-ts'), /0{15}[12]-\w+\.wal is in use/);
    await member.kill();
    await member.restart();
    assert.equal(await keyCount(member), 190);
  });

  it('STORAGE-I15: etcd runs -> etcd-ts and migrate find the WAL locked', async (t) => {
    const etcd = await started(t, { kind: 'etcd' });
    assert.match(await rejected(t, etcd, 'etcd-ts'), /\.wal is in use by another process/);
    assert.equal(existsSync(inMember(etcd, 'kv')), false);
    const words = ['migrate', `--data-dir=${etcd.dataDir}`, '--target-version=3.5'];
    const { stderr } = await run(process.execPath, [ETCDUTL_TS, ...words]);
    assert.match(stderr, /\.wal is in use by another process/);
    await put(etcd, 'after', 1);
  });
});

describe('an older copy is restored over the data directory', () => {
  /** A member with ten keys, and a copy of its directory. */
  async function copied(t: TestContext, isRunning: boolean) {
    const member = await started(t);
    await put(member, 'before', 10);
    // A restart leaves nothing in the write buffer that could be flushed during the copy.
    await member.stop();
    if (isRunning) await member.restart();
    const backup = join(member.folder, 'copy');
    member.signal('SIGSTOP');
    copy(member.dataDir, backup);
    member.signal('SIGCONT');
    if (isRunning) rmSync(join(backup, 'member/snap/db'), { force: true });
    else await member.restart();
    return { member, putBack: () => copy(backup, member.dataDir) };
  }

  for (const [isRunning, restarts, end] of [
    [true, 1, 'stop'],
    [true, 0, 'stop'],
    [true, 2, 'kill'],
    [false, 0, 'stop'],
  ] as const) {
    const title = `copy of a ${isRunning ? 'running' : 'stopped'} member, ${restarts} restarts, ${end}`;
    it(`STORAGE-I16: ${title} -> starts with the keys of the copy`, async (t) => {
      const { member, putBack } = await copied(t, isRunning);
      for (let n = 0; n < restarts; n++) {
        await member.stop();
        await member.restart();
      }
      await put(member, 'after', 20);
      await member[end]();
      putBack();
      await member.restart();
      assert.equal(await keyCount(member), 10);
      await put(member, 'again', 3);
      await member.kill();
      await member.restart();
      assert.equal(await keyCount(member), 13);
      if (end === 'stop') assert.notDeepEqual(readdirSync(inMember(member, 'newer-than-wal')), []);
    });
  }

  it('a newer WAL segment is left over -> the error gives commands that fix it', async (t) => {
    const { member, putBack } = await copied(t, true);
    await put(member, 'after', 70, 1_000_000);
    await member.kill();
    putBack();
    await followAdvice(await failedStart(member));
    putBack();
    await member.restart();
    assert.equal(await keyCount(member), 10);
  });

  it('STORAGE-I16: only the WAL is older -> startup fails; data can be saved', async (t) => {
    const { member } = await copied(t, false);
    await put(member, 'after', 20);
    await member.stop();
    copy(join(member.folder, 'copy/member/wal'), inMember(member, 'wal'));
    rmSync(inMember(member, 'snap/db'));
    assert.match(await failedStart(member), /but the WAL ends at .*etcdutl-ts snapshot save/);
    assert.equal(existsSync(inMember(member, 'newer-than-wal')), false);
    const file = join(member.folder, 'state.db');
    const utl = (...words: string[]) => run(process.execPath, [ETCDUTL_TS, 'snapshot', ...words]);
    assert.equal((await utl('save', `--data-dir=${member.dataDir}`, file)).code, 0);
    rmSync(member.dataDir, { recursive: true });
    assert.equal((await utl('restore', `--data-dir=${member.dataDir}`, file)).code, 0);
    await member.restart();
    assert.equal(await keyCount(member), 30);
  });
});

describe('files that a start does not need', { skip }, () => {
  for (const kind of ['etcd', 'etcd-ts'] as const) {
    it(`STORAGE-I17: ${kind} left no .snap file and a purged WAL -> starts`, async (t) => {
      const first = await started(t, { kind, flags: ['--snapshot-count=20'] });
      await put(first, 'large', 70, 1_000_000);
      await put(first, 'small', 50);
      await first.stop();
      const snap = inMember(first, 'snap');
      for (const name of readdirSync(snap)) if (name.endsWith('.snap')) rmSync(join(snap, name));
      const wal = inMember(first, 'wal');
      rmSync(join(wal, readdirSync(wal).find((name) => name.startsWith('0'.repeat(16))) ?? ''));
      const member = await started(t, { folder: first.folder });
      await member.kill();
      await member.restart();
      assert.equal(await keyCount(member), 120);
      const client = grpcClient(member.endpoint);
      const { members } = await call(client, '/etcdserverpb.Cluster/MemberList', {});
      client.close();
      assert.deepEqual((members as Fields[])[0]?.['peerURLs'], [first.peerUrl]);
    });
  }

  it('STORAGE-I17: member/snap/db is truncated -> starts from member/kv', async (t) => {
    const member = await started(t);
    await put(member, 'key', 10, 10_000);
    for (const share of [0.5, 0.001]) {
      await member.stop();
      const database = inMember(member, 'snap/db');
      truncateSync(database, Math.floor(statSync(database).size * share));
      await member.restart();
      assert.equal(await keyCount(member), 10);
      assert.ok(existsSync(`${database}.broken`));
    }
  });

  it('v2 keys -> etcdctl backup fails on a running or stopped member, with or without --enable-v2', async (t) => {
    const member = await started(t);
    // etcdctl 3.6 removed the v2 commands, and with them `backup`.
    const withBackup = etcdctls().filter(
      (path) => etcdLine() === '3.5' || path !== realTool('etcdctl'),
    );
    let copies = 0;
    const assertBackups = async (succeed: boolean): Promise<void> => {
      for (const etcdctl of withBackup) {
        const words = [`--data-dir=${member.dataDir}`, `--backup-dir=${member.folder}/${copies++}`];
        const { code, stderr } = await run('env', ['ETCDCTL_API=2', etcdctl, 'backup', ...words]);
        assert.equal(code === 0, succeed, stderr);
      }
    };
    await member.stop();
    await assertBackups(true);
    for (const flags of [['--enable-v2', '--write-db-interval=1m'], []]) {
      await member.restart(...flags);
      await fetch(`http://${member.endpoint}/v2/keys/a?value=b`, { method: 'PUT' });
      await assertBackups(false);
      await member.stop();
      await assertBackups(false);
    }
  });

  it("FIRST-I3: etcd's data is one level below -> no new cluster, until `member` is created", async (t) => {
    const member = await started(t);
    await member.stop();
    const wrong = `--data-dir=${member.folder}`;
    await assert.rejects(member.restart(wrong), /ended \(1\).*set --data-dir=\S+\/data\./s);
    assert.deepEqual(readdirSync(member.folder), ['data']);
    mkdirSync(join(member.folder, 'member'));
    await member.restart(wrong);
  });

  it("STORAGE-I19: beside Gardener's sidecar, a crash leaves a stub on which etcd does not start", async (t) => {
    const etcd = await started(t, { kind: 'etcd' });
    await put(etcd, 'before', 2);
    await etcd.stop();
    const { folder } = etcd;
    const database = inMember(etcd, 'snap/db');
    writeFileSync(join(folder, 'safe_guard'), 'namespace');
    const member = await started(t, { folder, flags: ['--enable-v2'] });
    await until('the stub', () => readFileSync(database).includes('only a stub'));
    await put(member, 'after', 3);
    await member.kill();
    assert.ok(!existsSync(inMember(member, 'snap/v2-backup-is-not-supported.snap')));
    await rejected(t, member, 'etcd');
    const restore = [
      'snapshot',
      'restore',
      database,
      '--skip-hash-check',
      `--data-dir=${folder}/x`,
    ];
    assert.match((await run(process.execPath, [ETCDUTL_TS, ...restore])).stderr, /is a stub/);
    await assert.rejects(member.restart('--write-db-interval=1m'), /Remove the flag/);
    await member.restart();
    assert.equal(await keyCount(member), 5);
    await member.kill();
    rmSync(join(folder, 'safe_guard'));
    await member.restart();
    assert.ok(!existsSync(database));
  });
});

describe('the survivor of a cluster of two', () => {
  for (const removed of ['leader', 'follower'] as const) {
    it(`the ${removed} acknowledges its own removal, then both are killed -> the survivor restarts and accepts writes`, async (t) => {
      const cluster = await LiveCluster.start(2, { flags: ['--strict-reconfig-check=false'] });
      t.after(() => cluster.dispose());
      const leader = await cluster.leader();
      const follower = cluster.members.find((member) => member !== leader) as MemberProcess;
      const [gone, survivor] = removed === 'leader' ? [leader, follower] : [follower, leader];
      const { id: ID } = await cluster.status(gone);
      await call(cluster.client(gone), '/etcdserverpb.Cluster/MemberRemove', { ID });
      await Promise.all([survivor.kill(), gone.kill()]);
      await survivor.restart();
      await put(survivor, 'after', 1);
    });
  }
});

describe('a start that the data contradicts', { skip }, () => {
  /** Checks that the dry run and the start both fail with `cause`, and runs the command in the hint. */
  async function refusedThenRemedied(member: MemberProcess, cause: RegExp, ...flags: string[]) {
    assert.match(await member.dryRun(...flags), new RegExp(`^error +data: .*${cause.source}`, 'm'));
    member.spawn(...flags);
    assert.equal(await member.exited, 1);
    assert.match(member.log, cause);
    const [, remedy = 'false'] = /run (mv .*?)[.,] /.exec(member.log) ?? [];
    assert.equal((await run('sh', ['-c', remedy])).code, 0);
  }

  it('STORAGE-I20: a restore without --wal-dir -> the old WAL is not applied, before or after a start without the flag', async (t) => {
    const folder = temporaryFolder();
    const member = await started(t, { folder, flags: [`--wal-dir=${folder}/wal`] });
    await ctl(member, 'put', 'k', 'saved');
    await ctl(member, 'snapshot', 'save', `${folder}/saved.db`);
    await put(member, 'lost', 10);
    await member.stop();
    rmSync(member.dataDir, { recursive: true });
    const urls = [
      `--initial-cluster=default=${member.peerUrl}`,
      `--initial-advertise-peer-urls=${member.peerUrl}`,
    ];
    await utl('snapshot', 'restore', `${folder}/saved.db`, `--data-dir=${member.dataDir}`, ...urls);
    const cause = /from before the restore .* another WAL in \S+\/member\/wal/;
    const rejectedOffline = async (): Promise<void> => {
      const source = [`--data-dir=${member.dataDir}`, `--wal-dir=${folder}/wal`];
      for (const command of [['check'], ['backup', `--backup-dir=${folder}/copy`]]) {
        const result = await run(process.execPath, [ETCDUTL_TS, ...command, ...source]);
        assert.notEqual(result.code, 0);
        assert.match(result.stdout + result.stderr, /from before the restore/);
      }
    };
    assert.match(await member.dryRun(), cause);
    await rejectedOffline();
    member.spawn();
    assert.equal(await member.exited, 1);
    await member.restart('--wal-dir=');
    await member.stop();
    await rejectedOffline();
    await refusedThenRemedied(member, cause);
    await member.restart();
    assert.equal(await ctl(member, 'get', '--prefix', ''), 'k\nsaved\n');
  });

  it("STORAGE-I21: members that have each started alone get the cluster's flags -> they form it only after the remedy", async (t) => {
    const members = await Promise.all(['a', 'b'].map((name) => started(t, { name })));
    const urls = [await freePort(), await freePort()].map((port) => `http://127.0.0.1:${port}`);
    const flagsOf = (at: number) => [
      `--initial-cluster=a=${urls[0]},b=${urls[1]}`,
      `--initial-advertise-peer-urls=${urls[at]}`,
      `--listen-peer-urls=${urls[at]}`,
    ];
    const cause = /separate cluster of one member/;
    await Promise.all(
      members.map(async (member, at) => {
        assert.match(await member.dryRun(...flagsOf(at)), cause, 'while it runs');
        await member.kill();
        await refusedThenRemedied(member, cause, ...flagsOf(at));
      }),
    );
    await Promise.all(members.map((member, at) => member.restart(...flagsOf(at))));
    for (const member of members)
      assert.match(await ctl(member, 'member', 'list'), /^(.*, started, .*\n){2}$/);
  });
});
