/** Removes a dead member and adds one in its place, through the API of any etcd, unless that would cost the quorum. */
import { messageOf } from '../../base/error-text.ts';
import { RpcError } from '../../grpc/index.ts';
import { ClusterService, MaintenanceService, type Member } from '../../pb/index.ts';
import { CareError } from '../care/chore.ts';
import { Session } from '../client/session.ts';
import { hexId } from '../cluster/member.ts';

/** A cluster refuses changes for five seconds after one of its members has connected. */
const TRIES = 10;
const TRY_MS = 1000;

export interface Replacement {
  /** Name or id of the dead member. */
  readonly member: string;
  /** Empty for those of the dead one. */
  readonly peerURLs: readonly string[];
}

export interface Replaced {
  readonly former: Member;
  readonly added: Member | undefined;
  readonly others: readonly Member[];
}

/** Rejects with CARE_REFUSED and RpcError. */
export async function replaceMember(
  session: Session,
  wanted: Replacement,
  pause: (ms: number) => Promise<void>,
): Promise<Replaced> {
  const { MemberList, MemberRemove, MemberAdd } = ClusterService.methods;
  const { members } = await session.call(MemberList, {});
  const [former, twin] = members.filter(
    ({ ID, name }) => wanted.member === name || wanted.member === hexId(ID),
  );
  if (former === undefined)
    throw refused(`${wanted.member} is none of the members: ${namesOf(members)}`);
  if (twin !== undefined) throw refused(`several members are named ${wanted.member}: give the id`);
  const others = members.filter((member) => member !== former);
  const peerURLs = [...(wanted.peerURLs.length > 0 ? wanted.peerURLs : former.peerURLs)];
  const holders = others.filter((other) => other.peerURLs.some((url) => peerURLs.includes(url)));
  if (holders.length > 0) throw refused(`${namesOf(holders)} has these peer URLs`);
  await checkQuorum(session, former, members);
  await patiently(() => session.call(MemberRemove, { ID: former.ID }), pause);
  try {
    const { member } = await patiently(
      () => session.call(MemberAdd, { peerURLs, isLearner: former.isLearner }),
      pause,
    );
    return { former, added: member, others };
  } catch (error) {
    const rest = `etcdctl member add ${wanted.member} --peer-urls ${peerURLs.join()}`;
    throw refused(
      `${wanted.member} is removed, but no member added (${messageOf(error)}); run: ${rest}`,
    );
  }
}

async function checkQuorum(
  session: Session,
  former: Member,
  members: readonly Member[],
): Promise<void> {
  const answers = await Promise.all(members.map((member) => isRunning(session, member)));
  const dead = members.filter((_, at) => answers[at] !== true);
  if (!dead.includes(former)) throw refused(`${namesOf([former])} is still running: stop it first`);
  const voters = members.filter(({ isLearner }) => !isLearner);
  const [alive, quorum] = [
    voters.filter((voter) => !dead.includes(voter)).length,
    (voters.length >> 1) + 1,
  ];
  if (alive >= quorum) return;
  throw refused(
    `${alive} of ${voters.length} voters answer, and the quorum is ${quorum}; silent: ${namesOf(dead)}. ` +
      'Start one of them, or restore the cluster from a backup',
  );
}

async function isRunning(
  { options }: Session,
  { ID, clientURLs: endpoints }: Member,
): Promise<boolean> {
  if (endpoints.length === 0) return false;
  const session = new Session({
    ...options,
    endpoints,
    user: undefined,
    timeoutMs: 2 * options.dialTimeoutMs,
  });
  try {
    return (await session.call(MaintenanceService.methods.Status, {})).header?.memberId === ID;
  } catch (error) {
    // One that asks for a login is there, too.
    return (
      error instanceof RpcError && error.code !== 'Unavailable' && error.code !== 'DeadlineExceeded'
    );
  } finally {
    session.close();
  }
}

async function patiently<T>(
  call: () => Promise<T>,
  pause: (ms: number) => Promise<void>,
): Promise<T> {
  for (let tries = 1; ; tries++) {
    try {
      return await call();
    } catch (error) {
      if (tries === TRIES || !messageOf(error).includes('unhealthy cluster')) throw error;
      await pause(TRY_MS);
    }
  }
}

function namesOf(members: readonly Member[]): string {
  return members.map(({ name, ID }) => name || hexId(ID)).join(', ');
}

function refused(reason: string): CareError {
  return new CareError('CARE_REFUSED', reason);
}
