// run: alone, with threads

/** A block device that stops reads too. It runs alone, since another test's `mount` could wait for it. */
import assert from 'node:assert/strict';
import { closeSync, openSync, readdirSync, readSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { it } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { COMMIT_CHECK_MS } from '../../../src/member/runtime/node/commit-saver.ts';
import { call, grpcClient, KV } from '../../support/clients/grpc-client.ts';
import { HangingDevice, hangingDeviceSkipReason } from '../../support/faults/hanging-device.ts';
import { LiveCluster } from '../../support/live-cluster.ts';
import { untilLogged } from '../../support/member-log.ts';
import {
  ETCDCTL_TIMEOUTS,
  liveSkipReason,
  type MemberProcess,
  realTool,
  run,
} from '../../support/processes.ts';
import { STABLE_LEADER } from '../../support/stable-leader.ts';
import { TIMEOUT_MS, until } from '../../support/until.ts';

const skip =
  [liveSkipReason('etcdctl'), hangingDeviceSkipReason()].find((reason) => reason !== false) ??
  false;
/** 20 MB, where the cache has 4. */
const KEYS = 400;
const key = (number: number): Buffer => Buffer.from(`k${number}`);
const value = (number: number): string => `${number}`.padEnd(50_000, '.');

/** Lets nothing but reads wait for the device: a member reports a hung write instead of a hung read. */
async function finishWrites(client: Parameters<typeof call>[0]): Promise<void> {
  // It commits the write buffer.
  await call(client, '/etcdserverpb.Maintenance/Hash', {});
  // The commit index of the last put reaches the WAL later.
  await sleep(5 * COMMIT_CHECK_MS);
}

it("the leader's device hangs -> it hands over, redirects, and responds to probes", {
  skip,
}, async (t) => {
  const device = new HangingDevice();
  let started: LiveCluster | undefined;
  t.after(async () => {
    device.resume();
    await started?.dispose();
    device.dispose();
  });
  await device.mount();
  const flags = [STABLE_LEADER, '--memory-budget=128MiB'];
  const cluster = (started = await LiveCluster.start(3, { folders: [device.folder], flags }));
  const [sick, ...others] = cluster.members as [MemberProcess, MemberProcess, MemberProcess];
  await cluster.moveLeader(sick);
  const client = cluster.client(sick);
  for (let at = 0; at < KEYS; at++) await KV.put(client, key(at), Buffer.from(value(at)));
  await finishWrites(client);
  const page = (path: string): Promise<Response> =>
    fetch(`http://${sick.endpoint}${path}`, { signal: AbortSignal.timeout(TIMEOUT_MS) });

  device.hang();
  let outcome: unknown;
  void KV.get(client, key(100))
    .catch(String)
    .then((result) => (outcome = result));
  await untilLogged(sick, /member is stalled.*"stage":"read"/);
  await until('another leader', async () => {
    const metrics = await (await page('/metrics')).text();
    return /^etcd_server_is_leader 0$/m.test(metrics) && /^etcd_ts_redirecting.* 1$/m.test(metrics);
  });
  await cluster.leader(others);
  assert.deepEqual([(await page('/livez')).status, (await page('/readyz')).status], [200, 503]);
  const endpoints = `--endpoints=${cluster.members.map(({ endpoint }) => endpoint).join()}`;
  for (let at = 110; at < 120; at++) {
    for (const args of [
      ['get', `k${at}`],
      ['put', `k${at}`, 'new', '--prev-kv'],
    ]) {
      const { stdout, stderr } = await run(realTool('etcdctl') ?? '', [
        endpoints,
        ...ETCDCTL_TIMEOUTS,
        ...args,
      ]);
      assert.ok(stdout.includes(value(at)), stderr);
    }
  }

  assert.equal(outcome, undefined, 'a client that cannot be redirected waits');
  device.resume();
  assert.equal(await until('the read', () => outcome), value(100));
  await until('the member is ready', async () => (await page('/readyz')).ok);
  assert.equal(await KV.get(client, key(119)), 'new');
});

/** Reads short stretches of the row files, which leaves read-ahead marks on their pages. */
function readStretches(folder: string): void {
  const page = new Uint8Array(4096);
  for (const name of readdirSync(folder, { recursive: true, encoding: 'utf8' })) {
    if (!name.endsWith('.rows')) continue;
    const path = join(folder, name);
    for (let start = 0; start < statSync(path).size; start += 128 * 1024) {
      const file = openSync(path, 'r');
      for (let at = 0; at < 3; at++) readSync(file, page, 0, page.length, start + at * page.length);
      closeSync(file);
    }
  }
}

it('a device hangs under partly cached files, and clients keep reading -> probes get responses', {
  skip,
}, async (t) => {
  const device = new HangingDevice();
  let started: LiveCluster | undefined;
  t.after(async () => {
    device.resume();
    await started?.dispose();
    device.dispose();
  });
  await device.mount();
  const flags = ['--memory-budget=128MiB'];
  const cluster = (started = await LiveCluster.start(1, { folders: [device.folder], flags }));
  const [member] = cluster.members as [MemberProcess];
  const client = cluster.client(member);
  // 480 stretches: their read-ahead would fill the device's queue of 128 requests.
  const numbers = Array.from({ length: 6000 }, (_, at) => at);
  for (let at = 0; at < numbers.length; at += 100) {
    const put = (number: number) => KV.put(client, key(number), Buffer.alloc(10_000, number));
    await Promise.all(numbers.slice(at, at + 100).map(put));
  }
  await finishWrites(client);

  device.hang(() => readStretches(device.folder));
  // Node's HTTP/2 client fails all calls of a connection if over 5,000 begin at once.
  const clients = [client, grpcClient(member.endpoint)] as const;
  t.after(() => clients[1].close());
  const reads = numbers.map((number) =>
    KV.get(clients[number % 2 === 0 ? 0 : 1], key(number)).catch(String),
  );
  await untilLogged(member, /member is stalled.*"stage":"read"/);
  const signal = AbortSignal.timeout(TIMEOUT_MS);
  assert.equal((await fetch(`http://${member.endpoint}/livez`, { signal })).status, 200);
  device.resume();
  assert.doesNotMatch(
    (await Promise.all(reads)).map((text) => text?.slice(0, 100)).join(),
    /Error/,
  );
});
