/**
 * `npm run soak`: three members with auth under a steady load, with maintenance and a member that is
 * killed, cut off or hung again and again. Exits with 1 if a write is lost, a member exits, or the memory of etcd-ts
 * settles too high.
 */
import assert from 'node:assert/strict';
import { setMaxListeners } from 'node:events';
import { rmSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import { parseArgs } from 'node:util';
import { SeededRandom } from '../sim/seeded-random.ts';
import { memoryMib } from '../support/bystander.ts';
import { call, type Fields } from '../support/grpc-client.ts';
import { LiveCluster } from '../support/live-cluster.ts';
import { type MemberProcess, temporaryFolder } from '../support/processes.ts';
import { FAULTS, SoakFaults } from './faults.ts';
import { type Activity, SoakLoad } from './load.ts';
import { ROOT, Session } from './session.ts';

/** The goal of 220 MiB, plus a tenth. */
const PLATEAU_MIB_MAX = 242;
const FAULT_PAUSE_MS = 40_000;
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
const faults = await SoakFaults.prepare();
const cluster = await LiveCluster.start(3, { kind, flags, ...faults.clusterOptions }).catch(
  (error: unknown) => {
    faults.dispose();
    throw error;
  },
);
const stop = new AbortController();
setMaxListeners(Infinity, stop.signal);
process.once('SIGINT', () => stop.abort());
const counts = new Map<string, number>();
try {
  await enableAuth();
  await soak();
} finally {
  stop.abort();
  faults.repair();
  await cluster.dispose();
  faults.dispose();
  rmSync(backups, { recursive: true, force: true });
}

async function soak(): Promise<void> {
  const [victim, ...steady] = cluster.members as [MemberProcess, ...MemberProcess[]];
  const endpoints = cluster.members.map(({ endpoint }) => endpoint);
  const sessions = await Promise.all(steady.map(({ endpoint }) => Session.login(endpoint)));
  const load = new SoakLoad(endpoints, sessions, new SeededRandom(Number(values.seed)));
  await load.fill();
  const sampled = sampleMemory(steady).finally(() => stop.abort());
  const [samples] = await Promise.all([
    sampled,
    injectFaults(victim),
    ...load.activities.map(repeat),
  ]);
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

/** In every other round of faults, `victim` is the leader. */
async function injectFaults(victim: MemberProcess): Promise<void> {
  for (let round = 0; ; round++) {
    for (const fault of FAULTS) {
      if (!(await sleep(FAULT_PAUSE_MS, true, { signal: stop.signal }).catch(() => false))) return;
      const leads = round % 2 === 0;
      await moveLeader(leads ? victim : (cluster.members[1] as MemberProcess));
      await faults.run(fault, victim);
      count(`fault of a ${leads ? 'leader' : 'follower'}: ${fault}`);
    }
  }
}

async function moveLeader(to: MemberProcess): Promise<void> {
  const sessions = await Promise.all(
    cluster.members.map(({ endpoint }) => Session.login(endpoint)),
  );
  try {
    const statuses = await Promise.all(
      sessions.map((one) => one.call('etcdserverpb.Maintenance/Status', {})),
    );
    const ids = statuses.map(({ header }) => String((header as Fields)['memberId']));
    const leader = sessions[ids.indexOf(String(statuses[0]?.['leader']))];
    assert.ok(leader !== undefined, 'there is no leader between two faults');
    await leader.call('etcdserverpb.Maintenance/MoveLeader', {
      targetID: ids[cluster.members.indexOf(to)],
    });
  } finally {
    for (const session of sessions) session.close();
  }
}

function count(outcome: string): void {
  counts.set(outcome, (counts.get(outcome) ?? 0) + 1);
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
    count(outcome);
    waitMs = failure === undefined ? pauseMs : Math.max(pauseMs, RETRY_MS);
  }
}

/** Returns the RssAnon of each member, once a second. Prints the medians of each minute. */
async function sampleMemory(members: readonly MemberProcess[]): Promise<number[][]> {
  const samples = members.map((): number[] => []);
  for (let second = 1; second <= 60 * minutes; second++) {
    await sleep(1000, undefined, { signal: stop.signal });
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
