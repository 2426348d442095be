/**
 * `--auto-repair-interval` on a running member: detects a diverged state, and replaces it with the
 * leader's. Unlike etcd's periodic corruption check, it does not assume that the leader is right.
 * Each member compares its own KV hash with its peers' (`hash-vote.ts`), with one of three results:
 *
 * - Confirmed: its state prevails (`repair-decision.ts`). It serves clients.
 * - Outvoted: another state prevails. It rejects clients, saves its state to a file, and requests a
 *   snapshot with `send-state`. It raises no alarm, so writes continue through the other members.
 * - Undecided: if another voter's state differs, that is a *tie*. Either side may be right, so
 *   it rejects clients and snapshots, raises CORRUPT, and replaces nothing (HEAL-I1). If none
 *   differs, as when too many peers are down, it carries on and compares again.
 *
 * In every case the member keeps its ID, its WAL and its vote, so the quorum does not shrink.
 * `member/runtime/node/state-resync.ts` installs the snapshot.
 */

import type { MemberId } from '../../base/ids.ts';
import { hexId } from '../../member/cluster/member.ts';
import { remainingTies, statesOf } from '../../member/runtime/divergence/tied-states.ts';
import type { PeriodicTask } from '../../member/runtime/periodic-tasks.ts';
import type { TaskPorts } from '../../member/runtime/task-ports.ts';
import type { StateSnapshot } from '../../member/state-transfer/state-snapshot.ts';
import { AlarmAction, AlarmRequest, AlarmType } from '../../pb/index.ts';
import { type HashVote, type HashVotePorts, holdHashVote, voteFields } from './hash-vote.ts';
import { RepairError } from './repair-error.ts';

/**
 * The initial retry delay after a KV hash comparison that is inconclusive or leaves a problem
 * unresolved. It doubles up to `--auto-repair-interval`, since each comparison makes all members
 * scan their keys.
 */
const RETRY_MS = 500;
/**
 * Time for a restarting voter to come back and break a tie. Until then no alarm is raised, and a
 * member whose state has been confirmed since its start keeps serving.
 */
const TIE_GRACE_MS = 2000;

/** The longest pause between repairs that do not help. */
const REPAIR_PAUSE_MS_MAX = 3_600_000;

export interface StateRepairPorts extends TaskPorts, HashVotePorts {
  /** Writes the state to a new file and syncs it; resolves to the file's path. */
  readonly putAside: (state: StateSnapshot) => Promise<string>;
}

/**
 * Compares at the start, at the configured interval, when a CORRUPT alarm is raised, and after a
 * snapshot is installed, or the divergence check has outvoted the member. Serves the peer request
 * `send-state`.
 */
export class StateRepair implements PeriodicTask {
  readonly purpose = 'compare KV hashes or repair this member';
  /** How often {@link run} polls for work. Comparisons have their own schedule, `#dueMs`. */
  readonly intervalMs = 250;
  /** Counts of KV hash comparisons: this member matched the majority, differed, or neither. */
  readonly comparisons = { same: 0, different: 0, undecided: 0 };
  /** Completed repairs: how often this member matched the majority again after having diverged. */
  repairs = 0;
  /**
   * `send-state` requests that this member accepted as leader, repeated ones included. Backups
   * watch it to notice that a repair has taken place.
   */
  statesSent = 0;
  readonly #autoRepairIntervalMs: number;
  readonly #ports: StateRepairPorts;
  /** Voters whose state may replace this member's. Not empty while a repair is in progress. */
  #donors: readonly MemberId[] = [];
  /** The comparison that found `#donors` was made before `#pauseEndMs`, so it starts no repair. */
  #isPaused = false;
  /** Each repair saves a copy of the state, so one that does not help is not repeated at once. */
  #pauseEndMs = -Infinity;
  /** Resolves when the diverged backend is saved to a file. Kept, so that retries save it once. */
  #saving: Promise<void> | undefined;
  /** The comparison in flight, which {@link run} and `#admitSnapshot` share. */
  #comparing: Promise<void> | undefined;
  /** When this process first saw the current hash mismatch in which neither side has a majority. */
  #tieSinceMs: number | undefined;
  #hasCompared = false;
  /** When the next comparison is due; -Infinity for at once. */
  #dueMs = -Infinity;
  #retryMs = RETRY_MS;
  /** How often the state was replaced during a repair since it last matched the majority's. */
  #replacements = 0;
  /** CORRUPT alarms at the previous run, plus one if the member had diverged, to notice a new one. */
  #alarms = 0;

  constructor(intervalMs: number, ports: StateRepairPorts) {
    const { member, provenance } = ports;
    this.#autoRepairIntervalMs = intervalMs;
    this.#ports = ports;
    // Any installed snapshot, raft's too, makes the last result obsolete. `isOutvoted` stays set
    // until a comparison confirms the new state.
    member.events.stateReplaced.on(() => {
      this.#donors = [];
      this.#saving = undefined;
      this.#dueMs = -Infinity;
      this.#retryMs = RETRY_MS;
      const failures = provenance.record.isOutvoted ? this.#replacements++ : 0;
      const pauseMs = Math.min(RETRY_MS * 4 ** failures, REPAIR_PAUSE_MS_MAX);
      if (failures > 0) this.#pauseEndMs = member.clock.monotonicMs() + pauseMs;
      member.raft.resync.cancel();
    });
    member.events.servingChanged.on(() => {
      this.#retryMs = RETRY_MS;
    });
    provenance.admitSnapshot = () => this.#admitSnapshot();
    this.#updateServing();
  }

  /** Whether the member rejects clients because of an unresolved KV hash mismatch. */
  get isRepairing(): boolean {
    return this.#ports.member.health.stateCondition.rejectsClients;
  }

  /** Whether the member has attempted a KV hash comparison since it started, and serves clients. */
  get isTrusted(): boolean {
    return this.#hasCompared && !this.isRepairing;
  }

  async run(): Promise<void> {
    const { member, provenance } = this.#ports;
    const alarms =
      member.alarms.list(AlarmType.CORRUPT).length + Number(member.divergence.isDiverged);
    if (alarms > this.#alarms) this.#dueMs = -Infinity;
    this.#alarms = alarms;
    // The state is about to be replaced, so there is no point in comparing it.
    if (member.raft.resync.hasArrived) return;
    await this.#compareIfDue();
    await provenance.save();
    if (this.#donors.length === 0) return;
    await (this.#isPaused ? this.#avoidLeading() : this.#requestState());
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
   * Compares hashes now, so that no diverged state gets into a backup. Resolves only if a majority
   * of independent voters, or every voter, has this member's hash; otherwise rejects with a
   * RepairError. Acting on a difference is left to the next {@link run}.
   */
  async confirmState(): Promise<void> {
    const vote = await this.#vote();
    if (vote?.isConfirmed === true) return;
    if (vote !== undefined && vote.differing.length > 0) this.#dueMs = -Infinity;
    const reason =
      vote === undefined
        ? 'KV hashes cannot be compared at the moment'
        : 'no majority of independent voters has the same KV hash';
    throw new RepairError(`failed to verify this member's data: ${reason}`);
  }

  /**
   * Compares KV hashes with the peers. Resolves to undefined if that is not possible now, or if a
   * snapshot replaced the backend meanwhile.
   */
  async #vote(): Promise<HashVote | undefined> {
    const { member, provenance } = this.#ports;
    const { store, cluster, clock, raft, divergence } = member;
    const state = {
      store,
      cluster,
      clock,
      appliedIndex: raft.appliedIndex,
      outvotedBy: divergence.outvotedBy,
      ownRevision: divergence.hasNeverServed ? provenance.coveredRevision : undefined,
    };
    const vote = await holdHashVote(state, this.#ports);
    return store === member.store ? vote : undefined;
  }

  async #compareIfDue(): Promise<void> {
    const isRequesting = this.#donors.length > 0 && !this.#isPaused;
    if (isRequesting || this.#ports.member.clock.monotonicMs() < this.#dueMs) return;
    this.#comparing ??= this.#compare().finally(() => {
      this.#comparing = undefined;
    });
    await this.#comparing;
  }

  async #compare(): Promise<void> {
    const vote = await this.#vote();
    this.#hasCompared = true;
    this.#donors = [];
    // Back off by default. `#handleConfirmed` restores the full interval if no problem remains.
    this.#dueMs = this.#ports.member.clock.monotonicMs() + this.#retryMs;
    this.#retryMs = Math.min(2 * this.#retryMs, this.#autoRepairIntervalMs);
    if (vote?.isConfirmed === true) return this.#handleConfirmed(vote);
    if (vote !== undefined && vote.outvotedBy.length > 0) return this.#handleOutvoted(vote);
    this.comparisons.undecided++;
    if (vote !== undefined) this.#handleUndecided(vote);
  }

  /**
   * Handles a hash that matches the majority's: resumes serving clients, and marks data that came
   * from a snapshot as confirmed.
   */
  #handleConfirmed(vote: HashVote): void {
    const { member, provenance, logger } = this.#ports;
    const { copyIndex, isOutvoted } = provenance.record;
    this.comparisons.same++;
    this.#replacements = 0;
    this.#pauseEndMs = -Infinity;
    this.#tieSinceMs = undefined;
    this.#saving = undefined;
    provenance.update({
      // A snapshot that is stored but not installed yet was not part of this comparison.
      copyIndex: vote.appliedIndex >= copyIndex ? 0 : copyIndex,
      isOutvoted: false,
      dissenters: [],
    });
    this.#updateServing();
    if (isOutvoted) {
      this.repairs++;
      logger.info(
        "repair finished: the KV hash matches the majority's; serving clients again",
        voteFields(vote),
      );
    }
    this.#disarm(vote);
    if (member.alarms.isActive(AlarmType.CORRUPT) || provenance.record.copyIndex > 0) return;
    this.#retryMs = RETRY_MS;
    this.#dueMs = member.clock.monotonicMs() + this.#autoRepairIntervalMs;
  }

  /**
   * If no peer differs, clears the CORRUPT alarms of the members whose hash was compared. Any other
   * alarm, such as one for ID 0 or a removed member, is cleared only when all members were
   * compared.
   */
  #disarm(vote: HashVote): void {
    const { member, logger } = this.#ports;
    if (vote.differing.length > 0) return;
    for (const { memberID: id } of member.alarms.list(AlarmType.CORRUPT)) {
      if (!vote.hashes.has(id) && vote.hashes.size < member.cluster.members.length) continue;
      this.#proposeAlarm(AlarmAction.DEACTIVATE, id, () =>
        logger.info('cleared the CORRUPT alarm, since the KV hashes match', {
          'member-id': hexId(id),
          ...voteFields(vote),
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

  /**
   * Handles a comparison in which no hash has a majority, by recording the tie. A voter
   * stays in that record until its hash matches, its state is gone, or it leaves the cluster. If
   * unreachable voters were dropped, stopping the correct member would let the diverged one serve again.
   */
  #handleUndecided(vote: HashVote): void {
    const { member, provenance, logger } = this.#ports;
    const { isOutvoted, dissenters: earlier, dissenterStates } = provenance.record;
    const open = member.cluster.members
      .map(({ id }) => id)
      .filter((id) => vote.differingVoters.includes(id) || earlier.includes(hexId(id)))
      .filter((id) => !vote.agreeing.includes(id))
      .map(hexId);
    const states = remainingTies(open, statesOf(earlier, dissenterStates), vote.sightings);
    const tiedWith = open.filter((id) => id in states);
    const nowMs = member.clock.monotonicMs();
    this.#tieSinceMs = tiedWith.length === 0 ? undefined : (this.#tieSinceMs ?? nowMs);
    const sinceMs = this.#tieSinceMs ?? Infinity;
    const graceEndMs = sinceMs + member.clock.pausedMsSince(sinceMs) + TIE_GRACE_MS;
    const isLasting = nowMs >= graceEndMs;
    if (!isLasting) this.#dueMs = Math.min(this.#dueMs, graceEndMs);
    if (vote.differingVoters.length > 0)
      logger.error(
        member.divergence.isDiverged
          ? "cannot repair automatically: this member's data may be newer than the quorum's, or that is a copy"
          : 'KV hashes differ between members, and no majority agrees on one; cannot repair automatically',
        voteFields(vote),
      );
    // Within `TIE_GRACE_MS`, a member whose hash has matched the majority's before keeps serving.
    if (!isLasting && this.comparisons.same > 0 && !this.isRepairing) return;
    provenance.update({ dissenters: tiedWith, dissenterStates: states });
    this.#updateServing();
    // CORRUPT stops writes on the whole cluster. An outvoted member or a learner does not raise it:
    // its state says nothing about the other voters.
    if (!isLasting || isOutvoted || member.divergence.isDiverged || member.cluster.isLearner)
      return;
    if (member.alarms.has(member.raft.id, AlarmType.CORRUPT)) return;
    this.#proposeAlarm(AlarmAction.ACTIVATE, member.raft.id, () =>
      logger.error(
        'raised the CORRUPT alarm, since KV hashes differ and no majority agrees on one',
        { dissenters: tiedWith },
      ),
    );
  }

  /**
   * Handles a majority with another hash: rejects clients. {@link run} then requests a snapshot.
   */
  #handleOutvoted(vote: HashVote): void {
    const { member, provenance, logger } = this.#ports;
    this.comparisons.different++;
    this.#donors = vote.outvotedBy;
    const pauseMs = Math.ceil(this.#pauseEndMs - member.clock.monotonicMs());
    this.#isPaused = pauseMs > 0;
    if (this.#isPaused) this.#dueMs = Math.min(this.#dueMs, this.#pauseEndMs);
    this.#tieSinceMs = undefined;
    provenance.update({ isOutvoted: true, dissenters: [] });
    this.#updateServing();
    // A repair that is being retried has been logged already.
    if (this.#saving !== undefined) return;
    logger.error(
      'this member has diverged from the majority; rejecting clients until its backend is replaced',
      { ...voteFields(vote), ...(this.#isPaused && { 'next-repair-in-ms': pauseMs }) },
    );
  }

  /**
   * Accepts or rejects every received snapshot, including those that raft sends to a lagging
   * follower. A backend known to have diverged is saved first (HEAL-I8). After a mismatch without a
   * majority, this member's data may be the only correct copy, so the snapshot is rejected unless a
   * comparison, if one is due, resolves the mismatch.
   */
  async #admitSnapshot(): Promise<void> {
    const { provenance } = this.#ports;
    if (this.isRepairing && !provenance.record.isOutvoted) await this.#compareIfDue();
    if (!this.isRepairing) return;
    if (provenance.record.isOutvoted) return this.#saveStateOnce();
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
   * A leader cannot receive a snapshot, so a diverged leader first transfers leadership to a voter
   * that has the majority's hash.
   */
  async #stepDown(): Promise<void> {
    const { raft, leadership } = this.#ports.member;
    if (!raft.isLeader) return;
    raft.resync.cancel();
    await leadership.request({ reason: 'repair', among: this.#donors });
  }

  /**
   * During the pause, this member must still not lead: it could send no snapshot and archive no log.
   * A transfer holds up writes, so one that fails is repeated only after the next comparison.
   */
  async #avoidLeading(): Promise<void> {
    await this.#stepDown();
    if (this.#ports.member.raft.isLeader) this.#donors = [];
  }

  /**
   * Saves the diverged backend, pauses applying, and sends `send-state` to the leader, which must
   * have the majority's hash. Repeated at every run until the snapshot arrives; the leader sends
   * only one at a time. Any failure resumes applying and clears `#donors`, so the next attempt
   * needs a new comparison.
   */
  async #requestState(): Promise<void> {
    const { member, callPeer } = this.#ports;
    const { resync, id } = member.raft;
    try {
      await this.#stepDown();
      await this.#saveStateOnce();
      const leader = member.cluster.member(member.raft.leader);
      if (leader === undefined || !this.#donors.includes(leader.id)) {
        throw new RepairError("waiting for a leader that has the majority's KV hash");
      }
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

  /** Makes the member reject clients while the provenance record has an unresolved mismatch. */
  #updateServing(): void {
    const { member, provenance } = this.#ports;
    const { isOutvoted, dissenters } = provenance.record;
    const reason = isOutvoted
      ? 'this member has diverged from the majority, and its backend is being replaced'
      : `this member's KV hash differs from that of ${dissenters.join(', ')}, and there is no majority to repair from`;
    member.health.stateCondition.set(
      'hash',
      isOutvoted || dissenters.length > 0 ? reason : undefined,
    );
  }
}
