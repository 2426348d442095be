/**
 * A run with auto-repair and backups on, in which an operator does what operators do, under writes and
 * machine faults. The seed draws the acts; every check runs after them.
 */
import assert from 'node:assert/strict';
import { AlarmType } from '../../../src/pb/index.ts';
import { reconfigure } from '../../../src/server/member/tasks/async-calls.ts';
import { contentOf } from '../../support/restored.ts';
import { BACKUP_ACTS } from './backup-acts.ts';
import { checkSame, recovered } from './convergence.ts';
import { DISK_ACTS } from './disk-acts.ts';
import { DIVERGENCE_ACTS } from './divergence-acts.ts';
import { IDENTITY_ACTS } from './identity-acts.ts';
import { OperatorContext, type OperatorStep, servingMember } from './operator-context.ts';
import type { SimulationOptions, SimulationReport } from './simulation.ts';
import { UNDO_ACT } from './undo-act.ts';

const ACTS: readonly OperatorStep[] = [...DISK_ACTS, ...IDENTITY_ACTS, UNDO_ACT];
/** From each of the two lists. */
const ACTS_PER_RUN = 2;

const CHECKS: readonly OperatorStep[] = [
  { name: 'all members hold the same', run: ({ cluster }) => checkSame(cluster) },
  {
    name: 'no acknowledged write is lost',
    async run({ cluster, leader, acknowledged }) {
      const content = await cluster.settled(contentOf(leader.store));
      const lost = [...acknowledged].filter(([key, value]) => content.get(key) !== value);
      assert.deepEqual(lost, [], 'acknowledged writes are lost');
    },
  },
  { name: 'the backup restores what happened', run: ({ backup }) => backup.check() },
];

const WRITE_MS = 150;
/** Time for the last writes to complete, and to reach the backup. */
const QUIET_MS = 3000;
/** A leader that has removed a member stops trying to add its replacement before this time. */
const ADD_AFTER_MS = 30_000;

export async function simulateOperator(options: SimulationOptions): Promise<SimulationReport> {
  const context = new OperatorContext(options);
  const { cluster, random, figures } = context;
  cluster.found(() => ({ rate: 1, wallOffsetMs: 0 }));
  // Founders boot in any order, too.
  for (const machine of cluster.machines) context.switchOff(machine);
  await context.switchOnInAnyOrder(cluster.machines);
  await recover(context);
  let writes = 0;
  const writing = cluster.control.every(
    WRITE_MS,
    () => void context.put(`k${writes++}`, 'v').catch(() => undefined),
  );
  await cluster.pass(1000);
  const memberActs = context.repairs ? [...ACTS, ...DIVERGENCE_ACTS] : ACTS;
  const acts = [memberActs, BACKUP_ACTS].flatMap((kinds) =>
    Array.from({ length: ACTS_PER_RUN }, () => random.pick(kinds)),
  );
  for (const act of context.random.shuffle(acts)) {
    cluster.trace.note(`operator: ${act.name}`);
    figures.add(`act: ${act.name}`, 1);
    await act.run(context);
    await recover(context);
  }
  writing.cancel();
  await cluster.pass(QUIET_MS);
  for (const check of CHECKS) {
    cluster.trace.note(`check: ${check.name}`);
    await check.run(context);
  }
  figures.add('acknowledged writes', context.acknowledged.size);
  return { digest: cluster.trace.digest, figures };
}

/** Waits until all machines serve. Runs `member add` where a leader died in the middle of a rejoin. */
async function recover(context: OperatorContext): Promise<void> {
  const { cluster, figures } = context;
  const adding = cluster.control.every(ADD_AFTER_MS, () => {
    const leader = cluster.leaders[0]?.member;
    const urls = leader?.cluster.members.flatMap(({ peerURLs }) => peerURLs) ?? [];
    const missing = cluster.inUse.find(({ peerUrl }) => !urls.includes(peerUrl));
    if (leader === undefined || missing === undefined) return;
    const { reconfiguration } = leader;
    figures.add('members added by the operator', 1);
    reconfigure((done) =>
      reconfiguration.add(reconfiguration.newMember([missing.peerUrl], false), done),
    ).catch(() => undefined);
  });
  await context.until('all machines serve, without a CORRUPT alarm', () =>
    cluster.machines.every(
      (machine) =>
        !machine.isStopping && servingMember(machine)?.alarms.isActive(AlarmType.CORRUPT) === false,
    ),
  );
  adding.cancel();
  await recovered(cluster);
}
