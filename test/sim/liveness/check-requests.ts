/** Checks that the requests to healthy members succeed, and in time. */
import type { Violation } from '../check/history.ts';
import type { Bounds } from './bounds.ts';
import type { Observations, TimedRequest } from './observations.ts';

export function checkRequests(seen: Observations, bounds: Bounds, nowMs: number): Violation[] {
  return seen.requests.flatMap((request) => {
    if (mayFail(request, seen, bounds)) return [];
    const { kind, member, sentMs, outcome } = request;
    const tookMs = Math.round((outcome?.atMs ?? nowMs) - sentMs);
    const limitMs = Math.round(limitMsOf(request, seen, bounds));
    const subject = `sent to ${member} at ${sentMs.toFixed(3)}`;
    if (outcome?.isSuccess === false) {
      return [{ rule: `${kind}-failed`, text: `${subject}, failed after ${tookMs} ms` }];
    }
    if (tookMs <= limitMs) return [];
    return [{ rule: `${kind}-slow`, text: `${subject}, took ${tookMs} ms of ${limitMs} allowed` }];
  });
}

/** Whether the request met an outage or a slow failover, or is a write whose loss its member cannot prove. */
export function mayFail(
  { kind, member, sentMs, outcome }: TimedRequest,
  { outage, electionsMs, disruptionsMs, transfersMs, installs, muted }: Observations,
  { announceMs, electionMs, graceMs, requestTimeoutMs, slowFailoverMs }: Bounds,
): boolean {
  const endMs = outcome?.atMs ?? Infinity;
  if (outage !== undefined && sentMs < outage.untilMs && endMs >= outage.fromMs) return true;
  if (kind === 'range') return false;
  if (kind === 'renewal')
    return (
      endMs - sentMs >= requestTimeoutMs &&
      disruptionsMs.some((ms) => ms < endMs && endMs < ms + slowFailoverMs)
    );
  if (installs.some((at) => at.member === member && sentMs < at.atMs && at.atMs < endMs))
    return true;
  // The network has dropped its proposal in a term that does not end.
  if (muted?.member === member && sentMs < muted.untilMs && endMs >= muted.fromMs) return true;
  // A request that ended before the first fault has no excuse.
  if (disruptionsMs.every((ms) => endMs < ms)) return false;
  // A legacy leader may drop forwarded proposals until it aborts a transfer, after one election timeout.
  return [...electionsMs, ...transfersMs.map((ms) => ms + electionMs)].some((settledMs) => {
    const aheadMs = settledMs + announceMs - sentMs;
    return aheadMs >= 0 && aheadMs < graceMs;
  });
}

function limitMsOf(
  { kind, sentMs }: TimedRequest,
  { disruptionsMs, electionsMs }: Observations,
  { steadyMs, failoverMs }: Bounds,
): number {
  // A transfer that fails blocks proposals, although no election follows.
  const isDisrupted = disruptionsMs.some(
    (ms) => ms - steadyMs < sentMs && sentMs < ms + failoverMs,
  );
  const meetsElection = electionsMs.some((ms) => sentMs < ms && ms < sentMs + failoverMs);
  return kind === 'renewal' || isDisrupted || meetsElection ? failoverMs : steadyMs;
}
