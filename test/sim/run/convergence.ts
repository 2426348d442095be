/**
 * After the last fault: within bounded time there is one leader whom all members follow, all have
 * applied the same, hold the same, and serve; and leases that nobody keeps have ended.
 */
import { defined } from '../../../src/base/assert.ts';
import { hexId, memberJson } from '../../../src/member/cluster/member.ts';
import type { Member } from '../../../src/member/runtime/member.ts';
import { MvccError } from '../../../src/mvcc/index.ts';
import { AlarmType } from '../../../src/pb/index.ts';
import type { KvClient } from '../clients/kv-client.ts';
import { writeAsRoot } from '../clients/write-as-root.ts';
import type { SimCluster } from '../cluster/sim-cluster.ts';
import type { SimMachine } from '../cluster/sim-machine.ts';
import { SimulationError } from '../cluster/simulation-error.ts';
import { ClientConnection } from '../network/client-connection.ts';
import type { Clients } from './clients.ts';
import type { Episode } from './episode.ts';
import type { Run } from './run.ts';
import { servingMember } from './run.ts';

/** Time for an election, for late starts and snapshots, and for all that waits for them. */
const RECOVER_MS = 60_000;
/** Time for one write, whatever is still going on. */
const ANSWER_MS = 20_000;
/** Longer than a delayed message or a request stays in flight. */
const SETTLE_MS = 10_000;
/** A leader that has removed a member stops trying to add its replacement before this time. */
const ADD_AFTER_MS = 30_000;
/** Between two tries of a write. */
const RETRY_MS = 100;
/** Time for the longest lease to expire, extended by elections. */
export const EXPIRE_MS = 30_000;

/** Ends an episode. Runs `member add` where a leader died in the middle of a rejoin. */
export async function recover(run: Run): Promise<void> {
  const { cluster, figures } = run;
  for (const host of run.guests.splice(0)) host.time.pause();
  run.restartsMachines = true;
  cluster.endFaults();
  const adding = cluster.control.every(ADD_AFTER_MS, () => {
    const reconfiguration = cluster.leaders[0]?.member?.reconfiguration;
    const missing = cluster.inUse.find((one) => !one.hasWal && !membersOf(cluster).includes(one));
    if (reconfiguration === undefined || missing === undefined) return;
    figures.add('members added by the operator', 1);
    reconfiguration.add(reconfiguration.newMember([missing.peerUrl], false), () => undefined);
  });
  const serves = (machine: SimMachine): boolean =>
    !machine.isStopping && servingMember(machine)?.alarms.list(AlarmType.NONE).length === 0;
  if (run.traits.healing === 'none') await recovered(cluster);
  await run.until(
    'all members serve, without an alarm',
    () =>
      unserved(cluster) === undefined &&
      membersOf(cluster).every(serves) &&
      cluster.inUse.every(({ hasWal }) => hasWal),
  );
  adding.cancel();
  run.recoveriesMs.push(cluster.time.nowMs);
}

/** Keeps the effects of earlier episodes away from one that has its own clients and rules. */
export async function settle({ cluster }: Run, { load }: Episode): Promise<void> {
  if (load !== 'own') return;
  await cluster.pass(SETTLE_MS);
  await awaitExpiry(cluster);
  await recovered(cluster);
}

function awaitExpiry(cluster: SimCluster): Promise<void> {
  const isOver = (): boolean => membersOf(cluster).every(({ member }) => leasesOf(member) === 0);
  return cluster.run(isOver, EXPIRE_MS, 'the expiry of leases that nobody renews');
}

/** For an episode whose leases would outlast it. */
export async function revokeLeases(run: Run): Promise<void> {
  await recover(run);
  const { leader, cluster } = run;
  const listing = leader.lessor.list();
  let step = listing.next();
  while (step.done !== true) step = listing.next();
  const ids = step.value;
  await cluster.settled(Promise.all(ids.map((ID) => writeAsRoot(leader, 'leaseRevoke', { ID }))));
}

export async function converge(run: Run, clients: Clients): Promise<void> {
  const { cluster } = run;
  const { watchers, prober } = clients;
  await clients.setLoad('own');
  for (const watcher of watchers) watcher.stop();
  // What was in flight may have changed the members.
  await recovered(cluster);
  for (const machine of votersOf(cluster)) await putsThrough(cluster, prober, machine);
  await awaitExpiry(cluster);
  await checkSame(cluster);
  checkUnalarmed(cluster);
  const last = cluster.monitor.revisions.at(-1)?.revision ?? 0;
  const haveSeen = (): boolean => watchers.every((watcher) => watcher.through >= last);
  await cluster.run(haveSeen, ANSWER_MS, 'the last event for each watcher');
  for (const { host } of watchers) host.time.pause();
  await recovered(cluster);
}

/** Whatever went wrong, members have never come to hold different states. */
function checkUnalarmed(cluster: SimCluster): void {
  for (const { name, member } of membersOf(cluster)) {
    if (member?.alarms.isActive(AlarmType.CORRUPT) !== true) continue;
    throw new SimulationError(`${name} has an alarm of corruption`);
  }
}

/** All members follow one leader, and serve. */
export async function recovered(cluster: SimCluster): Promise<void> {
  try {
    await cluster.run(() => unserved(cluster) === undefined, RECOVER_MS, 'all members serve');
  } catch (error) {
    throw explained(error, unserved(cluster));
  }
}

function leasesOf(member: Member | undefined): number {
  return member?.lessor.size ?? 0;
}

function explained(error: unknown, text: string | undefined): unknown {
  if (text === undefined || !(error instanceof SimulationError)) return error;
  return new SimulationError(`${error.message} (${text})`, { cause: error.cause });
}

/** The machines of the members, as the leader knows them. */
export function membersOf(cluster: SimCluster): readonly SimMachine[] {
  const urls = cluster.membership?.flatMap(({ peerURLs }) => peerURLs) ?? [];
  return cluster.machines.filter(({ peerUrl }) => urls.includes(peerUrl));
}

/** The same of those that may vote, and take writes. */
function votersOf(cluster: SimCluster): readonly SimMachine[] {
  const voters = (cluster.membership ?? []).filter(({ isLearner }) => !isLearner);
  const urls = voters.flatMap(({ peerURLs }) => peerURLs);
  return cluster.machines.filter(({ peerUrl }) => urls.includes(peerUrl));
}

/** Why not all members serve; undefined when they do. */
function unserved(cluster: SimCluster): string | undefined {
  const { leaders } = cluster;
  const [leader] = leaders;
  if (leaders.length !== 1 || leader?.member === undefined) return `${leaders.length} leaders`;
  const members = membersOf(cluster);
  for (const machine of members) {
    const { member, name, isPublished } = machine;
    if (member === undefined || !isPublished) return `${name} does not serve`;
    if (member.raft.leader !== leader.member.raft.id) return `${name} does not follow`;
    const lag = leader.member.raft.appliedIndex - member.raft.appliedIndex;
    if (lag > LAG_MAX) return `${name} is ${lag} entries behind`;
  }
  for (const machine of cluster.machines) {
    if (machine.isUp && !members.includes(machine) && knowsMembers(machine)) {
      return `${machine.name} is no member but runs`;
    }
  }
  return uneven(cluster, LAG_MAX);
}

/**
 * Who was removed before it got any of the log, and was down meanwhile, knows nobody to ask, and
 * nobody looks for it: it waits for ever.
 */
function knowsMembers({ member }: SimMachine): boolean {
  return (member?.cluster.members.length ?? 0) > 0;
}

/** While clients write, members may be that far behind. */
const LAG_MAX = 20;

/** Which member has not applied what the leader has; undefined when all have. */
function uneven(cluster: SimCluster, lagMax = 0): string | undefined {
  const applied = membersOf(cluster).map(({ member }) => member?.raft.appliedIndex ?? 0);
  const [low, high] = [Math.min(...applied), Math.max(...applied)];
  return high - low <= lagMax ? undefined : `applied indexes are ${applied.join(', ')}`;
}

/** A write through this member is answered. */
async function putsThrough(
  cluster: SimCluster,
  writer: KvClient,
  machine: SimMachine,
): Promise<void> {
  let isAnswered = false;
  // A removal that waited in the cluster when its client was lost may happen only now.
  const isOver = (): boolean => isAnswered || machine.isRetired;
  const put = (): void => {
    const connection = new ClientConnection(cluster.network, writer.host, machine.host);
    writer.perform(
      writer.probe(),
      (answer) => {
        isAnswered ||= answer !== undefined;
        if (!isOver()) cluster.control.after(RETRY_MS, put);
      },
      connection,
    );
  };
  put();
  await cluster.run(isOver, ANSWER_MS, `an answer through ${machine.name}`);
}

/** What all members must agree on, of one. */
interface State {
  readonly name: string;
  readonly appliedIndex: number;
  readonly text: string;
}

/** Compares all members; again, if one has applied more meanwhile. */
async function checkSame(cluster: SimCluster): Promise<void> {
  await cluster.run(() => uneven(cluster) === undefined, RECOVER_MS, 'all have applied the same');
  const states = await cluster.settled(Promise.all(membersOf(cluster).map(stateOf)));
  const [first, ...others] = states;
  if (others.some(({ appliedIndex }) => appliedIndex !== first?.appliedIndex)) {
    return checkSame(cluster);
  }
  for (const { name, text } of others) {
    if (text === first?.text) continue;
    throw new SimulationError(`${name} holds ${text}, ${first?.name} holds ${first?.text}`);
  }
  for (const machine of membersOf(cluster)) machine.process.checkInvariants();
}

async function stateOf(machine: SimMachine): Promise<State> {
  const { store, cluster, raft } = defined(machine.member, 'all members run');
  const hashed = await store.hashKv(0);
  if (hashed instanceof MvccError) throw hashed;
  const { hash, revision, currentRevision, compactRevision } = hashed;
  const members = cluster.members.map(memberJson).join();
  const removed = cluster.removed.map(hexId).join();
  const { appliedIndex } = raft;
  const place = `applied ${appliedIndex}, revision ${revision} of ${currentRevision}`;
  const content = `hash ${hash} from ${compactRevision}`;
  const { version } = cluster;
  const text = `${place}, ${content}, members ${members} without ${removed} at ${version}`;
  return { name: machine.name, appliedIndex, text };
}
