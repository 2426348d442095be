/**
 * Decides how a member without usable data starts (FIRST-I1). `README.md` has the rules as a table.
 *
 * A member that has lost its WAL has forgotten its votes and the entries that it acknowledged. Under its
 * old ID it could help to elect a leader that lacks committed entries, and several such members could
 * create a second, empty cluster. It cannot tell that loss from a first start, so it needs evidence.
 */
import type { ClusterId, MemberId } from '../../base/ids.ts';
import { type ClusterMember, hasPublished, hexId, nameOf } from '../cluster/member.ts';
import { ServerError, startRefused } from '../cluster/server-error.ts';
import type { BootstrapPlan } from '../data-dir/bootstrap.ts';
import type { StorageIdentity } from '../data-dir/open-storage.ts';
import type { FoundCluster } from '../data-dir/remote-cluster.ts';
import { creatorOf, isIdOf } from './empty-report.ts';
import type { Evidence, RunningPeer, Situation } from './evidence.ts';
import { memberAt } from './survey.ts';

/** What an operator can do to end a wait. */
export type Remedy =
  | { readonly kind: 'bootstrap' }
  | { readonly kind: 'confirm'; readonly member: MemberId }
  /** Nothing else ends it. Empty peers must not count this member towards their quorum. */
  | { readonly kind: 'restart'; readonly hint: string };

export interface Wait {
  readonly kind: 'wait';
  readonly reason: string;
  readonly remedy?: Remedy | undefined;
}

export type Decision =
  | { readonly kind: 'create'; readonly plan: BootstrapPlan }
  /** Without a plan, the leader must first add this member as a learner. */
  | { readonly kind: 'join'; readonly cluster: FoundCluster; readonly plan?: BootstrapPlan }
  | { readonly kind: 'replace'; readonly cluster: FoundCluster; readonly own: ClusterMember }
  | Wait
  | { readonly kind: 'refuse'; readonly error: ServerError };

/** A running peer that lists this member. */
type Listing = RunningPeer & { readonly own: ClusterMember };

const LOST_DATA_HINT =
  'This member has run before, but its data is not here, and voting under its old ID could lose ' +
  'acknowledged writes. Attach its volume, or correct --data-dir. If the data is lost, run ' +
  'etcdutl-ts member replace, or set --auto-rejoin on all members';
const EXPECTED_HINT =
  "Attach this member's volume, or correct --data-dir. If its data is lost, first list all members in " +
  '--initial-cluster, and set --initial-cluster-state existing. Then run etcdutl-ts member replace, ' +
  'or set --auto-rejoin on all members. To create an empty cluster, stop the old members, and restart this one';
const NEEDS_BOOTSTRAP =
  'no member has data, and --initial-cluster-state is existing; restore a backup, or create an empty cluster with etcdutl-ts bootstrap';

export function decide(situation: Situation, evidence: Evidence): Decision {
  const { data, autoRejoin, isNew } = situation;
  const [found] = listingsIn(evidence);
  if (data === 'corrupt')
    return found === undefined ? wait(notListed(situation, evidence)) : replace(found, evidence);
  if (!autoRejoin)
    return (isNew ? undefined : checkAsEtcd(evidence)) ?? byPeers(situation, evidence);
  if (data === 'none') return awaitVolumes(evidence, []) ?? byPeers(situation, evidence);
  return resume(situation, evidence, data);
}

/** The ID in a WAL without entries has never voted, so the start goes on as it had begun. */
function resume(
  situation: Situation,
  evidence: Evidence,
  { member, cluster }: StorageIdentity,
): Decision {
  const [found] = listingsIn(evidence);
  // A peer may have met it before its first entry arrived.
  if (found?.own.id === member && !isPublished(found, evidence)) return join(situation, found);
  const isInitial = member === situation.plan.member && isIdOf(situation.plan, cluster);
  if (isInitial && found === undefined) return create(situation, evidence, cluster);
  return decide({ ...situation, autoRejoin: false }, evidence);
}

function byPeers(situation: Situation, evidence: Evidence): Decision {
  const { running, proposal } = evidence;
  // A member that was empty when the ID was proposed cannot have voted in that cluster.
  if (proposal !== undefined && running.some(({ cluster }) => cluster.id === proposal))
    return create(situation, evidence, proposal);
  return running.some(hasData)
    ? enterCluster(situation, evidence)
    : formCluster(situation, evidence);
}

/** etcd joins only a cluster that responds, and whose members are those of `--initial-cluster`. */
function checkAsEtcd(evidence: Evidence): Decision | undefined {
  const { running, empty, silent } = evidence;
  if (running.some(({ own }) => own !== undefined)) return undefined;
  const causes = [
    ...silent.flatMap(({ errors }) => errors),
    ...empty.map(({ peer }) => `${nameOf(peer)} has no data`),
  ];
  const error =
    running[0]?.mismatch ??
    startRefused(
      'cannot fetch cluster info from peer urls: could not retrieve cluster information from the given URLs',
      causes.join('; ') || '--initial-cluster has no other member',
    );
  return refuseUnlessPending(error, evidence);
}

/** No peer that responds has data. */
function formCluster(situation: Situation, evidence: Evidence): Decision {
  const { plan, isNew, autoRejoin } = situation;
  const agreeing = listingsIn(evidence).filter((one) => !isNew || isInitialIn(situation, one));
  const absent = awaitMembers(situation, evidence, agreeing);
  if (absent !== undefined) return absent;
  const [found] = agreeing;
  if (found !== undefined && !isNew) return join(situation, found);
  const cluster = found?.cluster.id ?? (autoRejoin ? agreedId(situation, evidence) : plan.cluster);
  if (typeof cluster !== 'bigint') return cluster;
  return awaitNoStranger(situation, evidence) ?? create(situation, evidence, cluster);
}

/** Waits unless enough members are empty, or `agreeing`: they run in the cluster that this one would. */
function awaitMembers(
  situation: Situation,
  evidence: Evidence,
  agreeing: readonly Listing[],
): Decision | undefined {
  const { plan, isNew, autoRejoin } = situation;
  const { running, empty, silent } = evidence;
  const [found] = agreeing;
  const others = running.filter(
    (one) => one.cluster.id !== found?.cluster.id || !agreeing.includes(one as Listing),
  );
  // As in etcd, a quorum of a new cluster need not wait for the rest. Fewer members prove nothing.
  const present = 1 + empty.length + running.length - others.length;
  const isQuorum = present > plan.initialMembers.length / 2 || plan.hasNewId;
  if (isNew && !autoRejoin ? isQuorum : silent.length + others.length === 0) return undefined;
  if (silent.length === 0) return wait(otherFlags(others.map(({ peer }) => peer)));
  if (isNew || found === undefined) return wait(noResponse(evidence));
  return isConfirmed(situation, found, evidence) ? undefined : awaitWitnesses(found, evidence);
}

/** With auto-rejoin, all members are empty. The creator starts once each has accepted its proposal. */
function agreedId({ plan, isNew }: Situation, evidence: Evidence): ClusterId | Decision {
  const { empty, proposal } = evidence;
  const mayCreate = isNew || [evidence, ...empty].some((one) => one.permitsBootstrap === true);
  if (!mayCreate) return wait(NEEDS_BOOTSTRAP, { kind: 'bootstrap' });
  const creator = creatorOf(plan);
  if (proposal === undefined || creator.id !== plan.member)
    return wait(`no member has data; waiting for ${creator.name} to create the cluster`);
  const pending = empty.filter((one) => one.proposal !== proposal).map(({ peer }) => peer);
  return pending.length === 0 ? proposal : wait(otherFlags(pending));
}

/**
 * `--initial-cluster` lacks the members that were added later, and under kubeadm it names only this one.
 * Their dials show that its cluster already runs (FIRST-I4).
 */
function awaitNoStranger({ plan }: Situation, { senders }: Evidence): Decision | undefined {
  if (senders === undefined) return wait('listening for the members of a running cluster');
  const stranger = senders.find(
    ({ id, cluster }) =>
      !plan.others.some((other) => hexId(other.id) === id) &&
      // One of several initial members may merely have another token.
      (plan.others.length === 0 || (cluster !== undefined && isIdOf(plan, cluster))),
  );
  if (stranger === undefined) return undefined;
  const reason = `failed to create a new cluster: the member at ${JSON.stringify(stranger.urls)} expects a member of its own cluster at this peer URL`;
  return wait(reason, { kind: 'restart', hint: EXPECTED_HINT });
}

/** A peer has data. */
function enterCluster(situation: Situation, evidence: Evidence): Decision {
  const { plan, isNew, autoRejoin } = situation;
  const listings = listingsIn(evidence);
  const [found] = listings;
  // A peer whose data is from an earlier bootstrap lists this member too, under another cluster ID.
  const clusters = (found === undefined ? evidence.running : listings).map((one) => one.cluster);
  if (new Set(clusters.map(({ id }) => id)).size > 1)
    return wait('the other members of --initial-cluster belong to different clusters');
  // The members of that cluster may be about to be wiped too.
  if (isNew && !autoRejoin && found?.own.id !== plan.member)
    return wait(otherCluster(situation, clusters[0] as FoundCluster));
  if (found === undefined) return enterUnlisted(situation, evidence, clusters[0] as FoundCluster);
  if (isPublished(found, evidence) || isMet(found, evidence)) {
    if (autoRejoin) return replace(found, evidence);
    const message = `member ${hexId(found.own.id)} has already been bootstrapped`;
    return { kind: 'refuse', error: startRefused(message, LOST_DATA_HINT) };
  }
  return enterUnseen(situation, evidence, found);
}

function enterUnlisted(situation: Situation, evidence: Evidence, cluster: FoundCluster): Decision {
  if (situation.autoJoins) return { kind: 'join', cluster };
  const reason = notListed(situation, evidence);
  // The leader may be between removing this member and adding its replacement.
  if (evidence.hasAskedToRejoin) return wait(reason);
  return refuseUnlessPending(new ServerError('SERVER_START_REFUSED', reason), evidence);
}

/** The cluster lists this member, and no peer that responds has seen it run. */
function enterUnseen(situation: Situation, evidence: Evidence, found: Listing): Decision {
  const { own, cluster } = found;
  // A learner does not vote, and its acknowledgements commit nothing.
  if (own.isLearner || isConfirmed(situation, found, evidence)) return join(situation, found);
  const voters = cluster.members.filter(({ isLearner }) => !isLearner);
  const witnesses = listingsIn(evidence).filter(
    (one) => one.own.id === own.id && memberAt(one.peer.peerURLs, cluster)?.isLearner === false,
  );
  // Half of the voters intersect every quorum that included this member.
  if (witnesses.length < voters.length / 2) return awaitWitnesses(found, evidence);
  // An initial member votes before it publishes itself, so it is replaced if the leader can do that.
  const isReplaceable = situation.autoRejoin && witnesses.every((one) => one.report !== undefined);
  return own.name !== '' && isReplaceable ? replace(found, evidence) : join(situation, found);
}

/** Whether something other than the peers shows that this ID has never voted. */
function isConfirmed(
  { plan, data, autoRejoin }: Situation,
  { own }: Listing,
  evidence: Evidence,
): boolean {
  if (typeof data === 'object' && data.member === own.id) return true;
  return (plan.hasNewId && !autoRejoin) || evidence.isConfirmed(own);
}

function awaitWitnesses({ own }: Listing, evidence: Evidence): Decision {
  const absent = [
    ...(evidence.silent.length === 0 ? [] : [noResponse(evidence)]),
    ...evidence.empty.map(({ peer }) => `${nameOf(peer)} has no data`),
  ];
  const reason = ['too few voters confirm that this member has never run', ...absent].join('; ');
  return wait(reason, { kind: 'confirm', member: own.id });
}

function create({ plan }: Situation, { misplaced }: Evidence, cluster: ClusterId): Decision {
  if (misplaced !== undefined) return { kind: 'refuse', error: misplaced };
  return { kind: 'create', plan: { ...plan, cluster } };
}

function join(situation: Situation, found: Listing): Decision {
  const { own, cluster } = found;
  // An initial member writes the entries that its peers have written. Any other gets them from the leader.
  const plan =
    situation.isNew && isInitialIn(situation, found)
      ? { ...situation.plan, cluster: cluster.id }
      : joiningPlan(own.id, cluster, own);
  return { kind: 'join', cluster, plan };
}

/** The removal cannot be undone, so every volume that the peers remember must be mounted (FIRST-I5). */
function replace({ own, cluster }: Listing, evidence: Evidence): Decision {
  const remembered = evidence.running.flatMap(
    ({ report }) => report?.mountPoints[hexId(own.id)] ?? [],
  );
  return awaitVolumes(evidence, remembered) ?? { kind: 'replace', cluster, own };
}

function awaitVolumes(
  { unmounted }: Evidence,
  remembered: readonly string[],
): Decision | undefined {
  const missing = [...new Set(unmounted(remembered))];
  if (missing.length === 0) return undefined;
  const remedy = missing.every((point) => remembered.includes(point))
    ? 'run etcdutl-ts member replace'
    : 'remove it from /etc/fstab if it is gone for good';
  return wait(
    `no volume is mounted at ${missing.join(', ')}, where the data of this member belongs; mount one, or ${remedy}`,
  );
}

function refuseUnlessPending(error: ServerError, evidence: Evidence): Decision {
  const isPending = evidence.silent.some((one) => one.isPending === true);
  return isPending ? wait(noResponse(evidence)) : { kind: 'refuse', error };
}

function wait(reason: string, remedy?: Remedy): Decision {
  return { kind: 'wait', reason, remedy };
}

/** The plan for joining with an empty log. `own` is the entry that `member` has or replaces. */
export function joiningPlan(
  member: MemberId,
  cluster: FoundCluster,
  own?: ClusterMember,
): BootstrapPlan {
  const others = cluster.members.filter((other) => other !== own);
  return { member, cluster: cluster.id, initialMembers: undefined, others };
}

/** The newest membership comes first. A peer that lags may still list this member's predecessor. */
function listingsIn({ running }: Evidence): Listing[] {
  const applied = ({ report }: Listing): number => report?.appliedIndex ?? 0;
  const isAdded = ({ own }: Listing): number => Number(own.name === '');
  return running
    .filter((one): one is Listing => one.own !== undefined)
    .sort((a, b) => applied(b) - applied(a) || isAdded(b) - isAdded(a));
}

function isInitialIn({ plan }: Situation, { own, cluster }: Listing): boolean {
  return own.id === plan.member && isIdOf(plan, cluster.id);
}

/** Whether the peer may have more than its bootstrap entries. */
export function hasData({ cluster, report }: RunningPeer): boolean {
  return report?.hasData === true || cluster.members.some(hasPublished);
}

/** Whether a peer has the member's client URLs. */
function isPublished({ own: { id } }: Listing, { running }: Evidence): boolean {
  return running.some(({ cluster }) =>
    cluster.members.some((one) => one.id === id && hasPublished(one)),
  );
}

/** Members with auto-rejoin introduce themselves as soon as they connect. */
function isMet({ own: { id } }: Listing, { running }: Evidence): boolean {
  return running.some(({ report }) => report?.mountPoints[hexId(id)] !== undefined);
}

export function noResponse({ silent }: Pick<Evidence, 'silent'>): string {
  const names = `no response from ${silent.map(({ peer }) => nameOf(peer)).join(', ')}`;
  return [names, ...silent.flatMap(({ errors }) => errors)].join('; ');
}

function notListed({ plan }: Situation, evidence: Evidence): string {
  if (evidence.running.length > 0)
    return `the running cluster has no member at ${plan.own.peerURLs.join()}; run etcdctl member add`;
  if (evidence.silent.length > 0) return noResponse(evidence);
  return plan.others.length > 0
    ? 'no other member has data'
    : '--initial-cluster names no other member';
}

function otherCluster({ plan }: Situation, { id }: FoundCluster): string {
  return (
    `the running cluster ${hexId(id)} has no member ${hexId(plan.member)}. To join it, run etcdctl member add ` +
    'and set --initial-cluster-state existing. All members of a new cluster need the same ' +
    '--initial-cluster and --initial-cluster-token, and none may serve another cluster'
  );
}

function otherFlags(peers: readonly ClusterMember[]): string {
  return `no agreement on a new cluster with ${peers.map(nameOf).join(', ')} yet; all members need the same --initial-cluster and --initial-cluster-token`;
}
