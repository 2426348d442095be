/** The operator ends a tie by discarding the data of one side, and keeps that member. */

import { tiesOf } from '../../../src/member/runtime/divergence/verdict.ts';
import type { SimMachine } from '../cluster/sim-machine.ts';
import { awaitEndOfHolds, whileWriting } from '../run/holds.ts';
import { SimDisks } from '../sim-disks.ts';
import type { DisasterContext } from './disaster-context.ts';
import { attachOlder, attachRestored, WAL_PURGE_MS } from './restore-acts.ts';

/** The third member may first need a snapshot, which is withheld for five election timeouts. */
const CATCH_UP_MS = 15_000;

/** Resolves to false if that leaves more than one state, or a member down. Otherwise every hold has ended. */
export async function discardState(
  context: DisasterContext,
  sides: readonly SimMachine[],
): Promise<boolean> {
  const { run, cluster, random, monitor } = context;
  const { machines } = cluster;
  const wrong = random.pick(sides);
  const others = machines.filter((machine) => machine !== wrong);
  const haveOneState = (count: number): boolean => {
    const { serving } = context;
    const [first] = serving;
    return (
      serving.length === count &&
      serving.every((one) => first?.agreesWith(one) === true && first.sharesHistoryWith(one))
    );
  };
  context.stop(wrong);
  await context.start(others);
  await cluster.pass(CATCH_UP_MS);
  if (!haveOneState(others.length)) return false;
  // Without the start of the log, the member can get no entries that would end the tie.
  await context.work(1000);
  await cluster.pass(WAL_PURGE_MS);
  // A leader that knew the lost log would make the member exit.
  for (const machine of random.shuffle(others)) await context.moveLeader(machine);
  const how = random.pick(['empty', 'restore', 'roll back'] as const);
  wrong.reusesLostId = true;
  if (how === 'empty')
    context.attach(wrong, new SimDisks(), { ...wrong.flags, initialClusterState: 'existing' });
  if (how === 'roll back') attachOlder(context, wrong);
  if (how === 'restore') {
    await context.saveSnapshot();
    await attachRestored(context, wrong, context.snapshots.slice(-1));
  }
  await context.start([wrong]);
  const replaced = monitor.running.find(({ machine }) => machine === wrong);
  if (replaced === undefined || replaced.isStopped || replaced.isReporting) return false;
  // A log that still reaches the tie's index could have the tied state, which must not be overwritten.
  const ties = context.serving.flatMap(({ member }) =>
    Object.values(tiesOf(member.verdict.current)),
  );
  const { lastIndex } = replaced.member.raft;
  if (how === 'roll back' && ties.some((tie) => tie !== undefined && tie.syncedIndex <= lastIndex))
    return false;
  context.note(`remedy: ${how} a differing member`);
  await whileWriting(run, () => awaitEndOfHolds(run, () => machines));
  return true;
}
