/** Random faults under the full load, while an operator works on the cluster. */

import type { Task } from '../clients/operator.ts';
import { Operator, TASKS } from '../clients/operator.ts';
import { recovered } from './convergence.ts';
import type { Episode } from './episode.ts';
import type { Run } from './run.ts';

export const FAULT_EPISODES: readonly Episode[] = [
  { name: 'faults', load: 'full', run: (run) => injectFaults(run, ['move-leader', 'defragment']) },
  {
    name: 'faults and membership changes',
    load: 'full',
    changes: 'membership',
    run: (run) => injectFaults(run, TASKS),
  },
];

async function injectFaults(run: Run, tasks: readonly Task[]): Promise<void> {
  const operator = new Operator(run, tasks);
  operator.start();
  await run.underFaults(() => run.cluster.pass(5000 + run.random.upTo(8000)));
  operator.stop();
  await run.until("the operator's responses", () => operator.isIdle);
  await recovered(run.cluster);
  // What clients do now meets no fault any more.
  await run.cluster.pass(1000);
}
