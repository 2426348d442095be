/**
 * `--auto-repair-interval` on a running member. It is a policy over the member's verdict
 * (`member/runtime/divergence/`): it asks for KV hashes, and acts on the result.
 *
 * - Replaceable: it saves the state to a file, and requests a snapshot with `send-state`. It raises no
 *   alarm, so writes continue through the other members.
 * - Tied: either side may be right, so the member rejects clients and snapshots, and raises CORRUPT
 *   (HEAL-I1).
 *
 * The member keeps its ID, its WAL and its vote. `member/runtime/node/state-resync.ts` installs the snapshot.
 */

import type { MemberId } from '../../base/ids.ts';
import { runningMsSince } from '../../base/running-time.ts';
import { hexId } from '../../member/cluster/member.ts';
import {
  type HashComparison,
  hashFields,
} from '../../member/runtime/divergence/hash-comparison.ts';
import type { Provenance } from '../../member/runtime/divergence/provenance.ts';
import { tiesOf, type Verdict } from '../../member/runtime/divergence/verdict.ts';
import type { PeriodicTask } from '../../member/runtime/periodic-tasks.ts';
import type { TaskPorts } from '../../member/runtime/task-ports.ts';
import type { StateSnapshot } from '../../member/state-transfer/state-snapshot.ts';
import { AlarmAction, AlarmRequest, AlarmType } from '../../pb/index.ts';
import { requestReport } from './member-report.ts';
import { RepairError } from './repair-error.ts';

/**
 * The initial retry delay after a comparison that is inconclusive or leaves a problem unresolved. It
 * doubles up to `--auto-repair-interval`, since each comparison makes all members scan their keys.
 */
const RETRY_MS = 500;
/**
 * Time for a restarting voter to come back and break a tie. Until then no alarm is raised, and a
 * member whose state has been confirmed since its start keeps serving.
 */
const TIE_GRACE_MS = 2000;
/** The longest pause between repairs that do not help. */
const REPAIR_PAUSE_MS_MAX = 3_600_000;

export const NO_MAJORITY =
  'KV hashes differ between members, and no majority agrees on one; cannot repair automatically';

export interface StateRepairPorts extends TaskPorts {
  readonly provenance: Provenance;
  /** Writes the state to a new file and syncs it; resolves to the file's path. */
  readonly putAside: (state: StateSnapshot) => Promise<string>;
}

/**
 * Compares at the start, at the configured interval, when a CORRUPT alarm is raised, after a
 * snapshot is installed, and when summaries change the verdict. Serves the peer request `send-state`.
 */
export class StateRepair implements PeriodicTask {
  readonly purpose = 'compare KV hashes or repair this member';
  /** How often {@link run} polls for work. Comparisons have their own schedule, `#dueMs`. */
  readonly intervalMs = 250;
  /** Counts of KV hash comparisons: this member matched the majority, differed, or neither. */
  readonly comparisons = { same: 0, different: 0, undecided: 0 };
  /** Completed repairs: how often this member matched the majority again after having diverged. */
  repairs = 0;
  /** The `send-state` requests that this member accepted as leader. Backups notice a repair by it. */
  statesSent = 0;
  readonly #autoRepairIntervalMs: number;
  readonly #ports: StateRepairPorts;
  /** The donors of the last comparison. Not empty while a repair is in progress. */
  #donors: readonly MemberId[] = [];
  /** Each repair saves a copy of the state, so one that does not help is not repeated at once. */
  #pauseEndMs = -Infinity;
  /** How often the state was replaced during a repair since it last matched the majority's. */
  #replacements = 0;
  /** Resolves when the diverged backend is saved to a file. Kept, so that retries save it once. */
  #saving: Promise<void> | undefined;
  /** The comparison in flight, which {@link run} and `#admitSnapshot` share. */
  #comparing: Promise<void> | undefined;
  #tieSinceMs: number | undefined;
  #hasCompared = false;
  /** When the next comparison is due; -Infinity for at once. */
  #dueMs = -Infinity;
  #retryMs = RETRY_MS;
  /** What the previous run saw, to notice the changes that call for a comparison. */
  #seen = { state: 'trusted' as Verdict['state'], alarms: 0, couldHashesDecide: false };

  constructor(intervalMs: number, ports: StateRepairPorts) {
    const { member, provenance } = ports;
    this.#autoRepairIntervalMs = intervalMs;
    this.#ports = ports;
    // Any installed snapshot, raft's too, makes the last comparison obsolete.
    member.events.stateReplaced.observe(() => {
      this.#donors = [];
      this.#saving = undefined;
      this.#dueMs = -Infinity;
      this.#retryMs = RETRY_MS;
      const failures = this.#state === 'replaceable' ? this.#replacements++ : 0;
      const pauseMs = Math.min(RETRY_MS * 4 ** failures, REPAIR_PAUSE_MS_MAX);
      if (failures > 0) this.#pauseEndMs = member.clock.monotonicMs() + pauseMs;
      member.raft.resync.cancel();
    });
    member.events.servingChanged.observe(() => {
      this.#retryMs = RETRY_MS;
    });
    provenance.admitSnapshot = () => this.#admitSnapshot();
    member.verdict.setAutoRepair(false);
    member.verdict.load();
  }

  get isRepairing(): boolean {
    return this.#ports.member.health.stateCondition.rejectsClients;
  }

  /** Whether the member has attempted a KV hash comparison since it started, and serves clients. */
  get isTrusted(): boolean {
    return this.#hasCompared && !this.isRepairing;
  }

  get #state(): Verdict['state'] {
    return this.#ports.member.verdict.current.state;
  }

  async run(): Promise<void> {
    const { member, provenance } = this.#ports;
    const { couldHashesDecide } = member.divergence;
    const alarms = member.alarms.list(AlarmType.CORRUPT).length;
    const seen = this.#seen;
    const couldDecideNow = couldHashesDecide && !seen.couldHashesDecide;
    if (this.#state !== seen.state || alarms > seen.alarms || couldDecideNow)
      this.#dueMs = -Infinity;
    this.#seen = { state: this.#state, alarms, couldHashesDecide };
    // The state is about to be replaced, so there is no point in comparing it.
    if (member.raft.resync.hasArrived) return;
    await this.#compareIfDue();
    await provenance.save();
    if (this.#donors.length > 0) await this.#requestState();
  }

  /**
   * Handles the peer request `send-state` from the member with this hex ID. The snapshot travels as
   * a raft message to that member's registered peer URL, never in the response, so the request
   * gives no data to an outsider. Throws a RepairError unless this member is the leader and serves
   * clients, and the ID is another member's.
   */
  sendState(id: string): string {
    const { cluster, raft } = this.#ports.member;
    const to = cluster.members.find((one) => hexId(one.id) === id && one.id !== raft.id);
    if (to === undefined || !raft.isLeader || this.isRepairing) {
      throw new RepairError(
        'state transfer denied: this member is not a healthy leader, or the requester is not a member',
      );
    }
    raft.resync.send(to.id);
    this.statesSent++;
    return '';
  }

  /**
   * Compares hashes now, so that no diverged state gets into a backup. Rejects with a RepairError
   * unless a majority of independent voters, or every voter, has this member's hash.
   */
  async confirmState(): Promise<void> {
    const comparison = await this.#compareHashes();
    if (comparison?.isConfirmed === true) return;
    const reason =
      comparison === undefined
        ? 'KV hashes cannot be compared at the moment'
        : 'no majority of independent voters has the same KV hash';
    throw new RepairError(`failed to verify this member's data: ${reason}`);
  }

  #compareHashes(): Promise<HashComparison | undefined> {
    const { member, callPeer } = this.#ports;
    const { divergence, cluster } = member;
    return divergence.compareHashes(cluster.members, (peer) => requestReport(callPeer, peer));
  }

  async #compareIfDue(): Promise<void> {
    if (this.#donors.length > 0 || this.#ports.member.clock.monotonicMs() < this.#dueMs) return;
    this.#comparing ??= this.#compare().finally(() => {
      this.#comparing = undefined;
    });
    await this.#comparing;
  }

  async #compare(): Promise<void> {
    const { member, logger } = this.#ports;
    const wasReplaceable = this.#state === 'replaceable';
    const comparison = await this.#compareHashes();
    this.#hasCompared = true;
    this.#seen.state = this.#state;
    // Back off by default. `#handleConfirmed` restores the full interval if no problem remains.
    this.#dueMs = member.clock.monotonicMs() + this.#retryMs;
    this.#retryMs = Math.min(2 * this.#retryMs, this.#autoRepairIntervalMs);
    if (comparison?.isConfirmed === true && this.#state === 'trusted')
      this.#handleConfirmed(comparison, wasReplaceable);
    else if (comparison !== undefined && comparison.donors.length > 0)
      this.#handleReplaceable(comparison);
    else {
      this.comparisons.undecided++;
      if (comparison !== undefined && comparison.differingVoters.length > 0)
        logger.error(
          member.verdict.isDiverged
            ? "cannot repair automatically: this member's data may be newer than the quorum's, or that is a copy"
            : NO_MAJORITY,
          hashFields(comparison),
        );
    }
    this.#handleTie();
  }

  #handleConfirmed(comparison: HashComparison, wasReplaceable: boolean): void {
    const { member, provenance, logger } = this.#ports;
    this.comparisons.same++;
    this.#replacements = 0;
    this.#pauseEndMs = -Infinity;
    this.#saving = undefined;
    if (wasReplaceable) {
      this.repairs++;
      logger.info(
        "repair finished: the KV hash matches the majority's; serving clients again",
        hashFields(comparison),
      );
    }
    this.#disarm(comparison);
    if (member.alarms.isActive(AlarmType.CORRUPT) || provenance.isCopy('hashes')) return;
    this.#retryMs = RETRY_MS;
    this.#dueMs = member.clock.monotonicMs() + this.#autoRepairIntervalMs;
  }

  /**
   * If no peer differs, clears the CORRUPT alarms of the members whose hash was compared. Any other
   * alarm, such as one for ID 0 or a removed member, is cleared only when all members were compared.
   */
  #disarm(comparison: HashComparison): void {
    const { member, logger } = this.#ports;
    const { differing, hashes } = comparison;
    if (differing.length > 0) return;
    for (const { memberID: id } of member.alarms.list(AlarmType.CORRUPT)) {
      if (!hashes.has(id) && hashes.size < member.cluster.members.length) continue;
      this.#proposeAlarm(AlarmAction.DEACTIVATE, id, () =>
        logger.info('cleared the CORRUPT alarm, since the KV hashes match', {
          'member-id': hexId(id),
          ...hashFields(comparison),
        }),
      );
    }
  }

  /**
   * Proposes without waiting, since a lagging member may be unable to apply the entry. If the
   * proposal is lost, the next comparison repeats it.
   */
  #proposeAlarm(action: AlarmAction, memberID: MemberId, applied: () => void): void {
    const request = AlarmRequest.create({ action, memberID, alarm: AlarmType.CORRUPT });
    this.#ports.member.propose('alarm', request, ({ error }) => {
      if (error === undefined) applied();
    });
  }

  /** To be called after each comparison. A tie that outlasts `TIE_GRACE_MS` stops the member, and all writes. */
  #handleTie(): void {
    const { member, logger } = this.#ports;
    const { clock, verdict, cluster, alarms, raft } = member;
    const nowMs = clock.monotonicMs();
    this.#tieSinceMs = this.#state === 'tied' ? (this.#tieSinceMs ?? nowMs) : undefined;
    const leftMs =
      this.#tieSinceMs === undefined
        ? Infinity
        : TIE_GRACE_MS - runningMsSince(clock, this.#tieSinceMs);
    verdict.setAutoRepair(leftMs > 0 && this.comparisons.same > 0 && !this.isRepairing);
    if (leftMs > 0) this.#dueMs = Math.min(this.#dueMs, nowMs + leftMs);
    // A learner's state says nothing about the voters.
    if (leftMs > 0 || cluster.isLearner || alarms.has(raft.id, AlarmType.CORRUPT)) return;
    const dissenters = Object.keys(tiesOf(verdict.current));
    this.#proposeAlarm(AlarmAction.ACTIVATE, raft.id, () =>
      logger.error(
        'raised the CORRUPT alarm, since KV hashes differ and no majority agrees on one',
        {
          dissenters,
        },
      ),
    );
  }

  /** {@link run} then requests a snapshot, unless repairs are paused. */
  #handleReplaceable(comparison: HashComparison): void {
    const { member, logger } = this.#ports;
    this.comparisons.different++;
    const pauseMs = Math.ceil(this.#pauseEndMs - member.clock.monotonicMs());
    if (pauseMs > 0) this.#dueMs = Math.min(this.#dueMs, this.#pauseEndMs);
    else this.#donors = comparison.donors;
    // A repair that is being retried has been logged already.
    if (this.#saving !== undefined) return;
    logger.error(
      'this member has diverged from the majority; rejecting clients until its backend is replaced',
      { ...hashFields(comparison), ...(pauseMs > 0 && { 'next-repair-in-ms': pauseMs }) },
    );
  }

  /**
   * Accepts or rejects every received snapshot, including those that raft sends to a lagging
   * follower. A backend known to have diverged is saved first (HEAL-I8). Under any other verdict,
   * this member's data may be the only correct copy.
   */
  async #admitSnapshot(): Promise<void> {
    if (this.isRepairing && this.#state !== 'replaceable') await this.#compareIfDue();
    if (!this.isRepairing) return;
    if (this.#state === 'replaceable') return this.#saveStateOnce();
    throw new RepairError(
      "rejected a snapshot: no majority contradicts this member's data, which may be the correct copy",
    );
  }

  /** Saves the diverged backend to a file, once. After a failure, the next call tries again. */
  #saveStateOnce(): Promise<void> {
    this.#saving ??= this.#writeState().catch((error: unknown) => {
      this.#saving = undefined;
      throw error;
    });
    return this.#saving;
  }

  async #writeState(): Promise<void> {
    const { member, logger, putAside } = this.#ports;
    const state = await member.stateSnapshot();
    try {
      logger.warn('saved a copy of the diverged backend', { path: await putAside(state) });
    } finally {
      await state.close();
    }
  }

  /**
   * Saves the diverged backend, pauses applying, and sends `send-state` to the leader, which must
   * be a donor. An outvoted leader transfers leadership by itself. Repeated at every run until the
   * snapshot arrives. Any failure resumes applying, and the next attempt needs a new comparison.
   */
  async #requestState(): Promise<void> {
    const { member, callPeer } = this.#ports;
    const { resync, id } = member.raft;
    try {
      await this.#saveStateOnce();
      const leader = member.cluster.member(member.raft.leader);
      if (leader === undefined || !this.#donors.includes(leader.id))
        throw new RepairError("waiting for a leader that has the majority's KV hash");
      if (resync.hasArrived) return;
      // Pause first: the snapshot is useless if this member has applied beyond its index.
      resync.expect(leader.id);
      await callPeer(leader, 'send-state', hexId(id));
    } catch (error) {
      resync.cancel();
      this.#donors = [];
      throw error;
    }
  }
}
