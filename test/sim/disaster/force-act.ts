/** The operator forces a new cluster after the loss of a quorum, and grows it again. */
import { reconfigure } from '../../../src/member/runtime/tasks/async-calls.ts';
import type { SimMachine } from '../cluster/sim-machine.ts';
import type { DisasterAct, DisasterContext } from './disaster-context.ts';

export const FORCE_ACT: DisasterAct = { name: 'force a new cluster', run: force };

async function force(context: DisasterContext): Promise<void> {
  const { random, cluster, members, workload } = context;
  const survivor = (random.chance(750) ? cluster.leaders[0] : undefined) ?? random.pick(members);
  const others = members.filter((machine) => machine !== survivor);
  const keepsRunning = random.chance(200);
  if (keepsRunning) context.note('force while the others run');
  else for (const machine of others) context.stop(machine);
  const { member } = survivor;
  if (member !== undefined && !keepsRunning) {
    for (let writes = 1 + random.below(4); writes > 0; writes--) void workload.write(member);
    await cluster.pass(50);
    if (member.raft.lastIndex > member.raft.committedIndex)
      context.note('force with uncommitted entries');
  }
  context.stop(survivor);
  survivor.flags = { ...survivor.flags, forceNewCluster: true };
  await context.start([survivor]);
  if (random.chance(600)) survivor.flags = { ...survivor.flags, forceNewCluster: false };
  for (let learners = 1 + random.below(2); learners > 0; learners--) {
    await addLearner(context, survivor);
    await context.disturb();
  }
  if (keepsRunning || random.chance(700)) return;
  context.note('start the members that were forced out');
  await context.start(others);
}

/** The learner is stopped somewhere in its catch-up, returns later, and is promoted. */
async function addLearner(context: DisasterContext, survivor: SimMachine): Promise<void> {
  const { random, cluster } = context;
  const leader = context.monitor.replicaOn(survivor);
  if (leader?.isServing !== true) return;
  const { reconfiguration, raft } = leader.member;
  const machine = cluster.addMachine({ rate: 1, wallOffsetMs: 0 });
  const learner = reconfiguration.newMember([machine.peerUrl], true);
  if (
    !(await succeeds(
      context,
      reconfigure((done) => reconfiguration.add(learner, done)),
    ))
  )
    return;
  const listed = leader.member.cluster.members.flatMap(({ peerURLs }) => peerURLs);
  const initialCluster = cluster.machines
    .filter(({ peerUrl }) => listed.includes(peerUrl))
    .map(({ name, peerUrl }) => `${name}=${peerUrl}`)
    .join();
  machine.flags = { initialCluster };
  machine.boot();
  const index = 1 + random.below(raft.lastIndex);
  await cluster.stepUntil(() => (raft.matchOf(learner.id) ?? 0) >= index, 3000);
  if ((machine.member?.raft.lastIndex ?? Infinity) < raft.lastIndex)
    context.note("interrupt a learner's catch-up");
  context.stop(machine);
  await context.work(750);
  await context.start([machine]);
  if (survivor.member === leader.member && random.chance(700))
    await succeeds(
      context,
      reconfigure((done) => reconfiguration.promote(learner.id, done)),
    );
}

async function succeeds(context: DisasterContext, change: Promise<void>): Promise<boolean> {
  let isDone: boolean | undefined;
  change.then(
    () => (isDone = true),
    () => (isDone = false),
  );
  await context.wait(() => isDone !== undefined);
  return isDone === true;
}
