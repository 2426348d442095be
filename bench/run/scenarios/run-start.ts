/** Servers start on an empty folder and on one with some keys, one at a time: when do they answer a put? */
import { rmSync } from 'node:fs';
import { setTimeout as pause } from 'node:timers/promises';
import { PutResponse } from '../../../src/pb/index.ts';
import type { MemberProcess } from '../../../test/support/processes.ts';
import { BenchError } from '../../bench-error.ts';
import { ConnectionGroup, type Endpoint } from '../../load/connection-group.ts';
import { callOnce, revisionOf } from '../../load/control-client.ts';
import type { Request } from '../../load/request-set.ts';
import { KeySpace } from '../../workloads/key-space.ts';
import { preload } from '../../workloads/preload.ts';
import { putRequests } from '../../workloads/requests.ts';
import type { LoadOptions, StartWorkload } from '../../workloads/workload.ts';
import { firstAnswer } from '../first-answer.ts';
import { separateRounds } from '../interleaved-rounds.ts';
import type { Server } from '../servers.ts';
import type { ServerRounds } from '../table.ts';

export interface StartOptions extends LoadOptions {
  readonly rounds: number;
  /** Idle time before each start. */
  readonly settleMs: number;
}

export interface StartFigures {
  /** From the start of the process to the answer to the first put, on an empty folder. */
  readonly emptyMs: number;
  /** The same, with the keys. */
  readonly filledMs: number;
}

export interface StartResult {
  readonly workload: string;
  /** On so many keys, and on none. */
  readonly startsOn: number;
  readonly servers: readonly ServerRounds<StartFigures>[];
}

/** Starts one server at a time, which has the machine for itself. Throws BenchError. */
export async function runStart(
  workload: StartWorkload,
  options: StartOptions,
  starts: readonly (() => Promise<Server>)[],
): Promise<StartResult> {
  const put = putRequests(new KeySpace(options))(0);
  const servers = await separateRounds(starts, {
    rounds: options.rounds,
    measure: (server) => measure(server, put, options),
  });
  return { workload: workload.name, startsOn: options.keys, servers };
}

async function measure(
  { cluster, endpoints }: Server,
  put: Request,
  options: StartOptions,
): Promise<StartFigures> {
  const member = cluster?.members[0];
  if (member === undefined) throw new BenchError('BENCH_OPTIONS', 'a server that is not ours');
  await member.stop();
  rmSync(member.dataDir, { recursive: true });
  await pause(options.settleMs);
  const emptyMs = await startedMs(member, () => putOnce(endpoints, put), FIRST_REVISION);
  await preload(endpoints, options);
  const revision = await revisionOf(endpoints);
  await member.stop();
  await pause(options.settleMs);
  const filledMs = await startedMs(member, () => putOnce(endpoints, put), revision);
  return { emptyMs, filledMs };
}

/** Of a store without a write. */
const FIRST_REVISION = 1;

/** Throws BENCH_REVISION unless the put is the first write behind `revision`. */
async function startedMs(
  member: MemberProcess,
  put: () => Promise<number>,
  revision: number,
): Promise<number> {
  const { answer, ms } = await firstAnswer(member, put);
  if (answer === revision + 1) return ms;
  const text = `the first put has revision ${answer}, behind ${revision}`;
  throw new BenchError('BENCH_REVISION', text);
}

/** The revision of a put on a connection of its own. */
async function putOnce(endpoints: readonly Endpoint[], { kind, body }: Request): Promise<number> {
  const group = new ConnectionGroup(endpoints, 1);
  try {
    const answer = await callOnce(group, kind.path, body);
    return PutResponse.decode(answer).header?.revision ?? 0;
  } finally {
    group.close();
  }
}
