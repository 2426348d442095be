/**
 * `etcdutl-ts member replace`: removes a dead member and adds a new one, through etcd's Cluster
 * API. The two steps are not atomic and a removal cannot be undone, so all checks come first.
 */

import { CodedError } from '../../base/coded-error.ts';
import { messageOf } from '../../base/error-text.ts';
import { retry } from '../../base/retry.ts';
import { hexId } from '../../member/cluster/member.ts';
import { findUrlMistake } from '../../member/config/member-url.ts';
import { ClusterService, type Member } from '../../pb/index.ts';
import type { Session } from '../../server/client/session.ts';
import type { MemberProbe, PeerView } from './member-probe.ts';

/** A precondition of the replacement does not hold. The message names it. */
class ReplaceError extends CodedError<'REPLACE_REJECTED'> {
  override readonly name = 'ReplaceError';

  constructor(message: string) {
    super('REPLACE_REJECTED', message);
  }
}

/**
 * etcd rejects membership changes with "unhealthy cluster" until its peers have been connected for
 * five seconds. The retries have to outlast that.
 */
const TRIES = 10;
const TRY_MS = 1000;
/** A member counts as down if no peer receives a message from it for this long. */
const WINDOW_MS = 3000;
/** How many windows are observed before the command fails; several, to outlast an election. */
const WINDOWS = 4;

export interface Replacement {
  /** Name or hex ID of the dead member. */
  readonly member: string;
  /** Name of the new member; empty to reuse the dead member's. */
  readonly name: string;
  /** Peer URLs of the new member; empty to reuse the dead member's. */
  readonly peerURLs: readonly string[];
}

export interface ReplacePorts {
  readonly probe: MemberProbe;
  readonly pause: (ms: number) => Promise<void>;
}

/** What a running member observed during one window. `isLeader`: at both its start and its end. */
interface Witness extends PeerView {
  readonly member: Member;
  /** Hex IDs of the peers from which the member received messages during the window. */
  readonly senders: readonly string[];
}

export interface Replaced {
  readonly oldMember: Member;
  readonly added: Member | undefined;
  /** The members that stay, for the new member's `--initial-cluster`. */
  readonly others: readonly Member[];
}

/**
 * Replaces a member; a learner is replaced by a learner. Rejects with REPLACE_REJECTED, having
 * changed nothing, if the member is unknown or ambiguous, the new name or peer URLs are taken, a
 * peer URL is mistyped, or {@link checkPeerViews} fails. If the add fails after the removal, it also
 * rejects with REPLACE_REJECTED, and the message gives the command that finishes the job. Other
 * failed calls reject with RpcError.
 */
export async function replaceMember(
  session: Pick<Session, 'call'>,
  request: Replacement,
  ports: ReplacePorts,
): Promise<Replaced> {
  const { pause } = ports;
  const { MemberList, MemberRemove, MemberAdd } = ClusterService.methods;
  const { members } = await session.call(MemberList, {});
  const [oldMember, twin] = members.filter(
    ({ ID, name }) => request.member === name || request.member === hexId(ID),
  );
  if (oldMember === undefined)
    throw new ReplaceError(
      `member ${request.member} not found; the members are: ${namesOf(members)}`,
    );
  if (twin !== undefined)
    throw new ReplaceError(
      `several members are named ${request.member}: give the member ID instead`,
    );
  const others = members.filter((member) => member !== oldMember);
  const peerURLs = [...(request.peerURLs.length > 0 ? request.peerURLs : oldMember.peerURLs)];
  const mistake = findUrlMistake(peerURLs);
  if (mistake !== undefined)
    throw new ReplaceError(`${mistake}; nothing was changed. Give the correct URL in --peer-urls`);
  const holders = others.filter((other) => other.peerURLs.some((url) => peerURLs.includes(url)));
  if (holders.length > 0)
    throw new ReplaceError(`the peer URLs are already used by ${namesOf(holders)}`);
  if (request.name !== '' && others.some(({ name }) => name === request.name))
    throw new ReplaceError(`another member is named ${request.name}`);
  // Check before each attempt: the member may come back while the cluster rejects its removal.
  await retryUnhealthy(async () => {
    await checkPeerViews(ports, oldMember, members);
    await session.call(MemberRemove, { ID: oldMember.ID });
  }, pause);
  try {
    const { member } = await retryUnhealthy(
      () => session.call(MemberAdd, { peerURLs, isLearner: oldMember.isLearner }),
      pause,
    );
    return { oldMember, added: member, others };
  } catch (error) {
    const rest = `etcdctl member add ${request.member} --peer-urls ${peerURLs.join()}`;
    throw new ReplaceError(
      `${request.member} was removed, but adding the new member failed (${messageOf(error)}); run: ${rest}`,
    );
  }
}

/**
 * Returns the members that respond. Rejects if `oldMember` does, or a quorum of voters does not.
 */
async function checkQuorum(
  probe: MemberProbe,
  oldMember: Member,
  members: readonly Member[],
): Promise<Member[]> {
  const failures = await Promise.all(members.map((member) => probe.failureOf(member)));
  const dead = members.filter((_, at) => failures[at] !== undefined);
  if (!dead.includes(oldMember))
    throw new ReplaceError(`${namesOf([oldMember])} is still running: stop it first`);
  const voters = votersOf(members);
  const [alive, quorum] = [
    voters.filter((voter) => !dead.includes(voter)).length,
    majorityOf(voters.length),
  ];
  if (alive >= quorum) return members.filter((member) => !dead.includes(member));
  const causes = dead.map((one) => `${namesOf([one])} (${failures[members.indexOf(one)]})`);
  throw new ReplaceError(
    `${alive} of ${voters.length} voters respond, and the quorum is ${quorum}; not responding: ${causes.join(', ')}. ` +
      'If they are running, add URLs that reach them to --endpoints. Otherwise start one of them, or see docs/guide/lost-quorum.md',
  );
}

/**
 * Rejects unless, within one window, the running members show that `oldMember` is down and that the
 * cluster would accept its replacement. An unreachable client URL is not enough: the member may
 * still take part in raft, and count towards the quorum.
 */
async function checkPeerViews(
  { probe, pause }: ReplacePorts,
  oldMember: Member,
  members: readonly Member[],
): Promise<void> {
  const running = await checkQuorum(probe, oldMember, members);
  const readViews = () => Promise.all(running.map((member) => probe.readPeerView(member)));
  let before = await readViews();
  for (let windows = 1; ; windows++) {
    await pause(WINDOW_MS);
    const after = await readViews();
    const witnesses = running.flatMap(
      (member, at) => witnessOf(member, before[at], after[at]) ?? [],
    );
    const objection =
      objectToRemoval(oldMember, witnesses) ??
      objectToUnsynced(witnesses) ??
      objectToAdd(oldMember, members, witnesses);
    if (objection === undefined) return;
    if (windows === WINDOWS) throw new ReplaceError(`${objection}; nothing was changed`);
    before = after;
  }
}

/** Compares two readings of a member's metrics. Undefined if either could not be read. */
function witnessOf(member: Member, before?: PeerView, after?: PeerView): Witness | undefined {
  if (before === undefined || after === undefined) return undefined;
  const senders = [...after.receivedBytes]
    .filter(([id, bytes]) => bytes !== before.receivedBytes.get(id))
    .map(([id]) => id);
  return { ...after, member, senders, isLeader: before.isLeader && after.isLeader };
}

/** Why `oldMember` cannot be considered down; undefined if it can (REPLACE-I1). */
function objectToRemoval(oldMember: Member, witnesses: readonly Witness[]): string | undefined {
  const name = namesOf([oldMember]);
  const receivers = witnesses.filter(({ senders }) => senders.includes(hexId(oldMember.ID)));
  if (receivers.length > 0)
    return `${name} is still running: it sends messages to ${namesOf(receivers.map(({ member }) => member))}. Stop it first`;
  // Silence proves something only if a live member would have had to send: there was a leader, and
  // every other witness responded to its heartbeats during the window.
  const leader = witnesses.find(({ isLeader }) => isLeader);
  if (
    leader !== undefined &&
    witnesses.every((one) => one === leader || leader.senders.includes(hexId(one.member.ID)))
  )
    return undefined;
  return (
    `failed to confirm that ${name} is down: no other member's /metrics, at its client URL, show a leader that exchanges heartbeats. ` +
    'If you are sure, use etcdctl member remove and member add'
  );
}

/**
 * Why the changes might not commit (REPLACE-I3): a voter whose disk hangs still responds and sends
 * heartbeats. The dead member is already not counted, so no voter needs to be spare. Only the leader
 * knows what a member of etcd has synced, so its count is preferred.
 */
function objectToUnsynced(witnesses: readonly Witness[]): string | undefined {
  const counting = witnesses.filter(({ spareVoters }) => spareVoters !== undefined);
  const witness = counting.find(({ isLeader }) => isLeader) ?? counting[0];
  if (witness?.spareVoters === undefined || witness.spareVoters >= 0) return undefined;
  return `fewer than a quorum of voters have synced recent writes, according to ${namesOf([witness.member])}. Find the sick member with etcdctl endpoint health --cluster`;
}

/**
 * Why the cluster would reject the new member; undefined if it would not (REPLACE-I2). Applies the
 * connectivity rules of `--strict-reconfig-check` to the cluster without `oldMember`. Every witness
 * has to pass, since any member may receive the MemberAdd request.
 */
function objectToAdd(
  oldMember: Member,
  members: readonly Member[],
  witnesses: readonly Witness[],
): string | undefined {
  const voters = votersOf(members).filter((voter) => voter !== oldMember);
  for (const { member, activePeers, needsAllVoters } of witnesses) {
    const absent = voters.filter(
      (voter) => voter !== member && !activePeers.includes(hexId(voter.ID)),
    );
    const needed = needsAllVoters
      ? voters.length
      : Math.min(voters.length, majorityOf(voters.length + 1));
    if (voters.length - absent.length < needed)
      return `the cluster would reject the new member, since ${namesOf([member])} is not connected to ${namesOf(absent)}`;
  }
  return undefined;
}

function votersOf(members: readonly Member[]): Member[] {
  return members.filter(({ isLearner }) => !isLearner);
}

function majorityOf(count: number): number {
  return (count >> 1) + 1;
}

/** Retries `call` while it fails with "unhealthy cluster", up to `TRIES` attempts. */
function retryUnhealthy<T>(
  call: () => Promise<T>,
  pause: (ms: number) => Promise<void>,
): Promise<T> {
  return retry(call, {
    pause,
    delayMs: (error, failures) =>
      failures < TRIES && messageOf(error).includes('unhealthy cluster') ? TRY_MS : undefined,
  });
}

function namesOf(members: readonly Member[]): string {
  return members.map(({ name, ID }) => name || hexId(ID)).join(', ');
}
