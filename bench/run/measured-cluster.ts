/** A cluster whose members a workload may stop, restart and replace, while their memory is sampled. */
import type { MemberProcess } from '../../test/support/processes.ts';
import { BenchError } from '../bench-error.ts';
import type { Endpoint } from '../load/connection-group.ts';
import { withControl } from '../load/control-client.ts';
import { separateRounds } from './interleaved-rounds.ts';
import { MemorySampler } from './memory-sampler.ts';
import { parseEndpoint, type Server, type StoreOptions } from './servers.ts';
import type { ServerRounds } from './table.ts';

export class MeasuredCluster {
  /** Shared with the `Server`, which disposes of every member in it. */
  readonly members: MemberProcess[];
  readonly memberOptions: StoreOptions;
  readonly memory: MemorySampler;
  readonly #ca: string | undefined;

  /** Throws BENCH_OPTIONS for a server that the benchmark did not start. */
  constructor({ name, cluster, memberOptions, endpoints }: Server) {
    if (cluster === undefined || memberOptions === undefined) {
      throw new BenchError('BENCH_OPTIONS', `${name} was not started by the benchmark`);
    }
    this.members = cluster.members;
    this.memberOptions = memberOptions;
    this.memory = new MemorySampler(this.members);
    this.#ca = endpoints[0]?.ca;
  }

  get endpoints(): Endpoint[] {
    return this.members.map((member) => this.endpointOf(member));
  }

  get pids(): number[] {
    return this.members.map(({ pid }) => pid);
  }

  endpointOf({ endpoint, secureEndpoint }: MemberProcess): Endpoint {
    const address = parseEndpoint(secureEndpoint ?? endpoint);
    return this.#ca === undefined ? address : { ...address, ca: this.#ca };
  }

  /** Throws BENCH_LEADER. */
  async leader(): Promise<MemberProcess> {
    const at = await withControl(this.endpoints, (control) => control.leader());
    return this.members[at] as MemberProcess;
  }

  /** The first member that is none of `excluded`. */
  memberOtherThan(...excluded: readonly MemberProcess[]): MemberProcess {
    const member = this.members.find((one) => !excluded.includes(one));
    if (member === undefined) throw new BenchError('BENCH_OPTIONS', 'too few members');
    return member;
  }
}

/** Measures a new cluster in each round, alone on the machine. */
export function measureClusters<Figures>(
  starts: readonly (() => Promise<Server>)[],
  rounds: number,
  measure: (cluster: MeasuredCluster) => Promise<Figures>,
): Promise<ServerRounds<Figures>[]> {
  return separateRounds(starts, {
    rounds,
    async measure(server) {
      const cluster = new MeasuredCluster(server);
      try {
        return await measure(cluster);
      } finally {
        cluster.memory.close();
      }
    },
  });
}
