/**
 * Decides whether a member without data may use the ID in its plan (STORAGE-I6).
 *
 * A member that has lost its WAL has forgotten its votes and the entries that it acknowledged. Under
 * its old ID it could help to elect a leader that lacks committed entries. It cannot tell that loss
 * from a first start, so it asks the other members, and writes nothing until one of these holds:
 *
 * - a peer lists it as published: the start fails;
 * - a peer whose cluster has served lists it as unpublished: it starts;
 * - v2 discovery has registered it: it starts, also because it could not register again after a restart;
 * - a quorum of the members, including this one, has never served, and no peer serves another cluster,
 *   as a survivor does after a restore: the cluster is new, and it starts.
 *
 * Fewer empty members prove nothing, since they may all have lost their data. They could not elect a
 * leader either, so the wait delays no new cluster.
 */
import { messageOf } from '../../base/error-text.ts';
import type { MemberId } from '../../base/ids.ts';
import type { Logger } from '../../base/ports/logger.ts';
import type { Scheduler } from '../../base/ports/scheduler.ts';
import { type ClusterMember, hasPublished, hexId, nameOf } from '../cluster/member.ts';
import { startRefused } from '../cluster/server-error.ts';
import type { BootstrapPlan } from './bootstrap-plan.ts';
import { emptyReportOf } from './empty-report.ts';
import type { FoundCluster, RemoteCluster } from './remote-cluster.ts';

/** How long a round waits for its slowest peer. A later response counts in the next round. */
const ROUND_MS = 1000;
/** The pause after the first round. It grows linearly up to {@link PAUSE_MS_MAX}. */
const FIRST_PAUSE_MS = 20;
const PAUSE_MS_MAX = 250;
/** The reason for waiting is logged after these rounds, about a second, and then after each 120. */
const QUIET_ROUNDS = 10;
const REMINDER_ROUNDS = 120;

const LOST_DATA_HINT =
  'This member has run before, but its data is not here, and voting under its old ID could lose ' +
  'acknowledged writes. Attach its volume, or correct --data-dir. If the data is lost, run ' +
  'etcdutl-ts member replace, or set --auto-rejoin on all members';

export interface FirstStartPorts {
  readonly remote: RemoteCluster;
  /** Sends the peer request `report`. */
  readonly requestReport: (peer: ClusterMember) => Promise<string>;
  readonly scheduler: Scheduler;
  readonly logger: Logger;
}

/** What one peer says about this member. */
type Evidence =
  | { readonly kind: 'published' | 'unpublished' | 'never-served' }
  | { readonly kind: 'none' | 'other-cluster'; readonly reason: string };

const NO_RESPONSE: Evidence = { kind: 'none', reason: 'no response' };

export class FirstStart {
  readonly #plan: BootstrapPlan;
  readonly #timeoutMs: number;
  readonly #ports: FirstStartPorts;
  readonly #evidence = new Map<MemberId, Evidence>();
  readonly #inFlight = new Map<MemberId, Promise<void>>();

  /** `timeoutMs` limits each request. */
  constructor(plan: BootstrapPlan, timeoutMs: number, ports: FirstStartPorts) {
    this.#plan = plan;
    this.#timeoutMs = timeoutMs;
    this.#ports = ports;
  }

  /** Repeats {@link ask}, without a time limit, until this member may start. */
  async wait(): Promise<'new-cluster' | 'running-cluster'> {
    const { scheduler, logger } = this.#ports;
    for (let round = 1; ; round++) {
      const reason = await this.ask();
      const isNew = this.#plan.initialMembers !== undefined && this.#count('unpublished') === 0;
      if (reason === undefined) return isNew ? 'new-cluster' : 'running-cluster';
      if (round % REMINDER_ROUNDS === QUIET_ROUNDS)
        logger.warn('this member has no data; waiting for peers to show that it is new', {
          reason,
        });
      const pauseMs = Math.min(FIRST_PAUSE_MS * round, PAUSE_MS_MAX);
      await new Promise<void>((resume) => scheduler.after(pauseMs, resume));
    }
  }

  /**
   * Asks all other members once. Resolves to undefined if this member may start, or else to the
   * reason why that is unknown. Rejects with SERVER_START_REFUSED if it has run before.
   */
  async ask(roundMs = ROUND_MS): Promise<string | undefined> {
    const { member, others, initialMembers } = this.#plan;
    const responses = Promise.all(others.map((peer) => this.#update(peer)));
    await new Promise<void>((resume) => {
      const timer = this.#ports.scheduler.after(roundMs, resume);
      void responses.then(() => timer.cancel()).then(resume);
    });
    if (this.#count('published') > 0)
      throw startRefused(`member ${hexId(member)} has already been bootstrapped`, LOST_DATA_HINT);
    if (this.#count('unpublished') > 0 || this.#plan.hasNewId === true) return undefined;
    const neverServed = this.#count('never-served');
    // A joining member's cluster exists, so any list of its members is evidence.
    if (initialMembers === undefined && neverServed > 0) return undefined;
    const isQuorum = neverServed + 1 > (initialMembers?.length ?? Infinity) / 2;
    if (isQuorum && this.#count('other-cluster') === 0) return undefined;
    return others
      .flatMap((peer) => {
        const evidence = this.#evidence.get(peer.id) ?? NO_RESPONSE;
        return 'reason' in evidence ? `${nameOf(peer)}: ${evidence.reason}` : [];
      })
      .join('; ');
  }

  #count(kind: Evidence['kind']): number {
    return [...this.#evidence.values()].filter((evidence) => evidence.kind === kind).length;
  }

  #update(peer: ClusterMember): Promise<void> {
    const { id } = peer;
    const updated =
      this.#inFlight.get(id) ??
      this.#evidenceOf(peer).then((evidence) => {
        if (this.#evidence.get(id)?.kind !== 'published') this.#evidence.set(id, evidence);
        this.#inFlight.delete(id);
      });
    this.#inFlight.set(id, updated);
    return updated;
  }

  /** Never rejects. */
  async #evidenceOf(peer: ClusterMember): Promise<Evidence> {
    const { remote, requestReport } = this.#ports;
    // A peer that waits as this member does has no member list.
    const report = emptyReportOf(peer.id, requestReport(peer));
    try {
      const lists = peer.peerURLs.map((url) => remote.cluster(url, this.#timeoutMs));
      return evidenceIn(await Promise.any(lists), this.#plan.member);
    } catch (error) {
      if ((await report) !== undefined) return { kind: 'never-served' };
      const causes: unknown[] = (error as AggregateError).errors;
      return { kind: 'none', reason: causes.map(messageOf).join(', ') };
    }
  }
}

function evidenceIn({ id, members }: FoundCluster, member: MemberId): Evidence {
  const own = members.find((listed) => listed.id === member);
  if (own === undefined) {
    const reason =
      `its cluster ${hexId(id)} has no member ${hexId(member)}. To join it, run etcdctl member add ` +
      'and set --initial-cluster-state existing. All members of a new cluster need the same ' +
      '--initial-cluster and --initial-cluster-token, and none may serve another cluster';
    return { kind: members.some(hasPublished) ? 'other-cluster' : 'none', reason };
  }
  if (hasPublished(own)) return { kind: 'published' };
  return { kind: members.some(hasPublished) ? 'unpublished' : 'never-served' };
}
