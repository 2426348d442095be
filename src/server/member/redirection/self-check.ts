/**
 * Judges whether this member can serve, by what a linearizable read needs: a ReadIndex response,
 * and that index applied. While in doubt it sends a ReadIndex request of its own, a *ping*, at each
 * tick. Time is counted in ticks, so a pause of this process is not mistaken for trouble.
 */
import type { LogIndex } from '../../../base/ids.ts';
import { NO_MEMBER, type Raft } from '../../../raft/index.ts';
import type { MemberEvents } from '../member-events.ts';

/** Ticks without a response to a ping after which the member is cut off. */
const CUT_OFF_TICKS = 2;
/** Ticks for which a confirmed index may stay unapplied. */
const LAG_TICKS = 4;
/** Ticks for which a disk may make no progress while apply is close to its limit. */
const DISK_TICKS = 2;
/** Limit for the confirmed indexes that are kept. Further ones are merged into the newest. */
const UNAPPLIED_MAX = 64;

/**
 * - `cut-off`: no leader with a quorum responds.
 * - `lagging`: committed entries are applied late or not at all.
 * - `disk`: apply is ahead of a slow or hung disk, and will soon have to wait for it.
 */
export const TROUBLE_KINDS = ['cut-off', 'lagging', 'disk'] as const;
export type TroubleKind = (typeof TROUBLE_KINDS)[number];

export interface Trouble {
  readonly kind: TroubleKind;
  /** How long the member has been waiting. */
  readonly ticks: number;
}

export interface SelfCheckPorts {
  readonly raft: Pick<
    Raft,
    | 'role'
    | 'leader'
    | 'isSoleVoter'
    | 'appliedIndex'
    | 'commitIndex'
    | 'confirmedHeartbeat'
    | 'ticksSinceContact'
  >;
  readonly events: MemberEvents;
  readonly ping: () => void;
  /** Whether any write or linearizable read is waiting. */
  readonly hasCalls: () => boolean;
  /** For how many ticks the WAL, apply or the backend has made no progress. */
  readonly diskWaitTicks: () => number;
  /** Whether more than half of the room for applying ahead of the disk is used. */
  readonly isNearLimit: () => boolean;
}

export class SelfCheck {
  trouble: Trouble | undefined;
  readonly #ports: SelfCheckPorts;
  readonly #idlePingTicks: number;
  /** Confirmed read indexes that are not applied, each with the tick of its confirmation. */
  readonly #unapplied: { index: LogIndex; readonly tick: number }[] = [];
  #tick = 0;
  #lastPingTick = 0;
  /** The tick of the oldest ping since the last ReadIndex response. */
  #unansweredTick: number | undefined;
  #confirmedHeartbeat = 0;

  constructor(options: { readonly electionTicks: number }, ports: SelfCheckPorts) {
    this.#ports = ports;
    this.#idlePingTicks = options.electionTicks;
    ports.events.readIndexConfirmed.on((index) => this.#confirmed(index));
    ports.events.roleChanged.on(({ leader }) => {
      // A leader's messages do not show that the other direction works, so held writes wait for this.
      if (leader !== NO_MEMBER && this.#unansweredTick !== undefined) ports.ping();
    });
  }

  /** While true, a write that leaves this member would probably get no response. */
  get isCutOff(): boolean {
    return this.#tick - (this.#unansweredTick ?? this.#tick) >= CUT_OFF_TICKS;
  }

  /** To be called before each tick of raft. */
  tick(): void {
    this.#tick++;
    if (this.#ports.raft.isSoleVoter) {
      this.#unansweredTick = undefined;
      this.trouble = undefined;
      return;
    }
    this.trouble = this.#findTrouble();
    if (!this.#isInDoubt() && this.#tick < this.#lastPingTick + this.#idlePingTicks) return;
    this.#lastPingTick = this.#tick;
    this.#unansweredTick ??= this.#tick;
    this.#ports.ping();
  }

  /** The response to a client's read is as good as that to a ping. */
  #confirmed(index: LogIndex): void {
    if (this.isCutOff) this.#ports.events.work.emit();
    this.#unansweredTick = undefined;
    const newest = this.#unapplied.at(-1);
    if (
      newest?.tick === this.#tick ||
      (newest !== undefined && this.#unapplied.length >= UNAPPLIED_MAX)
    )
      newest.index = Math.max(newest.index, index);
    else this.#unapplied.push({ index, tick: this.#tick });
  }

  #findTrouble(): Trouble | undefined {
    const { diskWaitTicks, isNearLimit } = this.#ports;
    const hasApplied = this.#dropApplied();
    if (this.isCutOff) return { kind: 'cut-off', ticks: this.#tick - (this.#unansweredTick ?? 0) };
    const lagTicks = this.#tick - (this.#unapplied[0]?.tick ?? this.#tick);
    if (lagTicks >= LAG_TICKS) return { kind: 'lagging', ticks: lagTicks };
    const previous = this.trouble;
    const waitTicks = diskWaitTicks();
    if (isNearLimit() && (waitTicks >= DISK_TICKS || previous?.kind === 'disk'))
      return { kind: 'disk', ticks: waitTicks };
    // A trouble ends only once the member is seen to keep up. After a partition it has to catch up.
    const keepsUp = hasApplied && lagTicks <= 1;
    return previous === undefined || keepsUp ? undefined : { kind: 'lagging', ticks: lagTicks };
  }

  /** Returns whether any confirmed index was applied since the previous tick. */
  #dropApplied(): boolean {
    const { appliedIndex } = this.#ports.raft;
    const waiting = this.#unapplied.findIndex(({ index }) => index > appliedIndex);
    return this.#unapplied.splice(0, waiting < 0 ? Infinity : waiting).length > 0;
  }

  #isInDoubt(): boolean {
    const { raft, hasCalls, diskWaitTicks } = this.#ports;
    const previousHeartbeat = this.#confirmedHeartbeat;
    this.#confirmedHeartbeat = raft.confirmedHeartbeat;
    const isSilent =
      raft.role === 'leader'
        ? this.#confirmedHeartbeat === previousHeartbeat
        : raft.leader === NO_MEMBER || raft.ticksSinceContact > 0;
    if (isSilent || this.trouble !== undefined || this.#unansweredTick !== undefined) return true;
    return hasCalls() || raft.appliedIndex < raft.commitIndex || diskWaitTicks() > 0;
  }
}
