/** One workload on all servers, in interleaved rounds. */
import { ControlClient } from '../../load/control-client.ts';
import { preload } from '../../workloads/preload.ts';
import type { LoadOptions, LoadWorkload, OpenSession } from '../../workloads/workload.ts';
import { interleavedRounds, separateRounds } from '../interleaved-rounds.ts';
import { endpointsOf, type Role } from '../members.ts';
import { requireFiles, residentBytesOf } from '../process-metrics.ts';
import type { Server } from '../servers.ts';
import type { ServerRounds } from '../table.ts';
import { measureWindow, type WindowFigures, type WindowOptions } from '../window.ts';

export interface WorkloadOptions extends LoadOptions, WindowOptions {
  /** Windows of each server. */
  readonly rounds: number;
  /** The only member that is loaded; all in turn unless given. */
  readonly role?: Role;
  /**
   * Operations measured apart, right after the start of a server: each round then has servers of its
   * own. None unless given.
   */
  readonly first?: number | undefined;
}

export interface LoadFigures extends WindowFigures {
  /** Before any load; undefined when the processes are not known. */
  readonly idleRssBytes: number | undefined;
  /** What it did right after its start, if that was measured. */
  readonly first: WindowFigures | undefined;
}

export interface LoadResult {
  readonly workload: string;
  readonly unit: string;
  readonly servers: readonly ServerRounds<LoadFigures>[];
}

/** Keys of the first operations: what writes them is nearly the first thing that a server does. */
const FIRST_KEYS = 100;

/** Starts the servers, loads them in turn, and ends them. Throws BenchError. */
export async function runWorkload(
  workload: LoadWorkload,
  options: WorkloadOptions,
  starts: readonly (() => Promise<Server>)[],
): Promise<LoadResult> {
  requireFiles('the load', process.pid, options.connections);
  const { rounds, role, first: total = 0 } = options;
  const hasStore = workload.kind !== 'no-op';
  const open = workload.prepare(options);
  const fewKeys = { ...options, keys: fewKeysOf(options) };
  const openFirst = total === 0 ? undefined : workload.prepare(fewKeys);

  async function prepare(server: Server): Promise<Pick<LoadFigures, 'idleRssBytes' | 'first'>> {
    const idleRssBytes = residentBytesOf(server.pids);
    let first: WindowFigures | undefined;
    if (openFirst !== undefined) {
      if (hasStore) await preload(server.endpoints, fewKeys);
      first = await measure(server, openFirst, { ...options, total, warmUp: 0, hasStore });
    }
    if (hasStore) await preload(server.endpoints, options);
    return { idleRssBytes, first };
  }

  const measured = { ...options, hasStore };
  const servers = await (openFirst === undefined
    ? interleavedRounds(starts, {
        rounds,
        prepare,
        measure: async (server, _round, before) => ({
          ...before,
          ...(await measure(server, open, measured)),
        }),
      })
    : separateRounds(starts, {
        rounds,
        measure: async (server) => ({
          ...(await prepare(server)),
          ...(await measure(server, open, measured)),
        }),
      }));
  const name = role === undefined ? workload.name : `${workload.name}-${role}`;
  return { workload: name, unit: workload.unit, servers };
}

/** As few as the load allows. */
function fewKeysOf({ keys, clients, watchers, rangeKeys }: WorkloadOptions): number {
  return Math.min(keys, Math.max(FIRST_KEYS, clients, watchers, rangeKeys));
}

async function measure(
  { endpoints, pids }: Server,
  open: OpenSession,
  options: WindowOptions & { readonly hasStore: boolean; readonly role?: Role },
): Promise<WindowFigures> {
  // Without a store there is nothing to count.
  const control = options.hasStore ? new ControlClient(endpoints) : undefined;
  try {
    // All members have to have the keys.
    await control?.revision();
    const leader = (await control?.leader()) ?? 0;
    const session = await open(endpointsOf(options.role, endpoints, leader));
    try {
      return await measureWindow({ session, control, pids, leader }, options);
    } finally {
      session.close();
    }
  } finally {
    control?.close();
  }
}
