/**
 * A member that has lost its data has forgotten its votes and what it acknowledged. So it has the leader
 * remove it, and add a new member at the same URLs: no data goes anywhere where it did not go before.
 */
import { messageOf } from '../../base/error-text.ts';
import type { ClusterId } from '../../base/ids.ts';
import { type ClusterMember, hexId } from '../cluster/member.ts';
import { replacementRefusal } from '../cluster/quorum-rules.ts';
import { ServerError } from '../cluster/server-error.ts';
import type { Config } from '../config/config.ts';
import { initialClusterOf } from '../config/initial-cluster.ts';
import { urlTexts } from '../config/member-url.ts';
import { type BootstrapPlan, type BootstrapPorts, othersUrls } from '../storage/bootstrap-plan.ts';
import { type FoundCluster, firstAnswer } from '../storage/remote-cluster.ts';
import { type Ask, CareError, type ChorePorts, caughtUp, nameOf, reconfigured } from './chore.ts';

/** Enough for an election, and for the leader to see that the former process is gone. */
const TRIES = 15;
const TRY_MS = 1000;

export interface RejoinPorts
  extends Pick<BootstrapPorts, 'names' | 'remote'>,
    Pick<ChorePorts, 'scheduler' | 'logger'> {
  readonly askIn: (cluster: ClusterId) => Ask;
}

/**
 * The plan for a member without data, if a running cluster has a member at its URLs; undefined when it is
 * to start as usual. Rejects with SERVER_START_REFUSED and the reasons of the others.
 */
export async function planRejoining(
  config: Config,
  ports: RejoinPorts,
): Promise<BootstrapPlan | undefined> {
  const initial = await initialClusterOf(config, ports.names);
  const ownUrls = urlTexts(initial.own.peerUrls);
  const found = await firstAnswer(othersUrls(initial), (url) => ports.remote.cluster(url, TRY_MS));
  const former = found?.members.find(({ peerURLs }) =>
    peerURLs.some((url) => ownUrls.includes(url)),
  );
  if (found?.members.some(({ clientURLs }) => clientURLs.length > 0) !== true) return undefined;
  if (former === undefined) {
    // Joining compares URLs by their addresses, and has its own errors.
    if (config.initialClusterState === 'existing') return undefined;
    throw new ServerError(
      'SERVER_START_REFUSED',
      `the running cluster has no member at ${ownUrls.join()}; run etcdctl member add`,
    );
  }
  const hasRun = former.clientURLs.length > 0;
  // A founder that comes late, or a member that an operator has added.
  if (!hasRun && (former.name !== '' || config.initialClusterState === 'existing'))
    return undefined;
  const others = found.members.filter((other) => other !== former);
  const member = hasRun ? await newId(former, { id: found.id, members: others }, ports) : former.id;
  return { member, cluster: found.id, founders: undefined, others };
}

async function newId(
  former: ClusterMember,
  others: FoundCluster,
  { askIn, scheduler, logger }: RejoinPorts,
): Promise<bigint> {
  const ask = askIn(others.id);
  let reasons: string[] = [];
  logger.warn('this member has lost its data: asking to come back as a new one', {
    'former-member-id': hexId(former.id),
  });
  for (let tries = 0; tries < TRIES; tries++) {
    const answers = await Promise.allSettled(
      others.members.map((other) => ask(other, 'rejoin', former.peerURLs.join())),
    );
    for (const answer of answers)
      if (answer.status === 'fulfilled') return BigInt(`0x${answer.value}`);
    reasons = answers.flatMap((answer) =>
      answer.status === 'rejected' ? messageOf(answer.reason) : [],
    );
    await new Promise<void>((resolve) => scheduler.after(TRY_MS, resolve));
  }
  throw new ServerError(
    'SERVER_START_REFUSED',
    `member ${nameOf(former)} cannot be replaced: ${reasons.join('; ')}`,
  );
}

/** The leader's part; resolves to the id of the new member at these URLs. */
export async function readmit(
  urls: string,
  { member, peers, scheduler, logger }: ChorePorts,
): Promise<string> {
  const { raft, reconfiguration, clock } = member;
  if (!raft.isLeader) throw refused(raft.leader === 0n ? 'it knows no leader' : 'it does not lead');
  await caughtUp(member);
  const former = member.cluster.members.find(({ peerURLs }) => peerURLs.join() === urls);
  if (former === undefined) throw refused('no member has these URLs; run etcdctl member add');
  if (former.name === '') return hexId(former.id);
  const refusal = replacementRefusal(former, {
    cluster: member.cluster,
    peers,
    nowMs: clock.monotonicMs(),
  });
  if (refusal !== undefined) throw refused(refusal);
  const next = reconfiguration.newMember(former.peerURLs, former.isLearner);
  const step = (): Promise<void> =>
    reconfigured((done) =>
      member.cluster.isRemoved(former.id)
        ? reconfiguration.add(next, done)
        : reconfiguration.remove(former.id, done),
    );
  // Nobody else knows the URLs once they are removed, so this member keeps at it, as a follower too.
  for (let triesLeft = TRIES; member.cluster.member(next.id) === undefined; triesLeft--) {
    await step().catch((error: unknown) => {
      if (triesLeft <= 0) throw error;
      return new Promise<void>((resolve) => scheduler.after(TRY_MS, resolve));
    });
  }
  const fields = {
    name: former.name,
    'former-member-id': hexId(former.id),
    'member-id': hexId(next.id),
  };
  logger.warn('replaced a member, since it has lost its data', fields);
  return hexId(next.id);
}

function refused(reason: string): CareError {
  return new CareError('CARE_REFUSED', reason);
}
