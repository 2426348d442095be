/** One short run in which leader after leader fails, each with writes in flight. */
import { electionTimeoutMs } from '../../../src/server/config/config.ts';
import { HistoryRecorder } from '../check/history-recorder.ts';
import { WorkloadState } from '../clients/workload-state.ts';
import { checkRun } from '../cluster/check-run.ts';
import { checkSame, recovered } from '../cluster/convergence.ts';
import { Figures } from '../cluster/figures.ts';
import { SimCluster } from '../cluster/sim-cluster.ts';
import {
  legacyPermilleOf,
  type SimulationOptions,
  type SimulationReport,
  skewOf,
} from '../cluster/simulation.ts';
import { SimulationError } from '../cluster/simulation-error.ts';
import { ProcessTime } from '../process-time.ts';
import { SeededRandom } from '../seeded-random.ts';
import { OPTIONS_DEFAULT } from '../sim-member.ts';
import { FailoverClient } from './failover-client.ts';
import { type FailoverContext, Round, SNAPSHOT_ENTRIES } from './round.ts';

const PATIENT_MS = 10_000;
const NO_LEASES = { facts: [], bounds: { earlyMs: 0, lateMs: 0, renewalsMs: [] } };

/** Runs the failover simulation of a seed. Rejects with SimulationError on a violation. */
export async function simulateFailover(options: SimulationOptions): Promise<SimulationReport> {
  const recorder = new HistoryRecorder();
  const context = createContext(options, recorder);
  const { cluster, random, figures, electionMs } = context;
  cluster.found(() => skewOf(random));
  await recovered(cluster);
  for (let left = 2 + random.below(3); left > 0; left--) {
    await cluster.stepUntil(() => cluster.leaders.length > 0, PATIENT_MS);
    const [leader] = cluster.leaders;
    if (leader !== undefined) await new Round(context, leader).run(left === 1);
    // Some successors fail before their first commit, or just after the repeated proposals.
    await cluster.pass(random.upTo(random.pick([10, electionMs])));
    endFaults(context);
    if (random.chance(600)) await recovered(cluster);
  }
  await recovered(cluster);
  // In a few runs, the writes without proof reach their timeouts.
  if (random.chance(100)) await cluster.stepUntil(() => context.patient.isIdle, PATIENT_MS);
  // The last delayed proposals arrive.
  await cluster.pass(2 * electionMs);
  await checkSame(cluster);
  const { revisions, elections, proposals } = cluster.monitor;
  const { violation, undecided } = checkRun({
    recorder,
    revisions,
    watchers: [],
    leases: NO_LEASES,
  });
  if (violation !== undefined) throw new SimulationError(violation);

  figures.add('seeds', 1);
  figures.add('steps', cluster.steps);
  figures.add('elections', elections);
  figures.add('undecided searches', undecided);
  figures.addAll(proposals.figures);
  figures.addAll(cluster.network.figures);
  for (const { outcome } of recorder.history()) {
    figures.add(`requests ${outcome.kind === 'answered' ? 'acknowledged' : outcome.error}`, 1);
  }
  return { digest: cluster.trace.digest, figures };
}

function createContext(
  { seed, members, threads = 0, print }: SimulationOptions,
  recorder: HistoryRecorder,
): FailoverContext {
  const random = new SeededRandom(seed);
  const options = {
    ...OPTIONS_DEFAULT,
    electionTicks: 3 + random.below(3),
    preVote: random.chance(850),
    snapshots: {
      ...OPTIONS_DEFAULT.snapshots,
      snapshotCount: SNAPSHOT_ENTRIES,
      snapshotCatchupEntries: random.pick([1, 2, 100]),
    },
  };
  const cluster = new SimCluster(
    random.fork(),
    {
      founders: members ?? (random.chance(850) ? 3 : 5),
      threads: threads === 0 && seed % 4 === 0 ? 1 : threads,
      members: options,
      invariantsMs: 1000,
      legacyPermille: legacyPermilleOf(seed),
    },
    { print, events: { applied: ignore, snapshotSaved: ignore, ended: ignore } },
  );
  const { network, time } = cluster;
  const electionMs = electionTimeoutMs(options);
  const shared = {
    network,
    recorder,
    state: new WorkloadState(12, 8),
    endpoints: () => cluster.hosts,
  };
  const createClient = (number: number, timeoutMs: number, deadlineMs?: number): FailoverClient => {
    const host = network.join(`c${number}`, new ProcessTime(time));
    return new FailoverClient(
      number,
      { thinkMs: 0, timeoutMs, deadlineMs },
      { ...shared, host, random: random.fork() },
    );
  };
  const patient = createClient(1, PATIENT_MS);
  const cancelling = createClient(2, random.upTo(electionMs));
  const expiring = createClient(3, PATIENT_MS, random.upTo(electionMs));
  const clients = [patient, patient, cancelling, expiring];
  return { cluster, random, figures: new Figures(), electionMs, patient, clients };
}

function endFaults({ cluster, figures }: FailoverContext): void {
  cluster.trace.note('all faults are over');
  cluster.network.healAll();
  for (const machine of cluster.machines) {
    machine.host.time.resume();
    if (machine.isUp) continue;
    figures.add('restarts', 1);
    machine.boot();
  }
}

function ignore(): void {
  // The monitors see all that these runs check.
}
