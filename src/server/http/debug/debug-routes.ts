/** The `/debug/` endpoints, for inspecting a running member. */
import { type CallCounters, type ServiceTable, StatusCode } from '../../../grpc/index.ts';
import type { RaftStatusView } from '../../../member/runtime/node/raft-status-view.ts';
import { sendText } from '../responses.ts';
import { type Exchange, onGet, type Route } from '../routes.ts';
import { type Profiler, profileRoutes } from './profiles.ts';
import { serveVars } from './vars.ts';

export interface DebugPorts {
  readonly raft: RaftStatusView;
  /** Records profiles for `/debug/pprof/`; undefined disables those endpoints. */
  readonly profiler: Profiler | undefined;
  /** The data for `/debug/requests`; undefined disables that endpoint. */
  readonly calls: CallsSource | undefined;
}

export function debugRoutes({ raft, profiler, calls }: DebugPorts): readonly Route[] {
  const routes: Route[] = [['/debug/vars', onGet((exchange) => serveVars(exchange, raft))]];
  if (profiler !== undefined) routes.push(...profileRoutes(profiler));
  if (calls !== undefined) {
    routes.push(['/debug/requests', onGet((exchange) => serveRequests(exchange, calls))]);
  }
  return routes;
}

interface CallsSource {
  /** The methods that this member serves. */
  readonly table: ServiceTable;
  readonly counters: CallCounters;
}

/** `/debug/requests`: call counts per method, sorted by calls in flight, descending. */
function serveRequests({ response }: Exchange, { table, counters }: CallsSource): void {
  const rows = [...table.keys()]
    .map((path) => ({ path, ...countsOf(counters, path) }))
    .filter(({ started }) => started > 0)
    .sort((a, b) => b.inFlight - a.inFlight || b.started - a.started);
  const lines = rows.map(
    ({ path, inFlight, started, failed }) =>
      [inFlight, started, failed].map((count) => String(count).padStart(10)).join('') + `  ${path}`,
  );
  sendText(response, 200, ` in flight   started    failed  method\n${lines.join('\n')}\n`);
}

function countsOf(
  counters: CallCounters,
  path: string,
): { readonly inFlight: number; readonly started: number; readonly failed: number } {
  const { started, ended } = counters.of(path);
  const all = ended.reduce((sum, count) => sum + count, 0);
  // Clients close streams by cancelling them, so Canceled is not counted as a failure.
  const succeeded = (ended[StatusCode.OK] ?? 0) + (ended[StatusCode.Canceled] ?? 0);
  return { inFlight: started - all, started, failed: all - succeeded };
}
