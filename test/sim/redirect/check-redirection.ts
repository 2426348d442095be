/** What the clients of a redirection run must have seen. Each function returns its violations. */
import type { Fault } from './faults.ts';
import type { SeenCall, SeenEvent, Workload } from './workload.ts';

/** A member notices a dead link within three ticks of the first write that waits on it. */
const DEAD_LINK_MS = 350;
/** Without any call, a member that still hears its leader notices after its idle ping. */
const UNNOTICED_MS_MAX = 1300;
/** For a call or event: from its start, or from an election that it had to wait for. */
const DELAY_MS_MAX: Readonly<Record<string, number>> = { disk: 1500, link: 1500 };

export interface Timeline {
  readonly kind: Fault['kind'];
  readonly faultMs: number;
  /** The first election after the fault, if there was one. */
  readonly electionMs: number | undefined;
}

const hasSucceeded = ({ outcome }: SeenCall): boolean => outcome instanceof Uint8Array;

/** Every watch has every put exactly once and in order, the acknowledged ones among them. */
export function checkExactlyOnce(
  { watches }: Workload,
  calls: readonly SeenCall[],
  first: number,
  last: number,
): string[] {
  const found: string[] = [];
  for (const events of watches) {
    const wrong = events.find(
      ({ revision, version }, at) => revision !== first + at || version !== 1,
    );
    if (wrong !== undefined)
      found.push(`watch-order: ${JSON.stringify(wrong)} is repeated, or follows a gap`);
    else if (first + events.length <= last)
      found.push(`watch-silent: ${events.length} events of ${last - first + 1}`);
  }
  const applied = new Set(watches[0]?.map(({ key }) => key));
  for (const call of calls)
    if (call.key !== undefined && hasSucceeded(call) && !applied.has(call.key))
      found.push(`put-lost: ${call.key}`);
  return found;
}

/** A client with all endpoints does not notice one sick member. */
export function checkUnnoticed(
  { calls, watches, losses }: Workload,
  { kind, faultMs, electionMs = 0 }: Timeline,
): string[] {
  const limitMs = DELAY_MS_MAX[kind];
  if (limitMs === undefined) return [];
  const isLate = (sentMs: number, endMs = Infinity): boolean =>
    endMs > Math.max(sentMs, kind === 'link' ? electionMs : 0) + limitMs;
  const firstMs =
    calls.find((call) => call.key !== undefined && !hasSucceeded(call))?.sentMs ?? faultMs;
  const noticedMs = Math.min(Math.max(firstMs, faultMs) + DEAD_LINK_MS, faultMs + UNNOTICED_MS_MAX);
  const mayFail = ({ key, sentMs }: SeenCall): boolean =>
    kind === 'link' && key !== undefined && sentMs > faultMs - DEAD_LINK_MS && sentMs < noticedMs;
  const checked = calls.filter((call) => !mayFail(call));
  const sentMs = new Map(checked.map((call) => [call.key, call.sentMs]));
  const isLateEvent = ({ key, atMs }: SeenEvent): boolean =>
    isLate(sentMs.get(key) ?? Infinity, atMs);
  return [
    ...losses,
    ...checked
      .filter((call) => !hasSucceeded(call))
      .map((call) => `call-failed: ${JSON.stringify(call)}`),
    ...checked
      .filter((call) => isLate(call.sentMs, call.endMs))
      .map(({ key = 'get', sentMs: ms, endMs }) => `call-slow: ${key} from ${ms} to ${endMs}`),
    ...watches
      .flat()
      .filter(isLateEvent)
      .map((event) => `event-slow: ${JSON.stringify(event)} of ${sentMs.get(event.key)}`),
  ];
}
