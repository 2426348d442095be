/** Validates and proposes membership changes: add, remove, promote, and update peer URLs. */
import { CodedError } from '../../../base/coded-error.ts';
import type { MemberId } from '../../../base/ids.ts';
import type { Clock } from '../../../base/ports/clock.ts';
import type { Logger } from '../../../base/ports/logger.ts';
import { utf8Bytes } from '../../../base/utf8.ts';
import { ConfChangeType } from '../../../pb/index.ts';
import type { Cluster } from '../../cluster/cluster.ts';
import { memberId } from '../../cluster/ids.ts';
import {
  type ClusterMember,
  hexId,
  memberJson,
  promoteJson,
  updateJson,
} from '../../cluster/member.ts';
import { MembershipError } from '../../cluster/membership-error.ts';
import type { PeerActivity } from '../../cluster/peer-activity.ts';
import {
  checkMayAdd,
  checkMayPromote,
  checkMayRemove,
  type Tie,
} from '../../cluster/quorum-rules.ts';
import { ServerError } from '../../cluster/server-error.ts';
import type { PromotionCounters } from '../../meters/member-meters.ts';
import type { WaitingRead } from '../node/reads.ts';
import type { WriteCall } from '../writes/write.ts';
import type { ProposedChange, Writes } from '../writes/writes.ts';

/** Share of the leader's log that a learner must have to become a voter. */
const READY_PART_MIN = 0.9;

/** Called once: with the member list right after the change, or with an error. */
export type ReconfigurationDone = (
  outcome:
    | { readonly error: Error }
    | { readonly error?: undefined; readonly members: readonly ClusterMember[] },
) => void;

export type PromoteAtLeader = (
  id: MemberId,
  token: string | undefined,
  done: ReconfigurationDone,
) => void;

export interface ReconfigurationPorts {
  readonly state: { readonly cluster: Cluster };
  readonly node: {
    readonly isLeader: boolean;
    readonly leaderSinceMs: number;
    readonly term: number;
    /** Raft's match index of member `id`; undefined if it is not a member. */
    matchOf(id: MemberId): number | undefined;
  };
  readonly transport: PeerActivity;
  readonly keepsUp: (id: MemberId) => boolean;
  readonly tie: () => Tie | undefined;
  readonly clock: Clock;
  readonly logger: Logger;
  /** Runs `read` once all currently committed entries are applied. */
  readonly whenApplied: (read: WaitingRead) => void;
  readonly linearizable: (read: WaitingRead) => void;
  readonly propose: Writes['proposeChange'];
  readonly promotions: PromotionCounters;
  /**
   * Forwards a promotion to the leader, which alone knows the learner's progress. Without it, a
   * follower rejects promotions.
   */
  readonly promoteAtLeader?: PromoteAtLeader | undefined;
}

export class Reconfiguration {
  /** An extra check on the leader before a promotion. Resolves to its error, and never rejects. */
  checkLearner: ((id: MemberId) => Promise<Error | undefined>) | undefined;
  readonly #isStrict: boolean;
  readonly #electionTimeoutMs: number;
  readonly #ports: ReconfigurationPorts;

  /** `strictReconfigCheck` rejects changes that could lose the quorum. */
  constructor(
    options: { readonly strictReconfigCheck: boolean; readonly electionTimeoutMs: number },
    ports: ReconfigurationPorts,
  ) {
    this.#isStrict = options.strictReconfigCheck;
    this.#electionTimeoutMs = options.electionTimeoutMs;
    this.#ports = ports;
  }

  /** Creates a member for {@link add}. Its ID is derived from the URLs and the current time. */
  newMember(peerURLs: readonly string[], isLearner: boolean): ClusterMember {
    const seconds = Math.floor(this.#ports.clock.wallMs() / 1000);
    const id = memberId(peerURLs, String(seconds));
    return { id, peerURLs, isLearner, name: '', clientURLs: [] };
  }

  add(member: ClusterMember, done: ReconfigurationDone, call?: WriteCall): void {
    const validate = (): Error | undefined =>
      this.#strictCheck('add', member.id, (view) => checkMayAdd(member, view));
    const type = member.isLearner
      ? ConfChangeType.ConfChangeAddLearnerNode
      : ConfChangeType.ConfChangeAddNode;
    const context = utf8Bytes(memberJson(member));
    this.#propose({ change: { type, nodeId: member.id, context }, validate, call }, done);
  }

  remove(id: MemberId, done: ReconfigurationDone, call?: WriteCall): void {
    const validate = (): Error | undefined =>
      this.#strictCheck('remove', id, (view) => checkMayRemove(id, view));
    const type = ConfChangeType.ConfChangeRemoveNode;
    this.#propose({ change: { type, nodeId: id, context: undefined }, validate, call }, done);
  }

  updatePeerURLs(
    id: MemberId,
    peerURLs: readonly string[],
    done: ReconfigurationDone,
    call?: WriteCall,
  ): void {
    const { state, linearizable } = this.#ports;
    const isLearner = (): boolean => state.cluster.member(id)?.isLearner === true;
    const run = (): void => {
      const context = utf8Bytes(updateJson(id, peerURLs, isLearner()));
      const change = { type: ConfChangeType.ConfChangeUpdateNode, nodeId: id, context };
      this.#propose({ change, validate: () => undefined, call }, done);
    };
    // Another member may already have acknowledged this learner's promotion. Catch up first, so
    // that the update does not carry a stale `isLearner`.
    if (isLearner()) linearizable({ run, fail: (error) => done({ error }) });
    else run();
  }

  /**
   * Makes a learner a voter. Only the leader can tell whether the learner has enough of the log.
   * `token` is the caller's auth token, which an etcd leader checks again.
   */
  promote(id: MemberId, done: ReconfigurationDone, token?: string): void {
    this.#ports.whenApplied({
      run: () => this.#promote(id, token, done),
      fail: (error) => done({ error }),
    });
  }

  #promote(id: MemberId, token: string | undefined, done: ReconfigurationDone): void {
    if (!this.#ports.node.isLeader) return this.#forwardPromotion(id, token, done);
    const finish: ReconfigurationDone = (outcome) =>
      outcome.error !== undefined && codeOf(outcome.error) === 'SERVER_NOT_LEADER'
        ? this.#forwardPromotion(id, token, done)
        : this.#withCounters(done)(outcome);
    if (this.checkLearner === undefined) return this.#promoteHere(id, finish);
    void this.checkLearner(id).then((error) =>
      error === undefined ? this.#promoteHere(id, finish) : finish({ error }),
    );
  }

  #forwardPromotion(id: MemberId, token: string | undefined, done: ReconfigurationDone): void {
    const { node, state, promoteAtLeader, linearizable } = this.#ports;
    if (promoteAtLeader === undefined) return this.#promoteHere(id, this.#withCounters(done));
    const { term } = node;
    const wasLearner = state.cluster.member(id)?.isLearner === true;
    promoteAtLeader(id, token, (outcome) => {
      const isVoter = outcome.error && codeOf(outcome.error) === 'MEMBERSHIP_NOT_LEARNER';
      if (isVoter !== true || !wasLearner || node.term === term) return done(outcome);
      // The previous leader has promoted the learner, and stopped before it could respond.
      const run = (): void => done({ members: state.cluster.members });
      linearizable({ run, fail: (error) => done({ error }) });
    });
  }

  #withCounters(done: ReconfigurationDone): ReconfigurationDone {
    const { promotions } = this.#ports;
    return (outcome) => {
      const { error } = outcome;
      if (error === undefined) {
        promotions.successes++;
      } else {
        const code = codeOf(error);
        promotions.failures.set(code, (promotions.failures.get(code) ?? 0) + 1);
      }
      done(outcome);
    };
  }

  #promoteHere(id: MemberId, done: ReconfigurationDone): void {
    const validate: ProposedChange['validate'] = () =>
      this.#checkReadiness(id) ?? this.#strictCheck('promote', id, checkMayPromote);
    const context = utf8Bytes(promoteJson(id));
    const change = { type: ConfChangeType.ConfChangeAddNode, nodeId: id, context };
    this.#propose({ change, validate }, done);
  }

  /**
   * Why `id` cannot be promoted yet. Whether it is a learner is checked when the change is applied.
   */
  #checkReadiness(id: MemberId): Error | 'wait' | undefined {
    const { node, state, transport, clock, logger } = this.#ports;
    const leaderMatch = node.matchOf(state.cluster.localId);
    if (!node.isLeader || leaderMatch === undefined) {
      return new ServerError('SERVER_NOT_LEADER', 'not leader');
    }
    const match = node.matchOf(id);
    if (match === undefined) {
      return new MembershipError('MEMBERSHIP_ID_NOT_FOUND', `member ${hexId(id)} not found`);
    }
    if (match >= READY_PART_MIN * leaderMatch) return undefined;
    // A new leader knows no match index before the learner's first response.
    const isNew = clock.monotonicMs() < node.leaderSinceMs + this.#electionTimeoutMs;
    if (isNew && match === 0 && transport.activeSince(id) !== undefined) return 'wait';
    logger.error('rejecting promote learner: learner is not ready', {
      'learner-ready-percent': match / leaderMatch,
      'ready-percent-threshold': READY_PART_MIN,
    });
    return new ServerError(
      'SERVER_LEARNER_NOT_READY',
      'the learner has not caught up with the leader',
    );
  }

  #strictCheck(
    change: string,
    id: MemberId,
    check: (view: Parameters<typeof checkMayPromote>[0]) => void,
  ): Error | undefined {
    if (!this.#isStrict) return undefined;
    const { state, transport, keepsUp, tie, clock, logger } = this.#ports;
    try {
      check({
        cluster: state.cluster,
        peers: transport,
        keepsUp,
        tie: tie(),
        nowMs: clock.monotonicMs(),
      });
      return undefined;
    } catch (error) {
      if (!(error instanceof ServerError)) throw error;
      logger.warn(`rejecting member ${change} request`, { 'member-id': hexId(id), error });
      return error;
    }
  }

  #propose(proposed: ProposedChange, done: ReconfigurationDone): void {
    const { propose, state, logger } = this.#ports;
    const { change, validate } = proposed;
    const rejection = validate();
    if (rejection instanceof Error) return done({ error: rejection });
    propose(proposed, (error) => {
      if (error !== undefined) return done({ error });
      logger.info('applied a configuration change through raft', {
        'raft-conf-change-type': change.type,
        'raft-conf-change-node-id': hexId(change.nodeId),
      });
      done({ members: state.cluster.members });
    });
  }
}

function codeOf(error: Error): string {
  return error instanceof CodedError ? String(error.code) : error.name;
}
