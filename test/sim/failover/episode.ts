/** Leader after leader fails, each with writes in flight. */

import { recovered } from '../run/convergence.ts';
import type { Episode } from '../run/episode.ts';
import { FailoverClient } from './failover-client.ts';
import { Round } from './round.ts';

const PATIENT_MS = 10_000;

export const FAILOVERS: Episode = {
  name: 'failovers',
  load: 'own',
  needs: { founders: [3, 3, 3, 3, 3, 5] },
  async run(run) {
    const { cluster, random, figures, electionMs } = run;
    const state = run.state.fork(12, 8);
    const connect = (timeoutMs: number, deadlineMs?: number) =>
      new FailoverClient({ thinkMs: 0, timeoutMs, deadlineMs }, run.clientPorts(state));
    const patient = connect(PATIENT_MS);
    const cancelling = connect(random.upTo(electionMs));
    const expiring = connect(PATIENT_MS, random.upTo(electionMs));
    const clients = [patient, patient, cancelling, expiring];
    const context = { cluster, random, figures, electionMs, patient, clients };
    for (let left = 2 + random.below(3); left > 0; left--) {
      await cluster.stepUntil(() => cluster.leaders.length > 0, PATIENT_MS);
      const [leader] = cluster.leaders;
      if (leader !== undefined) await new Round(context, leader).run(left === 1);
      // Some successors fail before their first commit, or just after the repeated proposals.
      await cluster.pass(random.upTo(random.pick([10, electionMs])));
      cluster.endFaults();
      if (left === 1 || random.chance(600)) await recovered(cluster);
    }
    // In a few runs, the writes without proof reach their timeouts.
    if (random.chance(100)) await cluster.stepUntil(() => patient.isIdle, PATIENT_MS);
    // The last delayed proposals arrive.
    await cluster.pass(2 * electionMs);
  },
};
