/** Servers with all keys stop, or are killed, and start again, in interleaved rounds. */
import type { MemberProcess } from '../../../test/support/processes.ts';
import { BenchError } from '../../bench-error.ts';
import type { Endpoint } from '../../load/connection-group.ts';
import { revisionOf } from '../../load/control-client.ts';
import type { RequestSet } from '../../load/request-set.ts';
import { fewRequests } from '../../workloads/few-requests.ts';
import { KeySpace } from '../../workloads/key-space.ts';
import { preload, writePuts } from '../../workloads/preload.ts';
import { putRequests } from '../../workloads/requests.ts';
import type { LoadOptions, RestartWorkload } from '../../workloads/workload.ts';
import { firstAnswer } from '../first-answer.ts';
import { interleavedRounds } from '../interleaved-rounds.ts';
import { peakResidentBytes } from '../process-metrics.ts';
import type { Server } from '../servers.ts';
import type { ServerRounds } from '../table.ts';

export interface RestartOptions extends LoadOptions {
  readonly rounds: number;
  /** Puts before each end, so that there is something behind the last snapshot. */
  readonly warmUp: number;
}

export interface RestartFigures {
  /** From the start of the process to the answer to a linearizable read, after SIGTERM. */
  readonly stoppedMs: number;
  /** The same, after SIGKILL. */
  readonly killedMs: number;
  /** Peak of the resident memory until then, the greater one. */
  readonly peakRssBytes: number;
}

export interface RestartResult {
  readonly workload: string;
  /** On so many keys. */
  readonly restartsOn: number;
  readonly servers: readonly ServerRounds<RestartFigures>[];
}

/** Starts the servers, fills them, restarts them in turn, and ends them. Throws BenchError. */
export async function runRestart(
  workload: RestartWorkload,
  options: RestartOptions,
  starts: readonly (() => Promise<Server>)[],
): Promise<RestartResult> {
  const space = new KeySpace(options);
  const puts = fewRequests(space, putRequests(space));
  const servers = await interleavedRounds(starts, {
    rounds: options.rounds,
    prepare: (server) => preload(server.endpoints, options),
    measure: (server) => measure(server, puts, options),
  });
  return { workload: workload.name, restartsOn: options.keys, servers };
}

async function measure(
  { cluster, endpoints }: Server,
  puts: RequestSet,
  { warmUp }: RestartOptions,
): Promise<RestartFigures> {
  const member = cluster?.members[0];
  if (member === undefined) throw new BenchError('BENCH_OPTIONS', 'a server that is not ours');
  const write = (): Promise<unknown> =>
    writePuts(endpoints, puts, warmUp, { connections: 1, clients: 1 });
  await write();
  const stopped = await restart(member, endpoints, () => member.stop());
  await write();
  const killed = await restart(member, endpoints, () => member.kill());
  return {
    stoppedMs: stopped.ms,
    killedMs: killed.ms,
    peakRssBytes: Math.max(stopped.peakRssBytes, killed.peakRssBytes),
  };
}

export interface Restart {
  /** How long the process took to exit. */
  readonly exitMs: number;
  /** From the start of the new process to the response to a linearizable read. */
  readonly ms: number;
  readonly peakRssBytes: number;
}

/**
 * Terminates `member` with `end`, and starts it again; nothing may be written meanwhile. Throws
 * BENCH_REVISION unless `endpoints` are at the same revision afterwards.
 */
export async function restart(
  member: MemberProcess,
  endpoints: readonly Endpoint[],
  end: () => Promise<unknown>,
): Promise<Restart> {
  const revision = await revisionOf(endpoints);
  const signalledAtMs = performance.now();
  await end();
  const exitMs = performance.now() - signalledAtMs;
  const { answer, ms } = await firstAnswer(member, () => revisionOf(endpoints));
  if (answer === revision) return { exitMs, ms, peakRssBytes: peakResidentBytes(member.pid) };
  const text = `the revision is ${answer}; before the restart it was ${revision}`;
  throw new BenchError('BENCH_REVISION', text);
}
