/** Operator acts around a member whose state has silently diverged. */
import assert from 'node:assert/strict';
import { defined } from '../../../src/base/assert.ts';
import { fromLatin1, latin1 } from '../../../src/base/bytes.ts';
import { MvccError } from '../../../src/mvcc/index.ts';
import { KeyValue, RangeRequest } from '../../../src/pb/index.ts';
import type { Member } from '../../../src/server/member/member.ts';
import { alterBackend } from '../../support/altered-state.ts';
import { SimDisks } from '../sim-disks.ts';
import { type OperatorContext, type OperatorStep, servingMember } from './operator-context.ts';
import type { SimMachine } from './sim-machine.ts';

export const DIVERGENCE_ACTS: readonly OperatorStep[] = [
  { name: 'diverge', run: diverge },
  { name: 'diverge beside a wipe', run: divergeBesideWipe },
  { name: 'copy a diverged leader', run: copyDivergedLeader },
];

/** Time for every member to compare twice, and for the grace period of a tie. */
const KNOWN_MS = 12_000;

interface Victim {
  readonly key: string;
  readonly from: string;
  readonly to: string;
}

/** A majority is correct: the member is repaired, and its old state is kept. */
async function diverge(context: OperatorContext): Promise<void> {
  const machine = context.random.pick(context.cluster.machines);
  const { statesKept } = machine;
  const victim = await writeVictim(context);
  await alter(context, machine, victim);
  context.switchOn(machine);
  await forbidServing(context, victim, async () => {
    await context.until('the member compares its state', () => machine.isPublished);
    await context.underFaults(() => context.cluster.pass(context.random.upTo(6000)));
    await context.until('the member is repaired', () => servingMember(machine) !== undefined);
  });
  assert.ok(machine.statesKept > statesKept, `the state of ${machine.name} was not kept`);
}

async function divergeBesideWipe(context: OperatorContext): Promise<void> {
  const { cluster, random } = context;
  const [wrong, wiped] = context.random.shuffle(cluster.machines) as [SimMachine, SimMachine];
  const victim = await writeVictim(context);
  context.switchOff(wiped);
  wiped.disks = new SimDisks();
  await alter(context, wrong, victim);
  context.switchOn(wrong);
  await forbidServing(context, victim, async () => {
    await context.until('the member compares its state', () => wrong.isPublished);
    await context.underFaults(async () => {
      await context.switchOnInAnyOrder([wiped]);
      await cluster.pass(random.upTo(KNOWN_MS));
    });
  });
  await correctByHand(context, victim);
}

/**
 * While the correct members are down, a diverged leader sends its state to members that lag. The copies
 * make a majority with it, and must not outvote the correct members when those return.
 */
async function copyDivergedLeader(context: OperatorContext): Promise<void> {
  const { cluster } = context;
  const [wrong, ...others] = context.random.shuffle(cluster.machines) as [
    SimMachine,
    ...SimMachine[],
  ];
  const [copies, correct] = [others.slice(0, others.length / 2), others.slice(others.length / 2)];
  for (const machine of copies) context.switchOff(machine);
  // More entries than any member keeps in its log.
  const behind = (wrong.member?.raft.appliedIndex ?? 0) + 90;
  let fillers = 0;
  const filling = cluster.control.every(
    10,
    () => void context.put(`filler/${fillers++}`, 'v').catch(() => undefined),
  );
  await context.until('the log is cut', () => (wrong.member?.raft.appliedIndex ?? 0) > behind);
  filling.cancel();
  const victim = await writeVictim(context);
  for (const machine of correct) context.switchOff(machine);
  await alter(context, wrong, victim);
  await context.switchOnInAnyOrder([wrong, ...copies]);
  await context.until('the copies serve', () => copies.every(({ isPublished }) => isPublished));
  await cluster.pass(context.random.upTo(6000));
  for (const machine of copies.filter(() => context.random.chance(500))) context.switchOff(machine);
  await context.switchOnInAnyOrder(copies);
  await context.until('the copies serve', () => copies.every(({ isPublished }) => isPublished));
  await context.switchOnInAnyOrder(correct);
  await cluster.pass(KNOWN_MS);
  for (const { name, member } of correct) {
    const value = await cluster.settled(readValue(defined(member, 'it runs'), victim));
    assert.equal(value, victim.from, `copies have outvoted ${name}, which was correct`);
  }
  await forbidServing(context, victim, async () => {
    // A restart must not end the dispute, even if the other side stays down.
    if (context.random.chance(300)) {
      for (const machine of cluster.machines) context.switchOff(machine);
      await context.switchOnInAnyOrder([wrong, ...copies]);
      await cluster.pass(3000);
      await context.switchOnInAnyOrder(correct);
    }
    await context.underFaults(() => cluster.pass(context.random.upTo(4000)));
  });
  await correctByHand(context, victim);
}

/** Writes a key that is in the backend of every running member afterwards. */
async function writeVictim(context: OperatorContext): Promise<Victim> {
  const { cluster, acknowledged } = context;
  const key = `victim/${cluster.steps}`;
  const victim = { key, from: `${key} as written`, to: `${key} as rotten!` };
  const trying = cluster.control.every(
    100,
    () => void context.put(key, victim.from).catch(() => undefined),
  );
  await context.until('the put is acknowledged', () => acknowledged.has(key));
  trying.cancel();
  // What an earlier fault has delayed on a link still holds up later messages.
  const written = Math.max(...cluster.machines.map(({ member }) => member?.raft.appliedIndex ?? 0));
  await context.until('every running member has the put', () =>
    cluster.machines.every(({ member }) => (member?.raft.appliedIndex ?? written) >= written),
  );
  await cluster.pass(1000);
  return victim;
}

/** Leaves the machine switched off. */
async function alter(context: OperatorContext, machine: SimMachine, change: Victim): Promise<void> {
  context.switchOff(machine);
  await alterBackend(await machine.disks.openBackend('/data/member/kv'), change);
}

/** Where no majority allows a repair, the operator restores the value; then all has to recover. */
async function correctByHand(context: OperatorContext, victim: Victim): Promise<void> {
  const { cluster, figures } = context;
  await cluster.pass(3000);
  // A member that is still checking its state at the start would be overlooked.
  const isStarting = ({ hasWal, member }: SimMachine): boolean => hasWal && member === undefined;
  if (cluster.machines.some(isStarting)) await cluster.pass(KNOWN_MS);
  for (const machine of cluster.machines) {
    const { member } = machine;
    if (member === undefined || (await cluster.settled(readValue(member, victim))) !== victim.to)
      continue;
    if (member.conditions.state?.includes('being replaced') === true) continue;
    figures.add('states corrected by hand', 1);
    await alter(context, machine, { ...victim, from: victim.to, to: victim.from });
    context.switchOn(machine);
  }
}

/** Fails the run if any member serves the diverged value while `act` runs. */
async function forbidServing(
  { cluster }: OperatorContext,
  victim: Victim,
  act: () => Promise<void>,
): Promise<void> {
  const check = async (machine: SimMachine): Promise<void> => {
    const member = servingMember(machine);
    if (member !== undefined && (await readValue(member, victim)) === victim.to)
      cluster.fail(`${machine.name} serves a state that is known to differ`);
  };
  const watching = cluster.control.every(50, () => {
    // A read fails if the member exits meanwhile.
    for (const machine of cluster.machines) check(machine).catch(() => undefined);
  });
  await act();
  watching.cancel();
}

async function readValue({ store }: Member, { key }: Victim): Promise<string | undefined> {
  const response = await store.range(RangeRequest.create({ key: fromLatin1(key) }));
  if (response instanceof MvccError) throw response;
  const [row] = response.kvs;
  return row === undefined ? undefined : latin1(KeyValue.decode(row).value);
}
