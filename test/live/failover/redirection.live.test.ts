// run: alone, with threads
// Its open-loop load takes a whole CPU: with less, the healthy members fall behind.

/** etcd's Go client while one of three members cannot serve (decision 0026). */
import assert from 'node:assert/strict';
import { rmSync } from 'node:fs';
import { after, before, describe, it, type TestContext } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { call, KV } from '../../support/clients/grpc-client.ts';
import { type Outcome, SteadyGoClient } from '../../support/clients/steady-go-client.ts';
import { FreezableDisk, freezableDiskSkipReason } from '../../support/faults/freezable-disk.ts';
import { networkSkipReason, SwitchedNetwork } from '../../support/faults/switched-network.ts';
import { buildGoClient, GoProcess, goSkipReason } from '../../support/go-client.ts';
import { type ClusterOptions, LiveCluster } from '../../support/live-cluster.ts';
import { type MemberProcess, temporaryFolder } from '../../support/processes.ts';
import { STABLE_LEADER } from '../../support/stable-leader.ts';
import { Authority } from '../../support/tls/certificates.ts';
import { TlsFiles } from '../../support/tls/tls-files.ts';
import { until } from '../../support/until.ts';

/** Members judge their peers in ticks, and a busy machine must not make a healthy peer look slow. */
const SLOW_TICKS = '--heartbeat-interval=300';
/** The client gives up a lease after a TTL without a response, so it must outlast a split vote. */
const LEASE_TTL_S = 30;
/** Of the client: two watches and a lease at each member. */
const [WATCHES, LEASES] = [6, 3];
/** Puts, and as many gets, that must succeed while the member redirects. */
const CALLS = 40;

let folder: string;
let steady: string;
let oneEndpoint: string;

/** The first member is the one that fails. */
interface Scene {
  readonly cluster: LiveCluster;
  readonly sick: MemberProcess;
  readonly healthy: MemberProcess;
  readonly inject: () => void;
  readonly repair: () => void;
}

async function startScene(options: ClusterOptions, fault: Pick<Scene, 'inject' | 'repair'>) {
  const flags = [STABLE_LEADER, SLOW_TICKS, ...(options.flags ?? [])];
  const cluster = await LiveCluster.start(3, { ...options, flags });
  const [sick, healthy] = cluster.members as [MemberProcess, MemberProcess];
  return { cluster, sick, healthy, ...fault };
}

async function startCutScene(
  t: TestContext,
  network: SwitchedNetwork,
  options: ClusterOptions = {},
): Promise<Scene> {
  let scene: Scene | undefined;
  t.after(async () => {
    await scene?.cluster.dispose();
    network.dispose();
  });
  const fault = { inject: () => network.split([0], [1, 2]), repair: () => network.heal() };
  scene = await startScene({ ...options, places: network.places }, fault);
  return scene;
}

/** The status of `/readyz`, and its line for the check `redirect`. */
async function readinessOf({ endpoint }: MemberProcess): Promise<string> {
  const response = await fetch(`http://${endpoint}/readyz`);
  return `${response.status} ${/^...redirect .*$/m.exec(await response.text())?.[0] ?? ''}`.trim();
}

/** Waits until the reason in the metric and the gRPC health status match `pattern`. */
async function untilSignals(cluster: LiveCluster, member: MemberProcess, pattern: RegExp) {
  let seen = '';
  await until(
    () => `${pattern}, not ${seen}`,
    async () => {
      const metrics = await (await fetch(`http://${member.endpoint}/metrics`)).text();
      const reason = /^etcd_ts_redirecting\{reason="(.*)"\} 1$/m.exec(metrics)?.[1] ?? 'none';
      const health = await call(cluster.client(member), '/grpc.health.v1.Health/Check', {});
      seen = `${reason} ${String(health['status'])}`;
      return pattern.test(seen);
    },
  );
}

async function untilServing(cluster: LiveCluster, member: MemberProcess): Promise<void> {
  await untilSignals(cluster, member, /^none SERVING$/);
  await until('the member is ready', async () => (await readinessOf(member)) === '200');
}

/** Returns the time at which the member began to redirect, by its log. */
async function untilRedirecting({ cluster, sick }: Scene, signals: RegExp): Promise<number> {
  await untilSignals(cluster, sick, signals);
  const line = await until('the log line', () => {
    const sinceLastStop = sick.log.split('stopped redirecting clients').at(-1) ?? '';
    return /^.*"redirecting clients to other members".*\n/m.exec(sinceLastStop)?.[0];
  });
  return Date.parse((JSON.parse(line) as { ts: string }).ts);
}

/** The fault lasts until the calls, the watches and the leases have all made progress in spite of it. */
async function checkAllEndpoints(t: TestContext, scene: Scene, signals: RegExp, flags: string[]) {
  const { cluster, sick, healthy } = scene;
  const endpoints = cluster.members.map((member) => member.secureEndpoint ?? member.endpoint);
  const args = ['-timeout=30s', `-ttl=${LEASE_TTL_S}`, ...flags, ...endpoints];
  const client = new SteadyGoClient(steady, args);
  t.after(() => {
    client.kill();
    for (const { log } of cluster.members)
      for (const line of log.match(/^.*"msg":"(stopped )?redirecting.*$/gm) ?? [])
        t.diagnostic(line);
  });
  await client.untilSending();

  scene.inject();
  const noticedAtMs = await untilRedirecting(scene, signals);
  assert.match(await readinessOf(sick), /^503 \[-\]redirect failed: redirecting clients: /);
  const isLater = ({ sentAtMs }: Outcome): boolean => sentAtMs > noticedAtMs;
  const failures = (): Outcome[] =>
    client.outcomes.filter((one) => 'error' in one && (one.kind !== 'put' || isLater(one)));
  // Streams that need a login stay where they are, and continue after the fault.
  const movesStreams = !flags.some((flag) => flag.startsWith('-user='));
  const lacking = (): string[] => {
    const { outcomes } = client;
    const first =
      1 +
      Math.max(
        ...numbersOf(
          outcomes.filter((one) => !isLater(one)),
          'get',
        ),
      );
    const later = outcomes.filter(isLater);
    return [
      ...lackingOf(later, 'get', first, CALLS),
      // The put and the get of a number are not sent in the same instant.
      ...lackingOf(later, 'put', first + CALLS / 2, CALLS),
      ...(movesStreams ? lackingStreams(later) : []),
    ];
  };
  await until(
    () => `outcomes during the fault: ${lacking().join(', ')}`,
    () => {
      client.checkNotFailed();
      assert.deepEqual(failures(), []);
      return lacking().length === 0;
    },
  );
  await untilServing(cluster, healthy);

  scene.repair();
  await untilServing(cluster, sick);
  await until('all streams', () => lackingStreams(client.outcomes.filter(isLater)).length === 0);
  await client.finish();
  assert.deepEqual(failures(), []);
  assert.deepEqual(lackingOf(client.outcomes, 'lease', 0, LEASES), []);
}

function lackingStreams(outcomes: Outcome[]): string[] {
  return [
    ...lackingOf(outcomes, 'event', 0, WATCHES),
    ...lackingOf(outcomes, 'renewal', 0, LEASES),
  ];
}

function numbersOf(outcomes: readonly Outcome[], kind: Outcome['kind']): number[] {
  return outcomes.filter((one) => one.kind === kind).map(({ number }) => number);
}

function lackingOf(outcomes: Outcome[], kind: Outcome['kind'], first: number, count: number) {
  const seen = new Set(numbersOf(outcomes, kind));
  return Array.from({ length: count }, (_, at) => first + at)
    .filter((number) => !seen.has(number))
    .map((number) => `${kind} ${number}`);
}

describe("etcd's Go client and a member that cannot serve", {
  skip: goSkipReason(),
  concurrency: 2,
}, () => {
  const cuts = { skip: networkSkipReason() };
  before(async () => {
    folder = temporaryFolder();
    // Not in a test, where the build would take the CPUs from the test beside it.
    steady = await buildGoClient(folder, 'steady');
    oneEndpoint = await buildGoClient(folder, 'one-endpoint');
  });
  after(() => rmSync(folder, { recursive: true }));

  it(
    'all endpoints, TLS and a password: a follower is cut off from the leader',
    cuts,
    async (t) => {
      const authority = await Authority.make('ca');
      const files = new TlsFiles();
      t.after(() => files.remove());
      files.write(files.caFile, authority.certificate);
      const network = new SwitchedNetwork(3);
      const ips = network.places.map(({ address }) => address);
      files.writePair(await authority.sign({ commonName: 'server', ips, usages: ['server'] }));
      const flags = [`--cert-file=${files.certFile}`, `--key-file=${files.keyFile}`];
      const scene = await startCutScene(t, network, { flags, servesTls: true });
      await scene.cluster.moveLeader(scene.healthy);
      const auth = (method: string, request = {}) =>
        call(scene.cluster.client(scene.healthy), `/etcdserverpb.Auth/${method}`, request);
      await auth('UserAdd', { name: 'root', password: 'secret' });
      await auth('UserGrantRole', { user: 'root', role: 'root' });
      await auth('AuthEnable');
      const inject = (): void => network.split([0], [1]);
      await checkAllEndpoints(t, { ...scene, inject }, /^cut-off NOT_SERVING$/, [
        `-ca-file=${files.caFile}`,
        '-user=root:secret',
      ]);
    },
  );

  it('all endpoints: the leader is cut off', cuts, async (t) => {
    const scene = await startCutScene(t, new SwitchedNetwork(3));
    await scene.cluster.moveLeader(scene.sick);
    // No peer can confirm that it serves, so gRPC health does not change.
    await checkAllEndpoints(t, scene, /^cut-off SERVING$/, []);
  });

  it("all endpoints: a follower's disk hangs", { skip: freezableDiskSkipReason() }, async (t) => {
    const disk = new FreezableDisk();
    let scene: Scene | undefined;
    t.after(async () => {
      disk.thaw();
      await scene?.cluster.dispose();
      disk.dispose();
    });
    const fault = { inject: () => disk.freeze(), repair: () => disk.thaw() };
    scene = await startScene({ folders: [disk.folder] }, fault);
    await scene.cluster.moveLeader(scene.healthy);
    // The member redirects only once it has applied megabytes ahead of its disk.
    await checkAllEndpoints(t, scene, /^(disk|lagging) NOT_SERVING$/, ['-value-bytes=200000']);
  });

  it('one endpoint, cut off: local reads are served, and a put waits out 5 s', cuts, async (t) => {
    const scene = await startCutScene(t, new SwitchedNetwork(3));
    const { cluster, sick } = scene;
    await cluster.moveLeader(scene.healthy);
    for (const value of ['first', 'second'])
      await KV.put(cluster.client(sick), Buffer.from('k'), Buffer.from(value));
    scene.inject();
    await untilRedirecting(scene, /^cut-off SERVING$/);

    const client = new GoProcess(oneEndpoint, [sick.endpoint, 'k']);
    t.after(() => client.kill());
    await until('the client puts', () => {
      client.checkNotFailed();
      return client.lines.includes('putting');
    });
    await sleep(5000);
    const local = ['get second', 'status 3', 'members 3', 'event first', 'event second', 'putting'];
    assert.deepEqual(client.lines, local);
    scene.repair();
    await client.finish();
    assert.deepEqual(client.lines, [...local, 'put 4', 'event third']);
  });
});
