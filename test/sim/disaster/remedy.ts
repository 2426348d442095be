/** The operator stops improvising, and follows docs/corruption.md. Then every hold must end. */
import { defined } from '../../../src/base/assert.ts';
import type { MemberId } from '../../../src/base/ids.ts';
import { COMPARE_INTERVAL_MS } from '../../../src/member/runtime/divergence/divergence-check.ts';
import { reconfigure } from '../../../src/member/runtime/tasks/async-calls.ts';
import type { SimMachine } from '../cluster/sim-machine.ts';
import { SimulationError } from '../cluster/simulation-error.ts';
import { awaitEndOfHolds, whileWriting } from '../run/holds.ts';
import type { DisasterContext } from './disaster-context.ts';
import type { Replica } from './replica.ts';

/** A removal needs members that have been connected for 5 s, and may have to await an election. */
const REMOVAL_MS_MAX = 30_000;
const RETRY_MS = 500;

export async function applyRemedy(context: DisasterContext): Promise<void> {
  const { run, random, monitor } = context;
  // The operator may want the data of any voter, even of one that is outvoted.
  const voters = monitor.running.filter(
    ({ member: { cluster, raft } }) => cluster.member(raft.id)?.isLearner === false,
  );
  if (voters.length === 0) return;
  const chosen = random.pick(voters);
  await whileWriting(run, async () => {
    if (!(await removeOthers(context, chosen))) await forceFrom(context, chosen.machine);
    await awaitEndOfHolds(run, () => machinesOf(context, chosen.machine));
  });
}

/** Removes the lost members, and then those with other data. False if that takes a quorum that is gone. */
async function removeOthers(context: DisasterContext, chosen: Replica): Promise<boolean> {
  const { cluster, monitor } = context;
  for (;;) {
    // The operator reads the logs first, so every member has compared its state by then.
    if (monitor.running.some(({ isReporting }) => isReporting))
      await cluster.pass(COMPARE_INTERVAL_MS + RETRY_MS);
    await context.wait(() => chosen.leadership !== undefined);
    const peers = monitor.running.filter((peer) => isPeer(peer, chosen));
    const hasLeader = peers.some(({ member }) => member.raft.isLeader);
    if (!chosen.isServing || !hasLeader || !chosen.hasQuorumIn(peers)) return false;
    const ids = chosen.member.cluster.members.map(({ id }) => id);
    const lost = ids.find((id) => !peers.some(({ member }) => member.raft.id === id));
    const wrong = peers.find(
      (peer) => ids.includes(peer.member.raft.id) && hasOtherData(peer, chosen),
    );
    const id = lost ?? wrong?.member.raft.id;
    if (id === undefined) return true;
    const kind =
      lost !== undefined ? 'a lost' : wrong?.isStopped === true ? 'an outvoted' : 'a differing';
    context.note(`remedy: remove ${kind} member`);
    const machine = cluster.machines.find(({ member }) => member?.raft.id === id);
    // In a tie, the wrong member runs until it is removed, since the quorum may need it.
    const isNeeded = !chosen.hasQuorumIn(peers.filter((peer) => peer.machine !== machine));
    if (machine !== undefined && kind !== 'a differing' && !isNeeded) context.stop(machine);
    await remove(context, chosen, id);
  }
}

/** Whether Raft can replicate between the two. Any other member counts as lost. */
function isPeer(peer: Replica, chosen: Replica): boolean {
  return peer.leadership === chosen.leadership && !peer.contradictsLogOf(chosen);
}

/** Members with the same keys can differ in their history, which matters only if they report it. */
function hasOtherData(peer: Replica, chosen: Replica): boolean {
  const agrees = peer.agreesWith(chosen);
  if (peer.isStopped || agrees === false) return true;
  const isReported = peer.isReporting || chosen.isReporting;
  return agrees === true && isReported && !chosen.sharesHistoryWith(peer);
}

async function remove(context: DisasterContext, chosen: Replica, id: MemberId): Promise<void> {
  const { cluster } = context;
  const { member } = chosen;
  const endMs = cluster.time.nowMs + REMOVAL_MS_MAX;
  let cause: unknown;
  while (chosen.isServing && member.cluster.member(id) !== undefined) {
    if (cluster.time.nowMs > endMs)
      throw new SimulationError(`remedy-fails: ${chosen.name} cannot remove ${id.toString(16)}`, {
        cause,
      });
    reconfigure((done) => member.reconfiguration.remove(id, done)).catch(
      (error: unknown) => (cause = error),
    );
    await cluster.pass(RETRY_MS);
    const keepsFailing = endMs - cluster.time.nowMs < REMOVAL_MS_MAX / 2;
    const isUnhealthy = keepsFailing && String(cause).includes('would be connected');
    if (isUnhealthy || String(cause).includes('move-leader'))
      await context.moveLeader(chosen.machine);
  }
}

async function forceFrom(context: DisasterContext, survivor: SimMachine): Promise<void> {
  context.note('remedy: force a new cluster');
  for (const machine of context.cluster.machines) context.stop(machine);
  survivor.flags = { ...survivor.flags, forceNewCluster: true };
  await context.start([survivor]);
}

/** The machines of the members that `survivor` knows. */
function machinesOf({ cluster }: DisasterContext, survivor: SimMachine): SimMachine[] {
  const { members } = defined(survivor.member, 'the chosen member runs').cluster;
  return cluster.machines.filter(({ peerUrl }) =>
    members.some(({ peerURLs }) => peerURLs.includes(peerUrl)),
  );
}
