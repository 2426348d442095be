/**
 * Plans the start of a member without usable data: surveys its peers, has `decide.ts` judge the evidence,
 * and repeats that until it may start. It writes no data; the caller carries out the plan.
 */
import { messageOf } from '../../base/error-text.ts';
import type { ClusterId, MemberId } from '../../base/ids.ts';
import type { Clock } from '../../base/ports/clock.ts';
import type { Logger } from '../../base/ports/logger.ts';
import type { Random } from '../../base/ports/random.ts';
import { type ClusterMember, hexId } from '../cluster/member.ts';
import { ServerError } from '../cluster/server-error.ts';
import { type Config, requestTimeoutMs } from '../config/config.ts';
import { initialClusterOf } from '../config/initial-cluster.ts';
import type { BootstrapPlan } from '../data-dir/bootstrap.ts';
import type { ExtensionRpc } from '../runtime/peers/call-peer.ts';
import { sleep } from '../runtime/tasks/async-calls.ts';
import type { Wait } from './decide.ts';
import { type Decision, decide, hasData, joiningPlan, noResponse } from './decide.ts';
import { creatorOf, drawClusterId, emptyReport, isIdOf } from './empty-report.ts';
import { checkVersions, ownFinder } from './etcd-checks.ts';
import type { Situation, Survey } from './evidence.ts';
import { type DiscoveryPorts, newClusterPlan, resolveInitialCluster } from './initial-plan.ts';
import type { RaftSenders } from './raft-senders.ts';
import { memberAt, PeerSurvey, type SurveyPorts } from './survey.ts';
import { WaitLog } from './wait-log.ts';

/** How long a round waits for its slowest peer. */
const ROUND_MS = 1000;
/** The pause between rounds grows by this much each time, up to {@link PAUSE_MS_MAX}. */
const PAUSE_STEP_MS = 20;
const PAUSE_MS_MAX = 250;
/** The pause after a request that the leader has rejected. */
const RETRY_MS = 1000;
/** Enough for an election, and for the leader to notice that a corrupt member is disconnected. */
const CORRUPT_WAIT_MS = 15_000;

/** Limits each request to a peer. etcd allows a joining member 10 s. */
export function peerTimeoutMs(config: Config): number {
  return Math.max(10_000, requestTimeoutMs(config));
}

/** This member's data directory and WAL directory. */
export interface LocalDisks {
  hasWal(): boolean;
  /** See `Evidence.unmounted`. */
  unmounted(remembered: readonly string[]): readonly string[];
  /** Dry run of the disk operations of a rejoin; leaves the data as it was. Throws FileError. */
  rehearse(): void;
  /** See `Evidence.misplaced`. */
  findMisplaced(): ServerError | undefined;
  /** An operator's word that an ID has never been used: a directory, which is good for one start. */
  readonly confirmations: {
    has(id: MemberId): boolean;
    remove(id: MemberId): void;
    /** The shell command that creates it. */
    command(id: MemberId): string;
  };
}

export interface FirstStartPorts extends SurveyPorts, DiscoveryPorts {
  readonly disks: LocalDisks;
  /** Undefined if no cluster can expect a member at the peer port, or if that port is not served. */
  readonly senders: RaftSenders | undefined;
  readonly clock: Clock;
  readonly random: Random;
  readonly logger: Logger;
  /** Called at most once, when nothing but {@link FirstStart.permitBootstrap} can create the cluster. */
  readonly onBootstrapNeeded: () => void;
}

export class FirstStart {
  readonly #config: Config;
  readonly #situation: Situation;
  readonly #ports: FirstStartPorts;
  readonly #survey: PeerSurvey;
  #latest: Survey = { running: [], empty: [], silent: [] };
  #proposal: ClusterId | undefined;
  #bootstrap: 'unasked' | 'needed' | 'permitted' = 'unasked';
  #hasAskedToRejoin = false;
  /** `withdrawn`: a running cluster expects this member. */
  #state: 'waiting' | 'withdrawn' | 'over' = 'waiting';

  /** Registers with a discovery service, if there is one. Rejects with CONFIG_INVALID or SERVER_START_REFUSED. */
  static async open(
    config: Config,
    data: Situation['data'],
    ports: FirstStartPorts,
  ): Promise<FirstStart> {
    const { autoRejoin, autoJoinUrls } = config.selfHealing;
    const isNew = config.initialClusterState === 'new';
    // Without auto-rejoin, such a member joins no other cluster. It must fail before it registers.
    const misplaced = isNew && !autoRejoin ? ports.disks.findMisplaced() : undefined;
    if (misplaced !== undefined) throw misplaced;
    const listed = await initialClusterOf(config, ports.names);
    const discovers = isNew && data !== 'corrupt';
    const plan = newClusterPlan(
      config,
      discovers ? await resolveInitialCluster(config, listed, ports) : listed,
    );
    const autoJoins = plan.own.peerURLs.every((url) => autoJoinUrls.includes(url));
    const situation = { plan, isNew, autoRejoin, autoJoins, data };
    const findOwn = ownFinder(situation, { ...config, listed }, ports.names);
    const survey = new PeerSurvey(
      { others: plan.others, timeoutMs: peerTimeoutMs(config), findOwn },
      ports,
    );
    return new FirstStart(config, situation, survey, ports);
  }

  private constructor(
    config: Config,
    situation: Situation,
    survey: PeerSurvey,
    ports: FirstStartPorts,
  ) {
    const { plan, autoRejoin, data } = situation;
    this.#config = config;
    this.#situation = situation;
    this.#survey = survey;
    this.#ports = ports;
    if (autoRejoin && data === 'none' && creatorOf(plan).id === plan.member)
      this.#proposal = drawClusterId(plan, ports.random);
  }

  /** The response to the peer request `report`. Peers create a cluster on the strength of it. */
  report(): string | undefined {
    const { plan, isNew, autoRejoin, data } = this.#situation;
    const { disks } = this.#ports;
    if (this.#state === 'withdrawn' || data === 'corrupt') return undefined;
    if (autoRejoin) {
      // A volume that is not mounted may hold a WAL.
      if (this.#state === 'over' || disks.hasWal() || disks.unmounted([]).length > 0)
        return undefined;
    } else if (!isNew && this.#latest.running.every(hasData)) return undefined;
    const permitsBootstrap = this.#bootstrap === 'permitted';
    return emptyReport(plan.member, { proposal: this.#proposal, permitsBootstrap });
  }

  /** Permits this process to create a cluster, as `--initial-cluster-state new` would. */
  permitBootstrap(): void {
    this.#bootstrap = 'permitted';
  }

  /** Asks the peers once, and changes nothing. The dry run stops here. */
  async judge(roundMs = ROUND_MS): Promise<Decision> {
    const { disks, senders } = this.#ports;
    const { plan, autoRejoin, data } = this.#situation;
    const survey = (this.#latest = await this.#survey.round(roundMs));
    const proposed = survey.empty.find(({ peer }) => peer.id === creatorOf(plan).id)?.proposal;
    if (autoRejoin && data === 'none' && proposed !== undefined && isIdOf(plan, proposed))
      this.#proposal = proposed;
    const decision = decide(this.#situation, {
      ...survey,
      proposal: this.#proposal,
      permitsBootstrap: this.#bootstrap === 'permitted',
      hasAskedToRejoin: this.#hasAskedToRejoin,
      isConfirmed: ({ id }) => disks.confirmations.has(id),
      unmounted: (remembered) => disks.unmounted(remembered),
      misplaced: autoRejoin ? disks.findMisplaced() : undefined,
      senders: senders === undefined ? [] : senders.remainingMs > 0 ? undefined : senders.all,
    });
    return decision.kind === 'join' ? this.#unlessIncompatible(decision) : decision;
  }

  /**
   * Waits until this member may start. Only corrupt data limits that time. With auto-rejoin, resolves to
   * undefined if a volume with a WAL is mounted meanwhile. Rejects with SERVER_START_REFUSED or FileError.
   */
  async plan(): Promise<BootstrapPlan | undefined> {
    const { disks, scheduler, clock } = this.#ports;
    const { plan, data, autoRejoin } = this.#situation;
    const hasFoundWal = (): boolean => autoRejoin && data === 'none' && disks.hasWal();
    const log = new WaitLog(this.#ports);
    const startMs = clock.monotonicMs();
    try {
      for (let round = 1; ; round++) {
        const decision = await this.judge();
        if (hasFoundWal()) return undefined;
        const result = await this.#carryOut(decision);
        if (!('reason' in result)) {
          disks.confirmations.remove(result.member);
          return result;
        }
        if (data !== 'corrupt') this.#noteWait(result, log);
        else if (plan.others.length === 0 || clock.monotonicMs() - startMs >= CORRUPT_WAIT_MS)
          throw this.#irreplaceable(result);
        await sleep(scheduler, decision === result ? this.#pauseMs(round) : RETRY_MS);
      }
    } finally {
      this.#state = 'over';
    }
  }

  /** Ends no later than the time of listening for senders, for which every new cluster waits. */
  #pauseMs(round: number): number {
    const listenMs = this.#ports.senders?.remainingMs ?? 0;
    return Math.min(PAUSE_STEP_MS * round, PAUSE_MS_MAX, listenMs > 0 ? listenMs : Infinity);
  }

  async #unlessIncompatible(decision: Decision & { kind: 'join' }): Promise<Decision> {
    const { isNew, autoJoins } = this.#situation;
    if (isNew || autoJoins || decision.plan === undefined) return decision;
    const { remote } = this.#ports;
    const error = await checkVersions(decision.plan.others, remote, requestTimeoutMs(this.#config));
    return error === undefined ? decision : { kind: 'refuse', error };
  }

  async #carryOut(decision: Decision): Promise<BootstrapPlan | Wait> {
    const { disks, logger } = this.#ports;
    if (decision.kind === 'refuse') throw decision.error;
    if (decision.kind === 'wait') return decision;
    if (decision.kind === 'create') return decision.plan;
    if (decision.kind === 'join') {
      if (decision.plan !== undefined) return decision.plan;
      // A learner that cannot start would keep all later members from joining.
      disks.rehearse();
      return this.#askLeader(decision, 'join', this.#situation.plan.own.peerURLs.join());
    }
    const { peerURLs, id } = decision.own;
    if (!this.#hasAskedToRejoin) {
      disks.rehearse();
      logger.warn(
        'this member has lost its data; asking the leader to replace it with a new member',
        {
          'former-member-id': hexId(id),
        },
      );
    }
    this.#hasAskedToRejoin = true;
    const request: RejoinRequest = { urls: peerURLs.join(), id: hexId(id) };
    return this.#askLeader(decision, 'rejoin', JSON.stringify(request));
  }

  /**
   * The leader is unknown, so the request goes to all members, and the others reject it. If the response is
   * lost, the next round finds this member listed as added.
   */
  async #askLeader(
    { cluster, own }: Extract<Decision, { kind: 'join' | 'replace' }> & { own?: ClusterMember },
    rpc: Extract<ExtensionRpc, 'join' | 'rejoin'>,
    text: string,
  ): Promise<BootstrapPlan | Wait> {
    const { silent } = this.#latest;
    const skipped = [own, ...silent.map(({ peer }) => memberAt(peer.peerURLs, cluster))];
    const call = this.#ports.peerCallerFor(cluster.id);
    const calls = cluster.members
      .filter((to) => !skipped.includes(to))
      .map((to) => call(to, rpc, text));
    try {
      const id = await Promise.any(calls.map(async (hex) => BigInt(`0x${await hex}`)));
      return joiningPlan(id, cluster, own);
    } catch (error) {
      const reasons = (error as AggregateError).errors.map(messageOf);
      if (silent.length > 0) reasons.unshift(noResponse({ silent }));
      const action = rpc === 'join' ? 'add it as a learner' : 'replace it';
      return { kind: 'wait', reason: `no leader has agreed to ${action}: ${reasons.join('; ')}` };
    }
  }

  #noteWait(wait: Wait, log: WaitLog): void {
    log.note(wait);
    if (wait.remedy?.kind === 'restart') this.#state = 'withdrawn';
    if (wait.remedy?.kind !== 'bootstrap' || this.#bootstrap !== 'unasked') return;
    this.#bootstrap = 'needed';
    this.#ports.onBootstrapNeeded();
  }

  #irreplaceable({ reason }: Wait): ServerError {
    return new ServerError(
      'SERVER_START_REFUSED',
      `member ${this.#config.name} cannot be replaced: ${reason}`,
    );
  }
}

/** The body of `rejoin`, as JSON. */
export interface RejoinRequest {
  /** The member's peer URLs as the membership lists them, joined by commas. */
  readonly urls: string;
  /** Hex ID of the member that has lost its data. */
  readonly id: string;
}
