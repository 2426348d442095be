/**
 * Decides how a member with auto-rejoin starts when its data is missing or corrupt.
 *
 * A member that has lost its WAL has forgotten its votes and the entries it acknowledged. Under its
 * old ID it could vote twice in a term, or help to elect a leader that lacks committed entries.
 * Several wiped members could even bootstrap a second, empty cluster with the same IDs. So an empty
 * member surveys the other initial members before it writes anything (HEAL-I5), and then:
 *
 * - bootstraps, if no peer has data and all agree on a new cluster (`new-cluster.ts`);
 * - joins with the ID that it has in the cluster, if it has never started;
 * - sends `rejoin` to have the leader replace it (`readmit.ts`), if it may have run before;
 * - sends `join` to be added as a learner (`auto-join.ts`), if the cluster does not list it;
 * - or waits. A peer that does not respond may hold the only copy of the data.
 */
import { defined } from '../../base/assert.ts';
import { messageOf } from '../../base/error-text.ts';
import type { MemberId } from '../../base/ids.ts';
import type { Clock } from '../../base/ports/clock.ts';
import type { Random } from '../../base/ports/random.ts';
import { type ClusterMember, hexId } from '../../member/cluster/member.ts';
import { ServerError } from '../../member/cluster/server-error.ts';
import { type Config, electionTimeoutMs, requestTimeoutMs } from '../../member/config/config.ts';
import { type InitialCluster, initialClusterOf } from '../../member/config/initial-cluster.ts';
import { urlTexts } from '../../member/config/member-url.ts';
import {
  type BootstrapPlan,
  type BootstrapPorts,
  newClusterPlan,
  planBootstrap,
  resolveInitialCluster,
} from '../../member/data-dir/bootstrap-plan.ts';
import { checkVersions } from '../../member/data-dir/join.ts';
import type { StorageIdentity } from '../../member/data-dir/open-storage.ts';
import type { FoundCluster } from '../../member/data-dir/remote-cluster.ts';
import type { TaskPorts } from '../../member/runtime/task-ports.ts';
import { sleep } from '../../member/runtime/tasks/async-calls.ts';
import { mayJoin } from './auto-join.ts';
import { isIdOf, NewCluster } from './new-cluster.ts';
import {
  hasStarted,
  memberAt,
  noResponse,
  type Survey,
  type SurveyPorts,
  surveyPeers,
} from './peer-survey.ts';
import type { RejoinRequest } from './readmit.ts';

/**
 * Attempts of a corrupt member to get replaced, {@link TRY_MS} apart: enough for an election, and
 * for the leader to notice the disconnection. An empty member retries without limit.
 */
const TRIES = 15;
const TRY_MS = 1000;
/** An empty member's first retry delay. It grows linearly up to {@link TRY_MS}. */
const FIRST_PAUSE_MS = 50;
/** An unchanged reason for waiting is logged again after this many attempts. */
const REMINDER_TRIES = 30;
/** Upper bound of `#networkMs`, the allowance for network latency in peer request timeouts. */
const NETWORK_MS_MAX = 30_000;

/** This member's data directory and WAL directory. */
export interface LocalDisks {
  hasWal(): boolean;
  /**
   * Returns the mount points that have no volume mounted. Checks `expected`, and the configured
   * mount points that contain the data.
   */
  unmounted(expected: readonly string[]): readonly string[];
  /** Dry run of the disk operations of a rejoin; leaves the data as it was. Throws FileError. */
  rehearse(): void;
}

export interface RejoinPorts
  extends BootstrapPorts,
    SurveyPorts,
    Pick<TaskPorts, 'scheduler' | 'logger'> {
  readonly disks: LocalDisks;
  readonly clock: Clock;
  readonly random: Random;
  /**
   * Called at most once, when no member has data, and creating a cluster requires
   * {@link Rejoin.permitBootstrap}.
   */
  readonly onBootstrapNeeded: () => void;
}

/** The result of one attempt: a plan, or the reason for waiting, as text for the operator. */
type Step = BootstrapPlan | string;

/**
 * Plans the start of one process, before it joins raft. Apart from the dry run it writes nothing:
 * the caller carries out the plan, and quarantines corrupt data.
 */
export class Rejoin {
  readonly #config: Config;
  readonly #ports: RejoinPorts;
  /** The negotiation of a new cluster ID. Set only while {@link planEmptyStart} waits. */
  #newCluster: NewCluster | undefined;
  /**
   * The allowance for network latency that is added to each peer request's timeout. It follows the
   * duration of the last `surveyPeers` call, so timeouts grow after a request has timed out.
   */
  #networkMs: number;
  #bootstrap: 'unasked' | 'needed' | 'permitted' = 'unasked';
  #hasAskedToRejoin = false;

  constructor(config: Config, ports: RejoinPorts) {
    let discovered: Promise<readonly string[]> | undefined;
    this.#config = config;
    this.#networkMs = electionTimeoutMs(config);
    // Register with the discovery service only once, however often the start is planned.
    this.#ports = { ...ports, discover: (...args) => (discovered ??= ports.discover(...args)) };
  }

  /**
   * The response to the peer request `report` while {@link planEmptyStart} waits; else undefined.
   * Peers bootstrap on the strength of it, so none is given while a configured volume is not
   * mounted: that volume may hold a WAL.
   */
  report(): string | undefined {
    const { disks } = this.#ports;
    if (this.#newCluster === undefined || disks.hasWal() || disks.unmounted([]).length > 0)
      return undefined;
    return JSON.stringify({
      ...this.#newCluster.report,
      permitsBootstrap: this.#bootstrap === 'permitted',
    });
  }

  /** Permits this process to create a cluster, as `--initial-cluster-state new` would. */
  permitBootstrap(): void {
    this.#bootstrap = 'permitted';
  }

  /**
   * Waits, without a time limit, until an empty member may start, and resolves to its plan.
   * Resolves to undefined if there is a WAL, or if one appears because a volume is mounted late.
   * Rejects with CONFIG_INVALID, SERVER_START_REFUSED or FileError.
   */
  async planEmptyStart(): Promise<BootstrapPlan | undefined> {
    const { disks, random, scheduler, logger } = this.#ports;
    if (disks.hasWal()) return undefined;
    const initial = await this.#initialCluster();
    let logged = '';
    const newCluster = new NewCluster(newClusterPlan(this.#config, initial), random);
    this.#newCluster = newCluster;
    try {
      for (let tries = 0; !disks.hasWal(); tries++) {
        const step = this.#missingVolumes([]) ?? (await this.#tryEmptyStart(initial, newCluster));
        // A volume with a WAL may have been mounted while the peers were being queried.
        if (typeof step !== 'string') return disks.hasWal() ? undefined : step;
        if (step !== logged || tries % REMINDER_TRIES === 0)
          logger.warn(
            'this member has no data; waiting until it can safely bootstrap or join the cluster',
            { reason: step },
          );
        logged = step;
        await sleep(scheduler, Math.min(FIRST_PAUSE_MS * (tries + 1), TRY_MS));
      }
      return undefined;
    } finally {
      this.#newCluster = undefined;
    }
  }

  /**
   * Plans the start for a WAL that has an identity but no entries, as an interrupted first start
   * leaves it. That ID has never voted, so it is safe to keep. If the cluster lists it as added but
   * not started, the member joins, whatever `--initial-cluster-state` says. Resolves to undefined
   * if the flags have to decide.
   */
  async planResumedStart({ member, cluster }: StorageIdentity): Promise<BootstrapPlan | undefined> {
    const initial = await this.#initialCluster();
    const [found] = listingsOf(initial, await this.#survey(initial));
    if (found?.own.id === member && found.own.name === '') return joiningPlan(member, found);
    const plan = newClusterPlan(this.#config, initial);
    const isFounder = plan.member === member && isIdOf(plan, cluster);
    return isFounder ? { ...plan, cluster } : undefined;
  }

  /**
   * Has the cluster replace this member, whose data is corrupt, and resolves to the plan for
   * joining with the new ID. Only then may the caller quarantine the data. Rejects with FileError,
   * or after {@link TRIES} attempts with SERVER_START_REFUSED and the last reason.
   */
  async planReplacement(): Promise<BootstrapPlan> {
    const initial = await initialClusterOf(this.#config, this.#ports.names);
    let step: Step = '--initial-cluster names no other member';
    for (let tries = 0; tries < TRIES && initial.members.length > 1; tries++) {
      const survey = await this.#survey(initial);
      const [found] = listingsOf(initial, survey);
      step = found === undefined ? notFound(initial, survey) : await this.#replace(found, survey);
      if (typeof step !== 'string') return step;
      await sleep(this.#ports.scheduler, TRY_MS);
    }
    const text = `member ${initial.own.name} cannot be replaced: ${step}`;
    throw new ServerError('SERVER_START_REFUSED', text);
  }

  async #initialCluster(): Promise<InitialCluster> {
    const listed = await initialClusterOf(this.#config, this.#ports.names);
    return this.#isNew ? resolveInitialCluster(this.#config, listed, this.#ports) : listed;
  }

  async #survey(initial: InitialCluster): Promise<Survey> {
    const { clock } = this.#ports;
    const sinceMs = clock.monotonicMs();
    const { others } = newClusterPlan(this.#config, initial);
    const survey = await surveyPeers(others, this.#networkMs, this.#ports);
    const tookMs = Math.min(Math.ceil(clock.monotonicMs() - sinceMs), NETWORK_MS_MAX);
    this.#networkMs = Math.max(tookMs, electionTimeoutMs(this.#config));
    return survey;
  }

  get #isNew(): boolean {
    return this.#config.initialClusterState === 'new';
  }

  /** Queries the peers once, and decides whether to bootstrap, join, rejoin or keep waiting. */
  async #tryEmptyStart(initial: InitialCluster, newCluster: NewCluster): Promise<Step> {
    const survey = await this.#survey(initial);
    const mayCreate = this.#isNew || this.#bootstrap === 'permitted' || survey.permitsBootstrap;
    const step = newCluster.decide(survey, mayCreate);
    const areAllEmpty = survey.empty.size === initial.members.length - 1;
    if (areAllEmpty && !mayCreate && this.#bootstrap === 'unasked') {
      this.#bootstrap = 'needed';
      this.#ports.onBootstrapNeeded();
    }
    return step ?? this.#enterCluster(initial, survey);
  }

  /** Decides how a member without data joins a cluster whose other members have data. */
  async #enterCluster(initial: InitialCluster, survey: Survey): Promise<Step> {
    const urls = urlTexts(initial.own.peerUrls);
    const autoJoins = mayJoin(urls, this.#config.selfHealing.autoJoinUrls);
    const listings = listingsOf(initial, survey);
    const [found] = listings;
    // A peer whose data is from an earlier bootstrap lists this member too, under another cluster
    // ID.
    const candidates = found === undefined ? survey.running : listings;
    if (new Set(candidates.map(({ cluster }) => cluster.id)).size > 1)
      return 'the other members of --initial-cluster belong to different clusters';
    if (found === undefined) {
      if (autoJoins) return this.#join(urls, survey);
      // After a `rejoin`, the leader may be between removing this member and adding the new one.
      if (this.#hasAskedToRejoin) return notFound(initial, survey);
      if (this.#isNew) throw new ServerError('SERVER_START_REFUSED', notFound(initial, survey));
    } else if (!isUnstarted(found, survey)) {
      return this.#replace(found, survey);
    } else if (found.own.name === '') {
      // This member was added at runtime, perhaps by an earlier `rejoin`, so its ID cannot be
      // derived from the flags.
      return this.#joinAsAdded(found, this.#isNew || autoJoins);
    }
    // Fall back to the normal start, which also matches peer URLs by their resolved addresses.
    const plan = await planBootstrap(this.#config, this.#ports);
    const listed = found ?? listingsWhere(survey, ({ id }) => id === plan.member)[0];
    if (listed?.own.id !== plan.member) return 'the peers disagree about the ID of this member';
    if (!isUnstarted(listed, survey)) return this.#replace(listed, survey);
    return { ...plan, cluster: listed.cluster.id };
  }

  /**
   * Plans the start of a member that was added at runtime. Unlike etcd, does not require the
   * membership to match `--initial-cluster`: more members may have been added since.
   */
  async #joinAsAdded(found: Found, skipsVersionCheck: boolean): Promise<BootstrapPlan> {
    const plan = joiningPlan(found.own.id, found);
    if (!skipsVersionCheck)
      await checkVersions(plan.others, this.#ports.remote, requestTimeoutMs(this.#config));
    return plan;
  }

  /**
   * Asks the leader, once, to add this member as a learner. If the response is lost, the next
   * attempt finds this member listed as unstarted, and joins with that ID.
   */
  async #join(urls: readonly string[], { running }: Survey): Promise<Step> {
    const { cluster } = defined(running[0], 'at least one peer must have data');
    // Check the disks first: a learner that cannot start would keep all later members from joining.
    this.#ports.disks.rehearse();
    const call = this.#ports.peerCallerFor(cluster.id, this.#networkMs);
    const id = await leadersResponse(cluster.members.map((to) => call(to, 'join', urls.join())));
    if (typeof id === 'bigint') return joiningPlan(id, { cluster });
    return `no leader has agreed to add it as a learner: ${id.join('; ')}`;
  }

  /**
   * Sends `rejoin` once. The removal cannot be undone, so it is requested only if every volume that
   * the peers remember for this member is mounted, and the dry run has passed (HEAL-I9).
   */
  async #replace(found: Found, survey: Survey): Promise<Step> {
    const { peerCallerFor, disks, logger } = this.#ports;
    const { own, cluster } = found;
    const missing = this.#missingVolumes(
      survey.running.flatMap(({ report }) => report?.mountPoints[hexId(own.id)] ?? []),
    );
    if (missing !== undefined) return missing;
    if (!this.#hasAskedToRejoin) {
      disks.rehearse();
      logger.warn(
        'this member has lost its data; asking the leader to replace it with a new member',
        { 'former-member-id': hexId(own.id) },
      );
    }
    this.#hasAskedToRejoin = true;
    // Ask the members added after the bootstrap too, though `survey` covers only initial members.
    const skipped = [own, ...survey.silent.map(({ peerURLs }) => memberAt(peerURLs, cluster))];
    const call = peerCallerFor(cluster.id, this.#networkMs);
    const request: RejoinRequest = { urls: own.peerURLs.join(), id: hexId(own.id) };
    const id = await leadersResponse(
      cluster.members
        .filter((to) => !skipped.includes(to))
        .map((to) => call(to, 'rejoin', JSON.stringify(request))),
    );
    if (typeof id === 'bigint') return joiningPlan(id, found);
    const reasons = survey.silent.length === 0 ? id : [noResponse(survey), ...id];
    return `no leader has agreed to replace it: ${reasons.join('; ')}`;
  }

  /** The reason for waiting if a volume is not mounted; otherwise undefined. */
  #missingVolumes(expected: readonly string[]): string | undefined {
    const missing = [...new Set(this.#ports.disks.unmounted(expected))];
    if (missing.length === 0) return undefined;
    const remedy = missing.every((point) => expected.includes(point))
      ? 'run etcdutl-ts member replace'
      : 'remove it from /etc/fstab if it is gone for good';
    return `no volume is mounted at ${missing.join(', ')}, where the data of this member belongs; mount one, or ${remedy}`;
  }
}

/** This member's entry in a running peer's membership. */
interface Found {
  readonly own: ClusterMember;
  readonly cluster: FoundCluster;
}

/**
 * This member's entry in each running peer's member list, matched by peer URL. The peer with the
 * highest applied index comes first.
 */
function listingsOf(initial: InitialCluster, survey: Survey): Found[] {
  const urls = urlTexts(initial.own.peerUrls);
  return listingsWhere(survey, ({ peerURLs }) => peerURLs.some((url) => urls.includes(url)));
}

function listingsWhere({ running }: Survey, isOwn: (member: ClusterMember) => boolean): Found[] {
  return running.flatMap(({ cluster }) =>
    cluster.members.filter(isOwn).map((own) => ({ own, cluster })),
  );
}

/**
 * The leader is unknown, so `join` and `rejoin` go to all members, and the others reject them.
 * Resolves to the member ID in the leader's response, or else to all rejections.
 */
async function leadersResponse(calls: readonly Promise<string>[]): Promise<MemberId | string[]> {
  const reasons: string[] = [];
  for (const response of await Promise.allSettled(calls)) {
    if (response.status === 'fulfilled') return BigInt(`0x${response.value}`);
    reasons.push(messageOf(response.reason));
  }
  return reasons;
}

/** Whether the member may keep its ID, because the peers' responses show that it has never run. */
function isUnstarted({ own, cluster }: Found, survey: Survey): boolean {
  if (hasStarted(own, survey)) return false;
  // A learner does not vote, and its acknowledgements commit nothing.
  if (own.isLearner) return true;
  const voters = cluster.members.filter(({ isLearner }) => !isLearner);
  const responders = survey.running.filter(
    ({ peer }) => memberAt(peer.peerURLs, cluster)?.isLearner !== true,
  );
  // Require responses from enough voters to intersect every quorum that included this member.
  if (responders.length < Math.ceil(voters.length / 2)) return false;
  // Only an initial member has a name before it publishes its attributes, and it may have voted by
  // then, so it is replaced. The exception is a cluster with a voter that lacks auto-rejoin and
  // could not serve `rejoin`: there the member keeps its ID, as in etcd.
  return own.name === '' || responders.some(({ report }) => report === undefined);
}

/** The plan for joining the running cluster as `member`, with an empty log. */
function joiningPlan(
  member: MemberId,
  { own, cluster }: Partial<Found> & Pick<Found, 'cluster'>,
): BootstrapPlan {
  const others = cluster.members.filter((other) => other !== own);
  return { member, cluster: cluster.id, initialMembers: undefined, others };
}

/** Explains why {@link listingsOf} found nothing. */
function notFound({ own }: InitialCluster, survey: Survey): string {
  if (survey.running.length > 0)
    return `the running cluster has no member at ${urlTexts(own.peerUrls).join()}; run etcdctl member add`;
  return survey.silent.length > 0 ? noResponse(survey) : 'no other member has data';
}
