// run: long
/** `startEtcd` and `startCluster` from the bundle, in this process and in child processes. */

import assert from 'node:assert/strict';
import { once } from 'node:events';
import { existsSync, mkdirSync, readdirSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { type AddressInfo, connect, createServer } from 'node:net';
import { join } from 'node:path';
import { after, describe, it } from 'node:test';
import type * as Library from '../../../src/library/index.ts';
import { CLUSTER_SIZE_MAX } from '../../../src/library/launch.ts';
import { run, temporaryFolder } from '../../support/processes.ts';
import { ROOT } from '../../support/project.ts';
import { until } from '../../support/until.ts';

const { startEtcd, startCluster } = createRequire(import.meta.url)('etcd-ts') as typeof Library;

const root = temporaryFolder();
const temporary = temporaryFolder();
process.env['TMPDIR'] = temporary;
after(() => {
  for (const directory of [root, temporary]) rmSync(directory, { recursive: true });
});

type Reachable = Pick<Library.Etcd, 'endpoints'>;

async function post({ endpoints }: Reachable, path: string, body: object) {
  const response = await fetch(`${endpoints[0]}/v3/${path}`, {
    method: 'POST',
    body: JSON.stringify(body),
    headers: { connection: 'close' },
  });
  // oxlint-disable-next-line typescript/no-explicit-any -- the assertions check what they read
  return (await response.json()) as Record<string, any>;
}

async function put(to: Reachable, value: string): Promise<void> {
  const response = await post(to, 'kv/put', { key: btoa('k'), value: btoa(value) });
  assert.ok('header' in response, JSON.stringify(response));
}

async function get(from: Reachable): Promise<string> {
  return atob((await post(from, 'kv/range', { key: btoa('k') }))['kvs']?.[0].value ?? '');
}

/** Runs an ES module with the library in scope. The host has to exit by itself. */
function runHost(script: string, options: { flags?: string[]; env?: Record<string, string> } = {}) {
  const library = JSON.stringify(join(ROOT, 'dist/program/library.js'));
  const text = `const { startEtcd, startCluster } = await import(${library});\n${script}`;
  const args = [...(options.flags ?? []), '--input-type=module', '--eval', text];
  return run(process.execPath, args, { env: options.env ?? {}, timeoutMs: 300_000 });
}

describe('startEtcd', () => {
  it('LIBRARY-I3 runs members side by side, and removes their temporary directories', async () => {
    const [a, b] = await Promise.all([startEtcd(), startEtcd()]);
    await Promise.all([put(a, 'a'), put(b, 'b')]);
    assert.equal(readdirSync(temporary).length, 2);
    await a.stop();
    assert.equal(await get(b), 'b');
    await assert.rejects(get(a));
    await Promise.all([b[Symbol.asyncDispose](), b.stop(), a.stop(), a.closed]);
    assert.deepEqual(readdirSync(temporary), []);
  });

  it('LIBRARY-I3 keeps a directory that it was given, and does not open it twice', async () => {
    const dataDir = join(root, 'kept');
    const first = await startEtcd({ dataDir });
    await put(first, 'kept');
    await assert.rejects(startEtcd({ dataDir }), /in use by another process/);
    await first.stop();
    assert.ok(existsSync(join(dataDir, 'member/snap/db')));
    const second = await startEtcd({ dataDir });
    assert.equal(await get(second), 'kept');
    await second.stop();
  });

  it('passes options on as flags, and the log to `log`', async () => {
    const lines: string[] = [];
    const etcd = await startEtcd({
      maxRequestBytes: 1000,
      listenClientUrls: ['http://127.0.0.1:0'],
      dataDir: undefined,
      log: (line) => lines.push(line),
    });
    await put(etcd, 'short');
    await assert.rejects(put(etcd, 'x'.repeat(2000)), /request is too large/);
    await etcd.stop();
    assert.ok(lines.some((line) => JSON.parse(line).msg === 'ready to serve client requests'));
  });

  it('uses its own defaults for an empty name, directory or list of URLs', async () => {
    const etcd = await startEtcd({
      name: '',
      dataDir: '',
      listenClientUrls: [],
      listenPeerUrls: '',
    });
    const directories = readdirSync(temporary);
    await etcd.stop();
    assert.equal(directories.length, 1);
    assert.match(etcd.endpoints.join(), /^http:\/\/127\.0\.0\.1:\d{5}$/);
  });

  it('rejects invalid options as the command line does, and leaves no directory', async () => {
    const cases: readonly [object, RegExp][] = [
      [{ electionTimeout: 200 }, /--election-timeout\[200ms\] should be at least as 5 times/],
      [
        { compactionSleepInterval: 5 },
        /invalid value "5" for flag -compaction-sleep-interval.*with a unit/,
      ],
      [{ 'data-dir': 'x' }, /unknown option data-dir \(did you mean dataDir\?\)/],
      [{ memoryMlock: true }, /unknown option memoryMlock/],
      [{ configFile: 'x' }, /unknown option configFile/],
      [{ walDir: null }, /option walDir must be a string/],
      [{ dataDir: false }, /option dataDir must not be a boolean/],
      [{ log: true }, /option log must be a function/],
    ];
    for (const [options, error] of cases) await assert.rejects(startEtcd(options), error);
    assert.deepEqual(readdirSync(temporary), []);
  });

  it('LIBRARY-I2 has logged its last line when `stop` resolves', async () => {
    const lines: string[] = [];
    const listeners = process.listenerCount('exit');
    const etcd = await startEtcd({ autoTls: true, log: (line) => lines.push(line) });
    const port = Number(new URL(etcd.endpoints[0] ?? '').port);
    const sendPlainText = () =>
      new Promise((closed) =>
        connect(port, '127.0.0.1')
          .on('error', closed)
          .on('close', closed)
          .resume()
          .end('no TLS here'),
      );
    await until('lines are left out', async () => {
      await Promise.all(Array.from({ length: 30 }, sendPlainText));
      return process.listenerCount('exit') > listeners;
    });
    await etcd.stop();
    assert.equal(process.listenerCount('exit'), listeners);
    assert.ok(lines.some((line) => line.includes('not-logged-before')));
  });

  it('rejects `closed` and `stop` after a fatal error, and releases the directory', async () => {
    const dataDir = join(root, 'failing');
    const etcd = await startEtcd({ dataDir, snapshotCount: 20 });
    // The next raft snapshot cannot be saved.
    rmSync(join(dataDir, 'member/snap'), { recursive: true });
    writeFileSync(join(dataDir, 'member/snap'), '');
    await until('the member fails', () =>
      put(etcd, 'x').then(
        () => false,
        () => true,
      ),
    );
    await assert.rejects(etcd.closed, /member\/snap/);
    await assert.rejects(etcd.stop(), /member\/snap/);
    assert.ok(statSync(join(dataDir, 'member/snap')).isFile());
    rmSync(join(dataDir, 'member/snap'));
    const again = await startEtcd({ dataDir });
    assert.equal(await get(again), 'x');
    await again.stop();
  });
});

describe('startCluster', () => {
  it('names the leader, and restarts members on their ports and data', async (t) => {
    const cluster = await startCluster(3);
    t.after(() => cluster.stop());
    const endpoints = [...cluster.endpoints];
    const first = await cluster.leader();
    const status = await post(first, 'maintenance/status', {});
    assert.equal(status['leader'], status['header'].member_id);
    await first.stop();
    const second = await cluster.leader();
    assert.notEqual(second, first);
    await put(second, 'while one was down');

    await Promise.all(cluster.members.map((member) => member.stop()));
    await assert.rejects(cluster.leader(), /no running member is the leader/);
    await Promise.all(cluster.members.map((member) => member.start()));
    assert.equal(await get(first), 'while one was down');
    assert.deepEqual(
      cluster.members.flatMap((member) => member.endpoints),
      endpoints,
    );
  });

  it('has no leader without a quorum, and stop aborts a start that waits for one', async () => {
    const cluster = await startCluster(3);
    const leader = await cluster.leader();
    for (const member of cluster.members) if (member !== leader) await member.stop();
    await assert.rejects(cluster.leader());
    await leader.stop();
    const waiting = assert.rejects(leader.start(), /was stopped while it was starting/);
    await until('the member listens', () =>
      fetch(leader.endpoints[0] ?? '', { signal: AbortSignal.timeout(200) }).catch(
        (error: Error) => error.name === 'TimeoutError',
      ),
    );
    await cluster.stop();
    await waiting;
    await assert.rejects(leader.start(), /its cluster has been stopped/);
    assert.deepEqual(readdirSync(temporary), []);
  });

  it('retries if an automatically chosen port is taken, but not an explicit one', async (t) => {
    const squatter = createServer((socket) => socket.destroy());
    t.after(() => squatter.close());
    let taken: string | undefined;
    const log = (line: string): void => {
      const [url] = JSON.parse(line)['listen-client-urls'] ?? [];
      if (url === undefined || taken !== undefined) return;
      taken = url;
      squatter.listen(Number(new URL(url).port));
    };
    const cluster = await startCluster(3, { log });
    t.after(() => cluster.stop());
    assert.ok(taken !== undefined && !cluster.endpoints.includes(taken));
    await put(cluster, 'served');
    await assert.rejects(startEtcd({ listenClientUrls: taken }), /address already in use/);
  });

  it('keeps running when a member is removed', async (t) => {
    const cluster = await startCluster(3, { strictReconfigCheck: false });
    t.after(() => cluster.stop());
    const leader = await cluster.leader();
    const removed = cluster.members.find((member) => member !== leader) ?? assert.fail();
    const { header } = await post(removed, 'maintenance/status', {});
    await post(leader, 'cluster/member/remove', { ID: header.member_id });
    await until('the member stops', () =>
      get(removed).then(
        () => false,
        () => true,
      ),
    );
    await put(await cluster.leader(), 'still served');
  });

  it('rejects an invalid cluster size, and the dataDir option', async () => {
    for (const size of [0, 1.5, CLUSTER_SIZE_MAX + 1])
      await assert.rejects(startCluster(size), /size of a cluster/);
    await assert.rejects(startCluster(3, { dataDir: root } as object), /dataDir cannot be set/);
  });
});

describe('the host program', () => {
  it('LIBRARY-I1 sees no change of its process but one exit listener, and exits by itself', async () => {
    const script = `
      const { cachedDataVersionTag: v8Flags } = await import('node:v8');
      const listeners = () => process.eventNames().filter((name) => name !== 'exit').map((name) => [name, process.listenerCount(name)]);
      const state = () => JSON.stringify([process.title, process.env, listeners(), v8Flags()]);
      const before = state();
      const ownListeners = process.listenerCount('exit');
      const etcd = await startEtcd();
      const cluster = await startCluster(3);
      const during = state();
      const added = process.listenerCount('exit') - ownListeners;
      const response = await fetch(etcd.endpoints[0] + '/v3/cluster/member/list', { method: 'POST', body: '{}' });
      const { members } = await response.json();
      await Promise.all([etcd.stop(), cluster.stop()]);
      console.log(members[0].name, during === before || during + before, added);`;
    const env = { ETCD_NAME: 'from-the-environment', ETCD_HEARTBEAT_INTERVAL: 'invalid' };
    assert.deepEqual(await runHost(script, { env }), {
      code: 0,
      stdout: 'etcd-ts true 1\n',
      stderr: '',
    });
  });

  it('LIBRARY-I2 is not kept alive by a request to a peer that never responds', async (t) => {
    const asked = join(root, 'asked');
    const peer = createServer((socket) =>
      socket
        .on('error', () => undefined)
        .on('data', (bytes) => {
          if (bytes.includes('GET /version')) writeFileSync(asked, '');
        }),
    ).listen(0, '127.0.0.1');
    t.after(() => peer.close());
    await once(peer, 'listening');
    const url = `http://127.0.0.1:${(peer.address() as AddressInfo).port}`;
    const script = `
      const { existsSync } = await import('node:fs');
      const { request } = await import('node:http');
      const { setTimeout: sleep } = await import('node:timers/promises');
      const etcd = await startEtcd();
      request(etcd.endpoints[0] + '/v3/cluster/member/add', { method: 'POST', agent: false }, (response) => response.resume())
        .end(JSON.stringify({ peerURLs: ['${url}', '${url.replace('127.0.0.1', 'localhost')}'], isLearner: true }));
      while (!existsSync(${JSON.stringify(asked)})) await sleep(20);
      await etcd.stop();
      console.log(process.getActiveResourcesInfo().filter((kind) => kind.startsWith('TCP')));`;
    assert.deepEqual(await runHost(script), { code: 0, stdout: '[]\n', stderr: '' });
  });

  it('works under emulated Windows file system restrictions', async () => {
    const [rules = '', tests = ''] = ['support/windows-rules.cjs', 'library/library.test.js'].map(
      (path) => join(ROOT, 'dist/test', path),
    );
    const args = ['-u', 'NODE_TEST_CONTEXT', process.execPath, '--require', rules, tests];
    const { code, stdout, stderr } = await run('env', args, {
      env: { TEMP: root },
      timeoutMs: 300_000,
    });
    assert.equal(code, 0, stdout + stderr);
  });

  it('LIBRARY-I3 may change its working directory', async () => {
    const [first, second] = [join(root, 'first'), join(root, 'second')];
    for (const directory of [join(first, 'tmp'), second]) mkdirSync(directory, { recursive: true });
    const script = `
      process.chdir(${JSON.stringify(first)});
      const cluster = await startCluster(1);
      const starting = startEtcd({ dataDir: 'data', walDir: 'wal', backupUrl: 'backup', auditLogPath: 'audit' });
      process.chdir('../second');
      const etcd = await starting;
      await cluster.members[0].stop();
      await cluster.members[0].start();
      const { existsSync } = await import('node:fs');
      const { setTimeout: sleep } = await import('node:timers/promises');
      while (!existsSync('backup') && !existsSync('../first/backup')) await sleep(20);
      await Promise.all([etcd.stop(), cluster.stop()]);`;
    const { code, stderr } = await runHost(script, { env: { TMPDIR: 'tmp' } });
    assert.equal(code, 0, stderr);
    assert.deepEqual(readdirSync(second), []);
    assert.deepEqual(readdirSync(first).sort(), ['audit', 'backup', 'data', 'tmp', 'wal']);
    assert.deepEqual(readdirSync(join(first, 'tmp')), []);
  });

  it('LIBRARY-I4 may use fake timers, before or after a start', async () => {
    const script = `
      const { mock } = await import('node:test');
      const { request } = await import('node:http');
      const post = (to, path, body) => new Promise((resolve) =>
        request(to.endpoints[0] + '/v3/kv/' + path, { method: 'POST', agent: false }, (response) =>
          resolve(response.resume().statusCode)).end(JSON.stringify(body)));
      const etcd = await startEtcd();
      mock.timers.enable();
      const cluster = await startCluster(3);
      for (const to of [etcd, await cluster.leader()]) {
        console.log(await post(to, 'put', { key: 'aw==' }), await post(to, 'put', { key: 'aw==' }));
        console.log(await post(to, 'compaction', { revision: 3, physical: true }));
      }
      await Promise.all([etcd.stop(), cluster.stop()]);`;
    const { code, stdout, stderr } = await runHost(script);
    assert.equal(code, 0, stderr);
    assert.equal(stdout, '200 200\n200\n'.repeat(2));
  });

  it('LIBRARY-I2 leaks no descriptors, threads or memory in 200 starts', async () => {
    const support = JSON.stringify(join(ROOT, 'dist/test/support/process-resources.js'));
    const script = `
      const { assertReleased, processResources } = await import(${support});
      const { setTimeout: sleep } = await import('node:timers/promises');
      const { get } = await import('node:http');
      const cycle = async (times) => {
        for (let done = 0; done < times; done++) {
          const etcd = await startEtcd();
          await new Promise((end) => get(etcd.endpoints[0] + '/metrics', { agent: false }, (response) => response.resume().on('end', end)));
          await etcd.stop();
        }
        // Timers that do not keep the process alive still hold their member until they are due.
        await sleep(2000);
        gc();
        await sleep(100);
        gc();
        const { heapUsed, external } = process.memoryUsage();
        return heapUsed + external;
      };
      const bytes = await cycle(40);
      const resources = processResources();
      console.log(((await cycle(160)) - bytes) / 160);
      await assertReleased(resources);`;
    const { code, stdout, stderr } = await runHost(script, { flags: ['--expose-gc'] });
    assert.equal(code, 0, stderr);
    // A member that stays reachable takes more than a megabyte. Compiled code still grows a little.
    assert.ok(Number.parseFloat(stdout) < 20_000, `${stdout} bytes for each start`);
  });
});
