/**
 * An operator improvises after a disaster.
 * Data may be lost and members may exit, but no difference between members may go unnoticed.
 */

import { defined } from '../../../src/base/assert.ts';
import { recovered } from '../run/convergence.ts';
import type { Episode } from '../run/episode.ts';
import { USUAL_LIMITS } from '../run/traits.ts';
import { REPORT_MS } from './agreement-rules.ts';
import { checkAvailability } from './availability-rule.ts';
import { type DisasterAct, DisasterContext } from './disaster-context.ts';
import { discardState } from './discard-state.ts';
import { FORCE_ACT } from './force-act.ts';
import { improvise } from './improvise.ts';
import { applyRemedy } from './remedy.ts';
import type { Replica } from './replica.ts';
import {
  causeTie,
  RESTORE_MAJORITY,
  RESTORE_MINORITY,
  restoreCorrectly,
  VOLUME_ACTS,
} from './restore-acts.ts';

/** The restore of a majority has the most variants. The last two also come early. */
const ACTS = [
  ...VOLUME_ACTS,
  ...Array.from({ length: 6 }, () => RESTORE_MAJORITY),
  RESTORE_MINORITY,
  FORCE_ACT,
];
const CHECK_MS = 100;
const REPAIR_MS = 30_000;

export const DISASTER: Episode = {
  name: 'disaster',
  load: 'own',
  changes: 'history',
  needs: {
    ...USUAL_LIMITS,
    founders: [3, 3, 3, 5],
    electionTicks: [10],
    preVote: [true],
    strictReconfigCheck: [true],
    log: ['kept'],
    sendsOlderEntries: [true],
    // With small appends, a catch-up has many steps at which it can be interrupted.
    replication: ['small appends', 'small appends', 'small appends', 'default'],
    // etcd's own checks stop a whole cluster whose members differ.
    compares: [false],
    // The rules read the whole state at each entry, without waiting.
    cramped: [false],
    sliced: [false],
    rowFiles: ['none'],
    reclaims: [false],
  },
  run: (run) => play(new DisasterContext(run)),
};

/** Improvising seldom leaves a tie or a withheld snapshot for the remedy, so this episode aims at both. */
export const TIE: Episode = {
  ...DISASTER,
  name: 'tie',
  needs: { ...DISASTER.needs, founders: [3], log: ['purged'], healing: ['none'] },
  async run(run) {
    const context = new DisasterContext(run);
    await begin(context);
    context.copyVolumes();
    const sides = await causeTie(context);
    await context.disturb();
    if (context.random.chance(500) && (await discardState(context, sides))) return;
    await applyRemedy(context);
  },
};

async function begin({ cluster, monitor, workload, members }: DisasterContext): Promise<void> {
  // The rules follow each member from its start.
  for (const machine of members) machine.crash('kill');
  for (const machine of members) machine.boot();
  await recovered(cluster);
  await cluster.settled(workload.fill(defined(members[0]?.member, 'it serves')));
  cluster.control.every(CHECK_MS, () => monitor.check());
}

async function play(context: DisasterContext): Promise<void> {
  const { random, figures, members: machines } = context;
  await begin(context);
  const early = random.pick([RESTORE_MINORITY, RESTORE_MINORITY, FORCE_ACT, undefined]);
  // In a quiet cluster, a member can differ by so little that one write hides it.
  const isQuiet = early === RESTORE_MINORITY && random.chance(500);
  if (!isQuiet) startProbes(context);
  await takeStock(context);
  // With auto-repair a bootstrap draws the cluster ID, so only a restored cluster admits a restored member.
  if (context.repairs && random.chance(750)) await restoreCorrectly(context);
  // A learner or a restored member gets the first entries, and no snapshot, only while the log is short.
  if (early !== undefined) await perform(context, early);
  for (let acts = random.below(2) + (early === undefined ? 1 : 0); acts > 0; acts--) {
    await context.work(350);
    await takeStock(context);
    await context.work(0);
    const act = context.repairs && random.chance(500) ? RESTORE_MINORITY : random.pick(ACTS);
    await perform(context, act);
  }
  await settle(context);
  await applyRemedy(context);
  for (const { statesKept } of machines) figures.add('outcome: repaired', statesKept);
}

async function perform(context: DisasterContext, act: DisasterAct): Promise<void> {
  context.note(act.name);
  await act.run(context);
  await context.disturb();
  await improvise(context);
  await settle(context);
  await loseSoundMembers(context);
  // As systemd would. Those that exit again stay down.
  await context.start(context.members);
}

async function takeStock(context: DisasterContext): Promise<void> {
  await context.saveSnapshot();
  context.copyVolumes();
}

/** Each leader's clients write, and read at all its followers. */
function startProbes(context: DisasterContext): void {
  const { cluster, random, monitor, workload } = context;
  const probing = new Set<string | undefined>([undefined]);
  cluster.control.every(random.pick([500, 1500]), () => {
    for (const writer of random.shuffle(context.serving)) {
      const { leadership } = writer;
      if (probing.has(leadership)) continue;
      probing.add(leadership);
      const readers = context.serving.filter((reader) => reader.leadership === leadership);
      const done = (): boolean => probing.delete(leadership);
      workload
        .probe(writer, readers, (reader, isFresh) => monitor.agreement.read(reader, isFresh))
        .then(done, done);
    }
  });
}

/** Gives the rules time to find a violation, and counts the outcomes. */
async function settle(context: DisasterContext): Promise<void> {
  const { cluster, monitor, figures, replaced } = context;
  await checkAvailability(context);
  if (context.repairs) await awaitRepairs(context);
  const isUniform = (): boolean =>
    monitor.running.every(
      (one) => one.isServing && context.serving.every((other) => one.agreesWith(other) === true),
    );
  await cluster.pass(isUniform() ? 1000 : REPORT_MS + 1000);
  for (const replica of context.serving) {
    if (replica.isReporting) figures.add('outcome: reported', 1);
    const agreeing = context.serving.filter((other) => other.agreesWith(replica) === true);
    if (replica.hasQuorumIn(agreeing) && replaced.delete(replica.machine))
      figures.add('outcome: converged', 1);
  }
}

/** A stopped member is repaired if a quorum serves one state, and the leader is among them. */
async function awaitRepairs(context: DisasterContext): Promise<void> {
  const isOwed = (replica: Replica): boolean => {
    const peers = context.serving.filter((peer) => peer.sharesLogWith(replica));
    const leader = peers.find(({ member }) => member.raft.isLeader);
    if (!replica.isStopped || leader === undefined) return false;
    // A higher revision may hold writes that the quorum lacks, so that state is kept.
    const { divergence, store } = replica.member;
    const isAhead = store.currentRevision > leader.member.store.currentRevision;
    if (isAhead && !(divergence.hasNeverServed && replica.wasCoveredAtStart)) return false;
    return replica.hasQuorumIn(
      peers.filter((peer) => peer.isDonor && peer.agreesWith(leader) === true),
    );
  };
  const owed = context.monitor.running.filter(isOwed);
  await context.cluster.run(() => !owed.some(isOwed), REPAIR_MS, 'the repair of a diverged member');
}

/** Leaves a bare quorum in which only a stopped member has the last entries, so only it can win. */
async function loseSoundMembers(context: DisasterContext): Promise<void> {
  const { cluster, monitor, members, random } = context;
  const leader = cluster.leaders[0];
  const stopped = monitor.running.find(({ isStopped }) => isStopped)?.machine;
  if (leader === undefined || stopped === undefined || members.length !== 3) return;
  const third = members.find((machine) => machine !== leader && machine !== stopped);
  if (third === undefined || random.chance(400)) return;
  context.note('leave a diverged member with the longest log');
  context.stop(third);
  await context.work(700);
  await cluster.pass(2000);
  context.stop(leader);
  await context.start([third]);
  await checkAvailability(context);
}
