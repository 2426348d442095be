/** The sweep over the number of clients, each with its own connection. */
import type { Endpoint } from '../load/connection-group.ts';
import type { WorkloadOptions } from './run-workload.ts';

export const SERIES_WORKLOADS: readonly string[] = ['put', 'range'];
export const SERIES_POINTS: readonly number[] = [1, 4, 10, 16];

/** Few clients are slow. These counts suffice for V8 to compile the code, and for a p99. */
const WARM_UP_MAX = 10_000;
const TOTAL_PER_CLIENT = 5000;
/** Operations that are measured before V8 has compiled the code. */
const FIRST = 4000;

/** The options that a point of the sweep overrides. */
export function atClients(
  clients: number,
  options: WorkloadOptions & { readonly endpoint: Endpoint | undefined },
): Partial<WorkloadOptions> {
  const { total, warmUp, endpoint, first = endpoint === undefined ? FIRST : 0 } = options;
  return {
    clients,
    connections: clients,
    total: Math.min(total, clients * TOTAL_PER_CLIENT),
    warmUp: Math.min(warmUp, WARM_UP_MAX),
    first,
  };
}
