/**
 * Decides whether this member sends its clients elsewhere (decision 0026): only while it is in
 * trouble itself, and other members serve or may serve. `api/redirect` acts on the decision.
 * The same comparison decides whether a stall fails the probes of a load balancer.
 */
import type { Revision } from '../../../base/ids.ts';
import type { Logger } from '../../../base/ports/logger.ts';
import type { MemberEvents } from '../member-events.ts';
import { CONDITIONS, type HealthConditions } from './conditions.ts';
import type { Health, HealthOptions, HealthPorts } from './health.ts';
import type { PeerHealth } from './peer-health.ts';
import type { Trouble, TroubleKind } from './self-check.ts';

/**
 * While the trouble lasts, a verdict is kept for this many ticks after its evidence is gone, so
 * that redirection does not flap.
 */
const LINGER_TICKS = 20;
/**
 * Consecutive reads that a peer must serve to count as serving. One is not enough: it may complete
 * just as an election ends, a moment before this member learns of the new leader.
 */
const READS_MIN = 2;
/** A peer counts as healthier if this member has waited this many times as long as the peer. */
const WAIT_RATIO_MIN = 3;

const TROUBLE_TEXTS: Readonly<Record<TroubleKind, string>> = {
  'cut-off': 'it is cut off from the leader or the quorum',
  lagging: 'it lags behind the leader',
  disk: 'its disk does not keep up',
};

/**
 * - `confirmed`: a peer serves.
 * - `isolated`: the voters that this member cannot reach are a quorum, and so may be serving.
 */
type Verdict = 'confirmed' | 'isolated';

export interface RedirectionPorts extends Pick<HealthPorts, 'state'> {
  readonly health: Health;
  readonly events: MemberEvents;
  readonly conditions: HealthConditions;
  readonly logger: Logger;
}

export class Redirection {
  /** Why this member redirects its clients; undefined if it does not. */
  cause: { readonly trouble: TroubleKind; readonly verdict: Verdict } | undefined;
  /** The calls and streams that were sent elsewhere. */
  redirectedCalls = 0;
  readonly options: HealthOptions;
  readonly #ports: RedirectionPorts;
  /** The revision at each tick of the last two election timeouts without a trouble. */
  readonly #revisions: Revision[] = [];
  #lingerTicks = 0;
  /** The troubles that were logged since redirection began. They can alternate under load. */
  readonly #logged = new Set<TroubleKind>();
  #isStarted = false;

  constructor(options: HealthOptions, ports: RedirectionPorts) {
    this.options = options;
    this.#ports = ports;
  }

  /** The revision two election timeouts before the trouble. */
  get recentRevision(): Revision {
    return this.#revisions[0] ?? Infinity;
  }

  /** The cluster's compact revision, if a peer that serves has just reported it. */
  get peerCompactRevision(): Revision | undefined {
    const reported = [...this.#ports.health.peers.values()].flatMap(({ reads, ticks, report }) =>
      reads >= READS_MIN && ticks <= 1 ? (report.compactRevision ?? []) : [],
    );
    return reported.length === 0 ? undefined : Math.max(...reported);
  }

  /** To be called when the member begins to serve clients. */
  start(): void {
    this.#isStarted = this.options.redirectClients;
  }

  /** To be called at each tick of raft, after that of `Health`. */
  tick(): void {
    const { events, health, state, conditions } = this.#ports;
    conditions.isStallTolerated = this.#isStallTolerated;
    const { trouble } = health.self;
    if (trouble === undefined) this.#revisions.push(state().store.currentRevision);
    if (this.#revisions.length > 2 * this.options.electionTicks) this.#revisions.shift();
    const previous = this.cause;
    const cause = trouble && this.#findCause(trouble);
    if (cause?.trouble !== previous?.trouble || cause?.verdict !== previous?.verdict) {
      this.cause = cause;
      this.#report();
      events.redirectionChanged.emit();
    }
    if (cause !== undefined) events.redirecting.emit();
  }

  get #voters(): PeerHealth[] {
    const { state, health } = this.#ports;
    const voters = state().cluster.members.filter(({ isLearner }) => !isLearner);
    return voters.flatMap(({ id }) => health.peers.get(id) ?? []);
  }

  /**
   * Whether this member's stall should not fail its probes yet, because no other voter is
   * healthier. Decided apart from redirection: apply runs ahead of the disk, so a stall need not be
   * a trouble.
   */
  get #isStallTolerated(): boolean {
    const { disk, isOutpaced } = this.#ports.health;
    const { stall } = disk;
    if (stall === undefined || stall.durationMs >= this.options.requestTimeoutMs) return false;
    const isHealthier = ({ contact, isSynced, report, reportTicks }: PeerHealth): boolean => {
      if (contact !== 'responds' || isSynced === false) return false;
      // etcd reports neither its wait nor what it has synced.
      if (report.waitMs === undefined) return isSynced === undefined && isOutpaced;
      // Add the report's age to the peer's wait: no new report arrives while a read is pending at
      // that peer, whose disk may hang too.
      const ageMs = (reportTicks - 1) * this.options.heartbeatIntervalMs;
      return WAIT_RATIO_MIN * (report.waitMs + ageMs) <= stall.durationMs;
    };
    return this.cause?.verdict !== 'confirmed' && !this.#voters.some(isHealthier);
  }

  #findCause(trouble: Trouble): Redirection['cause'] {
    if (!this.#isStarted || this.#ports.state().cluster.isLearner) return undefined;
    const found = this.#judge(trouble, this.#voters);
    this.#lingerTicks = found === undefined ? this.#lingerTicks - 1 : LINGER_TICKS;
    const verdict = found ?? (this.#lingerTicks > 0 ? this.cause?.verdict : undefined);
    return verdict && { trouble: trouble.kind, verdict };
  }

  #judge(trouble: Trouble, voters: readonly PeerHealth[]): Verdict | undefined {
    const { heartbeatIntervalMs } = this.options;
    const serves = ({ reads, ticks, readTicks, report }: PeerHealth): boolean => {
      if (reads < READS_MIN || report.waitMs === Infinity) return false;
      // Even a peer with a slow disk is better than a member that is cut off.
      const pastMs =
        trouble.kind === 'cut-off'
          ? 0
          : Math.max(readTicks * heartbeatIntervalMs, report.waitMs ?? 0);
      return WAIT_RATIO_MIN * Math.max(ticks * heartbeatIntervalMs, pastMs) <= trouble.durationMs;
    };
    if (voters.some(serves)) return 'confirmed';
    // The unreachable quorum must be all silent or all refusing, as under a partition or a
    // firewall. A mix more likely means one paused and one stopped member, and a redirected client
    // could land on the paused one.
    const isQuorum = (contact: PeerHealth['contact']): boolean =>
      2 * voters.filter((peer) => peer.contact === contact).length > voters.length + 1;
    const isIsolated = trouble.kind === 'cut-off' && (isQuorum('silent') || isQuorum('refused'));
    return isIsolated ? 'isolated' : undefined;
  }

  #report(): void {
    const { conditions, logger } = this.#ports;
    const { cause } = this;
    conditions.redirect = cause && `redirecting clients: ${TROUBLE_TEXTS[cause.trouble]}`;
    if (cause === undefined) {
      this.#logged.clear();
      return logger.info('stopped redirecting clients');
    }
    if (this.#logged.has(cause.trouble)) return;
    this.#logged.add(cause.trouble);
    logger.warn(CONDITIONS.redirect.log, {
      reason: cause.trouble,
      'peer-confirmed': cause.verdict === 'confirmed',
    });
  }
}
