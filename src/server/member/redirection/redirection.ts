/**
 * Decides whether this member sends its clients elsewhere (decision 0026): only while it is in
 * trouble itself, and other members serve or may serve. `api/redirect` acts on the decision.
 */
import type { Revision } from '../../../base/ids.ts';
import type { Logger } from '../../../base/ports/logger.ts';
import type { Cluster } from '../../cluster/cluster.ts';
import type { HealthConditions } from '../health-conditions.ts';
import type { MemberEvents } from '../member-events.ts';
import { PeerProbes, type PeerProbesPorts, type Verdict } from './peer-probes.ts';
import type { SelfCheck, TroubleKind } from './self-check.ts';

/** While the trouble lasts, a verdict outlasts its evidence by this many ticks, so as not to flap. */
const LINGER_TICKS = 20;

const TROUBLE_TEXTS: Readonly<Record<TroubleKind, string>> = {
  'cut-off': 'it is cut off from the leader or the quorum',
  lagging: 'it lags behind the leader',
  disk: 'its disk does not keep up',
};

export interface RedirectionOptions {
  readonly heartbeatIntervalMs: number;
  readonly electionTimeoutMs: number;
  readonly requestTimeoutMs: number;
  /** The feature gate `RedirectClients`. */
  readonly redirectClients: boolean;
}

export interface RedirectionPorts extends PeerProbesPorts {
  readonly member: { readonly cluster: Pick<Cluster, 'members' | 'localId' | 'isLearner'> };
  readonly currentRevision: () => Revision;
  readonly selfCheck: Pick<SelfCheck, 'trouble'>;
  readonly events: MemberEvents;
  readonly conditions: HealthConditions;
  readonly logger: Logger;
}

export class Redirection {
  /** Why this member redirects its clients; undefined if it does not. */
  cause: { readonly trouble: TroubleKind; readonly verdict: Verdict } | undefined;
  /** The calls and streams that were sent elsewhere. */
  redirectedCalls = 0;
  readonly options: RedirectionOptions;
  readonly #ports: RedirectionPorts;
  /** The revision at each tick of the last two election timeouts without a trouble. */
  readonly #revisions: Revision[] = [];
  /** Exists during a trouble. */
  #probes: PeerProbes | undefined;
  #lingerTicks = 0;
  /** The troubles that were logged since redirection began. They can alternate under load. */
  readonly #logged = new Set<TroubleKind>();
  #isStarted = false;

  constructor(options: RedirectionOptions, ports: RedirectionPorts) {
    this.options = options;
    this.#ports = ports;
    ports.events.roleChanged.on(() => this.#probes?.forgetReads());
  }

  /** The revision two election timeouts before the trouble. */
  get recentRevision(): Revision {
    return this.#revisions[0] ?? Infinity;
  }

  get peerCompactRevision(): Revision | undefined {
    return this.#probes?.compactRevision;
  }

  /** To be called when the member begins to serve clients. */
  start(): void {
    this.#isStarted = this.options.redirectClients;
  }

  /** To be called at each tick of raft, after that of the self-check. */
  tick(): void {
    const previous = this.cause;
    const cause = this.#findCause();
    const { events, currentRevision } = this.#ports;
    const { electionTimeoutMs, heartbeatIntervalMs } = this.options;
    if (this.#probes === undefined) this.#revisions.push(currentRevision());
    if (this.#revisions.length * heartbeatIntervalMs > 2 * electionTimeoutMs)
      this.#revisions.shift();
    if (cause?.trouble !== previous?.trouble || cause?.verdict !== previous?.verdict) {
      this.cause = cause;
      this.#report();
      events.redirectionChanged.emit();
    }
    if (cause !== undefined) events.redirecting.emit();
  }

  #findCause(): Redirection['cause'] {
    const { members, localId, isLearner } = this.#ports.member.cluster;
    const { trouble } = this.#ports.selfCheck;
    if (trouble === undefined || !this.#isStarted || isLearner) {
      this.#probes = undefined;
      return undefined;
    }
    this.#probes ??= new PeerProbes(this.options.heartbeatIntervalMs, this.#ports);
    const voters = members.filter((member) => !member.isLearner && member.id !== localId);
    const found = this.#probes.tick(trouble, voters);
    this.#lingerTicks = found === undefined ? this.#lingerTicks - 1 : LINGER_TICKS;
    const verdict = found ?? (this.#lingerTicks > 0 ? this.cause?.verdict : undefined);
    return verdict && { trouble: trouble.kind, verdict };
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
    logger.warn('redirecting clients to other members', {
      reason: cause.trouble,
      'peer-confirmed': cause.verdict === 'confirmed',
    });
  }
}
