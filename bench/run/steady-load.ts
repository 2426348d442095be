/** A steady load, and what it sees of that which goes on beside it. */
import { setTimeout as pause } from 'node:timers/promises';
import { ConnectionGroup, type Endpoint } from '../load/connection-group.ts';
import { type ControlClient, LONG_STALL_MS } from '../load/control-client.ts';
import { PacedLoop, type PacedLoopOptions } from '../load/paced-loop.ts';
import type { PaceFigures, Stretch } from '../load/stretch.ts';
import { checkRevision } from './window.ts';

export interface SteadyLoad extends PacedLoopOptions {
  readonly endpoints: readonly Endpoint[];
  /** Before `action` begins. */
  readonly warmUpMs: number;
  /** Four unless given. */
  readonly connections?: number;
}

/** What a load saw, and for how long. */
export interface SeenFigures extends PaceFigures {
  readonly seconds: number;
}

/** The same before its last requests are answered. */
export interface Seen {
  readonly stretch: Stretch;
  readonly seconds: number;
}

const CONNECTIONS = 4;
/** Between two things that are measured: the last requests of the first are answered by then. */
const BETWEEN_MS = 200;
/** A load is calm with so many requests in flight, and is not waited for longer than this. */
const CALM_REQUESTS = 100;
const CALM_MS_MAX = 20_000;
const LOOK_MS = 10;

/**
 * Runs `action` under a load. Throws BENCH_REVISION unless all that was acknowledged has been done.
 */
export async function underSteadyLoad<T>(
  control: ControlClient,
  { endpoints, warmUpMs, connections = CONNECTIONS, ...options }: SteadyLoad,
  action: (loop: PacedLoop) => Promise<T>,
): Promise<T> {
  const group = new ConnectionGroup(endpoints, connections, LONG_STALL_MS);
  const loop = new PacedLoop(group, options);
  try {
    const revision = await control.revision();
    const result = await loop.during(async () => {
      await pause(warmUpMs);
      return action(loop);
    });
    await checkRevision(control, revision + loop.writes, loop.writesRefused);
    return result;
  } finally {
    group.close();
  }
}

/** Measures the load while something goes on beside it, and until what that held up is answered. */
export async function seenOf(loop: PacedLoop, action: () => Promise<unknown>): Promise<Seen> {
  const stretch = loop.measure();
  const startedAtMs = performance.now();
  await action();
  const endedAtMs = performance.now();
  const seconds = (endedAtMs - startedAtMs) / 1000;
  // What is over before a request was due has been seen by the next one.
  const isOpen = (): boolean => loop.inFlight > CALM_REQUESTS || stretch.answered === 0;
  while (isOpen() && performance.now() < endedAtMs + CALM_MS_MAX) await pause(LOOK_MS);
  loop.measure();
  await pause(BETWEEN_MS);
  return { stretch, seconds };
}

/** To be asked for when the load has ended. */
export function seenFigures({ stretch, seconds }: Seen): SeenFigures {
  return { ...stretch.figures, seconds };
}
