/** Acts in which the operator restores snapshots, or gives a member an empty or an older volume. */
import type { Config } from '../../../src/member/config/config.ts';
import type { SimMachine } from '../cluster/sim-machine.ts';
import { SimDisks } from '../sim-disks.ts';
import type { DisasterAct, DisasterContext } from './disaster-context.ts';
import { restoredDisks } from './snapshot-files.ts';

/** Time for every member to purge its WAL once. */
export const WAL_PURGE_MS = 31_000;
const USUAL_TOKEN = 'etcd-cluster';

/** Most often leaves a member that a quorum contradicts. */
export const RESTORE_MINORITY: DisasterAct = { name: 'restore a minority', run: restoreMinority };

export const RESTORE_MAJORITY: DisasterAct = { name: 'restore a majority', run: restoreMajority };

export const VOLUME_ACTS: readonly DisasterAct[] = [
  { name: 'attach an empty volume', run: (context) => replaceVolume(context, attachEmpty) },
  { name: 'attach an older volume', run: (context) => replaceVolume(context, attachOlder) },
];

/** Restores all members from one snapshot, as the documentation says. */
export async function restoreCorrectly(context: DisasterContext): Promise<void> {
  const { random, snapshots, members: machines } = context;
  const snapshot = random.pick(snapshots);
  for (const machine of machines) {
    const disks = await restoredDisks(snapshot, machine, { machines, token: USUAL_TOKEN });
    context.attach(machine, disks, flagsOf(machines, USUAL_TOKEN));
  }
  await context.start(machines);
}

/** One of three members is restored alone while another is down, so that no quorum can decide. Resolves to the two sides. */
export async function causeTie(context: DisasterContext): Promise<SimMachine[]> {
  const { random, members, cluster } = context;
  const [restored, absent, sound] = random.shuffle(members) as [SimMachine, SimMachine, SimMachine];
  await context.moveLeader(restored);
  context.stop(restored);
  await context.wait(() => cluster.leaders.length > 0);
  await context.saveSnapshot();
  await attachRestored(context, restored, context.snapshots);
  context.stop(absent);
  await context.start([restored]);
  await context.moveLeader(random.pick([restored, sound]));
  // The absent member can decide the tie only if the leader's WAL still has the entries that it lacks.
  await context.work(1000);
  if (random.chance(750)) {
    await context.work(1000);
    await cluster.pass(WAL_PURGE_MS);
  }
  if (random.chance(800)) await context.start([absent]);
  return [restored, sound];
}

/** Restores one member from one of `snapshots`, with the flags that it has always had. */
export async function attachRestored(
  context: DisasterContext,
  machine: SimMachine,
  snapshots: readonly Uint8Array[],
): Promise<void> {
  const { random, members: machines } = context;
  const disks = await restoredDisks(random.pick(snapshots), machine, {
    machines,
    token: USUAL_TOKEN,
  });
  context.attach(machine, disks, flagsOf(machines, USUAL_TOKEN));
}

/** The others keep running. A leader that knew the lost log would make the member exit. */
async function restoreMinority(context: DisasterContext): Promise<void> {
  const { random, members, cluster } = context;
  const count = 1 + random.below(Math.max(1, (members.length - 1) >> 1));
  const lost = random.shuffle(members).slice(0, count);
  if (random.chance(700)) await context.moveLeader(random.pick(lost));
  for (const machine of lost) context.stop(machine);
  await context.wait(() => cluster.leaders.length > 0);
  await context.work(300);
  await restore(context, lost, members);
  if (random.chance(600)) context.stop(random.pick(members));
  await context.start(lost);
}

/** The others are stopped or keep running, and return later with whatever volume is at hand. */
async function restoreMajority(context: DisasterContext): Promise<void> {
  const { random, members } = context;
  const quorum = (members.length >> 1) + 1;
  const others = random.shuffle(members);
  const lost = others.splice(0, random.chance(300) ? members.length : quorum);
  const keepsRunning = others.length > 0 && random.chance(300);
  if (others.length === 0) context.note('restore all members');
  else context.note(`restore while the others ${keepsRunning ? 'run' : 'are stopped'}`);
  const token = await restore(context, lost, members);
  if (!keepsRunning) for (const machine of others) context.stop(machine);
  await context.start(lost);
  await context.work();
  await context.disturb();
  for (const machine of others) {
    if (machine.isUp) continue;
    const volume = random.pick(['own', 'empty', 'empty', 'older']);
    if (volume === 'own') context.note('start with the volume from before a restore');
    if (volume === 'empty') attachEmpty(context, machine, flagsOf(members, token));
    if (volume === 'older') attachOlder(context, machine);
  }
  await context.start(others);
}

/** Stops `lost`, and restores each as one of `machines`. Resolves to the token. */
async function restore(
  context: DisasterContext,
  lost: readonly SimMachine[],
  machines: readonly SimMachine[],
): Promise<string> {
  const { random, snapshots } = context;
  if (random.chance(500)) await context.saveSnapshot();
  const token = random.chance(800) ? USUAL_TOKEN : `token-${random.below(1000)}`;
  context.note(`restore with ${token === USUAL_TOKEN ? 'the usual' : 'a new'} token`);
  const common = random.pick(snapshots.slice(-2));
  const isMixed = random.chance(400);
  const used = new Set<Uint8Array>();
  for (const machine of lost) {
    const snapshot = isMixed ? random.pick(snapshots) : common;
    used.add(snapshot);
    const disks = await restoredDisks(snapshot, machine, { machines, token });
    context.attach(machine, disks, flagsOf(machines, token));
  }
  if (lost.length > 1)
    context.note(`restore from ${used.size > 1 ? 'different snapshots' : 'one snapshot'}`);
  return token;
}

async function replaceVolume(
  context: DisasterContext,
  attach: (context: DisasterContext, machine: SimMachine) => void,
): Promise<void> {
  const { random, members, cluster } = context;
  const machine = random.pick(members);
  if (random.chance(700)) await context.moveLeader(machine);
  context.stop(machine);
  await context.wait(() => cluster.leaders.length > 0);
  await context.work();
  attach(context, machine);
  await context.start([machine]);
}

function attachEmpty(context: DisasterContext, machine: SimMachine, flags = machine.flags): void {
  const initialClusterState = context.random.pick(['new', 'existing'] as const);
  context.note(`start empty, with the cluster state ${initialClusterState}`);
  context.attach(machine, new SimDisks(), { ...flags, initialClusterState });
}

export function attachOlder(context: DisasterContext, machine: SimMachine): void {
  const copies = context.copies.filter((copy) => copy.machine === machine);
  if (copies.length === 0) return;
  const { disks, history } = context.random.pick(copies);
  const last = [...history].findLast(([, { isUnique }]) => isUnique);
  const isShared = context.monitor.running.some(
    (replica) => last !== undefined && replica.history.get(last[0])?.entry === last[1].entry,
  );
  context.note(`start with an older volume of ${isShared ? 'this' : 'another'} history`);
  context.attach(machine, disks.afterProcessDeath(), machine.flags, history);
}

function flagsOf(machines: readonly SimMachine[], initialClusterToken: string): Partial<Config> {
  const initialCluster = machines.map(({ name, peerUrl }) => `${name}=${peerUrl}`).join();
  return { initialCluster, initialClusterToken };
}
