/** `npm run bench:trace`: when a put reaches each hand-over on its way through three members. */
import { existsSync, readFileSync, rmSync } from 'node:fs';
import { setTimeout as pause } from 'node:timers/promises';
import { KVService, PutRequest } from '../src/pb/index.ts';
import { LiveCluster } from '../test/support/live-cluster.ts';
import { type MemberProcess, temporaryFolder } from '../test/support/processes.ts';
import { ConnectionGroup } from './load/connection-group.ts';
import { callOnce } from './load/control-client.ts';
import { parseEndpoint } from './run/servers.ts';
import { percentile } from './statistics.ts';
import { delaysOf, type Mark, nowUs } from './trace/marks.ts';

const WARM_UP_PUTS = 10_000;
const TRACED_PUTS = 1000;
/** Between two traced puts, so that all members are done with one when the next begins. */
const PAUSE_MS = 5;
const PUT = PutRequest.encode(
  PutRequest.create({ key: Uint8Array.of(1), value: new Uint8Array(256) }),
);

async function marksOf(member: MemberProcess, role: string): Promise<Mark[]> {
  const path = `${folder}/${member.pid}`;
  member.signal('SIGUSR2');
  while (member.isRunning && !existsSync(path)) await pause(10);
  const marks = JSON.parse(readFileSync(path, 'utf8')) as Mark[];
  return marks.map(([what, us]) => [`${role} ${what}`, us]);
}

async function trace(cluster: LiveCluster): Promise<Map<string, number[]>> {
  const leader = await cluster.leader();
  const group = new ConnectionGroup([parseEndpoint(leader.endpoint)], 1);
  const put = (): Promise<unknown> => callOnce(group, KVService.methods.Put.path, PUT);
  for (let count = 0; count < WARM_UP_PUTS; count++) await put();
  const begins: number[] = [];
  const answers: Mark[] = [];
  for (let count = 0; count < TRACED_PUTS; count++) {
    await pause(PAUSE_MS);
    begins.push(nowUs());
    await put();
    answers.push(['the client has the answer', nowUs()]);
  }
  group.close();
  const marks = cluster.members.map((member) =>
    marksOf(member, member === leader ? 'the leader' : 'a follower'),
  );
  return delaysOf(begins, [answers, ...(await Promise.all(marks))].flat());
}

function print(delays: Map<string, number[]>): void {
  const rows = [...delays].map(([what, all]) => {
    const sorted = Float64Array.from(all).sort();
    return { what, p50: percentile(sorted, 0.5), p99: percentile(sorted, 0.99) };
  });
  console.log('   p50    p99  microseconds after the client has begun a put');
  for (const { what, p50, p99 } of rows.sort((a, b) => a.p50 - b.p50)) {
    console.log(`${p50.toFixed(0).padStart(6)} ${p99.toFixed(0).padStart(6)}  ${what}`);
  }
}

const folder = temporaryFolder();
process.env['BENCH_TRACE_FOLDER'] = folder;
process.env['NODE_OPTIONS'] = `--import=${new URL('./trace/probes.js', import.meta.url).href}`;
const members = await LiveCluster.start(3);
try {
  print(await trace(members));
} finally {
  await members.dispose();
  rmSync(folder, { recursive: true });
}
