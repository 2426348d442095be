/** Runs phases under the load of the Kubernetes model: its writes, its gets and its watches. */
import { setTimeout as pause } from 'node:timers/promises';
import { ConnectionGroup, type Endpoint } from '../load/connection-group.ts';
import { type ControlClient, LONG_STALL_MS, withControl } from '../load/control-client.ts';
import { PacedLoop, type PacedLoopOptions } from '../load/paced-loop.ts';
import type { ListedPrefix } from '../load/prefix-lists.ts';
import { PrefixWatches } from '../load/prefix-watches.ts';
import { generatedRequests } from '../load/request-set.ts';
import { type PaceFigures, Stretch } from '../load/stretch.ts';
import type { KubernetesModel } from '../workloads/kubernetes-model.ts';
import { dueAtMsOf, type ModelRequests } from '../workloads/model-requests.ts';
import { prefixEnd } from '../workloads/registry.ts';
import type { MemberMemory, MemorySampler } from './memory-sampler.ts';
import { seenOf, underSteadyLoad } from './steady-load.ts';

export interface ModelLoad {
  readonly model: KubernetesModel;
  readonly requests: ModelRequests;
  /** These members must keep running: the load does not reconnect. */
  readonly endpoints: readonly Endpoint[];
  readonly memory: MemorySampler;
  readonly warmUpMs: number;
}

/** Latencies are those of the requests that were due in the phase; undefined if there were none. */
export interface PhaseFigures {
  readonly seconds: number;
  /** Writes that were acknowledged during the phase. */
  readonly acknowledged: number;
  readonly writes: PaceFigures | undefined;
  readonly gets: PaceFigures | undefined;
  /** From when a put was due until an API server received its event. */
  readonly eventDelay: PaceFigures | undefined;
  readonly memory: readonly MemberMemory[];
}

/** What happens during a phase. `signal` is aborted if the load fails. */
export type PhaseAction = (signal: AbortSignal) => Promise<unknown>;

export interface ModelPhases<Phase extends string> {
  readonly phases: Record<Phase, PhaseFigures>;
  /** Writes that failed, and may have been applied nevertheless. */
  readonly doubtful: number;
}

/** A longer backlog ends the run. */
const BACKLOG_S_MAX = 30;

export function watchedPrefixes({ resources }: KubernetesModel): ListedPrefix[] {
  return resources
    .filter(({ isEvents }) => !isEvents)
    .map(({ prefix, valueBytes }) => ({ prefix, rangeEnd: prefixEnd(prefix), valueBytes }));
}

/**
 * Runs `actions` in order, after a warm-up. Requests that fail are counted. Throws BenchError for a
 * wrong response, event or revision.
 */
export async function underModelLoad<Phase extends string>(
  load: ModelLoad,
  actions: Readonly<Record<Phase, PhaseAction>>,
): Promise<ModelPhases<Phase>> {
  const run = new ModelRun(load);
  try {
    return await withControl(load.endpoints, (control) => run.measure(control, actions));
  } finally {
    await run.close();
  }
}

/** Returns the results of a phase; call it when all responses and events have arrived. */
type PendingFigures = () => PhaseFigures;

class ModelRun {
  readonly #load: ModelLoad;
  readonly #apiServers: PrefixWatches[] = [];
  readonly #getGroup: ConnectionGroup;
  readonly #gets: PacedLoop;
  /** In order of time. An event counts in the phase in which its put was due. */
  readonly #eventDelays: { readonly fromMs: number; readonly stretch: Stretch }[] = [];
  readonly #stop = new AbortController();
  /** A loop that fails rejects at once, while its action continues. */
  readonly #tasks: Promise<unknown>[] = [];

  constructor(load: ModelLoad) {
    const { model, requests, endpoints } = load;
    this.#load = load;
    this.#getGroup = new ConnectionGroup(endpoints, model.apiServers, LONG_STALL_MS);
    this.#gets = new PacedLoop(this.#getGroup, {
      ...pacedAt(model.getsPerSecond),
      requests: generatedRequests(() => requests.get()),
    });
  }

  async measure<Phase extends string>(
    control: ControlClient,
    actions: Readonly<Record<Phase, PhaseAction>>,
  ): Promise<ModelPhases<Phase>> {
    const { model, requests, endpoints } = this.#load;
    // A linearizable read through each member, so that no watch starts before an earlier write.
    await control.revision();
    await this.#openWatches();
    const writeLoad = {
      ...pacedAt(model.writesPerSecond),
      requests: generatedRequests((_, dueAtMs) => requests.write(dueAtMs)),
      endpoints,
      connections: model.apiServers,
      warmUpMs: 0,
    };
    const { pending, writes } = await underSteadyLoad(control, writeLoad, async (loop) => {
      const runPhases = () => this.#track(this.#runPhases(loop, Object.entries(actions)));
      return { pending: await this.#track(this.#gets.during(runPhases)), writes: loop };
    });
    const revision = await control.revision();
    for (const watches of this.#apiServers) await watches.settle(revision, writes.writesRefused);
    const phases = Object.fromEntries(pending.map(([phase, figures]) => [phase, figures()]));
    return { phases: phases as Record<Phase, PhaseFigures>, doubtful: writes.writesRefused };
  }

  /** Waits for the current action, which might otherwise start a member after the cluster is gone. */
  async close(): Promise<void> {
    this.#stop.abort();
    for (const watches of this.#apiServers) watches.close();
    await Promise.allSettled(this.#tasks);
    this.#getGroup.close();
  }

  /** One API server at a time: hundreds of TLS handshakes at once can exceed etcd's timeout. */
  async #openWatches(): Promise<void> {
    const { model, requests, endpoints } = this.#load;
    const onPut = (value: Uint8Array, receivedAtMs: number): void => {
      const dueAtMs = dueAtMsOf(value);
      const phase = this.#eventDelays.findLast(({ fromMs }) => fromMs <= dueAtMs);
      phase?.stretch.record(receivedAtMs - dueAtMs, false);
    };
    const options = { progressMs: model.progressMs, onPut };
    for (let at = 0; at < model.apiServers; at++) {
      const endpoint = endpoints[at % endpoints.length] as Endpoint;
      const watches = new PrefixWatches([endpoint], watchedPrefixes(model), options);
      this.#apiServers.push(watches);
      await watches.open();
    }
    requests.onWrite = (resource, revision) => {
      for (const watches of this.#apiServers) watches.expect(resource, revision);
    };
  }

  #track<T>(task: Promise<T>): Promise<T> {
    this.#tasks.push(task);
    return task;
  }

  async #runPhases(
    writes: PacedLoop,
    actions: readonly [string, PhaseAction][],
  ): Promise<[string, PendingFigures][]> {
    const { signal } = this.#stop;
    await pause(this.#load.warmUpMs, undefined, { signal });
    const pending: [string, PendingFigures][] = [];
    for (const [phase, action] of actions) {
      signal.throwIfAborted();
      pending.push([phase, await this.#runPhase(writes, () => action(signal))]);
    }
    return pending;
  }

  async #runPhase(writes: PacedLoop, action: () => Promise<unknown>): Promise<PendingFigures> {
    const gets = this.#gets.measure();
    const eventDelay = new Stretch();
    this.#eventDelays.push({ fromMs: performance.now(), stretch: eventDelay });
    this.#load.memory.reset();
    const before = writes.writes;
    let acknowledged = 0;
    const { stretch, seconds } = await seenOf(writes, async () => {
      await action();
      acknowledged = writes.writes - before;
    });
    const memory = this.#load.memory.read();
    return () => ({
      seconds,
      acknowledged,
      writes: figuresOf(stretch),
      gets: figuresOf(gets),
      eventDelay: figuresOf(eventDelay),
      memory,
    });
  }
}

function pacedAt(perSecond: number): Omit<PacedLoopOptions, 'requests'> {
  const inFlightMax = Math.ceil(perSecond * BACKLOG_S_MAX);
  return { perSecond, inFlightMax, isRoundRobin: true, toleratesErrors: true };
}

function figuresOf(stretch: Stretch): PaceFigures | undefined {
  return stretch.answered === 0 ? undefined : stretch.figures;
}
