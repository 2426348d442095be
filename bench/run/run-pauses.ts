/** The longest pause of a cluster under large puts, compactions, a snapshot and a defragmentation. */
import { setTimeout as pause } from 'node:timers/promises';
import type { Endpoint } from '../load/connection-group.ts';
import { type ControlClient, withControl } from '../load/control-client.ts';
import { withPeriodicCompaction } from '../load/periodic-compaction.ts';
import { SideThread } from '../load/side-thread.ts';
import {
  failuresOf,
  type Interval,
  relativeTo,
  type Sample,
  type TimelineFigures,
  timelineFigures,
  withBacklog,
} from '../load/timeline.ts';
import { objectPuts } from '../workloads/objects.ts';
import { separateRounds } from './interleaved-rounds.ts';
import { leaderFirst } from './members.ts';
import { objectsOf, pausesLoadOf, type RealSizeOptions } from './real-size.ts';
import type { Server } from './servers.ts';
import { underSteadyLoad } from './steady-load.ts';
import type { ServerRounds } from './table.ts';

/** Time 0 is the end of the warm-up. */
export interface PausesFigures {
  readonly overall: TimelineFigures | undefined;
  /** Without the defragmentation and its backlog. */
  readonly outside: TimelineFigures | undefined;
  readonly snapshot: Interval;
  readonly defrag: Interval;
  readonly failures: readonly Sample[];
  readonly elections: number;
}

export interface PausesResult {
  readonly workload: 'pauses';
  readonly durationMs: number;
  readonly servers: readonly ServerRounds<PausesFigures>[];
}

/** Starts one cluster at a time. Throws BenchError. */
export async function runPauses(
  options: RealSizeOptions,
  starts: readonly (() => Promise<Server>)[],
): Promise<PausesResult> {
  const servers = await separateRounds(starts, {
    rounds: options.rounds,
    measure: ({ endpoints }) =>
      withControl(endpoints, (control) => measure(control, endpoints, options)),
  });
  return { workload: 'pauses', durationMs: pausesLoadOf(options).durationMs, servers };
}

async function measure(
  control: ControlClient,
  endpoints: readonly Endpoint[],
  options: RealSizeOptions,
): Promise<PausesFigures> {
  const { perSecond, compactionIntervalMs, durationMs } = pausesLoadOf(options);
  const [leader, follower] = leaderFirst(endpoints, await control.leader()) as [Endpoint, Endpoint];
  const term = await control.term();
  const load = {
    endpoints,
    connections: endpoints.length,
    requests: objectPuts(objectsOf('pauses', options)),
    perSecond,
    warmUpMs: options.phaseMs,
    isRoundRobin: true,
    toleratesErrors: true,
    samples: [] as Sample[],
  };
  const side = await SideThread.start();
  const { originMs, snapshot, defrag, toMs } = await underSteadyLoad(control, load, () =>
    withPeriodicCompaction(follower, compactionIntervalMs, async () => {
      const originMs = performance.now();
      const runAt = async (share: number, action?: () => Promise<unknown>): Promise<Interval> => {
        await pause(Math.max(0, originMs + share * durationMs - performance.now()));
        const fromMs = performance.now() - originMs;
        await action?.();
        return { fromMs, toMs: performance.now() - originMs };
      };
      return {
        originMs,
        snapshot: await runAt(1 / 3, () =>
          side.run('takeSnapshots', { endpoint: follower, msMin: 0 }),
        ),
        defrag: await runAt(2 / 3, () => withControl([leader], (member) => member.defragment())),
        toMs: (await runAt(1)).toMs,
      };
    }),
  ).finally(() => void side.close());
  const samples = relativeTo(originMs, load.samples);
  const excluded = withBacklog(defrag, samples);
  return {
    overall: timelineFigures(samples, [{ fromMs: 0, toMs }]),
    outside: timelineFigures(samples, [
      { fromMs: 0, toMs: excluded.fromMs },
      { fromMs: excluded.toMs, toMs },
    ]),
    snapshot,
    defrag,
    failures: failuresOf(samples),
    elections: (await control.term()) - term,
  };
}
