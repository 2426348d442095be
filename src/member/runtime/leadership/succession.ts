/**
 * The policy of leadership transfers: whether a leader steps down, who succeeds it, and how the
 * transfer is timed, logged and counted. It keeps no state. Times are in milliseconds.
 */
import { goDurationText } from '../../../base/go-duration.ts';
import type { LogIndex, MemberId } from '../../../base/ids.ts';
import type { LogFields } from '../../../base/ports/logger.ts';
import { type DiskHealth, stallFields } from '../health/disk-health.ts';
import type { LeaderPriority } from './leader-priority.ts';

/** A voter is healthier than a stalled leader if the stall is this many times its own disk wait. */
const WAIT_RATIO_MIN = 4;
/** An entry waits for two syncs of a voter: the one in flight, and its own. */
const SYNCS_PER_ENTRY = 2;
/** Election timeouts for which a voter with a higher priority must be fit without a break. */
const FIT_TIMEOUTS = 10;

/** What a leader knows about another voter. */
export interface Voter {
  readonly id: MemberId;
  /**
   * `mayHaveDiverged`: it differs from the leader, or is not among those that outvoted the leader.
   */
  readonly trust: 'trusted' | 'mayHaveDiverged' | 'rejectsClients';
  /** Since when the voter has been connected; undefined while it is disconnected. */
  readonly activeSince: number | undefined;
  /** Whether the voter's raft progress is in state `replicate`, not `probe` or `snapshot`. */
  readonly isReplicating: boolean;
  /** See `Health.isSynced`. */
  readonly isSynced: boolean;
  readonly match: LogIndex;
  /** How long ago the leader's log ended at `match`. */
  readonly lagMs: number;
  /** Its longest recent disk wait, and its worst fsync latency. etcd reports neither. */
  readonly waitMs: number | undefined;
  readonly syncMs: number | undefined;
  /** How long its latest acknowledgement of entries took. */
  readonly ackMs: number;
  /** It does not respond to peer requests, although its connections may be open. */
  readonly isSilent: boolean;
  readonly priority: number;
  /** See `LeaderPriority.rankOf` and `fitMsOf`. */
  readonly rank: number;
  readonly fitMs: number;
  /**
   * Whether the voter's health report arrived within the last tick. With an older report, the voter
   * may have begun to shut down since.
   */
  readonly isFresh: boolean;
}

/** A request for one transfer attempt, from a caller that waits for the result. */
export type TransferRequest =
  | { readonly reason: 'stop' }
  | { readonly reason: 'operator'; readonly among: readonly MemberId[] };

export interface Situation {
  readonly electionTimeoutMs: number;
  /** A function, because the list is costly to build, and most ticks do not need it. */
  readonly describeVoters: () => readonly Voter[];
  readonly hasPriorities: boolean;
  readonly request?: TransferRequest | undefined;
  /** `knownMs` is the time since this leader noticed the stall. */
  readonly stall?: { readonly durationMs: number; readonly knownMs: number } | undefined;
  /** Whether the leader itself could vote for its successor, which needs a WAL write. */
  readonly canVote: boolean;
  /** See `VerdictKeeper.defersToPeers`. */
  readonly isDiverged: boolean;
  /** `--slow-disk-threshold`, while the leader exceeds it. */
  readonly slowThresholdMs?: number | undefined;
  /** The target of the transfer that raft is making, if any. */
  readonly transferee: MemberId;
  /** The targets of earlier attempts that failed, in order. */
  readonly tried: readonly MemberId[];
}

export type Reason = TransferRequest['reason'] | 'stall' | 'divergence' | 'slow disk' | 'priority';

/**
 * - `ordered`: starts at once, and replaces a transfer in progress.
 * - `needed`: is repeated with a backoff, and no later row of `ROWS` is considered meanwhile.
 * - `optional`: waits for the results of all other transfers, and for a trusted successor.
 */
export type Urgency = 'ordered' | 'needed' | 'optional';

/** Where the results of transfers are counted. */
interface Counters {
  diskTransfers: number;
  readonly priority: LeaderPriority;
}

export interface Row {
  readonly reason: Reason;
  readonly urgency: Urgency;
  /** Whether this reason holds now. Omitted if only a {@link TransferRequest} triggers the row. */
  readonly applies?: (now: Situation) => boolean;
  readonly accepts: (voter: Voter, now: Situation) => boolean;
  /**
   * Set if the leader is still better than none. It then steps down only if a quorum can vote, so
   * that the election is sure to succeed.
   */
  readonly needsQuorum?: true;
  /** Ranks the accepted voters; the lowest cost wins. */
  readonly cost: (voter: Voter, now: Situation) => number;
  /** If this is false for the best voter, the leader waits instead of choosing another voter. */
  readonly isDue?: (voter: Voter, now: Situation) => boolean;

  /** The name of the option that is the transfer's timeout. `catchUpMs` is added to it. */
  readonly timeout: 'electionTimeoutMs' | 'requestTimeoutMs';
  /** The time that a slow successor needs to get the whole log. */
  readonly catchUpMs?: (to: Voter) => number;
  /** For this long after the transfer starts, the member starts none because of a slow disk. */
  readonly cooldownMs?: number;

  readonly startLog?: {
    readonly level: 'info' | 'warn';
    readonly message: string;
    readonly fields?: (disk: DiskHealth, to: Voter) => LogFields | undefined;
  };
  /** Omitted if the caller reports the failure. */
  readonly failureLog?: string;
  /** Fields for both `startLog` and `failureLog`. */
  readonly logFields?: (priority: LeaderPriority, to: MemberId) => LogFields;

  readonly onCompleted?: (counters: Counters) => void;
  readonly onFailed?: (counters: Counters, to: MemberId) => void;
}

/** The lag at which a voter no longer keeps up with a stalled leader, in the arguments' unit. */
export function lagLimit(electionTimeout: number, stalledFor: number): number {
  return electionTimeout + (SYNCS_PER_ENTRY * stalledFor) / WAIT_RATIO_MIN;
}

/** Whether an election can count on the vote of `voter`. Its data does not matter for that. */
function canVote(voter: Voter, now: Situation): boolean {
  const { stall, electionTimeoutMs } = now;
  if (voter.activeSince === undefined) return false;
  if (stall === undefined) return voter.isSynced;
  const keepsUp = voter.lagMs < lagLimit(electionTimeoutMs, stall.knownMs);
  return keepsUp && waitMsOf(voter, now) <= stall.durationMs / WAIT_RATIO_MIN;
}

/** Whether the data of `voter` allows it to lead. A leader can overwrite its followers' data. */
function mayLead({ trust }: Voter, urgency: Urgency): boolean {
  return trust === 'trusted' || (trust === 'mayHaveDiverged' && urgency !== 'optional');
}

/**
 * The voter's disk wait. etcd reports none, so its acknowledgement time is used, but only once the
 * stall has been known for an election timeout. Voters that do report thus get the first chance.
 */
function waitMsOf({ waitMs, ackMs }: Voter, { stall, electionTimeoutMs }: Situation): number {
  const isDue = (stall?.knownMs ?? 0) >= electionTimeoutMs;
  return waitMs ?? (isDue ? Math.max(ackMs, electionTimeoutMs / 2) : Infinity);
}

const byRank = ({ rank }: Voter): number => -rank;
const isConnected = ({ activeSince }: Voter): boolean => activeSince !== undefined;
const isNamed = ({ id }: Voter, { request }: Situation): boolean =>
  request !== undefined && 'among' in request && request.among.includes(id);

const FAILED = 'failed to transfer leadership';
const DIVERGED = 'transferring leadership, since this member has diverged';

/** The reasons for a transfer, in order of precedence. Corrupt data uses the row `stop`. */
const ROWS: readonly Row[] = [
  {
    reason: 'stop',
    urgency: 'ordered',
    accepts: isConnected,
    cost: byRank,
    timeout: 'electionTimeoutMs',
    failureLog: FAILED,
  },
  {
    reason: 'operator',
    urgency: 'ordered',
    accepts: isNamed,
    cost: byRank,
    timeout: 'requestTimeoutMs',
    onCompleted: ({ priority }) => priority.noteRequested(),
  },
  {
    reason: 'stall',
    urgency: 'needed',
    applies: ({ stall }) => stall !== undefined,
    accepts: canVote,
    needsQuorum: true,
    cost: waitMsOf,
    timeout: 'requestTimeoutMs',
    catchUpMs: ({ waitMs = 0 }) => SYNCS_PER_ENTRY * waitMs,
    startLog: {
      level: 'warn',
      message: 'transferring leadership, since this member is stalled',
      fields: ({ stall }) => stall && stallFields(stall),
    },
    failureLog: FAILED,
    onCompleted: (counters) => counters.diskTransfers++,
  },
  {
    reason: 'divergence',
    urgency: 'needed',
    applies: ({ isDiverged }) => isDiverged,
    // A transfer to a voter that is still catching up would fail, and block writes meanwhile.
    accepts: (voter) => isConnected(voter) && voter.isReplicating,
    cost: byRank,
    timeout: 'requestTimeoutMs',
    startLog: { level: 'warn', message: DIVERGED },
    failureLog: FAILED,
  },
  {
    reason: 'slow disk',
    urgency: 'optional',
    applies: ({ slowThresholdMs }) => slowThresholdMs !== undefined,
    // The margin avoids trading one marginal disk for another.
    accepts: (voter, now) =>
      canVote(voter, now) && (voter.syncMs ?? Infinity) < (now.slowThresholdMs ?? 0) / 2,
    needsQuorum: true,
    cost: ({ syncMs = 0 }) => syncMs,
    timeout: 'requestTimeoutMs',
    // If it is the leader's load that slows a disk, leadership would otherwise rotate endlessly.
    cooldownMs: 60_000,
    startLog: {
      level: 'warn',
      message: 'transferring leadership, since WAL fsync is slow on this member',
      fields: ({ syncsMs }, { syncMs = 0 }) => ({
        took: goDurationText(Math.round(syncsMs.at(-1) ?? 0)),
        'takes-there': goDurationText(syncMs),
      }),
    },
    failureLog: 'failed to transfer leadership away from a slow disk',
    onCompleted: (counters) => counters.diskTransfers++,
  },
  {
    reason: 'priority',
    urgency: 'optional',
    applies: (now) => now.hasPriorities && now.describeVoters().some(({ fitMs }) => fitMs > 0),
    // Accept voters that have been fit for half of the required time; `isDue` waits for the rest.
    // That saves a second transfer if the best voter becomes fit shortly after another.
    accepts: ({ fitMs }, now) => fitMs >= (FIT_TIMEOUTS * now.electionTimeoutMs) / 2,
    needsQuorum: true,
    cost: ({ priority }) => -priority,
    isDue: ({ fitMs, isFresh }, now) => isFresh && fitMs >= FIT_TIMEOUTS * now.electionTimeoutMs,
    timeout: 'requestTimeoutMs',
    startLog: {
      level: 'info',
      message: 'transferring leadership to a voter with a higher priority',
    },
    failureLog: FAILED,
    logFields: (priority, to) => ({
      priority: priority.priority,
      'to-priority': priority.priorityOf(to),
    }),
    onCompleted: ({ priority }) => priority.transfers.completed++,
    onFailed: ({ priority }, to) => priority.noteFailure(to),
  },
];

export interface Decision {
  readonly row: Row;
  /** Undefined if no voter qualifies. */
  readonly to: Voter | undefined;
}

/** Undefined if the leader has no reason to step down. */
export function decideSuccession(now: Situation): Decision | undefined {
  const decisions = ROWS.filter(
    ({ reason, applies }) => applies?.(now) ?? reason === now.request?.reason,
  ).map((row) => ({ row, to: chooseSuccessor(row, now) }));
  return (
    decisions.find(({ row, to }) => row.urgency !== 'optional' || to !== undefined) ?? decisions[0]
  );
}

function chooseSuccessor(row: Row, now: Situation): Voter | undefined {
  const { tried, transferee } = now;
  const voters = now.describeVoters();
  const votes = voters.filter((voter) => canVote(voter, now)).length + Number(now.canVote);
  if (row.needsQuorum === true && 2 * votes <= voters.length + 1) return undefined;
  // The first key in which two voters differ decides. The lower value wins, and false is lower.
  const keys: readonly ((voter: Voter) => number | boolean)[] = [
    // A failed attempt may fail again, so the voters take turns, starting with the untried ones.
    ({ id }) => tried.lastIndexOf(id),
    // Writes are blocked until the successor has caught up, which a probe or a snapshot delays.
    ({ isReplicating }) => !isReplicating,
    // A frozen process or a hung disk cannot campaign, although its connections are open.
    ({ waitMs = 0, isSilent }) => isSilent || waitMs >= now.electionTimeoutMs,
    // A diverged leader could overwrite its followers' data.
    ({ trust }) => trust !== 'trusted',
    // Two transferees would campaign in the same term, and split the vote.
    (voter) => voter.id !== transferee || voter.lagMs > 0,
    // Among voters that are equally safe, the reason for the transfer decides.
    (voter) => row.cost(voter, now),
    // The longest log has the least to catch up.
    ({ match }) => -match,
    // The oldest connection is the most stable one. etcd chooses by this alone.
    ({ activeSince = 0 }) => activeSince,
  ];
  const [best] = voters
    .filter((voter) => mayLead(voter, row.urgency) && row.accepts(voter, now))
    .sort((a, b) => keys.map((key) => Number(key(a)) - Number(key(b))).find(Boolean) ?? 0);
  return best !== undefined && row.isDue?.(best, now) === false ? undefined : best;
}
