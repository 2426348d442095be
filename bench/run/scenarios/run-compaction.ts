/** A long history is compacted under a steady load, on each server in turn, in rounds. */
import { setTimeout as pause } from 'node:timers/promises';
import { ControlClient, type StoreSize } from '../../load/control-client.ts';
import type { PacedLoop } from '../../load/paced-loop.ts';
import { RequestSet } from '../../load/request-set.ts';
import { KeySpace } from '../../workloads/key-space.ts';
import { writePuts } from '../../workloads/preload.ts';
import { alternating, putRequests, rangeRequests } from '../../workloads/requests.ts';
import type { CompactionWorkload, LoadOptions } from '../../workloads/workload.ts';
import { separateRounds } from '../interleaved-rounds.ts';
import { cpuUsOf, residentBytesOf } from '../process-metrics.ts';
import type { Server } from '../servers.ts';
import {
  type Seen,
  type SeenFigures,
  seenFigures,
  seenOf,
  underSteadyLoad,
} from '../steady-load.ts';
import type { ServerRounds } from '../table.ts';
import { checkRevision } from '../window.ts';

export interface CompactionOptions extends LoadOptions {
  readonly rounds: number;
  /** Revisions to compact. */
  readonly revisions: number;
  /** Requests per second meanwhile: as many puts as ranges. */
  readonly pace: number;
}

export interface CompactionFigures {
  readonly before: SeenFigures;
  /** From the request to its answer: removed from the disk. */
  readonly meanwhile: SeenFigures;
  readonly cpuSeconds: number | undefined;
  readonly rssBytesBefore: number | undefined;
  readonly rssBytesMax: number | undefined;
  readonly sizeBefore: StoreSize;
  readonly sizeAfter: StoreSize;
}

export interface CompactionResult {
  readonly workload: string;
  readonly revisions: number;
  readonly servers: readonly ServerRounds<CompactionFigures>[];
}

export interface CompactionTimes {
  readonly warmUpMs: number;
  /** Of the load without a compaction. */
  readonly quietMs: number;
  /** So that the size has been measured, by those who do that now and then. */
  readonly sizedMs: number;
}

const TIMES: CompactionTimes = { warmUpMs: 2000, quietMs: 5000, sizedMs: 6000 };
const SAMPLE_MS = 50;

/** Starts one server at a time, since two histories may be more than the memory holds. */
export async function runCompaction(
  workload: CompactionWorkload,
  options: CompactionOptions & { readonly times?: CompactionTimes },
  starts: readonly (() => Promise<Server>)[],
): Promise<CompactionResult> {
  const { rounds, revisions, times = TIMES } = options;
  const space = new KeySpace(options);
  const put = putRequests(space);
  const mix = alternating(put, rangeRequests(space));
  const requests: HistoryRequests = {
    puts: new RequestSet(options.keys, put),
    steady: new RequestSet(options.keys, mix),
  };
  const servers = await separateRounds(starts, {
    rounds,
    measure: (server) => measure(server, requests, { ...options, times }),
  });
  return { workload: workload.name, revisions, servers };
}

interface HistoryRequests {
  readonly puts: RequestSet;
  readonly steady: RequestSet;
}

async function measure(
  server: Server,
  { puts, steady: requests }: HistoryRequests,
  options: CompactionOptions & { readonly times: CompactionTimes },
): Promise<CompactionFigures> {
  const { endpoints, pids } = server;
  const { times, pace: perSecond } = options;
  const control = new ControlClient(endpoints);
  try {
    const revision = 1 + (await writePuts(endpoints, puts, options.revisions, options));
    await checkRevision(control, revision);
    await pause(times.sizedMs);
    const load = { endpoints, requests, perSecond, warmUpMs: times.warmUpMs };
    const { before, meanwhile, ...figures } = await underSteadyLoad(control, load, (loop) =>
      compactUnder(loop, { pids, control, revision }, times.quietMs),
    );
    await pause(times.sizedMs);
    return {
      ...figures,
      before: seenFigures(before),
      meanwhile: seenFigures(meanwhile),
      sizeAfter: await control.size(),
    };
  } finally {
    control.close();
  }
}

interface Compacted extends Omit<CompactionFigures, 'before' | 'meanwhile' | 'sizeAfter'> {
  readonly before: Seen;
  readonly meanwhile: Seen;
}

async function compactUnder(
  loop: PacedLoop,
  { pids, control, revision }: Pick<Server, 'pids'> & { control: ControlClient; revision: number },
  quietMs: number,
): Promise<Compacted> {
  const before = await seenOf(loop, () => pause(quietMs));
  const sizeBefore = await control.size();
  const rssBytesBefore = residentBytesOf(pids);
  const cpuBefore = cpuUsOf(pids);
  let rssBytesMax = rssBytesBefore;
  const sampler = setInterval(() => {
    rssBytesMax = Math.max(rssBytesMax ?? 0, residentBytesOf(pids) ?? 0);
  }, SAMPLE_MS);
  const meanwhile = await seenOf(loop, () =>
    control.compactPhysically(revision).finally(() => clearInterval(sampler)),
  );
  const cpuAfter = cpuUsOf(pids);
  return {
    before,
    meanwhile,
    cpuSeconds:
      cpuAfter === undefined || cpuBefore === undefined ? undefined : (cpuAfter - cpuBefore) / 1e6,
    rssBytesBefore,
    rssBytesMax: pids.length === 0 ? undefined : rssBytesMax,
    sizeBefore,
  };
}
