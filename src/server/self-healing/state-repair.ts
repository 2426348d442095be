/**
 * A member whose state differs from that of a majority stops serving, saves its state to a file, and has
 * the leader send a new one. If states differ and no majority decides, it stops serving, raises CORRUPT
 * and changes nothing. It keeps its raft log and its vote all the while.
 */
import type { MemberId } from '../../base/ids.ts';
import { AlarmAction, AlarmRequest, AlarmType } from '../../pb/index.ts';
import { hexId } from '../cluster/member.ts';
import { transferLeadership } from '../member/tasks/async-calls.ts';
import type { PeriodicTask } from '../member/tasks/periodic-tasks.ts';
import type { TaskPorts } from '../member/tasks/task-ports.ts';
import type { StateSnapshot } from '../snapshot/state-snapshot.ts';
import { type HashVote, type HashVotePorts, holdHashVote, voteFields } from './hash-vote.ts';
import { type MemberReport, parseIntroduction } from './member-report.ts';
import { RepairError } from './repair-error.ts';

/** The first pause after a comparison that leaves something to do; it doubles up to the interval. */
const RETRY_MS = 500;
/**
 * A voter that restarts may decide a tie within this time. Until then no alarm is raised, and a
 * member whose state a majority has confirmed since its start keeps serving.
 */
const TIE_GRACE_MS = 2000;

export interface StateRepairPorts extends TaskPorts, HashVotePorts {
  /** Nonces of the empty members that this process saw when it bootstrapped the cluster. */
  readonly nonces: readonly string[];
  /** Writes the state to a new file and syncs it; resolves to its path. */
  readonly putAside: (state: StateSnapshot) => Promise<string>;
  /** Called when the member stops serving clients, and when it serves again. */
  readonly onServing: (serves: boolean) => void;
}

export class StateRepair implements PeriodicTask {
  readonly purpose = 'repair the state';
  readonly intervalMs = 250;
  readonly comparisons = { same: 0, different: 0, undecided: 0 };
  repairs = 0;
  /** How often this member, as leader, sent its state for a repair. */
  statesSent = 0;
  readonly #intervalMs: number;
  readonly #ports: StateRepairPorts;
  /** Voters whose state may replace this member's, until it is replaced. */
  #donors: readonly MemberId[] = [];
  /** Resolves when the outvoted state is in a file. */
  #keeping: Promise<void> | undefined;
  #comparing: Promise<void> | undefined;
  #tieSinceMs: number | undefined;
  #hasCompared = false;
  #dueMs = -Infinity;
  #retryMs = RETRY_MS;
  #alarms = 0;

  constructor(intervalMs: number, ports: StateRepairPorts) {
    const { member, provenance } = ports;
    this.#intervalMs = intervalMs;
    this.#ports = ports;
    member.observers.push({
      entry: (entry) => provenance.observe(entry),
      replaced: () => {
        this.#donors = [];
        this.#keeping = undefined;
        this.#dueMs = -Infinity;
        member.raft.renewal.giveUp();
      },
    });
    provenance.admitSnapshot = () => this.#admitSnapshot();
    provenance.noteStarted(hexId(member.raft.id), ports.mountPoints);
    this.#updateServing();
  }

  get isRepairing(): boolean {
    return this.#ports.member.conditions.state !== undefined;
  }

  async run(): Promise<void> {
    const { member, provenance } = this.#ports;
    const { length } = member.alarms.list(AlarmType.CORRUPT);
    if (length > this.#alarms) this.#dueMs = -Infinity;
    this.#alarms = length;
    if (member.raft.renewal.hasArrived) return;
    await this.#compareIfDue();
    provenance.save();
    if (this.#donors.length > 0) await this.#fetch();
  }

  /** Responds to the peer request `report`. */
  report(request: string): string {
    const { member, provenance, nonces } = this.#ports;
    const peer = parseIntroduction(request);
    if (peer !== undefined && member.cluster.members.some(({ id }) => hexId(id) === peer.id))
      provenance.noteStarted(peer.id, peer.mountPoints);
    const { history, isOutvoted, mountPoints, copyIndex } = provenance.record;
    return JSON.stringify({
      history,
      isOutvoted,
      mountPoints,
      nonces,
      isCopy: copyIndex > 0,
      isTrusted: this.#hasCompared && !this.isRepairing,
      term: member.raft.term,
      appliedIndex: member.raft.appliedIndex,
      revision: member.store.currentRevision,
    } satisfies MemberReport);
  }

  /** Responds to the member with this ID, which asks for the state. */
  sendState(id: string): string {
    const { cluster, raft } = this.#ports.member;
    const to = cluster.members.find((one) => hexId(one.id) === id && one.id !== raft.id);
    if (to === undefined || !raft.isLeader || this.isRepairing) {
      throw new RepairError(
        'REPAIR_REJECTED',
        'only a sound leader sends its state, and only to members',
      );
    }
    raft.renewal.send(to.id);
    this.statesSent++;
    return '';
  }

  /**
   * Compares hashes now. Resolves only if a majority of independent voters, or every voter, has this
   * member's hash; otherwise rejects with a RepairError that says why.
   */
  async confirmState(): Promise<void> {
    const vote = await this.#vote();
    if (vote?.isConfirmed === true) return;
    if (vote !== undefined && vote.differing.length > 0) this.#dueMs = -Infinity;
    const reason =
      vote === undefined
        ? 'hashes cannot be compared now'
        : 'no majority of independent voters has its hash';
    throw new RepairError(
      'REPAIR_REJECTED',
      `failed to confirm the state of this member: ${reason}`,
    );
  }

  async #vote(): Promise<HashVote | undefined> {
    const { member } = this.#ports;
    const { store, cluster, clock, raft } = member;
    const state = { store, cluster, clock, appliedIndex: raft.appliedIndex };
    const vote = await holdHashVote(state, this.#ports);
    return store === member.store ? vote : undefined;
  }

  async #compareIfDue(): Promise<void> {
    if (this.#donors.length > 0 || this.#ports.member.clock.monotonicMs() < this.#dueMs) return;
    this.#comparing ??= this.#compare().finally(() => {
      this.#comparing = undefined;
    });
    await this.#comparing;
  }

  async #compare(): Promise<void> {
    const vote = await this.#vote();
    this.#hasCompared = true;
    this.#dueMs = this.#ports.member.clock.monotonicMs() + this.#retryMs;
    this.#retryMs = Math.min(2 * this.#retryMs, this.#intervalMs);
    if (vote?.isConfirmed === true) return this.#accept(vote);
    if (vote !== undefined && vote.donors.length > 0) return this.#withdraw(vote);
    this.comparisons.undecided++;
    if (vote !== undefined) this.#doubt(vote);
  }

  #accept(vote: HashVote): void {
    const { member, provenance, logger } = this.#ports;
    const { history, copyIndex, isOutvoted } = provenance.record;
    this.comparisons.same++;
    this.#tieSinceMs = undefined;
    this.#keeping = undefined;
    provenance.update({
      history: history || vote.history,
      // A snapshot that is stored but not installed yet was not part of this comparison.
      copyIndex: vote.appliedIndex >= copyIndex ? 0 : copyIndex,
      isOutvoted: false,
      dissenters: [],
    });
    this.#updateServing();
    if (isOutvoted) {
      this.repairs++;
      logger.info(
        'repaired the state: it equals that of the majority; serving again',
        voteFields(vote),
      );
    }
    this.#disarm(vote);
    if (member.alarms.isActive(AlarmType.CORRUPT) || provenance.record.copyIndex > 0) return;
    this.#retryMs = RETRY_MS;
    this.#dueMs = member.clock.monotonicMs() + this.#intervalMs;
  }

  /** Clears the alarms of members that agree, if nobody differs; one without a member when all agree. */
  #disarm(vote: HashVote): void {
    const { member, logger } = this.#ports;
    if (vote.differing.length > 0) return;
    for (const { memberID: id } of member.alarms.list(AlarmType.CORRUPT)) {
      if (!vote.hashes.has(id) && vote.hashes.size < member.cluster.members.length) continue;
      this.#proposeAlarm(AlarmAction.DEACTIVATE, id, () =>
        logger.info('cleared CORRUPT, since the hashes agree', {
          'member-id': hexId(id),
          ...voteFields(vote),
        }),
      );
    }
  }

  /** Nothing waits for it: a lagging member cannot apply it. The next comparison proposes it again. */
  #proposeAlarm(action: AlarmAction, memberID: MemberId, applied: () => void): void {
    const request = AlarmRequest.create({ action, memberID, alarm: AlarmType.CORRUPT });
    this.#ports.member.propose('alarm', request, ({ error }) => {
      if (error === undefined) applied();
    });
  }

  /** A dissenter stays one until it agrees or leaves the cluster: its silence settles nothing. */
  #doubt(vote: HashVote): void {
    const { member, provenance, logger } = this.#ports;
    const { isOutvoted, dissenters: earlier } = provenance.record;
    const dissenters = member.cluster.members
      .map(({ id }) => id)
      .filter((id) => vote.dissenters.includes(id) || earlier.includes(hexId(id)))
      .filter((id) => !vote.agreeing.includes(id))
      .map(hexId);
    const nowMs = member.clock.monotonicMs();
    this.#tieSinceMs = dissenters.length === 0 ? undefined : (this.#tieSinceMs ?? nowMs);
    const graceEndMs = (this.#tieSinceMs ?? Infinity) + TIE_GRACE_MS;
    const isLasting = nowMs >= graceEndMs;
    if (!isLasting) this.#dueMs = Math.min(this.#dueMs, graceEndMs);
    if (vote.dissenters.length > 0)
      logger.error('states differ, and no majority agrees: nothing is repaired', voteFields(vote));
    if (!isLasting && this.comparisons.same > 0 && !this.isRepairing) return;
    provenance.update({ dissenters });
    this.#updateServing();
    // An outvoted member or a learner casts no doubt on the voters, whose writes an alarm would stop.
    if (!isLasting || isOutvoted || member.cluster.isLearner) return;
    if (member.alarms.has(member.raft.id, AlarmType.CORRUPT)) return;
    this.#proposeAlarm(AlarmAction.ACTIVATE, member.raft.id, () =>
      logger.error('raised CORRUPT, since no majority decides between the states', { dissenters }),
    );
  }

  #withdraw(vote: HashVote): void {
    const { provenance, logger } = this.#ports;
    this.comparisons.different++;
    this.#donors = vote.donors;
    this.#tieSinceMs = undefined;
    provenance.update({ isOutvoted: true, dissenters: [] });
    this.#updateServing();
    if (this.#keeping !== undefined) return;
    logger.error(
      'the state differs from that of the majority: serving no clients until it is replaced',
      voteFields(vote),
    );
  }

  /** Raft's own snapshots would overwrite a disputed state, too. */
  async #admitSnapshot(): Promise<void> {
    const { provenance } = this.#ports;
    if (this.isRepairing && !provenance.record.isOutvoted) await this.#compareIfDue();
    if (!this.isRepairing) return;
    if (provenance.record.isOutvoted) return this.#keepState();
    throw new RepairError(
      'REPAIR_REJECTED',
      'rejected a snapshot: this state may be the correct one',
    );
  }

  #keepState(): Promise<void> {
    this.#keeping ??= this.#writeState().catch((error: unknown) => {
      this.#keeping = undefined;
      throw error;
    });
    return this.#keeping;
  }

  async #writeState(): Promise<void> {
    const { member, logger, putAside } = this.#ports;
    const state = await member.stateSnapshot();
    try {
      logger.warn('put the wrong state aside', { path: await putAside(state) });
    } finally {
      await state.close();
    }
  }

  async #stepDown(): Promise<void> {
    const { member, peers, logger } = this.#ports;
    const to = this.#donors.find((id) => peers.activeSince(id) !== undefined);
    if (!member.raft.isLeader || to === undefined) return;
    member.raft.renewal.giveUp();
    await transferLeadership(member, to).catch((error: unknown) =>
      logger.warn('failed to hand over', { error }),
    );
  }

  async #fetch(): Promise<void> {
    const { member, callPeer } = this.#ports;
    const { renewal, id } = member.raft;
    try {
      await this.#stepDown();
      await this.#keepState();
      const leader = member.cluster.member(member.raft.leader);
      if (leader === undefined || !this.#donors.includes(leader.id)) {
        throw new RepairError('REPAIR_REJECTED', 'no member of the majority leads');
      }
      if (renewal.hasArrived) return;
      renewal.expect(leader.id);
      await callPeer(leader, 'send-state', hexId(id));
    } catch (error) {
      renewal.giveUp();
      this.#donors = [];
      throw error;
    }
  }

  #updateServing(): void {
    const { member, provenance, onServing } = this.#ports;
    const { isOutvoted, dissenters } = provenance.record;
    const served = !this.isRepairing;
    const serves = !isOutvoted && dissenters.length === 0;
    const reason = isOutvoted
      ? 'the state differs from that of the majority, and is being replaced'
      : `the state differs from that of ${dissenters.join(', ')}, and no majority allows a repair`;
    member.conditions.state = serves ? undefined : reason;
    if (serves === served) return;
    member.shared.changed();
    this.#retryMs = RETRY_MS;
    onServing(serves);
  }
}
