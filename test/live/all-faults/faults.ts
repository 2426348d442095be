/** The faults of a run. Compactions are part of the load, so they overlap with all of these. */
import { setTimeout as sleep } from 'node:timers/promises';
import type { SeededRandom } from '../../sim/seeded-random.ts';
import { RECOVERY_MS_MAX, type Testbed, untilCalled } from './testbed.ts';

interface Target {
  readonly testbed: Testbed;
  readonly victim: number;
  /** The other members, in random order. */
  readonly peers: readonly number[];
  /** The victim, and as many peers as can fail with it while a quorum remains. */
  readonly minority: readonly number[];
  readonly durationMs: number;
}

async function cut(
  { testbed, durationMs }: Target,
  from: readonly number[],
  to: readonly number[],
  isMutual = false,
): Promise<void> {
  const { network } = testbed;
  if (isMutual) network.split(from, to);
  else for (const sender of from) for (const receiver of to) network.cut(sender, receiver);
  await sleep(durationMs);
  await network.isolate([]);
}

const INJECTORS = {
  async kill({ testbed, minority, durationMs }) {
    await Promise.all(minority.map((member) => testbed.process(member).kill()));
    await sleep(durationMs);
    for (const member of minority) testbed.process(member).spawn();
  },
  async pause({ testbed, victim, durationMs }) {
    testbed.process(victim).signal('SIGSTOP');
    await sleep(durationMs);
    testbed.process(victim).signal('SIGCONT');
  },
  partition(target) {
    const { minority, peers } = target;
    return cut(target, minority, peers.slice(minority.length - 1), true);
  },
  'cut from one peer': (target) => cut(target, [target.victim], target.peers.slice(0, 1), true),
  'outbound cut': (target) => cut(target, [target.victim], target.peers),
  'inbound cut': (target) => cut(target, target.peers, [target.victim]),
  async 'hung device'({ testbed, durationMs }) {
    testbed.device.hang();
    // Only a timer may stand between these calls: the `mount` of another test can wait for the device.
    await sleep(durationMs);
    testbed.device.resume();
  },
  async transfers({ testbed, victim, peers }) {
    for (const member of [...peers, victim]) await testbed.moveLeader(member);
  },
  replacement: ({ testbed, victim }) => testbed.replace(victim),
  async defragmentation({ testbed, victim }) {
    await untilCalled('a defragmentation', () => testbed.call(victim, 'Maintenance/Defragment'));
  },
} satisfies Record<string, (target: Target) => Promise<void>>;

export type Fault = keyof typeof INJECTORS;
export const FAULTS = Object.keys(INJECTORS) as readonly Fault[];

export interface FaultOptions {
  readonly random: SeededRandom;
  /** The members from which a victim is drawn. Only the first member's device can hang. */
  readonly victims: readonly number[];
  readonly durationMs: number;
  readonly log: (line: string) => void;
}

/** Resolves when the fault is over, and all members serve. Half of the victims are leaders. */
export async function injectFault(
  testbed: Testbed,
  fault: Fault,
  options: FaultOptions,
): Promise<void> {
  const { random, victims, durationMs, log } = options;
  const victim = fault === 'hung device' ? 0 : random.pick(victims);
  const peers = random.shuffle(testbed.members.filter((member) => member !== victim));
  const minority = [victim, ...peers].slice(0, peers.length >> 1);
  const leader = random.chance(500) ? victim : random.pick(peers);
  await testbed.moveLeader(leader);
  log(`${fault} of m${victim}, while m${leader} leads`);
  await INJECTORS[fault]({ testbed, victim, peers, minority, durationMs });
  for (const member of testbed.members) await testbed.process(member).untilServing(RECOVERY_MS_MAX);
}
