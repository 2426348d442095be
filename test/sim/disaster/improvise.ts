import { checkAvailability } from './availability-rule.ts';
import type { DisasterContext } from './disaster-context.ts';

const STEPS: Record<string, (context: DisasterContext) => Promise<void>> = {
  'start a member': (context) =>
    context.start(context.members.filter(({ isUp }) => !isUp).slice(0, 1)),
  async 'stop another member instead'(context) {
    const down = context.members.filter(({ isUp }) => !isUp);
    context.stop(context.random.pick(context.members));
    await context.start(down);
  },
  async 'restart a member'(context) {
    const machine = context.random.pick(context.members);
    context.stop(machine);
    await context.start([machine]);
  },
  'move the leader': (context) => context.moveLeader(context.random.pick(context.members)),
  write: (context) => context.work(800),
  'swap a key': async ({ serving, workload, random, cluster }) => {
    if (serving.length > 0) workload.swap(random.pick(serving).member).catch(() => undefined);
    await cluster.pass(3000);
  },
  async 'change the priorities'({ monitor, random, cluster }) {
    for (const { member } of monitor.running) member.leaderPriority.priority = random.below(3);
    await cluster.pass(random.pick([2000, 14_000]));
  },
  "hang the leader's disk": (context) =>
    duringFault(context, async () => {
      const [leader] = context.cluster.leaders;
      leader?.hangDisk(true);
      await context.work(0);
      await context.cluster.pass(context.random.upTo(12_000));
      leader?.hangDisk(false);
    }),
  'inject faults': (context) =>
    duringFault(context, () =>
      context.run.underFaults(async () => {
        await context.work();
        await context.cluster.pass(context.random.upTo(5000));
      }),
    ),
};

export async function improvise(context: DisasterContext): Promise<void> {
  const { random, monitor } = context;
  // Most of the time goes to clusters whose members differ.
  const goesOn = (): boolean =>
    random.chance(monitor.running.some(({ isReporting }) => isReporting) ? 920 : 400);
  const steps = Object.entries(STEPS).filter(() => random.chance(700));
  for (let left = 16; left > 0 && steps.length > 0 && goesOn(); left--) {
    const [name, step] = random.pick(steps);
    context.note(name);
    await step(context);
    await context.cluster.pass(random.upTo(3000));
    if (random.chance(400)) await checkAvailability(context);
  }
}

async function duringFault(
  { monitor, cluster }: DisasterContext,
  run: () => Promise<void>,
): Promise<void> {
  monitor.agreement.calmSinceMs = Infinity;
  await run();
  // Delayed messages still arrive for a while.
  monitor.agreement.calmSinceMs = cluster.time.nowMs + 4000;
}
