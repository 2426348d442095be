/** The conditions and tables of the `all-endpoints` workload. */
import type { BenchOptions } from './bench-options.ts';
import {
  ALL_ENDPOINTS_VALUE_BYTES,
  type AllEndpointsResult,
  type AllEndpointsTrial,
} from './scenarios/run-all-endpoints.ts';
import { type Figure, tableText } from './table.ts';

const ALL_ENDPOINTS_FIGURES: readonly Figure<AllEndpointsTrial>[] = [
  { title: 'calls', digits: 0, of: ({ calls }) => calls },
  { title: 'failed calls', digits: 1, of: (trial) => trial.failedPuts + trial.failedGets },
  { title: 'failed puts', digits: 1, of: ({ failedPuts }) => failedPuts },
  { title: 'failed gets', digits: 1, of: ({ failedGets }) => failedGets },
  { title: 'slowest successful call ms', digits: 0, of: ({ slowestCallMs }) => slowestCallMs },
  { title: 'slowest event ms', digits: 0, of: ({ slowestEventMs }) => slowestEventMs },
  { title: 'wrong events', digits: 1, of: ({ wrongEvents }) => wrongEvents },
  { title: 'lost leases', digits: 1, of: ({ lostLeases }) => lostLeases },
];

export function allEndpointsLoadText(options: BenchOptions): string {
  const { objectBytes = ALL_ENDPOINTS_VALUE_BYTES, faultMs, rounds, parallel } = options;
  const route = options.proxy ? "behind each server's gRPC proxy" : 'with all endpoints';
  const concurrent = parallel === 1 ? 'one' : `${Math.min(parallel, rounds)} of each server`;
  return [
    `etcd's Go client ${route}${options.tls ? ', over TLS' : ''}: 20 puts of ${objectBytes} bytes and 20 linearizable gets per`,
    `second, 6 watches and 3 leases, through a fault of ${faultMs / 1000} s; ${rounds} trials,`,
    `${concurrent} at a time. Medians (least-greatest).`,
  ].join(' ');
}

export function allEndpointsText({ scenario, servers }: AllEndpointsResult): string {
  const table = tableText(scenario, servers, ALL_ENDPOINTS_FIGURES);
  return [table, ...errorLines(servers)].join('\n');
}

/** One line for each server and distinct error, with its count over all rounds. */
function errorLines(servers: AllEndpointsResult['servers']): string[] {
  return servers.flatMap(({ server, rounds }) => {
    const counts = new Map<string, number>();
    for (const { error } of rounds.flatMap(({ failures }) => failures)) {
      if (error !== undefined) counts.set(error, (counts.get(error) ?? 0) + 1);
    }
    return [...counts].map(([error, count]) => `${server}, ${count} in total: ${error}`);
  });
}
