/**
 * `npm run soak`: three members with auth under a steady load, with maintenance and a member that is
 * killed again and again. Exits with 1 if a write is lost, a member exits, or the memory of etcd-ts
 * settles too high.
 */
import assert from 'node:assert/strict';
import { setMaxListeners } from 'node:events';
import { rmSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import { parseArgs } from 'node:util';
import { SeededRandom } from '../sim/seeded-random.ts';
import { memoryMib } from '../support/bystander.ts';
import { call } from '../support/grpc-client.ts';
import { LiveCluster } from '../support/live-cluster.ts';
import { type MemberProcess, temporaryFolder } from '../support/processes.ts';
import { type Activity, SoakLoad } from './load.ts';
import { ROOT, Session } from './session.ts';

/** The goal of 220 MiB, plus a tenth. */
const PLATEAU_MIB_MAX = 242;
const MINUTE_MS = 60_000;
/** The time after a failed request, so that an outage is not counted as thousands of failures. */
const RETRY_MS = 500;

const { values } = parseArgs({
  options: {
    minutes: { type: 'string', default: '60' },
    server: { type: 'string', default: 'etcd-ts' },
    seed: { type: 'string', default: '1' },
  },
});
const { server: kind } = values;
const minutes = Number(values.minutes);
assert.ok(kind === 'etcd-ts' || kind === 'etcd', '--server must be etcd-ts or etcd');
assert.ok(minutes >= 1, '--minutes must be at least 1');

const backups = temporaryFolder();
const ownFlags = ['--memory-budget=1GiB', '--connection-threads=2', `--backup-url=${backups}`];
const flags = ['--auth-token-ttl=86400', ...(kind === 'etcd' ? [] : ownFlags)];
const cluster = await LiveCluster.start(3, { kind, flags });
const stop = new AbortController();
setMaxListeners(Infinity, stop.signal);
const counts = new Map<string, number>();
try {
  await enableAuth();
  await soak();
} finally {
  stop.abort();
  await cluster.dispose();
  rmSync(backups, { recursive: true, force: true });
}

async function soak(): Promise<void> {
  // Only one member is killed, so that the others show the memory of a long life.
  const [victim, ...steady] = cluster.members as [MemberProcess, ...MemberProcess[]];
  const endpoints = cluster.members.map(({ endpoint }) => endpoint);
  const sessions = await Promise.all(steady.map(({ endpoint }) => Session.login(endpoint)));
  const load = new SoakLoad(endpoints, sessions, new SeededRandom(Number(values.seed)));
  await load.fill();
  const kill = { name: 'kill', pauseMs: 4 * MINUTE_MS, run: () => killAndRestart(victim) };
  const running = [...load.activities, kill].map(repeat);
  const samples = await sampleMemory(steady);
  stop.abort();
  await Promise.all(running);
  sessions.push(await Session.login(victim.endpoint));
  await load.verify(sessions);
  for (const session of sessions) session.close();

  console.table(Object.fromEntries([...counts].sort(([a], [b]) => a.localeCompare(b))));
  const plateauMib = Math.max(...samples.map((own) => median(own.slice(-own.length / 3))));
  console.log(`RssAnon of ${kind}: plateau ${plateauMib} MiB, peak ${Math.max(...samples.flat())}`);
  assert.ok(kind === 'etcd' || plateauMib <= PLATEAU_MIB_MAX, `above ${PLATEAU_MIB_MAX} MiB`);
}

async function enableAuth(): Promise<void> {
  const client = cluster.client(await cluster.leader());
  const auth = '/etcdserverpb.Auth';
  await call(client, `${auth}/UserAdd`, ROOT);
  await call(client, `${auth}/UserGrantRole`, { user: ROOT.name, role: 'root' });
  await call(client, `${auth}/AuthEnable`, {});
  await sleep(RETRY_MS);
}

async function killAndRestart(member: MemberProcess): Promise<void> {
  await member.kill();
  await sleep(20_000);
  await member.restart();
}

/** Requests fail while a member is down, so failures are counted, by their cause. */
async function repeat({ name, pauseMs, run }: Activity): Promise<void> {
  const { signal } = stop;
  for (let waitMs = pauseMs; await sleep(waitMs, true, { signal }).catch(() => false); ) {
    const failure = await run().then(
      () => undefined,
      (error: Error) => error.message.slice(0, 60),
    );
    const outcome = failure === undefined ? name : `${name}: ${failure}`;
    counts.set(outcome, (counts.get(outcome) ?? 0) + 1);
    waitMs = failure === undefined ? pauseMs : Math.max(pauseMs, RETRY_MS);
  }
}

/** Returns the RssAnon of each member, once a second. Prints the medians of each minute. */
async function sampleMemory(members: readonly MemberProcess[]): Promise<number[][]> {
  const samples = members.map((): number[] => []);
  for (let second = 1; second <= 60 * minutes; second++) {
    await sleep(1000);
    for (const [at, member] of members.entries()) {
      assert.ok(member.isRunning, `a member has exited:\n${member.log.slice(-2000)}`);
      samples[at]?.push(memoryMib(member));
    }
    if (second % 10 === 0) cluster.checkNoDivergence();
    if (second % 60 > 0) continue;
    console.log(
      `minute ${second / 60}: ${samples.map((own) => median(own.slice(-60))).join(', ')} MiB`,
    );
  }
  return samples;
}

function median(numbers: readonly number[]): number {
  return numbers.toSorted((a, b) => a - b)[numbers.length >> 1] ?? 0;
}
