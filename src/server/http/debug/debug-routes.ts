/** The pages below `/debug/`, for people who look into a running member. */
import { type CallCounters, type ServiceTable, StatusCode } from '../../../grpc/index.ts';
import type { RaftStatusView } from '../../member/node/raft-status-view.ts';
import { sendText } from '../answers.ts';
import { type Exchange, onGet, type Route } from '../routes.ts';
import { type Profiler, profileRoutes } from './profiles.ts';
import { answerVars } from './vars.ts';

export interface DebugPorts {
  readonly raft: RaftStatusView;
  /** Makes the profiles of `/debug/pprof/`; undefined: those pages do not exist. */
  readonly profiler: Profiler | undefined;
  /** The source of `/debug/requests`; undefined: that page does not exist. */
  readonly calls: CallsSource | undefined;
}

export function debugRoutes({ raft, profiler, calls }: DebugPorts): readonly Route[] {
  const routes: Route[] = [['/debug/vars', onGet((exchange) => answerVars(exchange, raft))]];
  if (profiler !== undefined) routes.push(...profileRoutes(profiler));
  if (calls !== undefined) {
    routes.push(['/debug/requests', onGet((exchange) => answerRequests(exchange, calls))]);
  }
  return routes;
}

interface CallsSource {
  /** The methods that this member serves. */
  readonly table: ServiceTable;
  readonly counters: CallCounters;
}

/** `/debug/requests`: counts of calls by method, methods with most calls under way first. */
function answerRequests({ response }: Exchange, { table, counters }: CallsSource): void {
  const rows = [...table.keys()]
    .map((path) => ({ path, ...countsOf(counters, path) }))
    .filter(({ started }) => started > 0)
    .sort((a, b) => b.underWay - a.underWay || b.started - a.started);
  const lines = rows.map(
    ({ path, underWay, started, failed }) =>
      [underWay, started, failed].map((count) => String(count).padStart(10)).join('') + `  ${path}`,
  );
  sendText(response, 200, ` in flight   started    failed  method\n${lines.join('\n')}\n`);
}

function countsOf(
  counters: CallCounters,
  path: string,
): { readonly underWay: number; readonly started: number; readonly failed: number } {
  const { started, ended } = counters.of(path);
  const all = ended.reduce((sum, count) => sum + count, 0);
  // Cancelling is how a client ends a stream, so it is no failure.
  const good = (ended[StatusCode.OK] ?? 0) + (ended[StatusCode.Canceled] ?? 0);
  return { underWay: started - all, started, failed: all - good };
}
