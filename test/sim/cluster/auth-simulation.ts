/**
 * A run about auth: three members, users who do what they may and what they may not, and root, who
 * changes that all the time, while machines crash and the network fails. Then the log tells who was
 * to be let do what.
 */
import type { LogIndex } from '../../../src/base/ids.ts';
import { authTextOf } from '../../support/auth/auth-text.ts';
import { type AppliedRequest, checkAuth, type SeenAuth } from '../check/auth.ts';
import { HistoryRecorder } from '../check/history-recorder.ts';
import { AuthClient } from '../clients/auth-client.ts';
import { type Asked, AuthDraws, BEGINNING, USERS } from '../clients/auth-draws.ts';
import { WorkloadState } from '../clients/workload-state.ts';
import { ProcessTime } from '../process-time.ts';
import { SeededRandom } from '../seeded-random.ts';
import { drawFeatureGates, drawMechanisms, drawSelfHealing } from './configuration.ts';
import { checkSame, recovered } from './convergence.ts';
import { Faults } from './faults.ts';
import { Figures } from './figures.ts';
import { SimCluster } from './sim-cluster.ts';
import type { SimulationOptions, SimulationReport } from './simulation.ts';
import { SimulationError } from './simulation-error.ts';

const BEGIN_MS = 30_000;
const TROUBLE_MS = 8000;
const SETTLE_MS = 30_000;
/** Between two looks at what members hold. */
const LOOK_MS = 50;

/** Runs the one of a seed. Rejects with SimulationError, which says what is wrong. */
export async function simulateAuth(
  options: Pick<SimulationOptions, 'seed' | 'print' | 'threads'>,
): Promise<SimulationReport> {
  return new AuthSimulation(options).run();
}

class AuthSimulation {
  readonly #random: SeededRandom;
  readonly #cluster: SimCluster;
  readonly #faults: Faults;
  readonly #draws: AuthDraws;
  readonly #root: AuthClient;
  readonly #clients: AuthClient[] = [];
  readonly #requests: AppliedRequest[] = [];
  readonly #seen: SeenAuth[] = [];

  constructor({ seed, print, threads }: Pick<SimulationOptions, 'seed' | 'print' | 'threads'>) {
    const random = new SeededRandom(seed);
    this.#random = random;
    this.#draws = new AuthDraws(random.fork());
    const snapshots = {
      snapshotCount: 20 + random.below(100),
      snapshotCatchupEntries: 1 + random.below(15),
      logBytesMax: 1 << 20,
      maxWals: 2,
      maxSnapshots: 2,
    };
    this.#cluster = new SimCluster(
      random.fork(),
      {
        founders: 3,
        ...drawMechanisms(random),
        ...(threads !== undefined && { threads }),
        selfHealing: { config: drawSelfHealing(random, false) },
        members: {
          ...drawFeatureGates(random),
          electionTicks: 5,
          preVote: true,
          replication: {},
          strictReconfigCheck: true,
          snapshots,
        },
      },
      {
        print,
        events: {
          applied: (index, logged) => this.#requests.push({ index, logged }),
          snapshotSaved: (machine, index) => this.#faults.snapshotSaved(machine, index),
          ended: (machine) => this.#faults.bootLater(machine),
        },
      },
    );
    const hosts = (): readonly AuthClient['host'][] => this.#clients.map(({ host }) => host);
    this.#faults = new Faults(this.#cluster, random.fork(), hosts);
    this.#root = this.#client('root', BEGINNING);
    for (const name of ['root', ...USERS, ...USERS]) this.#client(name, []);
  }

  #client(name: string, beginning: readonly Asked[]): AuthClient {
    const { network, time } = this.#cluster;
    const number = this.#clients.length + 1;
    const client = new AuthClient(
      number,
      { name, beginning, thinkMs: 5 + this.#random.below(30), timeoutMs: 3000 },
      {
        network,
        host: network.join(`c${number}`, new ProcessTime(time)),
        random: this.#random.fork(),
        recorder: new HistoryRecorder(),
        state: new WorkloadState(1, 0),
        endpoints: () => this.#cluster.hosts,
        draws: this.#draws,
        applied: () => this.#applied,
      },
    );
    this.#clients.push(client);
    return client;
  }

  get #applied(): LogIndex {
    return this.#requests.at(-1)?.index ?? 0;
  }

  async run(): Promise<SimulationReport> {
    const cluster = this.#cluster;
    cluster.found(() => ({ rate: 1, wallOffsetMs: 0 }));
    cluster.control.every(LOOK_MS, () => this.#look());
    this.#root.start();
    await cluster.run(() => this.#root.hasBegun, BEGIN_MS, 'users and roles');
    for (const client of this.#clients) if (client !== this.#root) client.start();
    this.#faults.start();
    await cluster.pass(TROUBLE_MS);
    this.#faults.end();
    await recovered(cluster);
    for (const client of this.#clients) client.stop();
    const areIdle = (): boolean => this.#clients.every(({ isIdle }) => isIdle);
    await cluster.run(areIdle, SETTLE_MS, 'all answers');
    await checkSame(cluster);
    this.#look();
    return { digest: cluster.trace.digest, figures: this.#checked() };
  }

  /** Notes what members hold. */
  #look(): void {
    for (const { name, member } of this.#cluster.machines) {
      if (member === undefined) continue;
      const { raft, auth } = member;
      this.#seen.push({ member: name, index: raft.appliedIndex, text: authTextOf(auth) });
    }
  }

  #checked(): Figures {
    const calls = this.#clients.flatMap((client) => client.calls);
    const { violations, refused } = checkAuth({
      requests: this.#requests,
      revisions: this.#cluster.monitor.revisions,
      calls,
      seen: this.#seen,
    });
    const [first] = violations;
    if (first !== undefined) {
      const more = `${violations.length - 1} more`;
      throw new SimulationError(`${first.rule}: ${first.text}, and ${more}`);
    }
    const figures = new Figures();
    figures.add('seeds', 1);
    figures.add('simulated ms', this.#cluster.time.nowMs);
    figures.add('calls allowed', calls.filter(({ isAllowed }) => isAllowed).length);
    figures.add('calls denied', calls.filter(({ isAllowed }) => !isAllowed).length);
    figures.add('writes refused when applied: old revision', refused.stale);
    figures.add('writes refused when applied: no permission', refused.denied);
    for (const [kind, count] of this.#faults.counts) figures.add(`fault ${kind}`, count);
    return figures;
  }
}
