/** Operator acts in which a disk or an address is not what it seems, or a rejoin is hindered. */
import assert from 'node:assert/strict';
import { defined } from '../../../src/base/assert.ts';
import type { SimMachine } from '../cluster/sim-machine.ts';
import { episodesOf, SELF_HEALING } from '../run/episode.ts';
import { Run, servingMember } from '../run/run.ts';
import { SimDisks } from '../sim-disks.ts';

export const IDENTITY_ACTS = episodesOf(
  { needs: SELF_HEALING },
  {
    'attach a volume of an earlier install': attachOldVolume,
    'reuse an address': reuseAddress,
    'wipe with slow connections': wipeWithSlowConnections,
    'wipe into a crash loop': wipeIntoCrashLoop,
  },
);

/** The earlier install had the same flags, and has seen more elections. */
async function attachOldVolume(run: Run): Promise<void> {
  const { cluster, random, leader } = run;
  const { machines } = cluster;
  const earlier = new Run(run.traits, random.fork());
  earlier.cluster.found(() => ({ rate: 1, wallOffsetMs: 0 }));
  for (let term = 0; term <= leader.raft.term;) {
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
  for (const machine of random.chance(700) ? machines : [victim]) run.switchOff(machine);
  const { disks } = victim;
  Object.assign(victim, { disks: old.disks, isForeign: true });
  await run.switchOnInAnyOrder(machines);
  await cluster.pass(5000 + random.upTo(5000));
  assert.ok(!victim.isPublished, `${victim.name} takes part with a volume of an earlier install`);
  run.switchOff(victim);
  Object.assign(victim, { disks, isForeign: false });
  run.switchOn(victim);
}

/** The name of the only survivor, which is down, leads to one of the wiped members. */
async function reuseAddress(run: Run): Promise<void> {
  const { cluster, random } = run;
  const [survivor, ...wiped] = run.random.shuffle(cluster.machines) as [
    SimMachine,
    ...SimMachine[],
  ];
  for (const machine of cluster.machines) run.switchOff(machine);
  const disks = wiped.map((machine) => machine.disks);
  for (const machine of wiped) machine.disks = new SimDisks();
  cluster.network.point(survivor.peerUrl, random.pick(wiped).host);
  await run.switchOnInAnyOrder(wiped);
  await cluster.pass(5000);
  for (const [at, machine] of wiped.entries()) {
    assert.ok(!machine.hasWal, `${machine.name} has bootstrapped without the survivor`);
    run.switchOff(machine);
    machine.disks = disks[at] ?? machine.disks;
  }
  cluster.network.point(survivor.peerUrl, survivor.host);
  await run.switchOnInAnyOrder(cluster.machines);
}

async function wipeWithSlowConnections(run: Run): Promise<void> {
  const { cluster, random } = run;
  cluster.network.connectMs = 2000 + random.upTo(4000);
  const machine = wipeOne(run);
  run.switchOn(machine);
  await run.until(`${machine.name} rejoins`, () => machine.member !== undefined);
  cluster.network.connectMs = 0;
}

/** The power fails at any point of the rejoin, again and again. */
async function wipeIntoCrashLoop(run: Run): Promise<void> {
  const { cluster, random } = run;
  const machine = wipeOne(run);
  for (let starts = 5 + random.below(15); starts > 0; starts--) {
    run.switchOn(machine);
    await cluster.pass(random.upTo(random.pick([5, 50, 2000])));
    run.switchOff(machine);
  }
  run.switchOn(machine);
}

function wipeOne(run: Run): SimMachine {
  const machine = run.random.pick(run.cluster.machines);
  run.switchOff(machine);
  machine.disks = new SimDisks();
  return machine;
}
