/** A well-behaved client that keeps writing while others misbehave, and measures the effect. */
import { readFileSync } from 'node:fs';
import type { MemberProcess } from '../processes.ts';
import { type GrpcClient, grpcClient, KV } from './grpc-client.ts';

const PAUSE_MS = 2;
const MIB = 1024 * 1024;

/** What was seen while others did harm. */
export interface Observed {
  readonly calls: number;
  /**
   * The longest that the member worked on other things during one put: the put's duration, but at
   * most the CPU time that the member used meanwhile. Waiting for a busy machine does not count.
   */
  readonly slowestMs: number;
  /** The most memory of its own that the member had. */
  readonly highestMib: number;
}

/** The member's own memory: what it has mapped of files is the kernel's cache. */
export function memoryMib(member: Pick<MemberProcess, 'pid'>): number {
  const status = readFileSync(`/proc/${member.pid}/status`, 'utf8');
  return Math.round((Number(/RssAnon:\s+(\d+)/.exec(status)?.[1]) * 1024) / MIB);
}

/** User and system time of all the member's threads. Linux reports it in ticks of 10 ms. */
function cpuMs(member: MemberProcess): number {
  const stat = readFileSync(`/proc/${member.pid}/stat`, 'utf8');
  const [user, system] = stat.slice(stat.lastIndexOf(')')).split(' ').slice(12, 14);
  return 10 * (Number(user) + Number(system));
}

/** Puts one value after another as long as `harm` goes on; rejects when a put fails. */
export async function observe(member: MemberProcess, harm: () => Promise<void>): Promise<Observed> {
  const client = grpcClient(member.endpoint);
  // It is there before the others come.
  await KV.put(client, Buffer.from('bystander'), Buffer.from('here'));
  let isOver = false;
  const ended = harm().finally(() => {
    isOver = true;
  });
  // Awaited below, when the puts are done.
  ended.catch(() => undefined);
  const seen = { calls: 0, slowestMs: 0, highestMib: 0 };
  try {
    do await putAndMeasure(client, member, seen);
    while (!isOver);
    await ended;
    return seen;
  } finally {
    client.close();
  }
}

async function putAndMeasure(
  client: GrpcClient,
  member: MemberProcess,
  seen: { calls: number; slowestMs: number; highestMib: number },
): Promise<void> {
  const startMs = performance.now();
  const startCpuMs = cpuMs(member);
  await KV.put(client, Buffer.from('bystander'), Buffer.from(String(seen.calls)));
  seen.calls++;
  const stallMs = Math.min(performance.now() - startMs, cpuMs(member) - startCpuMs);
  seen.slowestMs = Math.max(seen.slowestMs, stallMs);
  seen.highestMib = Math.max(seen.highestMib, memoryMib(member));
  await new Promise((resolve) => setTimeout(resolve, PAUSE_MS));
}
