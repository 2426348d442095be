// run: alone, with threads

/** A block device that stops reads too. It runs alone, since another test's `mount` could wait for it. */
import assert from 'node:assert/strict';
import { it } from 'node:test';
import { call, KV } from '../../support/grpc-client.ts';
import { HangingDevice, hangingDeviceSkipReason } from '../../support/hanging-device.ts';
import { LiveCluster } from '../../support/live-cluster.ts';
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
  // It commits the write buffer, so that nothing but the read waits for the device.
  await call(client, '/etcdserverpb.Maintenance/Hash', {});
  const page = (path: string): Promise<Response> =>
    fetch(`http://${sick.endpoint}${path}`, { signal: AbortSignal.timeout(TIMEOUT_MS) });

  device.hang();
  let outcome: unknown;
  void KV.get(client, key(100))
    .catch(String)
    .then((result) => (outcome = result));
  await until('a stalled read', () => /member is stalled.*"stage":"read"/.test(sick.log));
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
