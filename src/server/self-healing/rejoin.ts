/**
 * Decides how a member with auto-repair starts when it has no usable data. It may have forgotten votes
 * and acknowledged entries, so it takes its configured ID only with proof that it has none to forget.
 * Otherwise it has the leader replace it, or waits: silence is not permission.
 */
import { messageOf } from '../../base/error-text.ts';
import type { MemberId } from '../../base/ids.ts';
import { type ClusterMember, hexId, nameOf } from '../cluster/member.ts';
import { ServerError } from '../cluster/server-error.ts';
import type { Config } from '../config/config.ts';
import { type InitialCluster, initialClusterOf } from '../config/initial-cluster.ts';
import { urlTexts } from '../config/member-url.ts';
import { sleep } from '../member/tasks/async-calls.ts';
import type { TaskPorts } from '../member/tasks/task-ports.ts';
import {
  type BootstrapPlan,
  type BootstrapPorts,
  planBootstrap,
  wholeCluster,
} from '../storage/bootstrap-plan.ts';
import type { StorageIdentity } from '../storage/open-storage.ts';
import type { FoundCluster } from '../storage/remote-cluster.ts';
import type { EmptyReport } from './member-report.ts';
import {
  hasHistory,
  hasStarted,
  memberAt,
  type Survey,
  type SurveyPorts,
  surveyPeers,
} from './peer-survey.ts';
import type { RejoinRequest } from './readmit.ts';

/** For a corrupt member: enough for an election, and for the leader to see that its process is gone. */
const TRIES = 15;
const TRY_MS = 1000;
/** The first pause of an empty member; it grows to {@link TRY_MS}. */
const FIRST_PAUSE_MS = 50;
/** An unchanged reason to wait is logged again after so many tries. */
const REMINDER_TRIES = 30;

const OVERRIDE =
  'only if you know that they have no data: to bootstrap without them, start a majority of the members once without --auto-repair-interval';

/** This member's data directory and WAL directory. */
export interface LocalDisks {
  hasWal(): boolean;
  /** The volumes that are not mounted, of those in `expected` and those configured for the data. */
  unmounted(expected: readonly string[]): readonly string[];
  /** Tries what a rejoin will do on disk, and leaves the data as it is. Throws FileError. */
  rehearse(): void;
}

export interface RejoinPorts
  extends BootstrapPorts,
    SurveyPorts,
    Pick<TaskPorts, 'scheduler' | 'logger'> {
  readonly disks: LocalDisks;
  /** Unique to this process. */
  readonly nonce: string;
}

/** A plan, or what it is waiting for. */
type Step = BootstrapPlan | string;

export class Rejoin {
  /** Nonces of the empty peers, if this member bootstraps because no peer has a history. */
  nonces: readonly string[] = [];
  readonly #config: Config;
  readonly #ports: RejoinPorts;
  #isWaiting = false;
  /** The member that the cluster has been asked to replace. */
  #former: ClusterMember | undefined;

  constructor(config: Config, ports: RejoinPorts) {
    let discovered: Promise<readonly string[]> | undefined;
    this.#config = config;
    this.#ports = { ...ports, discover: (...args) => (discovered ??= ports.discover(...args)) };
  }

  /** The response to the peer request `report` while this member knows that it has no data. */
  report(): string | undefined {
    const { disks, nonce } = this.#ports;
    if (!this.#isWaiting || disks.hasWal() || disks.unmounted([]).length > 0) return undefined;
    return JSON.stringify({ nonce } satisfies EmptyReport);
  }

  /**
   * Waits until an empty member may start, and resolves to its plan; to undefined if there is a WAL,
   * or a volume with one is mounted meanwhile. Rejects with CONFIG_INVALID, SERVER_START_REFUSED or FileError.
   */
  async planEmptyStart(): Promise<BootstrapPlan | undefined> {
    const { disks, names, scheduler, logger } = this.#ports;
    if (disks.hasWal()) return undefined;
    const listed = await initialClusterOf(this.#config, names);
    const initial = this.#isNew ? await wholeCluster(this.#config, listed, this.#ports) : listed;
    let logged = '';
    this.#isWaiting = true;
    try {
      for (let tries = 0; !disks.hasWal(); tries++) {
        const step = this.#missingVolumes([]) ?? (await this.#tryEmptyStart(initial));
        if (typeof step !== 'string') return disks.hasWal() ? undefined : step;
        if (step !== logged || tries % REMINDER_TRIES === 0)
          logger.warn('this member has no data, and waits before it starts', { reason: step });
        logged = step;
        await sleep(scheduler, Math.min(FIRST_PAUSE_MS * (tries + 1), TRY_MS));
      }
      return undefined;
    } finally {
      this.#isWaiting = false;
    }
  }

  /** The plan for a WAL that an interrupted start has left without entries: its ID has never voted. */
  async planResumedStart(identity: StorageIdentity): Promise<BootstrapPlan> {
    const initial = await initialClusterOf(this.#config, this.#ports.names);
    const found = findOwn(initial, await surveyPeers(initial, this.#ports));
    const isAdded = found?.own.id === identity.member && found.own.name === '';
    return isAdded ? joiningPlan(identity.member, found) : planBootstrap(this.#config, this.#ports);
  }

  /**
   * Has the cluster replace a member whose data is corrupt. Rejects with SERVER_START_REFUSED and the
   * reasons of the peers, or with FileError.
   */
  async planReplacement(): Promise<BootstrapPlan> {
    const initial = await initialClusterOf(this.#config, this.#ports.names);
    let step: Step = '--initial-cluster names no other member';
    for (let tries = 0; tries < TRIES && initial.members.length > 1; tries++) {
      const survey = await surveyPeers(initial, this.#ports);
      const found = findOwn(initial, survey);
      step = found === undefined ? notFound(initial, survey) : await this.#replace(found, survey);
      if (typeof step !== 'string') return step;
      await sleep(this.#ports.scheduler, TRY_MS);
    }
    const text = `member ${initial.own.name} cannot be replaced: ${step}`;
    throw new ServerError('SERVER_START_REFUSED', text);
  }

  get #isNew(): boolean {
    return this.#config.initialClusterState === 'new';
  }

  async #tryEmptyStart(initial: InitialCluster): Promise<Step> {
    const survey = await surveyPeers(initial, this.#ports);
    const { running, silent, nonces } = survey;
    const isUnused = !running.some(hasHistory);
    // A peer that bootstrapped after it saw this very process empty proves that it has never voted.
    const isExpected = running.some(
      ({ report }) => report?.nonces.includes(this.#ports.nonce) === true,
    );
    if (this.#isNew && (isExpected || (isUnused && silent.length === 0))) {
      this.nonces = nonces;
      return planBootstrap(this.#config, this.#ports);
    }
    if (this.#isNew && isUnused) return `${noResponse(survey)}; ${OVERRIDE}`;
    const found = findOwn(initial, survey);
    if (found === undefined) {
      if (running.length === 0 || this.#former !== undefined) return notFound(initial, survey);
      // Joining compares URLs by their addresses, and has its own errors.
      if (!this.#isNew) return this.#joinByAddress(survey);
      throw new ServerError('SERVER_START_REFUSED', notFound(initial, survey));
    }
    if (!isUnstarted(found, survey)) return this.#replace(found, survey);
    if (this.#isNew && found.own.name === '') return joiningPlan(found.own.id, found);
    const plan = await planBootstrap(this.#config, this.#ports);
    return plan.member === found.own.id ? plan : 'the peers disagree about the ID of this member';
  }

  async #joinByAddress(survey: Survey): Promise<Step> {
    const plan = await planBootstrap(this.#config, this.#ports);
    const found = survey.running.flatMap(({ cluster }) =>
      cluster.members.filter(({ id }) => id === plan.member).map((own) => ({ own, cluster })),
    )[0];
    if (found === undefined) return 'the peers disagree about the ID of this member';
    return isUnstarted(found, survey) ? plan : this.#replace(found, survey);
  }

  async #replace(found: Found, survey: Survey): Promise<Step> {
    const { askIn, disks, logger } = this.#ports;
    const { own, cluster } = found;
    const missing = this.#missingVolumes(
      survey.running.flatMap(({ report }) => report?.mountPoints[hexId(own.id)] ?? []),
    );
    if (missing !== undefined) return missing;
    if (this.#former === undefined) {
      disks.rehearse();
      logger.warn('this member has lost its data: asking to come back as a new one', {
        'former-member-id': hexId(own.id),
      });
    }
    this.#former = own;
    // Members that were added later are not in the survey, and one of them may lead.
    const unheard = survey.silent.flatMap(({ peerURLs }) => memberAt(peerURLs, cluster) ?? []);
    const asked = cluster.members.filter((other) => other !== own && !unheard.includes(other));
    const responses = await Promise.allSettled(
      asked.map((other) => askIn(cluster.id)(other, 'rejoin', rejoinText(found, other, survey))),
    );
    const reasons = survey.silent.length === 0 ? [] : [noResponse(survey)];
    for (const response of responses) {
      if (response.status === 'fulfilled') return joiningPlan(BigInt(`0x${response.value}`), found);
      reasons.push(messageOf(response.reason));
    }
    return `no leader has agreed to replace it: ${reasons.join('; ')}`;
  }

  #missingVolumes(expected: readonly string[]): string | undefined {
    const missing = [...new Set(this.#ports.disks.unmounted(expected))];
    if (missing.length === 0) return undefined;
    return `no volume is mounted at ${missing.join(', ')}, where the data of this member belongs; mount one, or run etcdutl-ts member replace`;
  }
}

/** This member, as a running peer knows it. */
interface Found {
  readonly own: ClusterMember;
  readonly cluster: FoundCluster;
}

function findOwn(initial: InitialCluster, { running }: Survey): Found | undefined {
  const urls = urlTexts(initial.own.peerUrls);
  return running.flatMap(({ cluster }) => {
    const own = memberAt(urls, cluster);
    return own === undefined ? [] : [{ own, cluster }];
  })[0];
}

/** Whether the responses prove that the member has never run, so that it may keep its ID. */
function isUnstarted({ own, cluster }: Found, survey: Survey): boolean {
  if (hasStarted(own, survey)) return false;
  if (own.isLearner) return true;
  const voters = cluster.members.filter(({ isLearner }) => !isLearner);
  const heard = survey.running.filter(
    ({ peer }) => memberAt(peer.peerURLs, cluster)?.isLearner !== true,
  );
  // Each quorum that this member was part of has a member among so many.
  if (heard.length < Math.ceil(voters.length / 2)) return false;
  // An initial member may vote before it is published. Peers without auto-repair cannot replace it.
  return own.name === '' || heard.some(({ report }) => report === undefined);
}

/** Only a peer that has sent a report is known to accept the ID. */
function rejoinText({ own, cluster }: Found, to: ClusterMember, { running }: Survey): string {
  const urls = own.peerURLs.join();
  const acceptsId = running.some(
    ({ peer, report }) => report !== undefined && memberAt(peer.peerURLs, cluster) === to,
  );
  return acceptsId ? JSON.stringify({ urls, id: hexId(own.id) } satisfies RejoinRequest) : urls;
}

function joiningPlan(member: MemberId, { own, cluster }: Found): BootstrapPlan {
  const others = cluster.members.filter((other) => other !== own);
  return { member, cluster: cluster.id, founders: undefined, others };
}

function noResponse({ silent }: Survey): string {
  return `no response from ${silent.map(nameOf).join(', ')}`;
}

function notFound({ own }: InitialCluster, survey: Survey): string {
  if (survey.running.length > 0)
    return `the running cluster has no member at ${urlTexts(own.peerUrls).join()}; run etcdctl member add`;
  return survey.silent.length > 0 ? noResponse(survey) : 'no other member has data';
}
