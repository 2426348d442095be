/** Mishaps that members resolve without an operator. */

import assert from 'node:assert/strict';
import { defined } from '../../../src/base/assert.ts';
import { reconfigure } from '../../../src/member/runtime/tasks/async-calls.ts';
import { AlarmType } from '../../../src/pb/index.ts';
import { skewOf } from '../run/configuration.ts';
import { recovered } from '../run/convergence.ts';
import type { Episode } from '../run/episode.ts';
import { SELF_HEALING } from '../run/episode.ts';
import type { Run } from '../run/run.ts';
import { servingMember } from '../run/run.ts';
import { USUAL_LIMITS } from '../run/traits.ts';

export const HEALING_ACTS: readonly Episode[] = [
  {
    name: 'slow a leader down',
    needs: { ...SELF_HEALING, slowDiskThresholdMs: [100], legacy: [false] },
    run: slowDown,
  },
  {
    name: 'fill the quota',
    needs: { ...USUAL_LIMITS, reclaims: [true], rowFiles: ['none'] },
    run: fill,
  },
  {
    name: 'add a late learner',
    needs: { ...SELF_HEALING, absentMemberTimeMs: [2000] },
    changes: 'membership',
    run: addLearner,
  },
];

async function slowDown(run: Run): Promise<void> {
  const { cluster, random } = run;
  const slow = defined(cluster.leaders[0], 'there is a leader');
  if (random.chance(300)) slow.hangDisk(true);
  else slow.slowDisk(400);
  await run.until('another leader', () => cluster.leaders.some((machine) => machine !== slow));
  await cluster.pass(3000);
  assert.notEqual(cluster.leaders[0]?.name, slow.name);
}

async function fill(run: Run): Promise<void> {
  const { cluster, acknowledged } = run;
  const isFull = (): boolean =>
    cluster.inUse.some(({ member }) => member?.alarms.isActive(AlarmType.NOSPACE) === true);
  run.clearsAlarms = false;
  const filling = cluster.control.every(20, () => void run.put('_large', 'x'.repeat(20_000)));
  await run.until('NOSPACE', isFull);
  // The alarm, and reclaiming space, then meet crashes, pauses and cuts.
  if (run.random.chance(500)) await run.underFaults(() => cluster.pass(3000));
  filling.cancel();
  const { size } = acknowledged;
  await run.until('writes again', () => !isFull() && acknowledged.size > size + 10);
  run.clearsAlarms = true;
}

async function addLearner(run: Run): Promise<void> {
  const { cluster } = run;
  // The strict check needs peers that have been connected for 5 s.
  await cluster.pass(6000);
  await recovered(cluster);
  const machine = cluster.addMachine(skewOf(run.random));
  const { reconfiguration } = run.leader;
  machine.isSwitchedOff = true;
  const learner = reconfiguration.newMember([machine.peerUrl], true);
  await cluster.settled(reconfigure((done) => reconfiguration.add(learner, done)));
  await run.until(
    'it is missed',
    () => cluster.leaders[0]?.member?.conditions.members?.includes(machine.peerUrl) === true,
  );
  run.switchOn(machine);
  await run.until('it votes', () => servingMember(machine)?.cluster.isLearner === false);
}
