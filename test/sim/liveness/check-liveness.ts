/** Checks the time limits of an episode. */
import type { Violation } from '../check/history.ts';
import type { LeaseFact } from '../check/leases.ts';
import { checkLeases } from '../check/leases.ts';
import { assertNone } from '../run/check-run.ts';
import { CLOCK_RATE_MAX } from '../run/configuration.ts';
import type { Bounds } from './bounds.ts';
import { checkRequests } from './check-requests.ts';
import type { Observations } from './observations.ts';
import type { Scenario, ScenarioContext } from './scenarios.ts';

/** Throws SimulationError with the violations. */
export function checkLiveness(
  { cluster, seen }: ScenarioContext,
  { electionsMax }: Scenario,
  bounds: Bounds,
): void {
  const { nowMs } = cluster.time;
  const found = checkRequests(seen, bounds, nowMs);
  if (seen.electionsMs.length > electionsMax) {
    const text = `elections at ${seen.electionsMs.map(Math.round).join(', ')}; ${electionsMax} allowed`;
    found.unshift({ rule: 'leadership-circles', text });
  }
  found.push(...checkQuickElection(seen, bounds));
  assertNone([...found, ...checkLeaseTimes(seen, bounds, nowMs)]);
}

function checkQuickElection(
  { quickElectionMs: fromMs, electionsMs }: Observations,
  { quickElectionMs }: Bounds,
): Violation[] {
  if (fromMs === undefined) return [];
  const tookMs = (electionsMs.find((ms) => ms >= fromMs) ?? Infinity) - fromMs;
  if (tookMs <= quickElectionMs) return [];
  const text = `no leader for ${Math.round(tookMs)} ms from ${fromMs.toFixed(3)}; ${quickElectionMs} allowed`;
  return [{ rule: 'election-slow', text }];
}

function checkLeaseTimes(seen: Observations, bounds: Bounds, atMs: number): Violation[] {
  const alive = [...seen.abandoned].map((lease): LeaseFact => ({ lease, kind: 'alive', atMs }));
  const renewalsMs = [...seen.electionsMs];
  // No lease has to expire during an outage, as if it were renewed throughout.
  const { fromMs = 0, untilMs = 0 } = seen.outage ?? {};
  for (let ms = untilMs; ms > fromMs; ms -= bounds.electionMs) renewalsMs.push(ms);
  const earlyMs = bounds.ttlMsMax * (CLOCK_RATE_MAX - 1);
  return checkLeases([...seen.leases, ...alive], { earlyMs, lateMs: bounds.expiryMs, renewalsMs });
}
