/** The rule: whatever outcome a client has on etcd, it has that or a better one on etcd-ts. */
import { type Cell, isGrpcProxy } from './options.ts';

/** Twice the default, so that a cut of 1 s, with TCP's retransmissions, is well below it. */
export const ELECTION_TIMEOUT_MS = 2000;
/**
 * etcd ends a stream that requires a leader after three to five election timeouts: one or two to
 * miss the leader, and three checks. The long faults outlast that range by 3 s.
 */
export const LONG_FAULT_MS = 13_000;
const NO_LEADER_MS_MIN = 2.5 * ELECTION_TIMEOUT_MS;
/** By then a member that is cut off redirects, even on a busy machine. */
const REDIRECTING_MS = 5000;

/** One call or stream. Times count from the start of the fault. */
interface Attempt {
  readonly kind: string;
  readonly startMs: number;
  readonly endMs: number;
  readonly isOver: boolean;
  /** Empty unless it failed. */
  readonly error: string;
}

/** What one client of `go-client/matrix` saw. */
export interface Report {
  readonly attempts: readonly Attempt[];
  /** Responses that it did not request, wrong events, and writes that were lost or repeated. */
  readonly violations: readonly string[];
  /** The longest time between two events of a watch. */
  readonly silenceMs: number;
}

/** From best to worst. `failed` includes a cancelled watcher; `lost` work never completes. */
const OUTCOMES = ['served', 'failed', 'lost'] as const;

function rankOf({ isOver, error }: Attempt): number {
  return OUTCOMES.indexOf(isOver ? (error === '' ? 'served' : 'failed') : 'lost');
}

/** Every way in which a client fared worse on etcd-ts than on etcd. */
export function breachesOf(cell: Cell, etcd: Report, own: Report): string[] {
  const worstOnEtcd = (kind: string): number =>
    Math.max(0, ...etcd.attempts.filter((one) => one.kind === kind).map(rankOf));
  const worse = own.attempts.filter(
    (one) => rankOf(one) > worstOnEtcd(one.kind) && !(one.isOver && mayFailOnEtcd(cell, one)),
  );
  return [
    ...(own.attempts.length === 0 ? ['did no work'] : []),
    ...own.violations.filter((violation) => !isCausedByClient(cell, violation)),
    ...worse.map((one) => `${describe(one)}; on etcd: ${OUTCOMES[worstOnEtcd(one.kind)]}`),
    ...leaderBreaches(cell, etcd, own),
    ...redirectionBreaches(cell, own),
  ];
}

/** After a restart of either server, the Go client resumes an idle watcher at the revision of its creation. */
function isCausedByClient({ fault }: Cell, violation: string): boolean {
  return fault === 'rolling-restart' && violation === 'the event that preceded its creation';
}

/** Whether etcd can fail in this way too, depending on a race that one run may have won. */
function mayFailOnEtcd(cell: Cell, attempt: Attempt): boolean {
  const isCall = ['put', 'get', 'new-watch'].includes(attempt.kind);
  return isCall ? mayCallFail(cell, attempt) : mayStreamFail(cell, attempt);
}

function mayCallFail(cell: Cell, { kind, error }: Attempt): boolean {
  const { fault, route, requireLeader, deadline } = cell;
  if (requireLeader && error.includes('no leader')) return true;
  if (deadline && error.includes('deadline exceeded')) return true;
  if (fault === 'short-cut') return false;
  // A write or a login may be in flight at the member that fails.
  if (kind === 'put' || hasToken(cell)) return true;
  // A proxy passes on errors that a client does not retry, or retries for only a few seconds.
  return isGrpcProxy(route) || (route === 'nginx' && fault === 'rolling-restart');
}

function mayStreamFail(cell: Cell, { kind, error }: Attempt): boolean {
  const { fault, requireLeader, compaction } = cell;
  const hasLeader = fault === 'short-cut' || fault === 'hung-disk';
  // `leaderBreaches` checks the time.
  if (requireLeader && !hasLeader && /no leader|session ended/.test(error)) return true;
  if (fault !== 'rolling-restart') return false;
  // A stream resumes before or after the compaction, and its login may meet the next restart.
  return (compaction && error.includes('compacted')) || (hasToken(cell) && kind !== 'session');
}

/** A stream that requires a leader ends within etcd's range, unless it has moved to a leader. */
function leaderBreaches(cell: Cell, etcd: Report, own: Report): string[] {
  const { fault, requireLeader } = cell;
  const streamOf = ({ attempts }: Report): Attempt | undefined =>
    attempts.find(({ kind }) => kind === 'watch' || kind === 'session');
  const stream = streamOf(own);
  if (!requireLeader || stream === undefined || fault === 'rolling-restart') return [];
  if (stream.error !== '')
    return stream.endMs < NO_LEADER_MS_MIN ? [`${describe(stream)}, sooner than etcd can`] : [];
  const hasNoLeader = fault === 'lost-quorum' || (fault === 'long-cut' && !hasOtherEndpoint(cell));
  // A proxy adds its own delay, which leaves too little margin.
  return hasNoLeader && !isGrpcProxy(cell.route) && streamOf(etcd)?.error !== ''
    ? [`${stream.kind} outlasted the fault without a leader; on etcd it ended`]
    : [];
}

/** What `docs/failures.md` promises beyond etcd, to a client with another endpoint. */
function redirectionBreaches(cell: Cell, { attempts, silenceMs }: Report): string[] {
  if (cell.fault !== 'long-cut' || !hasOtherEndpoint(cell)) return [];
  const isPromised = ({ kind, startMs }: Attempt): boolean =>
    (kind === 'put' || kind === 'get' || (kind === 'new-watch' && !hasToken(cell))) &&
    startMs >= REDIRECTING_MS &&
    startMs < LONG_FAULT_MS - REDIRECTING_MS;
  const late = attempts.filter(
    (one) => isPromised(one) && (rankOf(one) > 0 || one.endMs >= LONG_FAULT_MS),
  );
  const hasStayed = cell.work === 'busy-watch' && !hasToken(cell) && silenceMs >= LONG_FAULT_MS;
  return [
    ...late.map((one) => `${describe(one)}, although another member served`),
    ...(hasStayed ? [`no event for ${silenceMs} ms, although another member served`] : []),
  ];
}

function hasToken({ login }: Cell): boolean {
  return login === 'password' || login === 'jwt';
}

function hasOtherEndpoint({ route }: Cell): boolean {
  return route === 'two' || route === 'three';
}

function describe({ kind, startMs, endMs, isOver, error }: Attempt): string {
  const result = error === '' ? 'was served' : `failed (${error})`;
  return `${kind} from ${startMs} ms ${isOver ? `${result} at ${endMs} ms` : 'never completed'}`;
}
