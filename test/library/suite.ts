/**
 * The library's tests that need nothing but Node.js, for any platform and test runner. They use no `fetch`,
 * which does not work under Wine.
 */
import assert from 'node:assert/strict';
import { existsSync, mkdtempSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import http from 'node:http';
import https from 'node:https';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import type * as Library from '../../src/library/index.ts';

type Reachable = Pick<Library.Etcd, 'endpoints'>;
type Define = (name: string, test: () => Promise<void>) => unknown;

const AGE_RECIPIENT = 'age1ad95mmtz8zym4x04084q9h372sa4e63nutscd8edvj7v3pzgz4gq6qz83d';
const KEY = btoa('k');

function open({ endpoints: [url = ''] }: Reachable, path: string, body: object, token = '') {
  const headers = token === '' ? {} : { authorization: token };
  const options = { method: 'POST', headers, agent: false, rejectUnauthorized: false };
  return new Promise<http.IncomingMessage>((resolve, reject) =>
    (url.startsWith('https') ? https : http)
      .request(`${url}/v3/${path}`, options, resolve)
      .on('error', reject)
      .end(JSON.stringify(body)),
  );
}

async function post(...args: Parameters<typeof open>) {
  const response = await open(...args);
  const text = Buffer.concat(await response.toArray()).toString();
  assert.equal(response.statusCode, 200, text);
  // oxlint-disable-next-line typescript/no-explicit-any -- the assertions check what they read
  return JSON.parse(text) as Record<string, any>;
}

const put = (to: Reachable, value: string, token = '') =>
  post(to, 'kv/put', { key: KEY, value: btoa(value) }, token);
const get = async (from: Reachable) =>
  atob((await post(from, 'kv/range', { key: KEY }))['kvs'][0].value);

async function using<T extends Library.Etcd>(
  starting: Promise<T>,
  use: (etcd: T) => Promise<unknown>,
) {
  const etcd = await starting;
  try {
    await use(etcd);
  } finally {
    await etcd.stop();
  }
}

function inDirectory(test: (directory: string) => Promise<void>): () => Promise<void> {
  return async () => {
    const directory = mkdtempSync(join(tmpdir(), 'etcd-ts-test-'));
    await test(directory);
    rmSync(directory, { recursive: true });
  };
}

export function librarySuite({ startEtcd, startCluster }: typeof Library, it: Define): void {
  it(
    'keeps its data across two WAL segments, a compaction, a defragmentation and a restart',
    inDirectory(async (dataDir) => {
      await using(startEtcd({ dataDir, snapshotCount: 5 }), async (etcd) => {
        for (let at = 0; at < 70; at++) await put(etcd, 'x'.repeat(1_000_000));
        await post(etcd, 'kv/compaction', {
          revision: (await put(etcd, 'kept'))['header'].revision,
          physical: true,
        });
        await post(etcd, 'maintenance/defragment', {});
        await assert.rejects(startEtcd({ dataDir }), /in use by another process/);
      });
      assert.ok(existsSync(join(dataDir, 'member/snap/db')));
      await using(startEtcd({ dataDir }), async (etcd) => assert.equal(await get(etcd), 'kept'));
    }),
  );

  it('rejects an unknown option', () =>
    assert.rejects(startEtcd({ nme: 'a' } as object), /did you mean name/));

  it('serves TLS with a generated certificate', () =>
    using(startEtcd({ autoTls: true }), (etcd) => put(etcd, 'v')));

  it(
    'signs and verifies a JWT',
    inDirectory((directory) => {
      const key = join(directory, 'key');
      writeFileSync(key, 'k'.repeat(32));
      const authToken = `jwt,sign-method=HS256,priv-key=${key}`;
      return using(startEtcd({ authToken, bcryptCost: 4 }), async (etcd) => {
        const root = { name: 'root', password: 'secret' };
        await post(etcd, 'auth/user/add', root);
        await post(etcd, 'auth/user/grant', { user: 'root', role: 'root' });
        await post(etcd, 'auth/enable', {});
        const { token } = await post(etcd, 'auth/authenticate', root);
        assert.match(token, /^ey/);
        await put(etcd, 'v', token);
      });
    }),
  );

  it(
    'writes an encrypted backup',
    inDirectory((backupUrl) =>
      using(startEtcd({ backupUrl, backupAgeRecipients: [AGE_RECIPIENT] }), async (etcd) => {
        await put(etcd, 'v');
        while (
          !readdirSync(backupUrl, { recursive: true }).some((name) => String(name).endsWith('.age'))
        )
          await sleep(50);
      }),
    ),
  );

  it('LIBRARY-I5 a killed leader drops its connections, and catches up after a start', () => {
    let log = '';
    const options = {
      snapshotCount: 5,
      snapshotCatchupEntries: 1,
      log: (line: string) => void (log += line),
    };
    return using(startCluster(3, options), async (cluster) => {
      const first = await cluster.leader();
      const watch = await open(first, 'watch', { create_request: { key: KEY } });
      const dropped = assert.rejects(watch.toArray(), { code: 'ECONNRESET' });
      log = '';
      await first.kill();
      await dropped;
      assert.doesNotMatch(log, /transfer|"fatal"/);
      const second = await cluster.leader();
      assert.notEqual(second, first);
      for (let at = 0; at < 20; at++) await put(second, `missed ${at}`);
      await first.start();
      assert.equal(await get(first), 'missed 19');
      assert.match(log, /applied snapshot/);
    });
  });

  it('LIBRARY-I5 killed members flush nothing, and recover from their WALs', () => {
    let log = '';
    const options = { backendBatchInterval: '1h', log: (line: string) => void (log += line) };
    return using(startCluster(3, options), async (cluster) => {
      await put(cluster, 'acknowledged');
      const { raftAppliedIndex } = await post(cluster, 'maintenance/status', {});
      await Promise.all(cluster.members.map((member) => member.kill()));
      log = '';
      await Promise.all(cluster.members.map((member) => member.start()));
      assert.equal(await get(cluster), 'acknowledged');
      const flushed = [...log.matchAll(/opened storage.*"consistent-index":(\d+)/g)];
      assert.equal(
        flushed.filter(([, index]) => Number(index) < Number(raftAppliedIndex)).length,
        3,
      );
    });
  });
}
