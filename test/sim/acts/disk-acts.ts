/** Operator acts in which members start without their data. */
import assert from 'node:assert/strict';
import type { SimMachine } from '../cluster/sim-machine.ts';
import { episodesOf, SELF_HEALING } from '../run/episode.ts';
import type { Run } from '../run/run.ts';
import { SimDisks } from '../sim-disks.ts';

export const DISK_ACTS = episodesOf(
  { needs: SELF_HEALING },
  {
    'wipe a minority': wipeMinority,
    'wipe a majority': wipeMajority,
    'mount late': mountLate,
  },
);

/** Some survivors lag, so the last writes may be left on one disk only. */
async function wipeMinority(run: Run): Promise<void> {
  const { cluster, random } = run;
  const machines = run.random.shuffle(cluster.machines);
  const minority = Math.floor(machines.length / 2);
  const wiped = machines.slice(0, 1 + random.below(minority));
  const ids = wiped.map(({ member }) => member?.raft.id);
  for (const machine of machines.slice(machines.length - random.below(minority + 1)))
    run.switchOff(machine);
  await cluster.pass(random.upTo(3000));
  for (const machine of random.chance(700) ? machines : wiped) run.switchOff(machine);
  for (const machine of wiped) machine.disks = new SimDisks();
  const watching = cluster.control.every(10, () => {
    for (const { name, member } of wiped)
      if (member !== undefined && ids.includes(member.raft.id))
        cluster.fail(`${name} has lost its disk, and runs under its old ID`);
  });
  await run.underFaults(async () => {
    await run.switchOnInAnyOrder(machines);
    await cluster.pass(random.upTo(8000));
  });
  watching.cancel();
}

/** No quorum is left, so nothing may happen until the operator finds the disks again. */
async function wipeMajority(run: Run): Promise<void> {
  const { cluster, random } = run;
  const machines = run.random.shuffle(cluster.machines);
  const wiped = machines.slice(1 + random.below(Math.floor(machines.length / 2)));
  for (const machine of random.chance(700) ? machines : wiped) run.switchOff(machine);
  const disks = wiped.map((machine) => machine.disks);
  for (const machine of wiped) machine.disks = new SimDisks();
  await run.underFaults(async () => {
    await run.switchOnInAnyOrder(machines);
    await cluster.pass(random.upTo(4000));
    for (const { name, hasWal } of wiped)
      assert.ok(!hasWal, `${name} has bootstrapped, though another disk has data`);
    for (const [at, machine] of wiped.entries()) {
      run.switchOff(machine);
      machine.disks = disks[at] ?? machine.disks;
    }
    await run.switchOnInAnyOrder(wiped);
  });
}

/** Any members start before their volumes are mounted; they must come back as they were. */
async function mountLate(run: Run): Promise<void> {
  const { cluster, random } = run;
  const machines = run.random.shuffle(cluster.machines);
  const late = machines.slice(0, random.chance(600) ? 1 : 1 + random.below(machines.length));
  const ids = late.map(({ member }) => member?.raft.id ?? 0n);
  // Peers learn of a volume at comparisons, and keep that on disk.
  await cluster.pass(5000);
  for (const [at, machine] of late.entries()) {
    run.switchOff(machine);
    // If no disk is visible, only fstab tells this cluster from a new one.
    const isInFstab = random.chance(300) || at === machines.length - 1;
    machine.lateVolume = { disks: machine.disks, isInFstab };
    machine.disks = new SimDisks();
  }
  await run.underFaults(async () => {
    await run.switchOnInAnyOrder(late);
    await cluster.pass(random.upTo(8000));
    for (const machine of late) mount(run, machine);
    await run.switchOnInAnyOrder(late);
  });
  for (const [at, { name }] of late.entries()) {
    const isRemoved = machines.some(
      ({ member }) => member?.cluster.isRemoved(ids[at] ?? 0n) === true,
    );
    assert.ok(!isRemoved, `${name} was removed while its volume was not mounted`);
  }
}

function mount(run: Run, machine: SimMachine): void {
  assert.ok(!machine.hasWal, `${machine.name} has started without its volume`);
  run.switchOff(machine);
  machine.disks = machine.lateVolume?.disks ?? machine.disks;
  machine.lateVolume = undefined;
}
