// run: with threads

/** Members with connection threads. `READS=10000000` makes the first test a long one. */
import assert from 'node:assert/strict';
import { createHash, randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { existsSync, readdirSync, writeFileSync } from 'node:fs';
import type { IncomingHttpHeaders } from 'node:http2';
import { connect } from 'node:net';
import { constants } from 'node:os';
import { join } from 'node:path';
import { describe, it, type TestContext } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { Event, KeyValue, WatchResponse } from '../../../src/pb/index.ts';
import { MAIN_THREAD_CONNECTIONS_MAX } from '../../../src/server/threads/connection-threads.ts';
import { FreshReads } from '../../support/clients/fresh-reads.ts';
import {
  call,
  encodeRequest,
  grpcClient,
  KV,
  openStream,
} from '../../support/clients/grpc-client.ts';
import { beginCall, grpcFrame, http2Session } from '../../support/clients/http2-client.ts';
import { LiveCluster } from '../../support/live-cluster.ts';
import { untilLogged } from '../../support/member-log.ts';
import { MemberProcess, temporaryFolder } from '../../support/processes.ts';
import { until } from '../../support/until.ts';

const WATCH = '/etcdserverpb.Watch/Watch';
const PUT = '/etcdserverpb.KV/Put';
const THREE = ['--connection-threads=3'];

// These tests choose the number of threads, and a flag together with its variable is an error.
delete process.env['ETCD_CONNECTION_THREADS'];

const SIX_CPUS = `
  const fs = require('node:fs');
  const read = fs.readFileSync;
  fs.readFileSync = (path, ...rest) => (String(path).startsWith('/sys/fs/cgroup') ? '' : read(path, ...rest));
  require('node:os').availableParallelism = () => 6;
  require('node:module').syncBuiltinESMExports();`;

/** Has every read of the threads' script return `text`, or fail, once the file `upgraded` exists. */
function afterUpgrade(text: string): string {
  return `
    const readInstalled = fs.readFileSync;
    fs.readFileSync = (path, ...rest) =>
      String(path).endsWith('connection-worker.js') && fs.existsSync(__dirname + '/upgraded')
        ? ${text}
        : readInstalled(path, ...rest);
    fs.promises.readFile = async (...args) => fs.readFileSync(...args);`;
}

/** Runs `code` first in those connection threads whose number `n` fulfils `condition`. */
function inThreads(condition: string, code: string): string {
  return `
    const n = require('node:worker_threads').workerData?.number;
    if (n !== undefined && ${condition}) ${code};`;
}

/** What keeps threads from starting, how many of the four then run, and the logged cause. */
const START_FAILURES: [name: string, script: string, running: number, cause?: RegExp][] = [
  ['the install directory is gone', afterUpgrade("readInstalled(path + '.gone')"), 0, /unreadable/],
  [
    'another version is installed',
    afterUpgrade(
      `\`require('node:fs').writeFileSync(\${JSON.stringify(__dirname)} + '/ran', '')\``,
    ),
    0,
    /has changed/,
  ],
  [
    'the system has one thread left',
    `const threads = require('node:worker_threads');
    threads.Worker = class extends threads.Worker {
      constructor(script, options) {
        if (options?.workerData?.number > 1) throw new RangeError('EAGAIN');
        super(script, options);
      }
    };`,
    1,
    /EAGAIN/,
  ],
  [
    'two threads throw while loading',
    inThreads('n > 2', "throw new RangeError('on purpose')"),
    2,
    /on purpose/,
  ],
  ['all threads exit while loading', inThreads('true', 'process.exit(7)'), 0, /exited with code 7/],
  [
    'all threads hang while loading',
    inThreads('true', 'Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0)'),
    0,
  ],
];

async function samples({ endpoint }: MemberProcess, start: string): Promise<number[]> {
  const lines = (await (await fetch(`http://${endpoint}/metrics`)).text()).split('\n');
  return lines
    .filter((line) => line.startsWith(start))
    .map((line) => Number(line.split(' ').at(-1)));
}

/** Starts a member each of whose threads runs `script` first. */
async function startWith(
  t: TestContext,
  script: string,
  flags: string[],
  wrapper: string[] = [],
): Promise<MemberProcess> {
  const folder = temporaryFolder();
  const path = join(folder, 'first.cjs');
  writeFileSync(path, script);
  const command = ['env', `NODE_OPTIONS=--require=${path}`, ...wrapper] as const;
  const member = await MemberProcess.start({
    kind: 'etcd-ts',
    folder,
    flags,
    place: { address: '127.0.0.1', command },
  });
  t.after(() => member.dispose());
  return member;
}

function digest(value: Uint8Array): string {
  return createHash('sha1').update(value).digest('hex');
}

/** Watches `key` on a connection of its own; `values` are digests, in the order of the events. */
async function watch(t: TestContext, { endpoint }: MemberProcess, key: Uint8Array, id: number) {
  const client = grpcClient(endpoint);
  const stream = openStream(client, WATCH).on('error', () => undefined);
  t.after(() => client.close());
  t.after(() => stream.cancel());
  const values: string[] = [];
  stream.write(encodeRequest(WATCH, { createRequest: { key, watchId: id } }));
  await once(stream, 'data');
  stream.on('data', (bytes: Buffer) => {
    const { watchId, events } = WatchResponse.decode(bytes);
    assert.equal(watchId, BigInt(id));
    for (const event of events) {
      values.push(digest(KeyValue.decode(Event.decode(event).kv as Uint8Array).value));
    }
  });
  return { stream, values };
}

describe('connection threads', () => {
  it('THREAD-I1: reads under writes, compactions and changes of leader -> none is stale', async (t) => {
    const cluster = await LiveCluster.start(3, { flags: THREE });
    t.after(() => cluster.dispose());
    const load = new FreshReads(cluster.endpoints.split(','));
    const ended = load.run(Number(process.env['READS'] ?? 300_000)).then(() => true);
    let moves = 0;
    while (!(await Promise.race([ended, sleep(2000, false)]))) {
      const leader = await cluster.leader();
      const next = cluster.members[(cluster.members.indexOf(leader) + 1) % 3] as MemberProcess;
      const ask = (method: string, fields: Record<string, unknown>) =>
        call(cluster.client(leader), `/etcdserverpb.${method}`, fields).then(
          () => 1,
          () => 0,
        );
      await ask('KV/Compact', { revision: load.revision });
      moves += await ask('Maintenance/MoveLeader', { targetID: (await cluster.status(next)).id });
    }
    const counts = await Promise.all(
      cluster.members.map((member) => samples(member, 'etcd_ts_thread_reads_total')),
    );
    const served = counts.flat().reduce((sum, count) => sum + count);
    t.diagnostic(
      `${load.reads} reads, ${served} in threads; revision ${load.revision}; ${moves} leaders`,
    );
    assert.ok(served > load.reads / 2);
  });

  it('RELAY-I3: concurrent writes of mixed sizes -> fast and stalled watchers get all, in order', {
    timeout: 120_000,
  }, async (t) => {
    const member = await startWith(t, '', THREE);
    const key = Buffer.from('k');
    const watchers = await Promise.all(
      Array.from({ length: 9 }, (_, at) => watch(t, member, key, 1 + (at % 2))),
    );
    for (const { stream } of watchers.slice(6)) stream.pause();
    const client = grpcClient(member.endpoint);
    t.after(() => client.close());
    const written: string[] = [];
    const write = async (_: unknown, writer: number): Promise<void> => {
      for (let at = 0; at < 30; at++) {
        const value = randomBytes((writer + at) % 100 === 0 ? 700_000 : 37 * writer);
        written[(await KV.put(client, key, value)) - 2] = digest(value);
      }
    };
    await Promise.all(Array.from({ length: 100 }, write));
    for (const { stream, values } of watchers) {
      stream.resume();
      while (values.length < written.length) await once(stream, 'data');
      assert.deepEqual(values, written);
    }
  });

  it('auto on six CPUs -> no threads for few clients, then four evenly loaded ones', async (t) => {
    const member = await startWith(t, SIX_CPUS, []);
    const connect = async (count: number): Promise<void> => {
      for (let at = 0; at < count; at++) {
        const client = grpcClient(member.endpoint);
        t.after(() => client.close());
        await KV.get(client, Buffer.from('k'));
      }
    };
    await connect(MAIN_THREAD_CONNECTIONS_MAX - 4);
    assert.deepEqual(await samples(member, 'etcd_ts_thread'), []);
    await connect(24);
    const shares = await samples(member, 'etcd_ts_thread_connections');
    assert.ok(
      shares.length === 4 && shares.every((share) => share === 5 || share === 6),
      shares.join(),
    );
    for (const name of [
      'grpc_server_started_total{grpc_method="Range"',
      'etcd_server_client_requests_total',
    ]) {
      assert.deepEqual(await samples(member, name), [MAIN_THREAD_CONNECTIONS_MAX + 20], name);
    }
  });

  for (const [name, script, running, cause] of START_FAILURES) {
    it(`THREAD-I7: ${name} -> every connection is served, and the member stops cleanly`, async (t) => {
      const member = await startWith(t, SIX_CPUS + script, []);
      writeFileSync(join(member.folder, 'upgraded'), '');
      // Unlike a gRPC client, a bare HTTP/2 session does not hide a lost connection by reconnecting.
      const statuses = Array.from({ length: MAIN_THREAD_CONNECTIONS_MAX + 16 }, async () => {
        const session = http2Session(member.endpoint);
        t.after(() => session.destroy());
        const stream = beginCall(session, PUT).end(grpcFrame(encodeRequest(PUT, { key: 'k' })));
        const trailers = once(stream.resume(), 'trailers') as Promise<[IncomingHttpHeaders]>;
        return Promise.race([trailers.then(([all]) => all['grpc-status']), once(stream, 'close')]);
      });
      assert.deepEqual(new Set(await Promise.all(statuses)), new Set(['0']));
      const shares = await samples(member, 'etcd_ts_thread_connections');
      assert.ok(shares.filter((share) => share > 0).length <= running, shares.join());
      const warnings = (): string[] =>
        member.log
          .split('\n')
          .filter((line) => line.includes('failed to start a connection thread'));
      const failures = cause === undefined ? 0 : 4 - running;
      await until(`${failures} warnings`, () => warnings().length >= failures);
      assert.equal(await member.stop(), -constants.signals.SIGTERM);
      assert.equal(warnings().length, failures);
      for (const line of warnings()) assert.match(line, cause as RegExp);
      assert.equal(existsSync(join(member.folder, 'ran')), false);
    });
  }

  it('a unix socket -> the main thread serves it', async (t) => {
    const path = join(temporaryFolder(), 'client');
    const flags = [...THREE, `--listen-client-urls=unix://${path}`];
    const member = await MemberProcess.launch({ kind: 'etcd-ts', flags });
    t.after(() => member.dispose());
    await untilLogged(member, /ready to serve client requests/);
    const client = grpcClient(`unix://${path}`);
    t.after(() => client.close());
    assert.equal(await KV.put(client, Buffer.from('k'), Buffer.from('v')), 2);
  });

  it('THREAD-I8: a flood while the thread hangs, which then dies -> the reserve stays free, and no descriptor leaks', async (t) => {
    const hang = `setInterval(() => {
      const fs = require('node:fs');
      try { fs.renameSync(__dirname + '/hang', __dirname + '/hangs') } catch { return }
      const word = new Int32Array(new SharedArrayBuffer(4));
      while (!fs.existsSync(__dirname + '/die')) Atomics.wait(word, 0, 0, 20);
      throw new RangeError('on purpose');
    }, 20)`;
    const member = await startWith(
      t,
      inThreads('true', hang),
      ['--connection-threads=1'],
      ['prlimit', '--nofile=400'],
    );
    member.expectsContainedErrors = true;
    const descriptors = (): number => readdirSync(`/proc/${member.pid}/fd`).length;
    const before = descriptors();
    writeFileSync(join(member.folder, 'hang'), '');
    await until('the thread hangs', () => existsSync(join(member.folder, 'hangs')));
    const port = Number(member.endpoint.split(':')[1]);
    const sockets = Array.from({ length: 400 }, () =>
      connect(port, '127.0.0.1')
        .on('error', () => undefined)
        .resume(),
    );
    const open = (): number => sockets.filter(({ destroyed }) => !destroyed).length;
    await until('the excess is rejected', () => open() <= 200);
    assert.ok(open() > 100 && descriptors() < 210, `${open()} connections, ${descriptors()} files`);
    writeFileSync(join(member.folder, 'die'), '');
    await untilLogged(member, /"scope":"thread","thread":1,"error":"on purpose"/);
    await until('the connections in transit are closed', () => open() < 10);
    for (const socket of sockets) socket.destroy();
    await until('all descriptors are closed', () => descriptors() <= before);
    const client = grpcClient(member.endpoint);
    t.after(() => client.close());
    await KV.put(client, Buffer.from('k'), Buffer.from('v'));
  });

  it('a stop -> a watch of the JSON gateway ends with an error, and is not cut off', async (t) => {
    const member = await startWith(t, '', THREE);
    const body = JSON.stringify({ create_request: { key: 'YQ==' } });
    const response = await fetch(`http://${member.endpoint}/v3/watch`, { method: 'POST', body });
    const [text] = await Promise.all([response.text(), member.stop()]);
    assert.match(text, /"created":true.*\n\{"error":\{"code":14,/);
  });

  it('THREAD-I3: a thread crashes -> only its connections and their calls end, and it is replaced', async (t) => {
    const member = await startWith(
      t,
      inThreads(
        'n === 2',
        `setInterval(() => {
          try { require('node:fs').unlinkSync(__dirname + '/die') } catch { return }
          throw new RangeError('on purpose');
        }, 20)`,
      ),
      THREE,
    );
    member.expectsContainedErrors = true;
    const key = Buffer.from('k');
    const metrics = async () => (await fetch(`http://${member.endpoint}/metrics`)).text();
    const metric = async (name: string) =>
      Number((await metrics()).split(`\n${name} `)[1]?.split('\n')[0]);
    const open = (count: number) =>
      Promise.all(Array.from({ length: count }, (_, id) => watch(t, member, key, id)));
    const watchers = await open(9);
    writeFileSync(join(member.folder, 'die'), '');
    await untilLogged(
      member,
      /"scope":"thread","thread":2,"error":"on purpose","stacktrace":"RangeError/,
    );
    assert.equal(await metric('etcd_ts_contained_errors_total{scope="thread"}'), 1);
    const left = await metric('etcd_debugging_mvcc_watcher_total');
    assert.ok(left >= 5 && left < 9, `${left} watchers are left`);
    await until('thread 2 runs again', async () => {
      watchers.push(...(await open(1)));
      return (await metric('etcd_ts_thread_connections{thread="2"}')) > 1;
    });
    const served = await metric('etcd_debugging_mvcc_watcher_total');
    const client = grpcClient(member.endpoint);
    t.after(() => client.close());
    await call(client, PUT, { key, value: randomBytes(4096) });
    await until(
      'the other watchers have the event',
      () => watchers.filter(({ values }) => values.length === 1).length === served,
    );
    assert.equal(await member.stop(), -15);
  });
});
