// run: with threads

/** A disk that hangs must not block the main thread, or what it serves from memory. */
import assert from 'node:assert/strict';
import { execFileSync, spawn } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { it } from 'node:test';
import { call, grpcClient, KV } from '../../support/clients/grpc-client.ts';
import { FreezableDisk, freezableDiskSkipReason } from '../../support/faults/freezable-disk.ts';
import { LiveCluster } from '../../support/live-cluster.ts';
import { skipWithout } from '../../support/prerequisites.ts';
import { MemberProcess, temporaryFolder } from '../../support/processes.ts';
import { STABLE_LEADER } from '../../support/stable-leader.ts';
import { until } from '../../support/until.ts';

const skip = process.getuid?.() !== 0 && skipWithout('root', 'needs root, for strace');
const KEY = Buffer.from('k');
/** Only a frozen member takes this long. */
const RESPONSE_MS_MAX = 30_000;

/** A line of strace that changes a file. Closing a deleted file frees its blocks. */
const CHANGE =
  /^(p?write|f(data)?sync|ftruncate|fallocate|rename|unlink|mkdir|rmdir|open.*O_(CREAT|RDWR|WRONLY)|close.*deleted)/;

/** Traces the main thread. The result ends the trace, and gives the calls in the member's directory. */
async function traceMainThread({ pid, folder }: MemberProcess): Promise<() => Promise<string[]>> {
  const calls =
    'trace=%file,write,writev,pwrite64,pwritev,fsync,fdatasync,ftruncate,fallocate,close';
  const tracer = spawn('strace', ['-y', '-s', '0', '-e', calls, '-p', String(pid)]);
  const closed = once(tracer, 'close');
  let output = '';
  tracer.stderr.on('data', (chunk: Buffer) => {
    output += chunk.toString();
  });
  await until(
    () => `strace attaches: ${output}`,
    () => output.includes('attached'),
  );
  return async () => {
    tracer.kill();
    await closed;
    assert.match(output, /^writev?\(/m, 'the trace has the writes to sockets');
    return output.split('\n').filter((line) => line.includes(folder));
  };
}

it('the main thread of a serving member changes no file', { skip }, async (t) => {
  const folders = [temporaryFolder(), temporaryFolder(), temporaryFolder()];
  const cluster = await LiveCluster.start(3, {
    folders,
    places: folders.map((folder) => ({ address: '127.0.0.1', command: ['env', '-C', folder] })),
    flags: [
      STABLE_LEADER,
      '--snapshot-count=10',
      '--snapshot-catchup-entries=1',
      '--write-db-interval=1s',
      '--auto-repair-interval=1s',
      '--backup-url=backup',
      '--audit-log-path=audit.log',
      '--log-outputs=stderr,server.log',
    ],
  });
  t.after(() => cluster.dispose());
  const leader = await cluster.leader();
  const follower = cluster.members.find((member) => member !== leader) ?? assert.fail();
  const traces = await Promise.all([leader, follower].map(traceMainThread));
  const client = cluster.client(leader);

  follower.signal('SIGSTOP');
  let revision = 0;
  for (let put = 0; put < 150; put++) revision = await KV.put(client, KEY, randomBytes(1 << 20));
  await call(client, '/etcdserverpb.KV/Compact', { revision, physical: true });
  await call(client, '/etcdserverpb.Maintenance/Defragment', {});
  follower.signal('SIGCONT');
  const transfers = (): string[] =>
    cluster.members.flatMap(
      ({ log }) => log.match(/^.*(snapshot"|from the WAL|became leader).*$/gm) ?? [],
    );
  await until(
    () =>
      `the follower has installed a snapshot, and removed its previous backend:\n${transfers().join('\n')}`,
    () => !readdirSync(join(follower.dataDir, 'member/kv')).includes('1'),
  );
  for (const line of ['created a new WAL segment', 'saved snapshot', 'wrote the database file'])
    await until(line, () => leader.log.includes(line));

  for (const endTrace of traces) {
    const calls = await endTrace();
    assert.deepEqual(
      calls.filter((line) => CHANGE.test(line)),
      [],
    );
  }
});

it('data and log on a frozen file system, thread pool exhausted -> reads and probes respond', {
  skip: freezableDiskSkipReason(),
}, async (t) => {
  const disk = new FreezableDisk();
  let member: MemberProcess | undefined;
  t.after(async () => {
    await member?.kill();
    disk.dispose();
  });
  const log = join(disk.folder, 'server.log');
  member = await MemberProcess.start({
    kind: 'etcd-ts',
    folder: disk.folder,
    place: { address: '127.0.0.1', command: ['env', 'UV_THREADPOOL_SIZE=1'] },
    flags: [`--log-outputs=stderr,${log}`, '--backend-batch-interval=1h'],
  });
  const { endpoint, pid } = member;
  const client = grpcClient(endpoint);
  t.after(() => client.close());
  await KV.put(client, KEY, Buffer.from('before'));

  disk.freeze();
  const blocked = Promise.allSettled([
    KV.put(client, Buffer.from('other'), Buffer.from('during')),
    call(client, '/etcdserverpb.Maintenance/Defragment', {}),
  ]);
  try {
    await until('the WAL thread, the log thread and the pool hang', () => hungThreads(pid) >= 3);
    const signal = AbortSignal.timeout(RESPONSE_MS_MAX);
    assert.equal((await fetch(`http://${endpoint}/livez`, { signal })).status, 200);
    const metrics = await fetch(`http://${endpoint}/metrics`, { signal });
    assert.equal(metrics.headers.get('content-encoding'), 'gzip');
    assert.match(await metrics.text(), /^process_open_fds \d+$/m);
    const body = JSON.stringify({ key: KEY.toString('base64'), serializable: true });
    const range = await fetch(`http://${endpoint}/v3/kv/range`, { method: 'POST', body, signal });
    assert.ok((await range.text()).includes(btoa('before')));
  } finally {
    disk.thaw();
  }
  await blocked;
  assert.equal(await KV.get(client, Buffer.from('other')), 'during');
  await member.stop();
  assert.equal(readFileSync(log, 'utf8'), member.log);
});

/** The threads of a process that are in uninterruptible sleep. */
function hungThreads(pid: number): number {
  const states = execFileSync('ps', ['-L', '-o', 'state=', '-p', String(pid)], {
    encoding: 'utf8',
  });
  return states.split('\n').filter((state) => state === 'D').length;
}
