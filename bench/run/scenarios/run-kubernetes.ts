/** What a kube-apiserver asks of etcd, in phases, on all servers in interleaved rounds. */
import { ClosedLoop } from '../../load/closed-loop.ts';
import { ConnectionGroup, type Endpoint } from '../../load/connection-group.ts';
import { ControlClient } from '../../load/control-client.ts';
import { PrefixWatches } from '../../load/prefix-watches.ts';
import type { RequestSet } from '../../load/request-set.ts';
import { grantRequests, unusedLeaseId } from '../../workloads/keep-alive.ts';
import { KeySpace } from '../../workloads/key-space.ts';
import { preload } from '../../workloads/preload.ts';
import {
  EVENT_TTL_S,
  LEASE_OBJECTS,
  PREFIXES,
  prefixEnd,
  Registry,
} from '../../workloads/registry.ts';
import { sessionOf } from '../../workloads/unary.ts';
import type { KubernetesWorkload, WorkloadSession } from '../../workloads/workload.ts';
import { interleavedRounds } from '../interleaved-rounds.ts';
import { endpointsOf } from '../members.ts';
import type { Server } from '../servers.ts';
import type { ServerRounds } from '../table.ts';
import { measureWindow, type WindowFigures } from '../window.ts';
import type { WorkloadOptions } from './run-workload.ts';

/** In this order. */
export const KUBERNETES_PHASES = ['create', 'list', 'update', 'event', 'delete'] as const;

type Phase = (typeof KUBERNETES_PHASES)[number];

export type KubernetesFigures = Readonly<Record<Phase, WindowFigures>>;

export interface KubernetesResult {
  readonly workload: string;
  readonly objects: number;
  readonly servers: readonly ServerRounds<KubernetesFigures>[];
}

/** Objects for each page that is read: lists are long answers. */
const OBJECTS_PER_PAGE_READ = 10;

/** Starts the servers, does everything with `total` objects on each in turn, and ends them. */
export async function runKubernetes(
  workload: KubernetesWorkload,
  options: WorkloadOptions,
  starts: readonly (() => Promise<Server>)[],
): Promise<KubernetesResult> {
  const { rounds, role, total: objects, warmUp } = options;
  const values = new KeySpace({ ...options, keys: 1 });
  const servers = await interleavedRounds(starts, {
    rounds,
    async prepare(server) {
      await preload(server.endpoints, options);
      if (warmUp > 0) await measure(server, values, { ...options, total: warmUp });
    },
    measure: (server) => measure(server, values, options),
  });
  const name = role === undefined ? workload.name : `${workload.name}-${role}`;
  return { workload: name, objects, servers };
}

/** Leaves nothing but leases without keys. Throws BENCH_ANSWER when a watch has missed an event. */
async function measure(
  { endpoints, pids }: Server,
  values: KeySpace,
  options: WorkloadOptions,
): Promise<KubernetesFigures> {
  const control = new ControlClient(endpoints);
  try {
    // All members have to have the keys.
    await control.revision();
    const leader = await control.leader();
    const apiServer = new ApiServer(endpointsOf(options.role, endpoints, leader), values, options);
    try {
      await apiServer.start();
      const figures = {} as Record<Phase, WindowFigures>;
      for (const phase of KUBERNETES_PHASES) {
        const { session, total } = await apiServer.begin(phase, await control.revision());
        const window = { total, warmUp: 0, settleMs: options.settleMs };
        figures[phase] = await measureWindow({ session, control, pids, leader }, window);
        await apiServer.settle(await control.revision());
      }
      return figures;
    } finally {
      apiServer.close();
    }
  } finally {
    control.close();
  }
}

/** Clients, watches and objects of one round. */
class ApiServer {
  readonly #group: ConnectionGroup;
  readonly #watches: PrefixWatches;
  readonly #registry: Registry;
  readonly #objects: number;
  readonly #clients: number;

  constructor(
    endpoints: readonly Endpoint[],
    values: KeySpace,
    { connections, clients, total: objects }: WorkloadOptions,
  ) {
    const prefixes = PREFIXES.map((prefix) => ({ prefix, rangeEnd: prefixEnd(prefix) }));
    this.#group = new ConnectionGroup(endpoints, connections);
    this.#watches = new PrefixWatches(endpoints, prefixes);
    this.#registry = new Registry(objects, values, (prefix, revision) =>
      this.#watches.expect(prefix, revision),
    );
    this.#objects = objects;
    this.#clients = clients;
  }

  /** Resolves when all changes from now on are watched. */
  start(): Promise<void> {
    return this.#watches.open();
  }

  /** Encodes the requests of a phase, on a store that is at `revision`, and says how many there are. */
  async begin(
    phase: Phase,
    revision: number,
  ): Promise<{ readonly session: WorkloadSession; readonly total: number }> {
    const requests = await this.#requests(phase, revision);
    const loop = new ClosedLoop(this.#group, this.#clients, requests);
    const pages = Math.ceil(this.#objects / OBJECTS_PER_PAGE_READ);
    const total = phase === 'list' ? Math.max(pages, requests.length) : requests.length;
    return { session: sessionOf(this.#group, loop), total };
  }

  /** Resolves when the watches have all events up to `revision`. Throws BENCH_ANSWER. */
  settle(revision: number): Promise<void> {
    return this.#watches.settle(revision);
  }

  close(): void {
    this.#watches.close();
    this.#group.close();
  }

  async #requests(phase: Phase, revision: number): Promise<RequestSet> {
    switch (phase) {
      case 'create':
      case 'update':
        return this.#registry.puts();
      case 'list':
        return this.#registry.pages(revision);
      case 'event':
        return this.#registry.events(await this.#grantLeases());
      case 'delete':
        return this.#registry.deletions();
    }
  }

  /** Gives the id of the first lease, from which the others count on. */
  async #grantLeases(): Promise<number> {
    const leases = Math.ceil(this.#objects / LEASE_OBJECTS);
    const firstId = unusedLeaseId();
    const grants = grantRequests(leases, firstId, () => EVENT_TTL_S);
    await new ClosedLoop(this.#group, 1, grants).run(leases);
    return firstId;
  }
}
