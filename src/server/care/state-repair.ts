/**
 * A member whose state differs from that of a majority stops serving, keeps a copy of it, and has the
 * leader send a new one. It goes on with its log and its vote all the while.
 */
import type { MemberId } from '../../base/ids.ts';
import { AlarmType } from '../../pb/index.ts';
import { hexId } from '../cluster/member.ts';
import type { AskPeers } from '../member/corruption/peer-hashes.ts';
import type { StateSnapshot } from '../snapshot/state-snapshot.ts';
import { CareError, type Chore, type ChorePorts, disarmed, handedOver } from './chore.ts';
import { type HashVote, hashVote } from './hash-vote.ts';

/** The first pause after a comparison that leaves something to do; it doubles up to the interval. */
const RETRY_MS = 500;

export interface StateRepairPorts extends ChorePorts {
  readonly askPeers: AskPeers;
  /** Writes the wrong state to a file; resolves to its path. */
  readonly putAside: (state: StateSnapshot) => Promise<string>;
  /** Called when the member stops serving clients, and when it serves again. */
  readonly onServing: (serves: boolean) => void;
}

export class StateRepair implements Chore {
  readonly purpose = 'repair the state';
  readonly pauseMs = 250;
  readonly comparisons = { same: 0, different: 0, undecided: 0 };
  repairs = 0;
  /** How often this member, as leader, sent its state for a repair. */
  statesSent = 0;
  readonly #intervalMs: number;
  readonly #ports: StateRepairPorts;
  /** Voters whose state is right, while this member's is wrong and has not been replaced. */
  #donors: readonly MemberId[] = [];
  #dueMs = -Infinity;
  #retryMs = RETRY_MS;
  #alarms = 0;

  constructor(intervalMs: number, ports: StateRepairPorts) {
    this.#intervalMs = intervalMs;
    this.#ports = ports;
    ports.member.observers.push({
      replaced: () => {
        this.#donors = [];
        this.#dueMs = -Infinity;
        ports.member.raft.renewal.giveUp();
      },
    });
  }

  get isRepairing(): boolean {
    return this.#ports.member.concerns.state !== undefined;
  }

  async look(): Promise<void> {
    const { raft, alarms, clock } = this.#ports.member;
    const { length } = alarms.list(AlarmType.CORRUPT);
    if (length > this.#alarms) this.#dueMs = -Infinity;
    this.#alarms = length;
    if (raft.renewal.hasArrived) return;
    if (this.#donors.length === 0 && clock.monotonicMs() >= this.#dueMs) await this.#compare();
    if (this.#donors.length > 0) await this.#fetch();
  }

  /** Answers the member with this id, which asks for the state. */
  sendState(id: string): string {
    const { cluster, raft } = this.#ports.member;
    const to = cluster.members.find((one) => hexId(one.id) === id && one.id !== raft.id);
    if (to === undefined || !raft.isLeader || this.isRepairing) {
      throw new CareError(
        'CARE_REFUSED',
        'only a sound leader sends its state, and only to members',
      );
    }
    raft.renewal.send(to.id);
    this.statesSent++;
    return '';
  }

  /**
   * Compares hashes now. Resolves only if a majority of independent voters has this member's hash;
   * otherwise rejects with a CareError that says why.
   */
  async confirmState(): Promise<void> {
    const { member, askPeers } = this.#ports;
    const vote = await hashVote(member, askPeers);
    if (vote !== undefined && vote.majority.length > 0 && !vote.wrong.includes(member.raft.id))
      return;
    const reason =
      vote === undefined ? 'hashes cannot be compared now' : 'no majority of voters has its hash';
    throw new CareError('CARE_REFUSED', `failed to confirm the state of this member: ${reason}`);
  }

  async #compare(): Promise<void> {
    const { member, askPeers, logger } = this.#ports;
    const vote = await hashVote(member, askPeers);
    this.#dueMs = member.clock.monotonicMs() + this.#retryMs;
    this.#retryMs = Math.min(2 * this.#retryMs, this.#intervalMs);
    if (vote === undefined || vote.majority.length === 0) {
      this.comparisons.undecided++;
      if (vote === undefined || new Set(vote.hashes.values()).size === 1) return;
      return logger.error(
        'states differ, and no majority agrees: nothing is repaired',
        fieldsOf(vote),
      );
    }
    if (vote.wrong.includes(member.raft.id)) return this.#withdraw(vote);
    this.comparisons.same++;
    if (this.isRepairing) {
      this.repairs++;
      this.#serve(undefined);
      logger.info(
        'repaired the state: it equals that of the majority; serving again',
        fieldsOf(vote),
      );
    }
    await this.#disarm(vote);
    if (member.alarms.isActive(AlarmType.CORRUPT)) return;
    this.#retryMs = RETRY_MS;
    this.#dueMs = member.clock.monotonicMs() + this.#intervalMs;
  }

  /** Clears the alarms of members that agree, if nobody differs; one without a member when all agree. */
  async #disarm(vote: HashVote): Promise<void> {
    const { member, logger } = this.#ports;
    if (vote.wrong.length > 0) return;
    for (const { memberID: id } of member.alarms.list(AlarmType.CORRUPT)) {
      if (!vote.hashes.has(id) && vote.hashes.size < member.cluster.members.length) continue;
      await disarmed(member, id, AlarmType.CORRUPT);
      logger.info('cleared CORRUPT, since the hashes agree', {
        'member-id': hexId(id),
        ...fieldsOf(vote),
      });
    }
  }

  async #withdraw(vote: HashVote): Promise<void> {
    const { member, logger, putAside } = this.#ports;
    this.comparisons.different++;
    this.#donors = vote.majority;
    if (this.isRepairing) return;
    logger.error(
      'the state differs from that of the majority: serving no clients until it is replaced',
      fieldsOf(vote),
    );
    this.#serve(
      `the state differs from that of the majority at revision ${vote.revision}, and is being replaced`,
    );
    await this.#stepDown();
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
    await handedOver(member, to).catch((error: unknown) =>
      logger.warn('failed to hand over', { error }),
    );
  }

  async #fetch(): Promise<void> {
    const { member, ask } = this.#ports;
    const { renewal, id } = member.raft;
    if (member.raft.isLeader) {
      renewal.giveUp();
      await this.#stepDown();
    }
    const leader = member.cluster.member(member.raft.leader);
    try {
      if (leader === undefined || !this.#donors.includes(leader.id)) {
        throw new CareError('CARE_REFUSED', 'no member of the majority leads');
      }
      renewal.expect(leader.id);
      await ask(leader, 'send-state', hexId(id));
    } catch (error) {
      renewal.giveUp();
      this.#donors = [];
      throw error;
    }
  }

  #serve(refusal: string | undefined): void {
    const { member, onServing } = this.#ports;
    member.concerns.state = refusal;
    member.shared.withhold('state', refusal !== undefined);
    this.#retryMs = RETRY_MS;
    onServing(refusal === undefined);
  }
}

function fieldsOf({ revision, hashes }: HashVote) {
  return {
    revision,
    hashes: Object.fromEntries([...hashes].map(([id, hash]) => [hexId(id), hash])),
  };
}
