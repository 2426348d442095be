/** Operator acts in which a disk or an address is not what it seems, or a rejoin is hindered. */
import assert from 'node:assert/strict';
import { defined } from '../../../src/base/assert.ts';
import { SimDisks } from '../sim-disks.ts';
import { OperatorContext, type OperatorStep, servingMember } from './operator-context.ts';
import type { SimMachine } from './sim-machine.ts';

export const IDENTITY_ACTS: readonly OperatorStep[] = [
  { name: 'attach a volume of an earlier install', run: attachOldVolume },
  { name: 'reuse an address', run: reuseAddress },
  { name: 'wipe with slow connections', run: wipeWithSlowConnections },
  { name: 'wipe into a crash loop', run: wipeIntoCrashLoop },
];

/** The earlier install had the same flags, and has seen more elections. */
async function attachOldVolume(context: OperatorContext): Promise<void> {
  const { cluster, random, leader } = context;
  const { machines } = cluster;
  const earlier = new OperatorContext({ seed: random.below(2 ** 31), members: machines.length });
  earlier.cluster.found(() => ({ rate: 1, wallOffsetMs: 0 }));
  for (let term = 0; term <= leader.raft.term; ) {
    await earlier.until('the earlier install serves', () =>
      earlier.cluster.machines.every(servingMember),
    );
    term = earlier.leader.raft.term;
    for (const machine of earlier.cluster.machines) earlier.switchOff(machine);
    await earlier.switchOnInAnyOrder(earlier.cluster.machines);
  }
  const at = random.below(machines.length);
  const old = defined(earlier.cluster.machines[at], 'both have the same size');
  const victim = defined(machines[at], 'it was drawn from them');
  earlier.switchOff(old);
  for (const machine of random.chance(700) ? machines : [victim]) context.switchOff(machine);
  const { disks } = victim;
  Object.assign(victim, { disks: old.disks, isForeign: true });
  await context.switchOnInAnyOrder(machines);
  await cluster.pass(5000 + random.upTo(5000));
  assert.ok(!victim.isPublished, `${victim.name} takes part with a volume of an earlier install`);
  context.switchOff(victim);
  Object.assign(victim, { disks, isForeign: false });
  context.switchOn(victim);
}

/** The name of the only survivor, which is down, leads to one of the wiped members. */
async function reuseAddress(context: OperatorContext): Promise<void> {
  const { cluster, random } = context;
  const [survivor, ...wiped] = context.random.shuffle(cluster.machines) as [
    SimMachine,
    ...SimMachine[],
  ];
  for (const machine of cluster.machines) context.switchOff(machine);
  const disks = wiped.map((machine) => machine.disks);
  for (const machine of wiped) machine.disks = new SimDisks();
  cluster.network.point(survivor.peerUrl, random.pick(wiped).host);
  await context.switchOnInAnyOrder(wiped);
  await cluster.pass(5000);
  for (const [at, machine] of wiped.entries()) {
    assert.ok(!machine.hasWal, `${machine.name} has bootstrapped without the survivor`);
    context.switchOff(machine);
    machine.disks = disks[at] ?? machine.disks;
  }
  cluster.network.point(survivor.peerUrl, survivor.host);
  await context.switchOnInAnyOrder(cluster.machines);
}

async function wipeWithSlowConnections(context: OperatorContext): Promise<void> {
  const { cluster, random } = context;
  cluster.network.connectMs = 2000 + random.upTo(4000);
  const machine = wipeOne(context);
  context.switchOn(machine);
  await context.until(`${machine.name} rejoins`, () => machine.member !== undefined);
  cluster.network.connectMs = 0;
}

/** The power fails at any point of the rejoin, again and again. */
async function wipeIntoCrashLoop(context: OperatorContext): Promise<void> {
  const { cluster, random } = context;
  const machine = wipeOne(context);
  for (let starts = 5 + random.below(15); starts > 0; starts--) {
    context.switchOn(machine);
    await cluster.pass(random.upTo(random.pick([5, 50, 2000])));
    context.switchOff(machine);
  }
  context.switchOn(machine);
}

function wipeOne(context: OperatorContext): SimMachine {
  const machine = context.random.pick(context.cluster.machines);
  context.switchOff(machine);
  machine.disks = new SimDisks();
  return machine;
}
